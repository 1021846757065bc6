"""Sends the bytes of an LED strip."""

import _k32


def timing_flag(timing: tuple[int, int, int, int]) -> int:
    """K32_STRIP_SLOW or 0, for the high and low times of a 0 and a 1 in ns."""
    bit_ns = sum(timing) // 2
    if not (1000 <= bit_ns <= 1500 or 2000 <= bit_ns <= 3000) or timing[0] >= timing[2]:
        raise ValueError("a pod has only the timing of LED strips, at 800 or 400 kHz")
    return int(bit_ns >= 2000)


def bitstream(pin: object, encoding: int, timing: tuple[int, int, int, int], data: bytes) -> None:
    """Sends whole pixels with the standard timing that is nearest to `timing`."""
    if encoding:
        raise ValueError("encoding must be 0")
    _k32.strip_write(getattr(pin, "_number", pin), data, timing_flag(timing) | (2 if len(data) % 3 else 0))
