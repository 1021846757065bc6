"""Functions that run periodically, or once after a time."""

import _k32

from kube32 import _call

if False:  # for editors
    from collections.abc import Callable

_timers = []


class Timer:
    """The result of `after`."""

    def __init__(self, function: Callable[[], object], delay_ms: int, period_ms: int) -> None:
        self._function, self._due, self._period = function, _k32.uptime_ms() + delay_ms, period_ms
        _timers.append(self)
        _k32.hook(2, _run)
        _k32.set_timer(0, min(delay_ms, 3600000))

    def cancel(self) -> None:
        """Prevents the call, unless it has already happened."""
        if self in _timers:
            _timers.remove(self)


def _run() -> None:
    now = _k32.uptime_ms()
    try:
        for timer in _timers[:]:
            if timer._due <= now and timer in _timers:
                if timer._period:  # missed periods are skipped
                    timer._due += ((now - timer._due) // timer._period + 1) * timer._period
                else:
                    timer.cancel()
                _call(timer._function)
    finally:
        now = _k32.uptime_ms()
        for timer in _timers:
            _k32.set_timer(0, max(1, min(timer._due - now, 3600000)))


def after(seconds: float, function: Callable[[], object]) -> Timer:
    """Calls the function once."""
    return Timer(function, round(seconds * 1000), 0)


def every(seconds: float, *, at_start: bool = False) -> Callable:
    """Decorates a function to call periodically. With `at_start`, the first call comes at once."""
    if not isinstance(seconds, (int, float)) or seconds < 0.01:
        raise ValueError("every() takes a period of at least 0.01 s")
    period = round(seconds * 1000)

    def register(function: Callable[[], object]) -> Callable[[], object]:
        Timer(function, 0 if at_start else period, period)
        return function

    return register
