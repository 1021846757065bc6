"""Keys that are due after a time, each with its own timer on the monotonic clock."""

import asyncio
from collections.abc import Callable, Iterable

from kube32.model.objects import Key


class Later:
    """Calls `due` with each key when its time has come. Setting a new time replaces the old one."""

    def __init__(self, due: Callable[[Key], None]) -> None:
        self._due = due
        self._timers: dict[Key, asyncio.TimerHandle] = {}

    def set(self, key: Key, times_s: Iterable[float | None]) -> None:
        """The key is due at the soonest of these times, in seconds from now. None and 0 are skipped."""
        self.drop(key)
        soonest = min((t for t in times_s if t), default=None)
        if soonest is not None:
            self._timers[key] = asyncio.get_running_loop().call_later(soonest, self._call, key)

    def drop(self, key: Key) -> None:
        """The key is not due any more."""
        timer = self._timers.pop(key, None)
        if timer is not None:
            timer.cancel()

    def _call(self, key: Key) -> None:
        self._timers.pop(key, None)
        self._due(key)

    def close(self) -> None:
        """Drops all keys."""
        for key in list(self._timers):
            self.drop(key)
