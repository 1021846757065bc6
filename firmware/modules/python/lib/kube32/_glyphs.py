"""Draws Latin-1 text in any size. A node draws only ASCII, in the smallest one."""

import _k32
import framebuf

_FONT = b""  # library.py inserts the five columns of each glyph, with the top pixel in bit 0


def _start_of(character: str) -> int:
    code = max(ord(character), 32)
    if 127 <= code < 160 or code > 255:
        code = 63
    return 5 * (code - (32 if code < 160 else 65))


def draw(x: int, y: int, line: str, colors: tuple[int, int], size: int) -> None:
    """Large glyphs are sent in strips, so that the buffer stays below 1 KB."""
    if size not in range(1, 9):
        raise ValueError("size must be from 1 to 8")
    width = 6 * size
    rows = 8 if size < 4 else 1
    pixels = bytearray(2 * width * rows * size)
    strip = framebuf.FrameBuffer(pixels, width, rows * size, framebuf.RGB565)
    for character in line:
        start = _start_of(character)
        if size == 1 and character <= "~":
            _k32.display_text(x, y, character, *colors)
        else:
            for top in range(0, 8, rows):
                strip.fill(colors[1])
                for column in range(5):
                    bits = _FONT[start + column] >> top
                    for row in range(rows):
                        if bits >> row & 1:
                            strip.fill_rect(column * size, row * size, size, size, colors[0])
                _k32.display_blit(x, y + top * size, width, rows * size, pixels)
        x += width
