"""Journals that cannot be used: one clear sentence, exit code 2, and not a byte changed."""

import fcntl
import json
import os
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests import warm
from tests.conftest import BIN, SimCluster

IMAGE = "kube32/store/journal.img"
FLASH = ("--enable-flash", "--profile", "sim")


def refused(folder: Path, *arguments: str, limit_bytes: int = 0, unprivileged: bool = False) -> str:
    """Starts a control plane that must refuse; what it says, in one line. `limit_bytes`: the largest file."""
    command = [str(BIN / "kube32-sim"), "--name", "x", "--listen", "127.0.0.1:0", *FLASH]
    command += ["--data-dir", str(folder), *arguments]
    if limit_bytes:
        command = ["sh", "-c", f'ulimit -f {limit_bytes // 512}; exec "$0" "$@"', *command]
    if unprivileged and os.geteuid() == 0:  # root may otherwise write to any file
        command = ["setpriv", "--bounding-set=-dac_override", "--inh-caps=-dac_override", *command]
    done = warm.run(command)
    assert done.returncode == 2, done.stdout + done.stderr
    lines = done.stderr.strip().splitlines()
    assert len(lines) == 1, done.stderr
    assert lines[0].startswith("kube32-sim: ")
    return lines[0].removeprefix("kube32-sim: ")


@pytest.fixture
def image(own_cluster: SimCluster) -> Path:
    """The journal of a control plane that has ended."""
    process = own_cluster.control_plane("control", *FLASH)
    own_cluster.kubectl("create", "configmap", "kept", "--from-literal=a=b")
    # Damage in the last write of all would pass for one that the stop interrupted.
    own_cluster.kubectl("create", "configmap", "later")
    process.stop()
    return own_cluster.folder / "control" / IMAGE


def test_a_journal_that_was_put_back_gives_out_no_revision_again(
    own_cluster: SimCluster, image: Path
) -> None:
    copy = image.with_name("copy")
    for _ in range(3):  # each start skips some revisions
        own_cluster.control_plane("control", *FLASH).stop()
    shutil.copy(image, copy)
    process = own_cluster.control_plane("control", *FLASH)
    for number in range(3):
        own_cluster.kubectl("create", "configmap", f"lost-{number}")
    _, _, body = own_cluster.http("GET", "/api/v1/configmaps")
    known = json.loads(body)["metadata"]["resourceVersion"]
    process.stop()
    shutil.copy(copy, image)
    own_cluster.start("control", "--listen", process.facts["url"][8:], *FLASH)
    own_cluster.kubectl("create", "configmap", "new")
    _, _, body = own_cluster.http("GET", f"/api/v1/configmaps?watch=true&resourceVersion={known}")
    event = json.loads(body)
    assert (event["type"], event["object"]["code"]) == ("ERROR", 410)


def test_a_boards_journal_is_taken_in_its_size_and_can_be_copied(
    own_cluster: SimCluster, image: Path
) -> None:
    copy = image.with_name("new")
    own_cluster.run(*f"kube32-cli journal salvage {image} --to {copy} --profile board".split())
    for file, size in ((image, 4 << 20), (copy, 1 << 20)):
        file.replace(image)
        process = own_cluster.control_plane("control", "--enable-flash", "--profile", "board")
        assert own_cluster.get("configmap/kept")["data"] == {"a": "b"}
        process.stop()
        assert image.stat().st_size == size


def test_two_processes(own_cluster: SimCluster) -> None:
    process = own_cluster.control_plane("control", *FLASH)
    message = refused(own_cluster.folder / "control")
    assert message == f"{process.folder} is in use by process {process.popen.pid}; choose another --data-dir"


