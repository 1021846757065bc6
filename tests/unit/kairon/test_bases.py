"""The node's copies of base images."""

import hashlib
import os
import shutil
import struct
from types import SimpleNamespace

import pytest

from kairon.runtime import _image_checks, bases, disks
from kairon.runtime.errors import NoRoom
from kairon.runtime.qemu.host import Host
from kairon.runtime.qemu.vmm import Qemu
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


async def test_no_machine_is_created_without_space_for_the_copy(tmp_path, folder, monkeypatch):
    async def overlay(name, image, path, size, base):
        return Disk(name=name, kind="own", path=str(path), format="qcow2", base=base)

    monkeypatch.setattr(disks, "overlay", overlay)
    monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=1 << 20))
    monkeypatch.setattr(bases, "_FICLONE", 0)
    record = new(VmRequest(name="m", image="os.img", sandbox={}, kernel="os.img"), "qemu")
    with pytest.raises(NoRoom, match=r"the copy of image os\.img"):
        await Qemu(Host(images=tmp_path, accelerator="tcg")).prepare(record, folder)


def mbr(kind=0x83, status=0x80):
    return bytes(446) + struct.pack("<B3xB3xII", status, kind, 2048, 2048) + bytes(48) + b"\x55\xaa"


GPT = mbr(0xEE) + b"EFI PART".ljust(72, b"\0") + struct.pack("<QII424x", 2, 128, 128)
GPT += struct.pack("<16s16xQQ", b"linux", 2048, 4095)
EXT4 = bytes(1024) + struct.pack("<4xI16xI28xH", 512, 2, 0xEF53)


@pytest.mark.parametrize("head", [mbr(), GPT, EXT4], ids=["mbr", "gpt", "ext4"])
async def test_a_raw_image_is_truncated_if_its_content_ends_later(tmp_path, head):
    (image := tmp_path / "raw").write_bytes(head.ljust(2 << 20, b"\0"))
    assert await _image_checks.damage(image, "raw") == ""
    os.truncate(image, (2 << 20) - 512)
    assert f"need {2 << 20}" in await _image_checks.damage(image, "raw")


@pytest.mark.parametrize("head", [b"", mbr(status=0xEB)], ids=["empty", "boot code"])
async def test_a_raw_image_without_a_table_has_any_size(tmp_path, head):
    (image := tmp_path / "raw").write_bytes(head)
    assert await _image_checks.damage(image, "raw") == ""
