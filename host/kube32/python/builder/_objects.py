"""Keeps object files between builds, so that an edit of the port recompiles only what it affects."""

import hashlib
from collections.abc import Iterable
from pathlib import Path

from kube32.contract import shared_cache

# MicroPython's archive is pinned, and its files include only these of ours.
_SHARED_HEADERS = ("port/mp*.h", "port/setjmp.h", "genhdr/*.h")


class ObjectCache:
    """The headers in `tree` must have been generated."""

    def __init__(self, tree: Path) -> None:
        self._tree = tree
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
        content = shared_cache.load(key)
        if content is None:
            return False
        output.write_bytes(content)
        return True

    def store(self, key: str, output: Path) -> None:
        """Keeps a copy of an object file."""
        shared_cache.store(key, output.read_bytes())


def _digest(files: Iterable[Path]) -> str:
    return hashlib.sha256(
        b"".join(file.name.encode() + file.read_bytes() for file in sorted(files))
    ).hexdigest()
