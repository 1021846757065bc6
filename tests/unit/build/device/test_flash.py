"""kube32-build flash, against an emulated chip that has a loader, a flash and a console."""

import grp
import json
import os
import pwd
import subprocess
import sys
from pathlib import Path

import pytest
from kube32_build.device import ports
from kube32_build.generate import partitions
from tests.patience import PATIENCE_S
from tests.signing import key_file
from tests.unit.build.device import images
from tests.unit.build.device.chip import Chip, Faults, Mode
from tests.unit.build.device.conftest import Run, Usb, new_chip
from tests.unit.build.device.scripted_board import holds
from tests.unit.build.device.wires import connected

SETTINGS = slice(0x9000, 0x11000)
UNTOUCHED = b"\xff" * (8 << 20)


def restart_in_loader(chip: Chip) -> None:
    """A pty has no line that does it."""
    chip.mode = Mode.ROM


def test_a_new_board_gets_the_firmware_and_is_seen_to_run(run: Run, usb: Usb, firmware: Path) -> None:
    chip = new_chip()
    port = usb.plug(chip)
    ended = run("flash", "devkit", "--from", firmware, "--json")
    assert ended.code == 0, ended.err
    assert holds(chip, firmware)
    told = json.loads(ended.out)
    assert told["port"] == port
    assert (told["mac"], told["node"]["node"]) == ("f4:12:fa:01:02:03", "tiny")
    assert "kube32: 300001 bytes written, verified" in ended.err
    assert chip.starts == 1


@pytest.mark.tier("slow")
def test_an_image_for_signed_updates_is_flashed_only_with_its_signature(run, usb, tmp_path):
    chip = new_chip()
    usb.plug(chip)
    built = images.write(tmp_path / "built", app_bytes=6000, components="signed-updates")
    assert "cannot boot unsigned" in run("flash", "devkit", "--from", built).err
    assert chip.flash == UNTOUCHED
    ended = run("flash", "devkit", "--from", built, "--signing-key", key_file(tmp_path))
    assert ended.code == 0, ended.err
    assert holds(chip, built)
    assert chip.flash[0x22000:0x22002] == b"\xe7\x02"  # the signature block, in the sector after the program


def test_a_board_keeps_its_settings_and_what_it_has_already(
    run: Run, usb: Usb, firmware: Path, tmp_path: Path
) -> None:
    chip = new_chip()
    usb.plug(chip)
    run("flash", "devkit", "--from", firmware)
    chip.flash[0x9100:0x9110] = chip.flash[0x6A0000:0x6A0010] = b"settings, state."
    restart_in_loader(chip)
    blocks = chip.blocks
    assert "kube32: unchanged, verified" in run("flash", "devkit", "--from", firmware).err
    assert chip.blocks == blocks
    restart_in_loader(chip)
    newer = images.write(tmp_path / "newer", seed=2)
    assert run("flash", "devkit", "--from", newer).code == 0
    assert holds(chip, newer)
    assert chip.flash[0x9100:0x9110] == chip.flash[0x6A0000:0x6A0010] == b"settings, state."


def test_erase_forgets_everything(run: Run, usb: Usb, firmware: Path) -> None:
    chip = new_chip()
    usb.plug(chip)
    chip.flash[:] = partitions.binary(partitions.read()).rjust(0x8C00).ljust(len(chip.flash), b"s")
    assert run("flash", "devkit", "--from", firmware, "--erase").code == 0
    assert chip.flash[SETTINGS] == UNTOUCHED[SETTINGS]
    assert chip.flash[0x6A0000:] == UNTOUCHED[0x6A0000:]


def test_an_interrupted_erase_is_not_reported_as_complete(run, usb, firmware, monkeypatch):
    def interrupt(loader):
        raise KeyboardInterrupt

    usb.plug(new_chip())
    monkeypatch.setattr("kube32_build.device.loader.Loader.erase_all", interrupt)
    ended = run("flash", "devkit", "--from", firmware, "--erase")
    assert (
        ended.code == 5 and "may not be fully erased; run kube32-build flash again with --erase" in ended.err
    )


def test_a_complete_erase_need_not_be_repeated(run, usb, firmware):
    usb.plug(new_chip(faults=Faults(vanish_after_blocks=1)))
    ended = run("flash", "devkit", "--from", firmware, "--erase", "--wait", "0")
    assert ended.code == 5 and "again without --erase" in ended.err


def test_a_dry_run_says_what_it_would_do_and_writes_nothing(run: Run, usb: Usb, firmware: Path) -> None:
    chip = new_chip()
    usb.plug(chip)
    ended = run("flash", "devkit", "--from", firmware, "--dry-run")
    assert ended.code == 0
    assert "would write kube32, 300001 bytes, to 0x20000" in ended.err
    assert chip.flash == UNTOUCHED