def test_an_image_that_another_process_has_open(image: Path) -> None:
    with image.open("rb+") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        assert refused(image.parents[2]) == f"{image} is in use by another process"


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        (b"no journal", "has 10 bytes, but a journal of 4194304 bytes was expected"),
        (b"", "has 0 bytes, but a journal of 4194304 bytes was expected"),
        (b"\x00" * 4194304, "it contains no complete K32L record, and is not blank"),
        (bytes(range(256)) * 16384, "it contains no complete K32L record, and is not blank"),
    ],
)
def test_an_image_that_is_none(tmp_path: Path, content: bytes, cause: str) -> None:
    image = tmp_path / IMAGE
    image.parent.mkdir(parents=True)
    image.write_bytes(content)
    message = refused(tmp_path)
    assert message.startswith(str(image))
    assert cause in message
    assert image.read_bytes() == content


def test_a_directory_in_its_place(tmp_path: Path) -> None:
    (tmp_path / IMAGE).mkdir(parents=True)
    assert refused(tmp_path) == f"{tmp_path / IMAGE}: Is a directory"


def test_a_read_only_image(image: Path) -> None:
    image.chmod(0o400)
    assert refused(image.parents[2], unprivileged=True) == f"{image}: Permission denied"


def test_a_file_system_that_is_full_leaves_nothing_behind(tmp_path: Path) -> None:
    message = refused(tmp_path, limit_bytes=1_000_000)
    assert message == f"{tmp_path / IMAGE}: File too large"
    assert list((tmp_path / IMAGE).parent.iterdir()) == []


@pytest.fixture
def small_disk(tmp_path: Path) -> Iterator[Path]:
    """A tmpfs of 5 MiB."""
    folder = tmp_path / "disk"
    folder.mkdir()
    if shutil.which("mount") is None or os.geteuid() != 0:
        pytest.skip("only root may mount a small file system")
    if subprocess.run(
        ["mount", "-t", "tmpfs", "-o", "size=5m", "tmpfs", str(folder)], capture_output=True
    ).returncode:
        pytest.skip("no tmpfs may be mounted here")
    yield folder
    subprocess.run(["umount", "-l", str(folder)], check=True)


def test_a_disk_that_fills_up_takes_nothing_from_a_running_journal(small_disk: Path) -> None:
    """The image is preallocated: its writes need no more room."""
    cluster = SimCluster(small_disk.parent)
    try:
        folder = cluster.folder / "control"
        folder.symlink_to(small_disk)
        process = cluster.control_plane("control", *FLASH)
        filler = os.open(small_disk / "filler", os.O_WRONLY | os.O_CREAT)
        with pytest.raises(OSError, match="No space left"):
            while True:
                os.write(filler, b"x" * 4096)
        os.close(filler)
        cluster.kubectl("create", "configmap", "a", "--from-literal=a=b")
        process.stop()
        assert refused(small_disk / "new") == f"{small_disk}/new/pki/ca.pem: No space left on device"
        # Nothing that a restart needs has to be written anew.
        command = [str(BIN / "kube32-sim"), "--name", "control", "--listen", process.facts["url"][8:], *FLASH]
        with subprocess.Popen(
            [*command, "--data-dir", str(folder)], stdout=subprocess.PIPE, text=True
        ) as again:
            assert again.stdout is not None and any("serving" in line for line in again.stdout)
            again.terminate()
        (small_disk / "filler").unlink()
        cluster.control_plane("control", *FLASH)
        assert cluster.get("configmap/a")["data"] == {"a": "b"}
    finally:
        cluster.close()


def test_a_damaged_record_is_said_and_the_others_are_served(own_cluster: SimCluster, image: Path) -> None:
    data = image.read_bytes()
    at = data.index(b'"name":"kept"')
    image.write_bytes(data[:at] + b"\x00" + data[at + 1 :])
    process = own_cluster.control_plane("control", *FLASH)
    assert "journal.img: a region is damaged, and its records are lost: slot " in process.log
    assert own_cluster.kubectl("get", "configmap", "kept", "--ignore-not-found") == ""
    own_cluster.kubectl("get", "configmap", "kube-root-ca.crt")
