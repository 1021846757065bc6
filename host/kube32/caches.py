"""Where derived files are cached. An installed copy writes to the user's cache, never to site-packages."""

import zlib
from functools import cache
from pathlib import Path

from kube32 import __version__

PACKAGE = Path(__file__).resolve().parent
BUNDLED = PACKAGE / "bundled"  # added to the wheel by kube32_build/packaging/bundling.py
INSTALLED = BUNDLED.is_dir()
# A file in the package. It marks the container image, whose startup caches are filled when it is built.
PRECOMPILED = "precompiled"


@cache
def user_dir() -> Path:
    """This installation's folder in the user's cache. CMake ties a build to its source path, so each has its own."""
    from platformdirs import user_cache_path  # a checkout does not pay for the import

    return user_cache_path("kube32", appauthor=False) / f"{__version__}-{zlib.crc32(bytes(BUNDLED)):08x}"


def startup_dir(folder: Path) -> Path:
    """The folder for startup caches derived from the files in a package folder."""
    if INSTALLED and not (PACKAGE / PRECOMPILED).exists():
        try:
            return user_dir() / "startup" / f"{zlib.crc32(bytes(folder)):08x}"
        except RuntimeError:  # a user without a home folder
            pass
    return folder / "__pycache__"
