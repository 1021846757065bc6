"""The module `_thread` with one thread beside the main program. It is the one in which a driver takes its readings."""

import time

import _k32

_POLL_MS = 10
_MAIN_IDENT, _THREAD_IDENT = 1, 2
_running = []  # the function of the thread, until it ends


class LockType:
    """A lock that both threads, handlers and callbacks can share."""

    def __init__(self) -> None:
        self._is_held = False

    def acquire(self, waitflag: int = 1, timeout: float = -1) -> bool:
        """As in MicroPython, `timeout` has no effect."""
        while True:
            was_held, self._is_held = (
                self._is_held,
                True,
            )  # without a branch, where the other thread could run
            if not (was_held and waitflag):
                return not was_held
            _k32.join(0)  # lets the thread release it, even if the caller cannot be suspended
            if self._is_held:
                time.sleep_ms(_POLL_MS)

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


class _Acquired:
    def __init__(self, lock: LockType) -> None:
        self._lock = lock

    def __enter__(self) -> bool:
        return True

    def __exit__(self, *error: object) -> None:
        self._lock.release()


def _entered(manager: object) -> object:
    """deploy passes the subject of each `with` through this, because `__enter__` cannot be suspended."""
    if not isinstance(manager, LockType):
        return manager
    acquired = _Acquired(manager)
    manager.acquire()
    return acquired


def start_new_thread(function: object, arguments: tuple, keywords: dict | None = None) -> int:
    """Raises NotImplementedError while another thread runs."""

    def run() -> None:
        try:
            function(*arguments, **keywords or {})
        except SystemExit:
            pass
        except Exception as error:  # `join` would raise it in the code that waits for a lock
            _k32.failed(error)
        finally:
            _running.clear()

    if not _k32.spawn(run, False):
        raise NotImplementedError("a pod has only one thread beside its main program: use asyncio")
    _running.append(function)
    return _THREAD_IDENT


def exit() -> None:
    raise SystemExit


def get_ident() -> int:
    """Raises NotImplementedError while the thread runs, because the runtime does not report which one is calling."""
    if _running:
        raise NotImplementedError("a pod has no _thread.get_ident while its second thread runs")
    return _MAIN_IDENT


def stack_size(size: int = 0) -> int:
    """Does nothing, because the thread's stack has a fixed size."""
    return 0
