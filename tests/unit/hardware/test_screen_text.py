"""Reading text back from a screen's pixels."""

import pytest

from kube32.contract.hardware import LATIN1_FONT
from kube32.model.hardware.screen import Screen


def drawn(text, scale):
    screen = Screen(160, 40)
    for column, character in enumerate(text):
        for y, row in enumerate(LATIN1_FONT[ord(character)]):
            for x in range(5):
                if row << x & 0x10:
                    screen.fill(3 + (6 * column + x) * scale, 40 + (y - 7) * scale, scale, scale, 0xF800)
    return screen


@pytest.mark.parametrize("scale", [1, 2, 3, 5])
def test_latin1_text_is_found_at_any_scale(scale):
    screen = drawn("2°Cäß", scale)
    assert screen.shows("2°Cäß")
    assert screen.shows("°C")
    assert not any(map(screen.shows, ("2°Caß", "3°C", "€", " ", "")))


def test_no_two_characters_look_the_same():
    glyphs = [glyph for code, glyph in LATIN1_FONT.items() if chr(code) != "\xa0"]
    assert len(set(glyphs)) == len(glyphs) == 190
