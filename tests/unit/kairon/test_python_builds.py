"""Kairon on a Python that was built for an old Linux, as conda's is: it lacks some system calls."""

import os
import select
import signal
import subprocess

import pytest
from tests.patience import PATIENCE_S

from kairon.kinds import disks
from kairon.runtime.qemu import pidfd

pytestmark = pytest.mark.tier("medium")


@pytest.fixture(autouse=True)
def without_newer_calls(monkeypatch):
    for module, name in ((os, "copy_file_range"), (os, "pidfd_open"), (signal, "pidfd_send_signal")):
        monkeypatch.delattr(module, name, raising=False)


def test_a_disk_is_copied_with_its_holes(tmp_path):
    source, target = tmp_path / "disk.img", tmp_path / "copy.img"
    with source.open("wb") as disk:
        disk.write(b"boot")
        disk.seek(16 << 20)
        disk.write(bytes(range(251)) * 10_000)
        disk.truncate(32 << 20)
    disks.copy(source, target)
    assert target.read_bytes() == source.read_bytes()
    assert target.stat().st_blocks * 512 < 8 << 20


def test_a_process_is_killed_through_its_handle():
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        handle = pidfd.open_process(process.pid)
        pidfd.kill(handle)
        assert select.select([handle], [], [], PATIENCE_S)[0]
        assert process.wait() == -signal.SIGKILL
    with pytest.raises(ProcessLookupError):
        pidfd.kill(handle)
    os.close(handle)
    with pytest.raises(ProcessLookupError):
        pidfd.open_process(process.pid)
