"""Checks free space before a large write. Filling the file system, even for a moment, stalls the node's guests."""

import shutil
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from threading import Lock

from kairon.runtime.errors import NoRoom, disk_faults

_MIB = 1 << 20
# What must stay free for the guests that run meanwhile.
_MARGIN = 16 * _MIB
# The bytes of the writes in progress, by file system.
_reserved: Counter[int] = Counter()
_lock = Lock()


@contextmanager
def reserved(folder: Path, size: int, what: str) -> Iterator[None]:
    """Wraps a write of up to `size` bytes. Raises NoRoom unless it fits beside the others in progress."""
    with _lock, disk_faults(folder):
        device = folder.stat().st_dev
        free = max(0, shutil.disk_usage(folder).free - _reserved[device])
        if size + _MARGIN > free:
            raise NoRoom(
                f"No space left for {what}: it needs up to {-(-(size + _MARGIN) // _MIB)} MiB, "
                f"and {free // _MIB} MiB are free in {folder}"
            )
        _reserved[device] += size
    try:
        yield
    finally:
        with _lock:
            _reserved[device] -= size
