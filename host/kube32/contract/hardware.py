"""Limits, font, keys and simulated parts of boards, from hardware.yaml."""

from types import SimpleNamespace
from typing import Any

from kube32.contract.abi import ABI
from kube32.contract.data import load

_DATA = load("hardware.yaml")
NAMES = SimpleNamespace(**_DATA["names"])
HARDWARE_LIMITS = SimpleNamespace(**_DATA["limits"])
COLORS = SimpleNamespace(**_DATA["colors"])
KEYBOARD = SimpleNamespace(**_DATA["keyboard"])
SETTINGS: dict[str, dict[str, list[int]]] = _DATA["settings"]
PARTS: dict[str, dict[str, Any]] = _DATA["parts"]
FONT: dict[int, bytes] = {code: bytes.fromhex(rows) for code, rows in enumerate(_DATA["font"].split(), 32)}
LATIN1_FONT: dict[int, bytes] = FONT | {
    code: bytes.fromhex(rows) for code, rows in enumerate(_DATA["font_latin1"].split(), 160)
}
"""FONT and the upper half of Latin-1, for modules that draw their own text."""
KEY_CODES: frozenset[int] = frozenset(
    "".join([KEYBOARD.plain, KEYBOARD.shifted, *KEYBOARD.with_fn.values()]).encode()
) - {0}
ARROW_CODES: dict[str, int] = {
    letter: code for code, letter in enumerate(KEYBOARD.arrows, ABI.constants["K32_KEY_UP"])
}
"""The code of each arrow in k32_key_event, by its letter in k32_key_read."""
ARROW_LETTERS: dict[int, int] = {code: ord(letter) for letter, code in ARROW_CODES.items()}
MODIFIER_BITS: dict[str, int] = {name: 1 << bit for bit, name in enumerate(KEYBOARD.modifiers)}
"""In a prefix byte. k32_key_event has them in its second byte."""


def latin1_columns() -> bytes:
    """The five columns of each glyph of LATIN1_FONT, with the top pixel in bit 0."""
    return bytes(
        sum((row >> 4 - x & 1) << y for y, row in enumerate(rows))
        for rows in LATIN1_FONT.values()
        for x in range(5)
    )
