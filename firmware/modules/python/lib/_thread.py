"""The locks of MicroPython's _thread module. A pod has one thread, and cannot start another."""

from _lock import LockType

allocate_lock = LockType


def get_ident() -> int:
    return 1


def stack_size(size: int = 0) -> int:
    """Does nothing."""
    return 0


def start_new_thread(function: object, arguments: tuple, keywords: dict | None = None) -> None:
    """Raises NotImplementedError."""
    raise NotImplementedError("a pod has no threads: use asyncio")
