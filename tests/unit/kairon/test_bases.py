"""The node's copies of base images."""

import hashlib
import os
import shutil
from types import SimpleNamespace

import pytest

from kairon.runtime import bases, disks
from kairon.runtime.records import Disk, new
from kairon.runtime.request import VmRequest
from kairon.runtime.upgrade import upgrade

pytestmark = pytest.mark.tier("medium")


CONTENT = bytes(3 << 20) + b"data" + bytes(2 << 20)
DIGEST = hashlib.sha256(CONTENT).hexdigest()


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "os.img").write_bytes(CONTENT)
    (tmp_path / "vms" / "m").mkdir(parents=True)
    return tmp_path / "vms" / "m"


def test_a_copy_is_complete_and_read_only(tmp_path, folder):
    copy = bases.keep(DIGEST, folder, [tmp_path / "missing", tmp_path / "os.img"])
    assert (copy.parent, copy.read_bytes(), copy.stat().st_mode & 0o777) == (folder, CONTENT, 0o400)


def test_without_space_for_a_copy_the_verified_image_is_used(tmp_path, folder, monkeypatch):
    monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=1 << 20))
    monkeypatch.setattr(bases, "_FICLONE", 0)
    image = tmp_path / "os.img"
    assert bases.keep(DIGEST, folder, [image]) == image and list(folder.iterdir()) == []
    image.write_bytes(b"another")
    assert bases.keep(DIGEST, folder, [image]) is None


async def test_a_replaced_image_is_recovered_from_the_process_that_has_it_open(tmp_path, folder, monkeypatch):
    async def backing_file(_):
        return image

    image = tmp_path / "os.img"
    monkeypatch.setattr(disks, "backing_file", backing_file)
    disk = Disk(name="own", kind="own", path=str(folder / "disk.qcow2"), format="qcow2", base=DIGEST)
    record = new(VmRequest(name="m", image="os.img"), "qemu")
    record.hardware.disks.append(disk)
    with image.open("rb"):
        image.unlink()
        image.write_bytes(b"another")
        await upgrade(record, folder, os.getpid())
    assert bases.keep(DIGEST, folder).read_bytes() == CONTENT
