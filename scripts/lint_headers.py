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
    includes: tuple[str, ...]


class Headers:
    """Reads each file once, so create a new instance to notice edits."""

    def __init__(self, search_path: Sequence[str]) -> None:
        self._search_path = search_path
        self._sources: dict[str, _Source] = {}
        self._on_search_path: dict[str, list[str]] = {}

    def digest(self, file: Path) -> str:
        """Changes with the file and with each of its headers, but not with the folder of the clone."""
        reached = {str(file)}
        pending = [str(file)]
        while pending:
            found = set(self._source(pending.pop()).includes) - reached
            reached |= found
            pending += found
        return hashlib.sha256(b"".join(sorted(self._sources[path].digest for path in reached))).hexdigest()

    def _source(self, path: str) -> _Source:
        if path not in self._sources:
            content = Path(path).read_bytes()
            includes: list[str] = []
            for name in map(os.fsdecode, _INCLUDE.findall(content)):
                if name not in self._on_search_path:
                    self._on_search_path[name] = _existing(self._search_path, name)
                includes += _existing([os.path.dirname(path)], name) + self._on_search_path[name]
            digest = hashlib.sha256(os.fsencode(os.path.basename(path)) + content).digest()
            self._sources[path] = _Source(digest, tuple(includes))
        return self._sources[path]


def _existing(folders: Sequence[str], name: str) -> list[str]:
    candidates = (os.path.join(folder, name) for folder in folders)
    return [os.path.realpath(path) for path in candidates if os.path.isfile(path)]
