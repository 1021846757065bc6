"""Where the board files and firmware sources are, and where build output goes, in a checkout or an installed copy."""

import os
from pathlib import Path

from kube32 import caches

BUILD_VARIABLE = "KUBE32_BUILD_DIR"

INSTALLED = caches.INSTALLED
# Read-only in an installed copy. The layout below it is that of a checkout.
ROOT = caches.BUNDLED if INSTALLED else caches.PACKAGE.parents[1]
BOARDS = ROOT / "boards"
FIRMWARE = ROOT / "firmware"
PARTITIONS = ROOT / "partitions.csv"


def build_dir() -> Path:
    """The folder for build output: $KUBE32_BUILD_DIR, else build/ of a checkout, else the user's cache."""
    if chosen := os.environ.get(BUILD_VARIABLE):
        return Path(chosen).expanduser().absolute()
    return caches.user_dir() if INSTALLED else ROOT / "build"
