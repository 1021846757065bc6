"""A strip of WS2812 or SK6812 LEDs, with MicroPython's interface."""

import _k32
from machine._strip import timing_flag


class NeoPixel:
    """`n` pixels, each a tuple of `bpp` values: red, green, blue and perhaps white. A `timing` of 0 is 400 kHz."""

    ORDER = (1, 0, 2, 3)  # the position of each color on the wire

    def __init__(self, pin: object, n: int, bpp: int = 3, timing: int | tuple = 1) -> None:
        if bpp not in (3, 4) or not 0 <= n * bpp <= 4096:
            raise ValueError("a strip has 3 or 4 bytes per pixel, and up to 4096 bytes")
        self.pin, self.n, self.bpp, self.timing, self.buf = pin, n, bpp, timing, bytearray(n * bpp)
        self._is_slow = int(not timing) if isinstance(timing, int) else timing_flag(timing)

    def __len__(self) -> int:
        return self.n

    def __setitem__(self, index: int, color: tuple) -> None:
        buf, order, at = self.buf, self.ORDER, index * self.bpp
        buf[at + order[0]], buf[at + order[1]], buf[at + order[2]] = color[0], color[1], color[2]
        if self.bpp == 4:
            buf[at + order[3]] = color[3]

    def __getitem__(self, index: int) -> tuple:
        return tuple([self.buf[index * self.bpp + at] for at in self.ORDER[: self.bpp]])

    def fill(self, color: tuple) -> None:
        """Sets all pixels."""
        if self.n:
            NeoPixel.__setitem__(self, 0, color)
            self.buf[:] = bytes(self.buf[: self.bpp]) * self.n

    def write(self) -> None:
        """Sends the pixels."""
        flags = self._is_slow | (self.bpp == 4) << 1 | (self.ORDER[0] == 0) << 2  # K32_STRIP_*
        _k32.strip_write(getattr(self.pin, "_number", self.pin), self.buf, flags)
