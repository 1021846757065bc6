"""What makes our commands start sooner, since a start is mostly importing."""

import gc
from collections.abc import Iterator
from contextlib import contextmanager

_ALLOCATIONS = 20_000


def collect_seldom() -> None:
    """Looks for garbage after many more objects than usual: while modules are loaded there is none, and each look takes
    longer.
    """
    gc.set_threshold(_ALLOCATIONS)


@contextmanager
def quick_classes() -> Iterator[None]:
    """Deprecated: has no effect. Kept for programs that call it."""
    yield


def import_aiohttp() -> None:
    """Deprecated: import aiohttp directly."""
    import aiohttp  # noqa: F401
