"""Images, boards and input that kube32-build refuses before it writes anything."""

import io
import os
from dataclasses import replace

import pytest
from kube32_build.device import ports
from tests.unit.build.device import images
from tests.unit.build.device.chip import Faults, Mode
from tests.unit.build.device.conftest import new_chip

from kube32.console.errors import UserError
from kube32.formats import firmware_image

pytestmark = pytest.mark.tier("medium")


CP210X = {"vendor": 0x10C4, "product": 0xEA60}


def refused(run, usb, *words, code=2, **chip_options):
    chip = new_chip(**chip_options)
    usb.plug(chip)
    ended = run(*words)
    assert (ended.code, chip.blocks) == (code, 0), ended.err
    return ended.err


@pytest.mark.parametrize(
    ("kind", "message"),
    [
        ("esp32", "is for esp32, but cardputer has esp32s3"),
        ("esp32s3-octal", "was built for esp32s3-octal, but cardputer needs esp32s3"),
    ],
)
def test_another_boards_image(run, usb, tmp_path, kind, message):
    assert message in refused(run, usb, "flash", "cardputer", "--from", images.write(tmp_path, kind=kind))


def test_another_boards_image_folder_is_recognised_by_its_listing(run, usb, firmware, tmp_path):
    (firmware / "kube32.bin").write_bytes(images.program(b"no mark"))
    assert run("image", "devkit-octal", "--from", firmware, "-o", tmp_path / "image").code == 0
    error = refused(run, usb, "flash", "cardputer", "--from", tmp_path / "image")
    assert "was built for devkit-octal, whose image is incompatible with cardputer" in error


DAMAGE = {
    "is truncated": lambda image: image[:5000],
    "is damaged": lambda image: image[:5000] + bytes([image[5000] ^ 1]) + image[5001:],
    "is not a": lambda image: b"<html>Not found</html>",
}


@pytest.mark.parametrize("message", DAMAGE)
@pytest.mark.parametrize("name", ["kube32.bin", "bootloader/bootloader.bin"])
def test_a_damaged_image(run, usb, firmware, name, message):
    (firmware / name).write_bytes(DAMAGE[message]((firmware / name).read_bytes()))
    assert f"{name} {message}" in refused(run, usb, "flash", "devkit", "--from", firmware)


@pytest.mark.parametrize("message", DAMAGE)
def test_a_damaged_image_is_no_update(firmware, message):
    file = firmware / "kube32.bin"
    assert firmware_image.read(file).kind == "esp32s3"
    file.write_bytes(DAMAGE[message](file.read_bytes()))
    with pytest.raises(UserError, match=message):
        firmware_image.read(file)


def test_a_syntax_error_in_the_listing(run, usb, firmware):
    (firmware / "flash.json").write_text('{\n"parts": [,]}', encoding="utf-8-sig")
    assert "flash.json:2: invalid JSON" in refused(run, usb, "flash", "devkit", "--from", firmware)


def test_a_bootloader_at_the_wrong_offset(run, usb, firmware):
    (firmware / "flash_args").write_text((firmware / "flash_args").read_text().replace("0x0 ", "0x1000 "))
    assert "an esp32s3 boots from 0x0" in refused(run, usb, "flash", "devkit", "--from", firmware)


@pytest.mark.parametrize(
    ("psram_mb", "board", "found", "fitting"),
    [
        (8, "devkit", "8 MB of octal PSRAM", "devkit-octal"),
        (16, "cardputer", "16 MB of octal PSRAM", "devkit-octal"),
        (2, "devkit-octal", "2 MB of quad PSRAM", "devkit"),
        (0, "devkit-octal", "no PSRAM", "devkit"),
    ],
)
@pytest.mark.usefixtures("three_boards")
def test_the_wrong_psram_type_names_the_board_that_fits(run, usb, tmp_path, psram_mb, board, found, fitting):
    folder = images.write(tmp_path, kind="esp32s3-octal" if "octal" in board else "esp32s3")
    error = refused(run, usb, "flash", board, "--from", folder, code=4, psram_mb=psram_mb)
    assert f"this chip has {found}" in error
    assert f"use the board {fitting}. Nothing was written" in error


def test_a_board_without_a_uart_console_is_not_flashed_through_a_bridge(run, usb, firmware):
    chip = new_chip(flash_in_package=True)
    usb.plug(chip, **CP210X)
    ended = run("flash", "cardputer", "--from", firmware, "--wait", "1")
    assert (ended.code, chip.blocks) == (4, 0) and "this port is a USB-to-UART bridge" in ended.err


def test_psram_outside_the_chip_needs_the_override(run, usb, tmp_path):
    usb.plug(new_chip())
    folder = images.write(tmp_path, app_bytes=6000, kind="esp32s3-octal")
    assert run("flash", "devkit-octal", "--from", folder, "--ignore-psram").code == 0


@pytest.mark.parametrize("name", ["kube32.bin", "flash_args"])
def test_huge_files(run, usb, firmware, name):
    os.truncate(firmware / name, 200 << 20)
    assert "exceeds the limit" in refused(run, usb, "flash", "devkit", "--from", firmware)
    for words in (("journal", "push"), ("update", "node", "--image")):
        ended = run(*words, firmware / name)
        assert ended.code == 2 and "exceeds the limit" in ended.err


@pytest.mark.parametrize(("data", "message"), [(bytes(1 << 20), "too long"), (b"\xff", "not text")], ids=len)
def test_standard_input_that_is_no_invitation(run, usb, monkeypatch, data, message):
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(data), encoding="utf-8"))
    assert message in refused(run, usb, "provision", "-")


def test_bridges_with_one_serial_number_are_not_confused(usb):
    usb.add("first", serial="0001", **CP210X)
    alone = ports.choose()
    usb.add("earlier", serial="0001", **CP210X)
    assert ports.whereabouts(alone).path == "first"
    chosen = ports.choose("first")
    usb.forget("first")
    assert ports.whereabouts(chosen).path == "first"


def test_writing_never_continues_on_another_board(run, usb, firmware, monkeypatch):
    monkeypatch.setattr("kube32_build.device.loader._CHECK_S", 1)  # the other chip never responds
    chip, other = new_chip(faults=Faults(vanish_after_blocks=3)), new_chip(mac=bytes.fromhex("f412fa0a0b0c"))
    first, vanish = usb.plug(chip, **CP210X), chip.vanish
    usb.devices[0].serial_number = "0001"

    def swap():
        usb.forget(first)
        usb.plug(other, **CP210X)
        usb.devices[0].serial_number = "0001"
        vanish()

    chip.vanish = swap
    ended = run("flash", "devkit", "--from", firmware)
    assert ended.code == 5 and "another board (f4:12:fa:0a:0b:0c)" in ended.err
    assert (other.blocks, other.mode) == (0, Mode.APP)


def test_mac_finds_a_board_behind_a_bridge(usb):
    described = {
        "a": "node face version v0.1.0 mac f412fa010203",
        "b": "node b version v0.1.0 mac f412fa0a0b0c",
    }
    for path in described:
        usb.add(path, **CP210X)
    assert ports.choose(mac="F4:12:FA:0A:0B:0C", describe=lambda port: described[port.path]).path == "b"


def test_a_ch343_is_not_slowed_down(usb):
    usb.add("a", 0x1A86, 0x55D3)
    port = ports.choose()
    assert (port.kind, port.drops_bytes) == ("a CH343 bridge", False)
    assert replace(port, product=0x7523).drops_bytes
