"""`make check` tests quickly: it leaves out what is marked `long`, and random tests try few examples."""

import os

QUICK = bool(os.environ.get("KUBE32_QUICK"))


def examples(count: int) -> int:
    """How many examples a random test tries, that tries `count` in `make test-all`."""
    return min(count, 10) if QUICK else count
