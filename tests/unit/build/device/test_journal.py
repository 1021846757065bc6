"""The cluster state in a board's flash: taken over from older firmware, copied out and in."""

import stat
from pathlib import Path

import pytest
from kube32_build.device.journals import revision
from tests.unit.build.device import old_board
from tests.unit.build.device.chip import Chip, Faults, Mode
from tests.unit.build.device.conftest import Run, Usb, new_chip
from tests.unit.build.device.journal_images import journal

JOURNAL = slice(0x6A0000, 0x7A0000)
OLD, NEW = journal(3), journal(40)


def old_chip(inside: bytes) -> Chip:
    """A board of the public Kube32 with a journal in a file, and `inside` in the partition for it."""
    chip = new_chip()
    chip.flash[0x8000:0x8C00] = old_board.table()
    chip.flash[0x9000:0x9008] = b"settings"
    chip.flash[old_board.STORAGE : old_board.STORAGE + old_board.STORAGE_BYTES] = old_board.storage(
        "journal.img", OLD, 7
    )
    chip.flash[JOURNAL] = inside
    return chip


@pytest.mark.parametrize("inside", [b"\xff" * len(OLD), NEW], ids=["none", "newer"])
def test_a_board_of_the_public_kube32_keeps_settings_and_its_newest_journal(
    run: Run, usb: Usb, firmware: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, inside: bytes
) -> None:
    monkeypatch.chdir(tmp_path)
    chip = old_chip(inside)
    usb.plug(chip)
    assert run("flash", "devkit", "--from", firmware).code == 0
    assert chip.flash[0x9000:0x9008] == b"settings"
    assert chip.flash[JOURNAL] == (NEW if inside == NEW else OLD)
    assert chip.flash[0x4A0000:0x6A0000] == b"\xff" * 0x200000, "modules begin where the storage was"
    saved = tmp_path / "journal-f412fa010203.img"
    assert saved.exists() == (inside != NEW)
    if saved.exists():
        assert saved.read_bytes() == OLD
        assert stat.S_IMODE(saved.stat().st_mode) == 0o600


def test_an_interrupted_takeover_names_the_saved_journal(run, usb, firmware, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    chip = old_chip(b"\xff" * len(OLD))
    chip.faults = Faults(vanish_after_blocks=1)
    usb.plug(chip)
    ended = run("flash", "devkit", "--from", firmware, "--wait", "0")
    assert ended.code == 5 and "so is the cluster state" not in ended.err
    assert "the cluster state may now exist only in journal-f412fa010203.img" in ended.err
    assert (tmp_path / "journal-f412fa010203.img").read_bytes() == OLD


@pytest.mark.parametrize(
    ("directory", "message"),
    [
        (".", "may now exist only in journal-f412fa010203.img\n"),
        ("other", "unless an earlier run moved it to journal-f412fa010203.img\n"),
    ],
    ids=["same directory", "another directory"],
)
def test_a_second_interruption_names_the_saved_journal(
    run, usb, firmware, tmp_path, monkeypatch, directory, message
):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "other").mkdir()
    (tmp_path / "journal-f412fa0a0b0c.img").write_bytes(NEW)  # from another board
    chip = old_chip(b"\xff" * len(OLD))
    chip.faults = Faults(vanish_after_blocks=1)
    port = usb.plug(chip)
    command = ("flash", "devkit", "--from", firmware, "--wait", "0")
    assert run(*command).code == 5

    usb.forget(port)
    chip.mode, chip.faults = Mode.ROM, Faults(vanish_after_blocks=chip.blocks + 1)
    usb.plug(chip)
    monkeypatch.chdir(directory)
    resumed = run(*command)
    assert resumed.code == 5
    assert message in resumed.err
    assert (tmp_path / "journal-f412fa010203.img").read_bytes() == OLD


def test_a_journal_goes_from_one_board_into_another(
    run: Run, usb: Usb, firmware: Path, tmp_path: Path
) -> None:
    one, other = new_chip(), new_chip(mac=bytes.fromhex("f412fa0a0b0c"))
    ports = usb.plug(one), usb.plug(other)
    for chip, port in zip((one, other), ports, strict=True):
        assert run("flash", "devkit", "--from", firmware, "--port", port).code == 0
        chip.mode = Mode.ROM
    one.flash[JOURNAL] = NEW
    file = tmp_path / "state.img"
    assert run("journal", "pull", file, "--port", ports[0]).code == 0
    assert file.read_bytes() == NEW
    assert stat.S_IMODE(file.stat().st_mode) == 0o600
    assert one.mode == Mode.APP, "the board goes on"
    assert run("journal", "push", file, "--port", ports[1]).code == 0
    assert other.flash[JOURNAL] == NEW
    other.mode = Mode.ROM
    file.write_bytes(OLD)
    ended = run("journal", "push", file, "--port", ports[1])
    assert (ended.code, "the board's journal is newer" in ended.err) == (2, True)
    assert other.flash[JOURNAL] == NEW
    other.mode = Mode.ROM
    assert run("journal", "push", file, "--port", ports[1], "--force").code == 2
    other.mode = Mode.ROM
    assert run("journal", "push", file, "--port", ports[1], "--overwrite-newer").code == 0
    assert other.flash[JOURNAL] == OLD


def test_what_is_no_journal_is_not_written(run: Run, usb: Usb, firmware: Path, tmp_path: Path) -> None:
    chip = new_chip()
    usb.plug(chip)
    assert run("flash", "devkit", "--from", firmware).code == 0
    file = tmp_path / "state.img"
    for content, sentence in (
        (b"x" * 4096, "the board's partition has 1048576"),
        (b"x" * (1 << 20), "is not a journal"),
    ):
        chip.mode = Mode.ROM
        file.write_bytes(content)
        ended = run("journal", "push", file)
        assert (ended.code, sentence in ended.err) == (2, True), ended.err
    assert chip.flash[JOURNAL] == b"\xff" * (1 << 20)


def test_revisions_tell_which_journal_is_newer() -> None:
    assert 0 == revision(b"\xff" * (1 << 20)) < revision(OLD) < revision(NEW)
