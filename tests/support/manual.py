"""The tree whose README, manual and examples the tests of listings follow."""

import os
from pathlib import Path

VARIABLE = "KUBE32_MANUAL"
"""test_released_examples.py sets it to the tree of the latest release."""
MANUAL = Path(os.environ.get(VARIABLE) or Path(__file__).parents[2])


def guide(name: str) -> str:
    return (MANUAL / "docs/guide" / name).read_text(encoding="utf-8")
