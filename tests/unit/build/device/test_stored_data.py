"""A flash under another partition table loses nothing without consent. Covers kube32_build/device/stored_data.py."""

import io
from dataclasses import replace

import pytest
from kube32_build.conformance import installing
from kube32_build.device import firmware, stored_data
from kube32_build.device.ports import Port
from kube32_build.device.screen import Terminal
from kube32_build.generate import partitions
from tests.unit.build.device import images, old_board
from tests.unit.build.device.chip import Mode
from tests.unit.build.device.conftest import new_chip
from tests.unit.build.device.scripted_board import holds

from kube32.boards import catalog
from kube32.boards.partition_table import Partition
from kube32.console.errors import UserError
from kube32.contract import K32L, k32l
from kube32.formats.k32l import Geometry
from kube32.store.flash_log import FlashLog
from kube32.store.flash_memory import MemoryFlash
from kube32.store.recovery import Write

TABLE = {one.name: one for one in partitions.read()}
SMALL = "generic-s3-4mb"
CLUSTER = {"journal": {b"/registry/configmaps/default/a": b"{}"}}
FILES = {"storage": {b"V": b"K32F 1", b"Elog.csv": bytes(8)}}


def chip_with(logs, **hardware):
    """A board with the default table, and these records in its partitions."""
    chip = new_chip(**hardware)
    chip.flash[0x8000:0x8C00] = partitions.binary(list(TABLE.values()))
    chip.flash[0x9000:0x9008] = b"settings"
    for name, records in logs.items():
        place = TABLE[name]
        flash = MemoryFlash(Geometry(place.size // K32L.sector_bytes))
        log = FlashLog.open(flash, live_bytes=1 << 16, record_bytes=1024, revision_block=16)
        for key, value in records.items():
            log.commit([Write(key, value, log.next_revision)])
        chip.flash[place.offset : place.end] = flash.read(0, place.size)
    return chip


class Reader:
    def __init__(self, chip):
        self.read = lambda offset, size: bytes(chip.flash[offset : offset + size])


@pytest.fixture
def small(tmp_path):
    return images.write(tmp_path / "small", app_bytes=6000, board=SMALL)


@pytest.mark.parametrize(
    ("logs", "loss"),
    [
        (CLUSTER, "its cluster (partition journal)"),
        (FILES, "the file 'log.csv' (partition storage)"),
        ({"journal": {b"/files/credentials.json": k32l.FILE_CONTENT}}, "pods and saved state"),
    ],
    ids=["cluster", "flash storage", "worker"],
)
def test_flash_names_the_loss_and_needs_erase(run, usb, small, logs, loss):
    chip = chip_with(logs)
    before = bytes(chip.flash)
    usb.plug(chip)
    for words in ((), ("--dry-run",)):
        ended = run("flash", SMALL, "--from", small, *words)
        assert ended.code == 4 and loss in ended.err and "--erase" in ended.err
        assert chip.flash == before and chip.mode == Mode.APP
        chip.mode = Mode.ROM
    assert run("flash", SMALL, "--from", small, "--erase").code == 0
    assert holds(chip, small)


def test_a_board_without_objects_or_files_keeps_its_settings(run, usb, small):
    chip = chip_with({"journal": {}, "storage": {b"V": b"K32F 1"}})
    chip.flash[0x3F0000:0x3F0005] = b"ota_1"
    usb.plug(chip)
    assert run("flash", SMALL, "--from", small).code == 0
    assert chip.flash[0x9000:0x9008] == b"settings"
    assert chip.flash[0x340000:0x400000] == b"\xff" * 0xC0000


def test_only_the_partitions_that_move_count():
    module = {b"/files/modules/a.wasm": k32l.FILE_IN_PARTITION + k32l.FILE_PLACE.pack(0, 2000, 0)}
    chip = Reader(chip_with(FILES | {"journal": CLUSTER["journal"] | module}))
    assert stored_data.loss(chip, TABLE.values()) == ""
    moved = TABLE | {"modules": replace(TABLE["modules"], size=1 << 20)}
    assert stored_data.loss(chip, moved.values()) == "the file 'modules/a.wasm' (partition modules)"


@pytest.mark.parametrize(
    ("name", "loss"), [("journal.img", ""), ("data.csv", "the file 'DATA.CSV' (partition storage)")]
)
def test_the_files_of_a_fat_partition_are_named(name, loss):
    chip = new_chip()
    chip.flash[0x8000:0x8C00] = old_board.table()
    volume = slice(old_board.STORAGE, old_board.STORAGE + old_board.STORAGE_BYTES)
    chip.flash[volume] = old_board.storage(name, b"content")
    assert stored_data.loss(Reader(chip), TABLE.values()) == loss


@pytest.mark.parametrize(
    ("written", "loss"), [(0, ""), (200, "any files of its other firmware (partition vfs)")]
)
def test_another_file_system_has_files_unless_it_is_blank(written, loss):
    chip = new_chip()
    chip.flash[0x8000:0x8C00] = partitions.binary([Partition(1, "vfs", 1, 0x83, 0x200000, 1 << 20)])
    chip.flash[0x200000 : 0x200000 + written] = bytes(written)
    assert stored_data.loss(Reader(chip), TABLE.values()) == loss


@pytest.mark.parametrize(("typed", "said"), [(None, "add --erase to erase"), ("n\n", "cancelled")])
def test_setup_needs_consent(run, usb, small, tmp_path, monkeypatch, typed, said):
    monkeypatch.setenv("KUBE32_HOME", str(tmp_path))
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "config"))
    monkeypatch.setattr("kube32_build.device.provisioning.ANSWER_S", 0)
    keyboard = io.StringIO(typed)
    keyboard.isatty = lambda: typed is not None
    monkeypatch.setattr("sys.stdin", keyboard)
    chip = chip_with(FILES)
    before = bytes(chip.flash)
    ended = run("setup", SMALL, "--usb", "--from", small, "--port", usb.plug(chip))
    assert ended.code == 2 and said in ended.err and "the file 'log.csv'" in ended.err
    assert chip.flash == before


def test_conformance_needs_take_also_for_a_board_that_it_has_tested(usb, small, tmp_path, monkeypatch):
    monkeypatch.setenv("KUBE32_HOME", str(tmp_path))
    monkeypatch.setattr("kube32_build.device.provisioning.ANSWER_S", 0)
    chip = chip_with(CLUSTER)
    before, path = bytes(chip.flash), usb.plug(chip)
    (tmp_path / "boards").mkdir()
    (tmp_path / "boards" / chip.mac.hex()).touch()
    request = installing.Request(catalog.board(SMALL), None, "", False, 5, False, path, "", tmp_path, ())
    with pytest.raises(UserError, match=r"would lose its cluster .* --take"):
        installing.install(request, Port(path), firmware.read(small), tmp_path, Terminal())
    assert chip.flash == before