@pytest.mark.parametrize(
    ("chip", "sentence"),
    [
        (new_chip(chip_id=5), "this chip is an esp32c3, but devkit has an esp32s3"),
        (new_chip(flash_bytes=4 << 20), "this board has 4 MB of flash, and the firmware needs 8 MB"),
        (new_chip(security=1 << 2), "this chip is locked (secure download mode)"),
        (new_chip(secure_boot=True), "this chip boots only signed firmware (secure boot)"),
        (new_chip(encrypted=True), "the flash of this chip is encrypted"),
    ],
    ids=["another chip", "too little flash", "locked", "secure boot", "encrypted"],
)
def test_a_board_that_cannot_run_it_is_left_as_it_was(
    run: Run, usb: Usb, firmware: Path, chip: Chip, sentence: str
) -> None:
    usb.plug(chip)
    ended = run("flash", "devkit", "--from", firmware)
    assert ended.code == 4
    assert sentence in ended.err
    assert "Nothing was written" in ended.err
    assert chip.flash == b"\xff" * chip.flash_bytes


def test_verifying_finds_a_wrong_byte(run: Run, usb: Usb, firmware: Path) -> None:
    chip = new_chip(faults=Faults(bad_cells=frozenset({0x20123})))
    usb.plug(chip)
    ended = run("flash", "devkit", "--from", firmware)
    assert ended.code == 5
    assert "flash verification failed between 0x20000 and 0x60000" in ended.err
    assert "the board will not boot" in ended.err


def test_damaged_packets_are_sent_again(run: Run, usb: Usb, firmware: Path) -> None:
    chip = new_chip(faults=Faults(lose_every=23))
    usb.plug(chip)
    assert run("flash", "devkit", "--from", firmware).code == 0
    assert holds(chip, firmware)


def test_a_cable_that_is_pulled_out_leaves_the_settings_and_the_next_run_goes_on(
    run: Run, usb: Usb, firmware: Path
) -> None:
    chip = new_chip(faults=Faults(vanish_after_blocks=12))
    port = usb.plug(chip)
    ended = run("flash", "devkit", "--from", firmware, "--wait", "0")
    assert ended.code == 5
    assert f"the board at {port} disconnected and did not reconnect" in ended.err
    assert "Run kube32-build flash again to resume" in ended.err
    usb.forget(port)
    restart_in_loader(chip)
    usb.plug(chip)
    ended = run("flash", "devkit", "--from", firmware)
    assert ended.code == 0
    assert "bootloader: unchanged" in ended.err
    assert holds(chip, firmware)


def test_a_board_that_comes_back_under_another_path_is_followed(run: Run, usb: Usb, firmware: Path) -> None:
    chip = new_chip(faults=Faults(vanish_after_blocks=12))
    first = usb.plug(chip)
    gone = chip.vanish

    def change_path() -> None:
        gone()
        usb.forget(first)
        restart_in_loader(chip)
        usb.plug(chip)

    chip.vanish = change_path
    ended = run("flash", "devkit", "--from", firmware)
    assert ended.code == 0, ended.err
    assert holds(chip, firmware)


def test_a_bridge_that_drops_bytes_gets_small_blocks(run: Run, usb: Usb, tmp_path: Path) -> None:
    chip = new_chip()
    usb.plug(chip, vendor=0x1A86, product=0x7523)
    firmware = images.write(tmp_path / "small", app_bytes=6000)
    assert run("flash", "devkit", "--from", firmware).code == 0
    assert holds(chip, firmware)
    assert chip.largest_block == 256


@pytest.mark.parametrize(
    ("faults", "code", "sentence"),
    [
        (Faults(is_silent=True), 4, "did not enter download mode: switch it off, hold G0"),
        (Faults(stays_in_download_mode=True), 6, "did not respond: it is still in download mode"),
    ],
    ids=["never answers", "does not start"],
)
def test_who_has_to_help_by_hand_is_told_how(
    run: Run, usb: Usb, firmware: Path, faults: Faults, code: int, sentence: str
) -> None:
    chip = new_chip(faults=faults)
    chip.mode = Mode.HUNG if faults.is_silent else Mode.ROM
    usb.plug(chip)
    ended = run("flash", "cardputer", "--from", firmware, "--wait", "2")
    assert ended.code == code
    assert sentence in ended.err
    assert "plug it in" in ended.err


# --- ports ---


