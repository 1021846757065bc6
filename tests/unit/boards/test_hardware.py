"""The `hardware` section of board files: what is refused, and what an image gets from it."""

import re

import pytest
from kube32_build.generate import firmware, project

from kube32.boards import catalog
from kube32.model.hardware.layout import LayoutError, read_layouts

LED = {"chip": "ws2812", "pin": 21}


@pytest.mark.parametrize(
    ("section", "cause"),
    [
        ({"led": LED, "infrared": {"pin": 21}}, "GPIO 21 has two uses: LED, and also infrared LED"),
        ({"pins": {"free": [19]}}, "GPIO 19 has two uses: USB port, and also pins.free"),
        ({"pins": {"free": [35]}}, "GPIO 35 has two uses: flash and PSRAM"),
        ({"infrared": {"pin": 44}}, "GPIO 44 has two uses: console"),
        ({"led": LED | {"pin": 23}}, "hardware.led.pin 23 is not a GPIO number"),
        ({"led": LED | {"chip": "apa102"}}, "is not one of ws2812"),
        ({"led": {"chip": "ws2812"}}, "hardware.led.pin is missing"),
        ({"led": LED | {"chip": "gpio", "active_low": 1}}, "hardware.led.active_low 1 is not true or false"),
        ({"led": LED | {"active_low": True}}, "hardware.led: unknown field 'active_low'"),
        ({"camera": {}}, "unknown field 'camera'"),
        ({"i2c": {0: {"sda": 1, "scl": 2}}}, "pins [1, 2] must be distinct and listed in pins.free"),
        ({"keyboard": {"chip": "tca8418", "interrupt": 11}}, "needs internal_i2c"),
        ({"led": LED, "variants": {"v2": {"pins": {"free": [21]}}}}, "hardware.variants.v2: GPIO 21"),
    ],
)
def test_impossible_wiring_is_refused(section, cause):
    with pytest.raises(LayoutError, match=re.escape(cause)):
        read_layouts("attic", section, octal_psram=True)


@pytest.mark.tier("slow")
@pytest.mark.parametrize(("name", "own"), [("devkit", set()), ("cardputer", {"audio", "card", "panel"})])
def test_an_image_has_only_its_boards_drivers_and_pins(name, own):
    board = catalog.board(name)
    rendered = b"".join(project.files(board, with_sources=False).values()).decode("latin-1")
    assert (
        set(re.findall(r"driver_(\w+)\.cpp", rendered))
        == {"buses", "line", "pins", "pulses", "spi", "strip"} | own
    )
    # In the default code page, FatFs takes some distinct UTF-8 names for the same file.
    assert ("CONFIG_FATFS_API_ENCODING_UTF_8=y" in rendered) == ("card" in own)
    assert ('"cardputer-adv"' in firmware.render(board)["layouts.hpp"]) == (name == "cardputer")
    assert {layout.uart_console for layout in board.hardware} == {name == "devkit"}
