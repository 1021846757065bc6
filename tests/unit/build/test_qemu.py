"""QEMU's options for a board, and its flash file."""

from dataclasses import replace

import pytest
from kube32_build.generate import partitions
from kube32_build.image import images
from kube32_build.qemu import flash, machine
from tests.unit.build.device import images as stand_ins

from kube32.boards import catalog
from kube32.console.errors import UserError
from kube32.contract import NAMES

DEVKIT = catalog.board("devkit-qemu")
JOURNAL = 0x6A0000


def options(name):
    return " ".join(machine.arguments(catalog.board(name), [(16443, 6443)], 6))


def test_the_machine_has_the_boards_psram():
    assert options("devkit-qemu").startswith("-M esp32s3 -m 2M ")
    assert options("esp32-ethernet").startswith("-M esp32 -m 4M ")
    assert " -m " not in options("cardputer-qemu")
    assert "-m 8M" in options("devkit-octal-qemu")
    assert ["is_octal" in options(f"{name}-qemu") for name in ("devkit", "devkit-octal")] == [False, True]


def test_ports_are_on_loopback_and_pods_cannot_call_the_gateway():
    assert "net=169.254.32.0/24,ipv6=off,hostfwd=tcp:127.0.0.1:16443-:6443 " in options("devkit-qemu")
    assert "169.254.0.0/16" in NAMES.egress_protected.split()


def test_a_flash_size_that_qemu_lacks_is_refused():
    with pytest.raises(UserError, match="32 MB of flash, but QEMU's esp32s3 can have only 2, 4, 8, 16 MB"):
        machine.check(replace(DEVKIT, flash_bytes=32 << 20))


def image(tmp_path, seed, table=None):
    built = stand_ins.write(tmp_path / "built", seed, 6000, DEVKIT.firmware_kind)
    if table:
        (built / "partition_table" / "partition-table.bin").write_bytes(partitions.binary(table))
    images.make(DEVKIT, built, tmp_path / "image")
    return tmp_path / "image"


def store(file, offset, data):
    with file.open("r+b") as opened:
        opened.seek(offset)
        opened.write(data)


def test_an_ota_update_stays_until_the_image_changes_and_data_stay_beyond(tmp_path):
    file = tmp_path / machine.FLASH_FILE
    assert flash.prepare(DEVKIT, image(tmp_path, 1), tmp_path)
    store(file, JOURNAL, b"K32L")
    store(file, 0x11000, b"slot 1")
    updated = file.read_bytes()
    assert not flash.prepare(DEVKIT, tmp_path / "image", tmp_path)
    assert not flash.prepare(DEVKIT, tmp_path / "cleaned", tmp_path)
    assert file.read_bytes() == updated
    assert flash.prepare(DEVKIT, image(tmp_path, 2), tmp_path)
    content = file.read_bytes()
    assert (content[JOURNAL : JOURNAL + 4], content[0x11000], len(content)) == (b"K32L", 0xFF, 8 << 20)


def test_another_partition_table_or_a_truncated_flash_is_refused_unchanged(tmp_path):
    file = tmp_path / machine.FLASH_FILE
    flash.prepare(DEVKIT, image(tmp_path, 1), tmp_path)
    before = file.read_bytes()
    with pytest.raises(UserError, match="a different partition table"):
        flash.prepare(DEVKIT, image(tmp_path, 2, partitions.read()[:-1]), tmp_path)
    assert file.read_bytes() == before
    file.write_bytes(before[:4096])
    with pytest.raises(UserError, match="has 4096 bytes"):
        flash.prepare(DEVKIT, tmp_path / "image", tmp_path)
