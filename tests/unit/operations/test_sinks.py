"""What a verb writes to: files appear whole or not at all; pipes and devices stay what they are."""

import asyncio
import os
import threading
from pathlib import Path

import pytest

from kube32.console.errors import UserError
from kube32.operations.sinks import check, opened


async def write(target: Path, data: bytes, fails: bool = False) -> None:
    async with opened(str(target)) as file:
        file.write(data)
        if fails:
            raise ConnectionResetError("the server went away")


async def test_a_file_that_is_not_whole_never_replaces_one_that_is(tmp_path: Path) -> None:
    file = tmp_path / "pod.k32s"
    with pytest.raises(UserError, match="went away"):
        await write(file, b"half", fails=True)
    assert list(tmp_path.iterdir()) == []
    await write(file, b"whole")
    with pytest.raises(UserError, match="went away"):
        await write(file, b"half", fails=True)
    assert file.read_bytes() == b"whole" and list(tmp_path.iterdir()) == [file]


async def test_what_a_link_names_is_replaced_not_the_link(tmp_path: Path) -> None:
    file, link = tmp_path / "today.k32s", tmp_path / "newest"
    link.symlink_to(file)
    await write(link, b"whole")
    assert link.is_symlink() and file.read_bytes() == b"whole"


async def test_a_pipe_gets_the_bytes_once_it_has_a_reader(tmp_path: Path) -> None:
    pipe, read = tmp_path / "pipe", list[bytes]()
    os.mkfifo(pipe)
    writing = asyncio.create_task(write(pipe, b"whole"))
    await asyncio.sleep(0)
    reader = threading.Thread(target=lambda: read.append(pipe.read_bytes()))
    reader.start()
    await writing
    await asyncio.to_thread(reader.join)
    assert read == [b"whole"] and pipe.is_fifo()


async def test_devices_stay_devices() -> None:
    await write(Path(os.devnull), b"whole")
    assert Path(os.devnull).is_char_device()


async def test_a_folder_is_named_as_the_cause(tmp_path: Path) -> None:
    with pytest.raises(UserError, match="Is a directory"):
        await write(tmp_path, b"whole")


def test_a_file_that_cannot_be_made_is_known_before_the_work(tmp_path: Path) -> None:
    for target, cause in ((tmp_path, "Is a directory"), (tmp_path / "no" / "a.k32s", "No such file")):
        with pytest.raises(UserError, match=cause):
            check(str(target))
    for good in ("-", "/dev/stdout", str(tmp_path / "a.k32s")):
        check(good)
