"""Chooses the folder in which simulator nodes keep their modules' machine code."""

import os
import zlib
from contextlib import suppress
from pathlib import Path

from kube32 import caches
from kube32.contract import paths
from kube32.system.files import make_private_folder
from kube32.system.ownership import is_private_folder


def compiled_dir(data_dir: Path) -> Path:
    """The cache that all nodes of this user share, or else a folder in the node's `data_dir`.

    A node executes what it finds there, so it never uses a cache that another user can access.
    """
    with suppress(OSError, RuntimeError):  # a read-only installation, or a user without a home folder
        shared = paths.build_dir() / "compiled"
        make_private_folder(shared)
        if is_private_folder(shared) and os.access(shared, os.W_OK):
            return shared / _engine_checksum()
    return data_dir / "compiled"


def _engine_checksum() -> str:
    """Changes with the engine's source, so that an edited checkout never runs stale machine code."""
    checksum = 0
    for file in sorted((caches.PACKAGE / "wasm").glob("*.py")):
        checksum = zlib.crc32(file.read_bytes(), checksum)
    return f"{checksum:08x}"