def test_nobody_guesses_between_two_boards(run: Run, usb: Usb, firmware: Path) -> None:
    one, other = new_chip(), new_chip(mac=bytes.fromhex("f412fa0a0b0c"))
    usb.add("/dev/ttyACM9", 0x12D1, 0x1506)  # a modem
    usb.add("/dev/ttyUSB9", 0x0403, 0x6001)  # a bridge that anything may have
    paths = usb.plug(one), usb.plug(other)
    ended = run("flash", "devkit", "--from", firmware)
    assert ended.code == 3
    assert "several boards are connected; choose one with --port or --mac" in ended.err
    assert all(f"{path}  F4:12:FA" in ended.err for path in paths)
    assert "ttyACM9" not in ended.err
    assert one.flash == other.flash == UNTOUCHED
    assert run("flash", "devkit", "--from", firmware, "--mac", "f4:12:fa:0a:0b:0c").code == 0
    assert (holds(one, firmware), holds(other, firmware)) == (False, True)


def test_no_board_is_one_sentence(run: Run, usb: Usb, firmware: Path) -> None:
    usb.add("/dev/ttyS0", None, None)
    ended = run("flash", "devkit", "--from", firmware)
    assert ended.code == 3
    assert "no board is connected: check that the USB cable carries data" in ended.err
    assert "other serial ports, for --port: /dev/ttyS0" in ended.err
    assert run("flash", "devkit", "--from", firmware, "--port", "/dev/ttyACM7").err == (
        "kube32-build: /dev/ttyACM7 does not exist; is the board still connected?\n"
    )
    for path in ("/dev/null", str(firmware)):
        assert (
            f"{path} is not a serial port" in run("flash", "devkit", "--from", firmware, "--port", path).err
        )


def test_a_port_in_use_names_the_program(run: Run, usb: Usb, firmware: Path) -> None:
    chip = new_chip()
    port = usb.plug(chip)
    script = (
        f"import sys; f = open({port!r}, 'rb+', buffering=0); print('open', flush=True); sys.stdin.read()"
    )
    holder = subprocess.Popen([sys.executable, "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    assert holder.stdin is not None
    assert holder.stdout is not None
    holder.stdout.readline()
    ended = run("flash", "devkit", "--from", firmware)
    holder.stdin.close()
    holder.wait(PATIENCE_S)
    holder.stdout.close()
    assert ended.code == 3
    assert f"{port} is in use by python" in ended.err
    assert f"(process {holder.pid}); close it first" in ended.err
    assert chip.flash == UNTOUCHED


def test_a_port_that_is_not_for_you_names_the_group(
    run: Run, usb: Usb, firmware: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    port = Path(usb.plug(new_chip()))
    own, look = os.geteuid(), ports.look
    user = pwd.getpwuid(own) if own else pwd.getpwnam("nobody")
    if not own:
        os.chown(port, 0, grp.getgrnam("dialout").gr_gid)
    port.chmod(0o060)  # not even its owner may

    def look_as_user(found: ports.Port) -> None:
        """Only this check gives up root, because that user may be unable to read the checkout."""
        os.seteuid(user.pw_uid)
        try:
            look(found)
        finally:
            os.seteuid(own)

    monkeypatch.setattr(ports, "look", look_as_user)
    ended = run("flash", "devkit", "--from", firmware)
    assert ended.code == 3
    assert f"permission denied for {port}: it belongs to the group {port.group()}" in ended.err
    assert f"sudo usermod -aG {port.group()} {user.pw_name}, then log in again" in ended.err


@pytest.mark.filterwarnings("ignore:set.* is deprecated:DeprecationWarning")
@pytest.mark.parametrize("kind", ["socket", "lines"])
def test_a_board_may_be_at_another_computer(run: Run, usb: Usb, tmp_path: Path, kind: str) -> None:
    """`rfc2217://` is a whole serial port: its lines put the chip into its loader and start it again."""
    chip = new_chip()
    chip.mode = Mode.APP if kind == "lines" else Mode.ROM
    firmware = images.write(tmp_path / "small", app_bytes=6000)
    with connected(chip, kind) as port:
        ended = run("flash", "devkit", "--from", firmware, "--port", port)
    assert ended.code == 0, ended.err
    assert holds(chip, firmware)


# --- the firmware's folder ---


def test_a_part_that_would_overwrite_settings_is_refused(run: Run, usb: Usb, firmware: Path) -> None:
    usb.plug(new_chip())
    (firmware / "flash_args").write_text(
        "0x0 bootloader/bootloader.bin\n0x8000 partition_table/partition-table.bin\n0x9000 kube32.bin\n"
    )
    ended = run("flash", "devkit", "--from", firmware)
    assert ended.code == 2
    assert "kube32.bin: it would overwrite the partition nvs of the board" in ended.err
