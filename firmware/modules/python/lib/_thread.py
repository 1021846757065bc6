"""The locks of MicroPython's _thread module. A pod has one thread, and cannot start another."""

import time

_POLL_MS = 10


class LockType:
    """Only a callback or a handler can release it while the program waits for it."""

    def __init__(self) -> None:
        self._is_held = False

    def acquire(self, waitflag: int = 1, timeout: float = -1) -> bool:
        """As in MicroPython, `timeout` has no effect."""
        while self._is_held:
            if not waitflag:
                return False
            time.sleep_ms(_POLL_MS)
        self._is_held = True
        return True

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


allocate_lock = LockType


def get_ident() -> int:
    return 1


def stack_size(size: int = 0) -> int:
    """Does nothing."""
    return 0


def start_new_thread(function: object, arguments: tuple, keywords: dict | None = None) -> None:
    """Raises NotImplementedError."""
    raise NotImplementedError("a pod has no threads: use asyncio")
