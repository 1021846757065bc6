"""Wakes the one thread that waits for work. `threading.Condition` can have many; that costs twice as much."""

import threading

from kube32.system import virtual_time


class Doorbell:
    """`guard` is held by whoever calls these. `wait` is for one thread only."""

    __slots__ = ("_asleep", "_guard", "_pillow")

    def __init__(self, guard: "threading.RLock") -> None:
        self._guard = guard
        self._asleep = False
        # Held, but for the moment in which the sleeper is woken.
        self._pillow = threading.Lock()
        self._pillow.acquire()

    def ring(self) -> None:
        """Wakes the thread if it waits."""
        if self._asleep:
            self._asleep = False
            self._pillow.release()

    def wait(self, most_s: float | None = None) -> None:
        """Lets go of the guard until somebody rings, or for `most_s`."""
        self._asleep = True
        self._guard.release()
        try:
            rung = self._pillow.acquire(timeout=-1 if most_s is None else min(most_s, threading.TIMEOUT_MAX))
        finally:
            self._guard.acquire()
        if not rung and not self._asleep:  # somebody rang just now
            self._pillow.acquire()
        self._asleep = False


class _VirtualDoorbell:
    def __init__(self, guard: threading.RLock) -> None:
        self._guard = guard
        self._rung = virtual_time.new_event()
        self.ring = self._rung.set

    def wait(self, most_s: float | None = None) -> None:
        self._rung.clear()
        self._guard.release()
        self._rung.wait(most_s)
        self._guard.acquire()


def new_doorbell(guard: threading.RLock) -> Doorbell | _VirtualDoorbell:
    """One that follows a test's clock, if there is one."""
    return _VirtualDoorbell(guard) if virtual_time.current else Doorbell(guard)
