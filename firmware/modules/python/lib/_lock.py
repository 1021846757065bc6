"""The lock of `_thread`."""

import time

import _k32
from micropython import const

_MAIN = const(1)  # from `_k32.thread`, which is 0 in a handler, and negative where a thread cannot suspend
_POLL_MS = const(10)
_BLOCKED_POLL_MS = const(5)  # too short to be logged
_MOST_BLOCKED_POLLS = const(1000)


class LockType:
    """A handler or a callback raises RuntimeError if the main program holds it, or after waiting for 5 s."""

    def __init__(self) -> None:
        self._is_held = False
        self._holder = 0

    def acquire(self, waitflag: int = 1, timeout: float = -1) -> bool:
        """As in MicroPython, `timeout` has no effect."""
        caller = _k32.thread()
        polls = 0
        while True:
            # Without a branch, where the other thread could run.
            was_held, self._is_held = self._is_held, True
            if not was_held:
                self._holder = abs(caller)
            if not (was_held and waitflag):
                return not was_held
            _k32.join(0)  # lets the thread release it, even if the caller cannot be suspended
            if not self._is_held:
                continue
            if caller <= 0 and caller != -_MAIN:
                if self._holder == _MAIN:
                    raise RuntimeError("the main program holds the lock, and cannot run during this wait")
                if polls == _MOST_BLOCKED_POLLS:
                    raise RuntimeError("the lock was not released within 5 s")
                polls += 1
            time.sleep_ms(_POLL_MS if caller > 0 else _BLOCKED_POLL_MS)

    def release(self) -> None:
        """Raises RuntimeError unless it is held."""
        if not self._is_held:
            raise RuntimeError("the lock is not held")
        self._is_held = False

    def locked(self) -> bool:
        return self._is_held

    __enter__ = acquire

    def __exit__(self, *error: object) -> None:
        self.release()
