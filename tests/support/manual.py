"""The tree whose README, manual and examples the tests of listings follow."""

import os
from pathlib import Path

VARIABLE = "KUBE32_MANUAL"
"""test_released_examples.py sets it to the tree of the latest release."""
MANUAL = Path(os.environ.get(VARIABLE) or Path(__file__).parents[2])


def guide(*names: str) -> str:
    """The first of these pages that the tree has. The latest release's guide has more pages than today's."""
    pages = [MANUAL / "docs/guide" / name for name in names]
    return next(page for page in pages if page.exists()).read_text(encoding="utf-8")
