"""The board's display. Colors are RGB565, and a character takes 6 by 8 pixels."""

import _k32

BLACK, WHITE, GRAY, RED, GREEN, BLUE, YELLOW = 0, 0xFFFF, 0x8410, 0xF800, 0x07E0, 0x001F, 0xFFE0


def rgb(red: int, green: int, blue: int) -> int:
    """The color with these parts, each from 0 to 255."""
    return red >> 3 << 11 | green >> 2 << 5 | blue >> 3


def size() -> tuple[int, int]:
    """The width and the height in pixels."""
    width, height = bytearray(4), bytearray(4)
    _k32.display_info(width, height, bytearray(4))
    return int.from_bytes(width, "little"), int.from_bytes(height, "little")


def rect(x: int, y: int, width: int, height: int, color: int) -> None:
    """Fills a rectangle."""
    _k32.display_rect(x, y, width, height, color)


def clear(color: int = BLACK) -> None:
    """Fills the screen."""
    width, height = size()
    rect(0, 0, width, height, color)


def text(x: int, y: int, value: object, color: int = WHITE, background: int = BLACK, size: int = 1) -> None:
    """Draws one line of Latin-1. With a `size` from 2 to 8, it is that many times as large."""
    value = str(value)
    data = value.encode()
    if size != 1 or len(data) != len(value):
        try:
            from ._glyphs import draw

            draw(x, y, value, (color, background), size)
            return
        except (ImportError, MemoryError):  # a program that has no space for the font still shows its ASCII
            if size != 1:
                raise
    for start in range(0, len(data), 64):
        _k32.display_text(x + 6 * start, y, data[start : start + 64], color, background)


def blit(x: int, y: int, width: int, height: int, pixels: bytes | bytearray) -> None:
    """Draws a bitmap, such as the buffer of a framebuf.FrameBuffer in RGB565."""
    if len(pixels) < 2 * width * height:
        raise ValueError("the bitmap needs 2 bytes for each pixel")
    _k32.display_blit(x, y, width, height, pixels)
