"""A timer whose callback can run inside other code, as that of a pin does."""

import _k32
from micropython import const

from kube32 import _call

_CATCH_UP_MS = const(100)  # calls that are later are skipped
_running = {}  # by id, or by the object of a virtual timer


class Timer:
    """A new timer replaces the one with the same `id`, unless that is -1."""

    ONE_SHOT, PERIODIC = 0, 1

    def __init__(self, id: int = -1, **keywords: object) -> None:
        self._key, self._since = self if id == -1 else id, _k32.ticks_ms()
        if keywords:
            self.init(**keywords)

    def init(
        self, *, mode: int = 1, period: int = 0, freq: float = 0, tick_hz: int = 1000, callback: object = None
    ) -> None:
        """Starts it. `period` is in ms, unless `tick_hz` is given."""
        dividend, divisor = (1000, freq) if freq else (period * 1000, tick_hz)
        ms = -int(-dividend // divisor)  # rounded up
        if mode and callback and dividend < divisor:
            raise ValueError("a periodic Timer needs a period of at least 1 ms; use PWM for a faster signal")
        self.deinit()
        self._callback, self._mode, self._since = callback, mode, _k32.ticks_ms()
        if callback:
            self._period_ms, self._due_ms = ms, _k32.uptime_ms() + ms
            self._excess_ns = self._carry_ns = int((ms * divisor - dividend) * 1000000 / divisor)
            _running[self._key] = self
            _k32.hook(7, _run)
            _k32.set_timer(1, min(ms, 3600000))

    def deinit(self) -> None:
        """Stops it."""
        _running.pop(self._key, None)

    def value(self) -> int:
        """The ms since it started or expired."""
        return _k32.ticks_diff(_k32.ticks_ms(), self._since)


def _advance(timer: Timer, periods: int) -> None:
    excess_ms, timer._carry_ns = divmod(timer._carry_ns + periods * timer._excess_ns, 1000000)
    timer._due_ms += periods * timer._period_ms - excess_ms


def _expire(timer: Timer, now: int) -> None:
    if not timer._mode:
        timer.deinit()
    elif now - timer._due_ms <= _CATCH_UP_MS:
        _advance(timer, 1)
    else:
        while timer._due_ms <= now:
            _advance(timer, (now - timer._due_ms) // timer._period_ms + 1)
    timer._since = _k32.ticks_ms()
    _call(timer._callback, timer)


def _run() -> None:
    now = _k32.uptime_ms()
    try:
        for timer in sorted(_running.values(), key=lambda timer: timer._due_ms):
            while timer._due_ms <= now and _running.get(timer._key) is timer:
                _expire(timer, now)
                if (
                    not timer._mode or Timer.value(timer) >= timer._period_ms
                ):  # so slow that it cannot catch up
                    break
    finally:
        now = _k32.uptime_ms()
        for key in _running:  # this needs no heap, so the timers survive a MemoryError
            _k32.set_timer(1, min(_running[key]._due_ms - now, 3600000))
