"""Keeps object files between builds, so that an edit of the port recompiles only what it affects."""

import hashlib
import os
import shutil
from collections.abc import Iterable
from pathlib import Path

from kube32.system.disk import write_atomic

_KEPT_FILES = 600  # about four builds
# MicroPython's archive is pinned, and its files include only these of ours.
_SHARED_HEADERS = ("port/mp*.h", "port/setjmp.h", "genhdr/*.h")


class ObjectCache:
    """The caller holds the build's lock. The headers in `tree` must have been generated."""

    def __init__(self, folder: Path, tree: Path) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        self._folder, self._tree = folder, tree
        self._shared_headers = _digest(file for pattern in _SHARED_HEADERS for file in tree.glob(pattern))
        self._all_headers = _digest(tree.rglob("*.h"))

    def key(self, source: str, options: list[str]) -> str:
        """Changes with the source, the headers that it can include, and the options."""
        headers = self._all_headers if source.startswith("port/") else self._shared_headers
        if source.startswith("lib/"):
            headers = ""
        inputs = [headers, _digest([self._tree / source]), *options]
        return hashlib.sha256(" ".join(inputs).encode()).hexdigest()

    def restore(self, key: str, output: Path) -> bool:
        """Returns whether the object file was there to be copied."""
        if not (self._folder / key).is_file():
            return False
        shutil.copyfile(self._folder / key, output)
        os.utime(self._folder / key)
        return output.stat().st_size > 0

    def store(self, key: str, output: Path) -> None:
        """Keeps a copy of an object file."""
        write_atomic(self._folder / key, output.read_bytes(), mode=0o644, durable=False)

    def prune(self) -> None:
        """Deletes the files that were unused for longest."""
        files = sorted(self._folder.iterdir(), key=lambda file: file.stat().st_mtime_ns)
        for file in files[:-_KEPT_FILES]:
            file.unlink()


def _digest(files: Iterable[Path]) -> str:
    return hashlib.sha256(
        b"".join(file.name.encode() + file.read_bytes() for file in sorted(files))
    ).hexdigest()
