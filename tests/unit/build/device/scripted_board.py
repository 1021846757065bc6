"""A board that answers console commands, and a check of what was flashed."""

import re
from collections.abc import Callable
from pathlib import Path

from kube32_build.image.parts import parts
from tests.unit.build.device.chip import Chip, Mode
from tests.unit.build.device.conftest import NODE, new_chip

SECRET, TOKEN = 'pass : word$ "%s" ??! ', "ab12.join-1-secret"


def running(console: Callable[[str], str]) -> Chip:
    """A board whose firmware runs, with this console."""
    chip = new_chip()
    chip.firmware = console
    chip.flash[0] = chip.flash[0x20000] = 0xE9
    chip.flash[0x8000:0x8002] = b"\xaa\x50"
    chip.mode = Mode.APP
    return chip


class Board:
    """A console that keeps settings as ours do, or with `is_old` as those of the public Kube32."""

    def __init__(self, *, is_old: bool = False) -> None:
        self.settings: dict[str, str] = {}
        self._is_old = is_old

    def __call__(self, line: str) -> str:
        if line == "K32_CMD:?":
            return 'K32_ERR:unknown command "?"; the commands are K32_CMD:WIFI:<network>:<password>\r\n'
        match = re.fullmatch(r"K32_CMD:(\w+):?(.*)", line)
        if match is None:
            return ""
        verb, value = match.groups()
        if verb == "NET":
            return "K32_OK:NET\r\n"
        if verb == "STATUS":
            name = self.settings.get("NAME", "old")
            return (
                f'I (7) wifi: connected\r\nK32_STATUS node={name} version="1.0 b" uptime_ms=7\r\n'
                if self._is_old
                else NODE
            )
        if verb == "NAME" and value == "refused":
            return "K32_ERR:NAME: a name has lower case letters\r\n"
        self.settings[verb] = value
        return "K32_OK stored, rebooting\r\n" if self._is_old else f"log K32\r\nK32_OK:{verb}\r\n"


def holds(chip: Chip, firmware: Path) -> bool:
    """Whether the flash has every part of a firmware."""
    return all(chip.flash[part.offset :].startswith(part.read()) for part in parts(firmware))
