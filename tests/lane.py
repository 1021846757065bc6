"""`make check` tests quickly: random tests try few examples."""

import os

QUICK = bool(os.environ.get("KUBE32_QUICK"))


def examples(count: int) -> int:
    """How many examples a random test tries, that tries `count` in `make test-all`."""
    return min(count, 10) if QUICK else count
