"""A screen's pixels in RGB565, low byte first: drawing, reading text back, and PNG."""

import struct
import zlib
from functools import lru_cache
from itertools import pairwise

from kube32.contract.hardware import FONT, HARDWARE_LIMITS, LATIN1_FONT

_WIDTH, _HEIGHT = HARDWARE_LIMITS.cell_width, HARDWARE_LIMITS.cell_height


def _color(value: int) -> bytes:
    return (value & 0xFFFF).to_bytes(2, "little")


@lru_cache(maxsize=1024)
def _cell(glyph: bytes, foreground: bytes, background: bytes) -> tuple[bytes, ...]:
    rows = glyph.ljust(_HEIGHT, b"\0")
    return tuple(
        b"".join(foreground if row << x & 0x10 else background for x in range(_WIDTH)) for row in rows
    )


def _text_rows(text: bytes, foreground: bytes, background: bytes, *, latin1: bool = False) -> list[bytes]:
    font = LATIN1_FONT if latin1 else FONT
    cells = (_cell(font.get(code, b""), foreground, background) for code in text)
    return [b"".join(row) for row in zip(*cells, strict=True)]


def monochrome(width: int, height: int, bits: bytes) -> "Screen":
    """White on black, from rows of bits with the left pixel in the highest one."""
    lit, dark = _color(0xFFFF), _color(0)
    return Screen(
        width, height, b"".join(lit if byte << x & 0x80 else dark for byte in bits for x in range(8))
    )


class Screen:
    """Everything is clipped at the edges."""

    def __init__(self, width: int, height: int, pixels: bytes | None = None) -> None:
        self.width = width
        self.height = height
        self.pixels = bytearray(2 * width * height if pixels is None else pixels)
        if len(self.pixels) != 2 * width * height:
            raise ValueError(
                f"a screen of {width} by {height} pixels needs {2 * width * height} bytes, not {len(self.pixels)}"
            )

    def pixel(self, x: int, y: int) -> int:
        """The color at a position."""
        at = 2 * (y * self.width + x)
        return int.from_bytes(self.pixels[at : at + 2], "little")

    def blit(self, x: int, y: int, width: int, pixels: bytes) -> None:
        """Copies rows of `width` pixels."""
        left, right = max(x, 0), min(x + width, self.width)
        if left >= right:
            return
        size = 2 * (right - left)
        for row in range(max(y, 0), min(y + len(pixels) // (2 * width), self.height)):
            source, target = 2 * ((row - y) * width + left - x), 2 * (row * self.width + left)
            self.pixels[target : target + size] = pixels[source : source + size]

    def fill(self, x: int, y: int, width: int, height: int, color: int) -> None:
        """Fills a rectangle."""
        left, top = max(x, 0), max(y, 0)
        width, height = min(x + width, self.width) - left, min(y + height, self.height) - top
        if width > 0 and height > 0:
            self.blit(left, top, width, _color(color) * (width * height))

    def text(self, x: int, y: int, text: bytes, foreground: int, background: int) -> None:
        """Bytes without a glyph are spaces."""
        self.blit(
            x, y, len(text) * _WIDTH, b"".join(_text_rows(text, _color(foreground), _color(background)))
        )

    def shows(self, text: str) -> bool:
        """Whether the Latin-1 text is anywhere on one line, in the built-in font, at any scale, in any two colors."""
        if any(ord(character) not in LATIN1_FONT for character in text):
            return False
        # Where a row changes color does not depend on the colors, so that finds the candidates.
        edges = bytes(a != b for a, b in pairwise(memoryview(self.pixels).cast("H")))
        scales = range(1, min(self.width // (len(text) * _WIDTH or 1), self.height // (_HEIGHT - 1)) + 1)
        return any(self._shows_at_scale(text.encode("latin-1"), scale, edges) for scale in scales)

    def _shows_at_scale(self, text: bytes, scale: int, edges: bytes) -> bool:
        def rows_of(ink: bytes, paper: bytes) -> list[bytes]:
            """Without the cells' last row, which is blank and may be off the screen."""
            rows = _text_rows(text, ink * scale, paper * scale, latin1=True)[:-1]
            return [row for row in rows for _ in range(scale)]

        wanted = rows_of(b"1", b"0")
        top = next((y for y, row in enumerate(wanted) if b"1" in row), None)
        if top is None:
            return False
        pattern = bytes(a != b for a, b in pairwise(wanted[top]))
        at = -1
        while (at := edges.find(pattern, at + 1)) >= 0:
            x, y = at % self.width, at // self.width
            if x + len(wanted[0]) > self.width or not top <= y <= self.height - len(wanted) + top:
                continue
            inks = [_color(self.pixel(x + wanted[top].index(mark), y)) for mark in (b"1", b"0")]
            if all(
                self.pixels.startswith(row, 2 * (at + (n - top) * self.width))
                for n, row in enumerate(rows_of(*inks))
            ):
                return True
        return False

    def png(self, scale: int = 1) -> bytes:
        """An RGB image, with each pixel enlarged to a square of `scale`."""
        colors = struct.unpack(f"<{self.width * self.height}H", self.pixels)
        rgb = {
            c: bytes([(c >> 11) * 255 // 31, (c >> 5 & 63) * 255 // 63, (c & 31) * 255 // 31]) * scale
            for c in set(colors)
        }
        rows = (
            b"\0" + b"".join(rgb[c] for c in colors[at : at + self.width])
            for at in range(0, len(colors), self.width)
        )
        chunks = (
            b"IHDR" + struct.pack(">IIBBBBB", self.width * scale, self.height * scale, 8, 2, 0, 0, 0),
            b"IDAT" + zlib.compress(b"".join(row * scale for row in rows)),
            b"IEND",
        )
        framed = (struct.pack(">I", len(c) - 4) + c + struct.pack(">I", zlib.crc32(c)) for c in chunks)
        return b"\x89PNG\r\n\x1a\n" + b"".join(framed)
