"""What makes our commands start sooner, since a start is mostly importing."""

import gc

_ALLOCATIONS = 20_000


def collect_seldom() -> None:
    """Looks for garbage after many more objects than usual: while modules are loaded there is none, and each look takes
    longer.
    """
    gc.set_threshold(_ALLOCATIONS)
