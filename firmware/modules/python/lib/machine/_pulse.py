"""Measures a pulse from the edges that the node records."""

import _k32
from _k32 import ticks_diff, ticks_us
from _k32pins import history

import machine._edges as edges
from machine._pin import Pin

_backlog = []  # the edges that have been read, and whose handlers have yet to run
_measurements = 0  # that are under way
_has_logged = False


class _Input:
    """`edges` has the time and the level of those that no measurement has used."""

    trigger = None  # the time of the write or the edge that the last measurement followed
    ended = None  # the time and the level at which that measurement ended, unless edges were lost since
    stretch = None  # identifies the code that made it, until that sleeps

    def __init__(self) -> None:
        self.edges = []


def prepare(number: int) -> None:
    """Starts to record a pin."""
    if number not in edges.pulses:
        edges.pulses[number] = _Input()
        edges.watch(number)
        _k32.hook(4, edges.handlers)
        _k32.hook(6, _next_for_handler)


def _record(number: int, at_us: int, level: int | None) -> None:
    """A level of None stands for lost edges."""
    state = edges.pulses[number]
    state.edges.append((at_us, level))
    if len(state.edges) > 8:
        state.edges.pop(0)
        state.ended = None


def _read(wait_ms: int) -> bool:
    """Takes the oldest edge from the node. Returns whether there was one."""
    global _has_logged
    try:
        if not _k32.edges_read(edge := bytearray(12), wait_ms):
            return False
    except OSError as error:
        if error.errno != 5:  # EIO marks an overflow, which the node logs
            raise
        for number in edges.pulses:
            _record(number, 0, None)
        return True
    number = edge[4]
    trigger = edges.handlers.get(number, (0,))[-1]
    if number in edges.pulses:
        level = edge[5 + (number >> 3)] >> (number & 7) & 1
        _record(number, edge[0] | edge[1] << 8 | edge[2] << 16 | (edge[3] & 0x3F) << 24, level)
        trigger &= 2 - level
    if trigger and len(_backlog) < 64:
        _backlog.append(edge)
    elif trigger and not _has_logged:
        _has_logged = True
        print("[python] edges were lost, because time_pulse_us kept their handlers waiting")
    return True


def _next_for_handler() -> bytearray | None:
    """A measurement reads the edges itself, so that it misses none."""
    for _ in range(128):
        if _backlog or _measurements or not _read(0):
            break
    return _backlog.pop(0) if _backlog else None


def _origin(state: _Input, level: int) -> tuple[int, int, int | None, bool]:
    """The present time, from when a pulse counts, its start if it has begun, and whether a part of one counts."""
    trigger, stretch = history()
    called = ticks_us()
    is_triggered = trigger and trigger != state.trigger and 0 <= ticks_diff(called, trigger) < 1000000
    follows, ended = stretch == state.stretch, state.ended
    continues = follows and ended and 0 <= ticks_diff(called, ended[0]) < 100000
    state.trigger, state.ended = trigger, None
    if continues and ended[1] == level:
        return called, ended[0], ended[0], False
    if is_triggered:
        return called, trigger, None, True
    return called, ended[0] if continues else called, None, not follows


def _measure(number: int, pulse_level: int, timeout_us: int) -> int:
    state = edges.pulses[number]
    called, since, start, takes_rest = _origin(state, pulse_level)
    while True:
        if state.edges:
            at, level = edge = state.edges.pop(0)
            if level is None:
                start, takes_rest = None, False
            elif level == pulse_level and ticks_diff(at, since) >= 0:
                if ticks_diff(at, called) > timeout_us:
                    state.ended = edge
                    return -2
                start = at
            elif level != pulse_level and (start is not None or (takes_rest and ticks_diff(at, called) > 0)):
                state.ended = edge
                length = ticks_diff(at, called if start is None else start)
                return length if length <= timeout_us else -1
            continue
        if _backlog:
            _k32.sleep(0, False)
        now = ticks_us()
        left = timeout_us - ticks_diff(now, called if start is None else start)
        has_edge = _read(max(0, min(left // 1000 + 1, 5)))
        if not state.edges and left < (-1000000 if has_edge else 0):  # other pins may keep the queue filled
            if start is not None or _k32.gpio_read(number) == pulse_level:
                return -1
            state.ended = now, 1 - pulse_level
            return -2


def time_pulse_us(pin: Pin, pulse_level: int, timeout_us: int = 1000000) -> int:
    """The length of the next pulse; -2 if none begins within the timeout, and -1 if it does not end.

    A pod is slower than a signal. A call therefore continues where the previous one ended, unless the program has
    slept since, and a pulse also counts if it began after the program last set a pin.
    """
    global _measurements
    number = pin._number if isinstance(pin, Pin) else Pin(pin)._number
    prepare(number)
    state = edges.pulses[number]
    _measurements += 1
    try:
        return _measure(number, 1 if pulse_level else 0, timeout_us)
    finally:
        _measurements -= 1
        state.stretch = state.ended and history()[1]
