"""Digests of C++ files together with every header that they can include, for the cache of clang-tidy's results.

Running the preprocessor on each file would take a minute. This scan ignores conditions and follows every candidate
of an #include, so it finds more headers than the compiler reads, including a new one that hides another.
"""

import hashlib
import os
import re
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

_INCLUDE = re.compile(rb'#[ \t]*include(?:_next)?[ \t]*[<"]([^>"\n]+)[>"]')


@dataclass(frozen=True, slots=True)
class _Source:
    digest: bytes
    includes: frozenset[str]


class Headers:
    """Reads each file once, so create a new instance to notice edits."""

    def __init__(self, search_path: Sequence[str]) -> None:
        self._search_path = [Path(folder) for folder in search_path]
        self._sources: dict[str, _Source] = {}
        self._on_search_path: dict[str, set[str]] = {}

    def digest(self, file: Path) -> str:
        """Changes with the file and with each of its headers, but not with the folder of the clone."""
        pending = {os.path.realpath(file)}
        reached: set[str] = set()
        while pending:
            reached |= pending
            pending = {header for path in pending for header in self._source(path).includes} - reached
        return hashlib.sha256(b"".join(sorted(self._sources[path].digest for path in reached))).hexdigest()

    def _source(self, path: str) -> _Source:
        if path not in self._sources:
            self._sources[path] = self._read(Path(path))
        return self._sources[path]

    def _read(self, file: Path) -> _Source:
        content = file.read_bytes()
        includes: set[str] = set()
        for name in map(os.fsdecode, _INCLUDE.findall(content)):
            if name not in self._on_search_path:
                self._on_search_path[name] = _existing(self._search_path, name)
            includes |= _existing([file.parent], name) | self._on_search_path[name]
        return _Source(hashlib.sha256(os.fsencode(file.name) + content).digest(), frozenset(includes))


def _existing(folders: Sequence[Path], name: str) -> set[str]:
    return {os.path.realpath(folder / name) for folder in folders if (folder / name).is_file()}
