"""A timer whose callback runs as a handler of the pod."""

import _k32
from kube32._timers import Timer as _Scheduled

import machine._interrupts as interrupts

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
        ms = round(1000 / freq) if freq else period * 1000 // tick_hz
        if mode and callback and ms < 10:
            raise ValueError("a periodic Timer needs a period of at least 10 ms; use PWM for a faster signal")
        self.deinit()
        self._callback, self._mode, self._since = callback, mode, _k32.ticks_ms()
        if callback:
            _running[self._key] = _Scheduled(self._expire, ms, ms if mode else 10)

    def _expire(self) -> None:
        if interrupts.is_disabled:  # a one-shot timer tries again in 10 ms
            return
        if not self._mode:
            self.deinit()
        self._since = _k32.ticks_ms()
        self._callback(self)

    def deinit(self) -> None:
        """Stops it."""
        if scheduled := _running.pop(self._key, None):
            scheduled.cancel()

    def value(self) -> int:
        """The ms since it started or expired."""
        return _k32.ticks_diff(_k32.ticks_ms(), self._since)
