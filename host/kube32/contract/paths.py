"""Where the board files and firmware sources are, and where build output goes, in a checkout or an installed copy."""

import os
import zlib
from pathlib import Path

from kube32 import __version__

BUILD_VARIABLE = "KUBE32_BUILD_DIR"

_PACKAGE = Path(__file__).resolve().parents[1]
_BUNDLED = _PACKAGE / "bundled"  # added to the wheel by kube32_build/bundling.py

INSTALLED = _BUNDLED.is_dir()
# Read-only in an installed copy. The layout below it is that of a checkout.
ROOT = _BUNDLED if INSTALLED else _PACKAGE.parents[1]
BOARDS = ROOT / "boards"
FIRMWARE = ROOT / "firmware"
PARTITIONS = ROOT / "partitions.csv"


def build_dir() -> Path:
    """The folder for build output: $KUBE32_BUILD_DIR, else build/ of a checkout, else the user's cache."""
    if chosen := os.environ.get(BUILD_VARIABLE):
        return Path(chosen).expanduser().absolute()
    return cache_dir() if INSTALLED else ROOT / "build"


def cache_dir() -> Path:
    """This installation's folder in the user's cache. CMake ties a build to its source path, so each has its own."""
    from platformdirs import user_cache_path  # a checkout does not pay for the import

    return user_cache_path("kube32", appauthor=False) / f"{__version__}-{zlib.crc32(bytes(ROOT)):08x}"
