"""The module `_thread` with one thread beside the main program. It is the one in which a driver takes its readings."""

import _k32
from _lock import LockType

_THREAD_IDENT = 2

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

    if not _k32.spawn(run, False):
        raise NotImplementedError("a pod has only one thread beside its main program: use asyncio")
    return _THREAD_IDENT


def exit() -> None:
    raise SystemExit


def get_ident() -> int:
    """A handler or a callback counts as the main program."""
    return abs(_k32.thread()) or 1


def stack_size(size: int = 0) -> int:
    """Does nothing, because the thread's stack has a fixed size."""
    return 0
