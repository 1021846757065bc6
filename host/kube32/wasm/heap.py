"""The memory that a node has for its pods. Whoever starts, restores or grows takes from it, and is refused when it is
used up, as on a board.
"""

import errno
import sys
import threading
from collections import Counter
from collections.abc import Callable

from kube32.contract import text


class NoMemory(OSError):
    """The node has no memory left for it now. str() says how much there is, and how much it takes."""

    def __init__(self, free: int, needed: int) -> None:
        super().__init__(errno.ENOMEM, text.statuses.no_memory(free=free, needed=needed))

    def __str__(self) -> str:
        return str(self.strerror)


class Heap:
    """Counts the pods' linear memories, and each module that runs once. `size` None: there is no end. Thread-safe.

    With a `pool_overhead` it counts like a board's fixed pool: that much more for each instance, reserved memory
    limits, and no modules.
    """

    def __init__(self, size: int | None = None, pool_overhead: int = 0) -> None:
        self.on_change: Callable[[], None] = lambda: None
        """The heap calls this when `used` has changed, on the thread that changed it."""
        self._overhead = pool_overhead
        self._size = size
        self._used = 0
        self._modules: Counter[str] = Counter()
        self._lock = threading.Lock()

    @property
    def used(self) -> int:
        """Bytes that are taken."""
        return self._used

    @property
    def free(self) -> int:
        """Bytes that are left."""
        return (sys.maxsize if self._size is None else self._size) - self._used

    @property
    def modules(self) -> list[str]:
        """The digests of the modules that are counted."""
        with self._lock:
            return list(self._modules)

    def open(self, module: str, module_bytes: int, memory_bytes: int, reserved_bytes: int = 0) -> "Share":
        """Takes what a new instance of a module has. Raises NoMemory."""
        spare = 0
        if self._overhead:
            spare = max(0, reserved_bytes - memory_bytes)
            module_bytes, memory_bytes = 0, memory_bytes + spare + self._overhead
        with self._lock:
            needed = memory_bytes + (0 if self._modules[module] else module_bytes)
            self._take(needed)
            self._modules[module] += 1
        self.on_change()
        return Share(self, module, module_bytes, memory_bytes, spare)

    def grow(self, more: int) -> None:
        """Takes more bytes. Raises NoMemory."""
        with self._lock:
            self._take(more)
        self.on_change()

    def close(self, module: str, module_bytes: int, memory_bytes: int) -> None:
        """Gives back what an instance had."""
        with self._lock:
            self._modules[module] -= 1
            self._used -= memory_bytes + (0 if self._modules[module] else module_bytes)
            self._modules += Counter()  # forgets those that nobody runs
        self.on_change()

    def _take(self, needed: int) -> None:
        free = None if self._size is None else self._size - self._used
        if free is not None and needed > free:
            raise NoMemory(max(0, free), needed)
        self._used += needed


class Share:
    """What one instance has of it."""

    def __init__(self, heap: Heap, module: str, module_bytes: int, memory_bytes: int, spare: int = 0) -> None:
        self._heap = heap
        self._module = module, module_bytes
        self._bytes = memory_bytes
        self._spare = spare
        self._closed = False

    @property
    def size(self) -> int:
        """Its bytes, without the module."""
        return self._bytes

    def grow(self, more: int) -> None:
        """Takes more linear memory. Raises NoMemory."""
        reserved = min(more, self._spare)
        self._heap.grow(more - reserved)
        self._bytes += more - reserved
        self._spare -= reserved

    def close(self) -> None:
        """Gives it all back."""
        if not self._closed:
            self._closed = True
            self._heap.close(*self._module, self._bytes)
