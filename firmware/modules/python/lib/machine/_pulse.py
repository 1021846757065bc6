"""Measures a pulse from the edges that the node records."""

from _k32 import gpio_read, hold_us, ticks_diff, ticks_us

import machine._edges as edges
from machine._pin import Pin

_triggers = {}  # by pin number: the write that its last measurement followed


def prepare(number: int) -> None:
    """Starts to record a pin."""
    if number not in edges.pulses:
        edges.pulses[number] = []
        edges.watch(number)


def time_pulse_us(pin: Pin, pulse_level: int, timeout_us: int = 1000000) -> int:
    """The length of the next pulse; -2 if none begins within the timeout, and -1 if it does not end.

    A pod is slower than an echo, so a pulse also counts if it began after the program last set a pin.
    """
    number, pulse_level = Pin(pin)._number, bool(pulse_level)
    prepare(number)
    hold_us(-1)
    history, written = edges.pulses[number], edges.written_us
    called = since = ticks_us()
    if written != _triggers.get(number) and 0 <= ticks_diff(called, written) < 1000000:
        since = _triggers[number] = written
    start = None
    while True:
        if history:
            at, level = history.pop(0)
            if level == pulse_level and ticks_diff(at, since) >= 0:
                if ticks_diff(at, called) > timeout_us:
                    return -2
                start = at
            elif level != pulse_level and (start is not None or ticks_diff(at, called) > 0):
                length = ticks_diff(at, called if start is None else start)
                return length if length <= timeout_us else -1
            continue
        left = timeout_us - ticks_diff(ticks_us(), called if start is None else start)
        has_edge = edges.take(max(0, min(left // 1000 + 1, 20)))
        if not history and left < (-1000000 if has_edge else 0):  # other pins may keep the queue filled
            return -1 if start is not None or gpio_read(number) == pulse_level else -2
