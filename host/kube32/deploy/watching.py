"""Notices when a file of a project is saved.

By looking, not by events of the file system: a project is small, and events do not come from network folders or through
containers. What matters is the content, so that a build that writes its own files again causes no other build.
"""

import asyncio
import hashlib
import os
import stat
from collections.abc import Iterable, Iterator
from pathlib import Path

from kube32.console.errors import UserError
from kube32.sdk.languages import LANGUAGES

# What compilers write at the top of the folder, and their notes about what they took.
_BUILT = frozenset(line.strip("/") for kind in LANGUAGES.values() for line in kind.ignored.splitlines())
_NOTES = ("Cargo.lock", "package-lock.json")
# Of larger files only size and time are compared.
_READ_BYTES = 1 << 24
_POLL_S = 0.05

type _Seen = tuple[tuple[int, ...], bytes]
"""A file's identity, size and time, and the digest of its content."""
_ABSENT: _Seen = (), b""


class Sources:
    """The files of a folder, without hidden ones, those of editors and what is built."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._inputs: set[Path] = set()
        self._known: dict[str, _Seen] = {}
        self.changed()

    def follow(self, inputs: Iterable[Path]) -> None:
        """Also watches these files of a build, wherever they are. One that is new to it does not count as changed."""
        self._inputs |= {self._folder / path for path in inputs}
        for name, found in self._scan(self._inputs).items():
            self._known.setdefault(name, found)

    def changed(self) -> list[str]:
        """The files that are new, different or gone since the last call. Raises UserError if the folder is gone."""
        before, self._known = self._known, self._scan([*self._files(), *self._inputs])
        names = before.keys() | self._known.keys()
        return sorted(n for n in names if before.get(n, _ABSENT)[1] != self._known.get(n, _ABSENT)[1])

    def _scan(self, paths: Iterable[Path]) -> dict[str, _Seen]:
        found: dict[str, _Seen] = {}
        for path in paths:
            name = str(path.relative_to(self._folder) if path.is_relative_to(self._folder) else path)
            try:
                facts = path.stat()
                if not stat.S_ISREG(facts.st_mode):
                    continue
                seen = facts.st_ino, facts.st_size, facts.st_mtime_ns
                known = self._known.get(name)
                found[name] = known if known and known[0] == seen else (seen, _digest(path, seen))
            except OSError:
                continue  # it is being replaced: the next look finds it
        return found

    async def next_save(self) -> list[str]:
        """Waits for a save, and for the other files that are saved with it. Returns their names."""
        changed: set[str] = set()
        while True:
            await asyncio.sleep(_POLL_S)
            now = await asyncio.to_thread(self.changed)
            if changed and not now:
                return sorted(changed)
            changed |= set(now)

    def _files(self) -> Iterator[Path]:
        if not self._folder.is_dir():
            raise UserError(f"{self._folder} no longer exists")
        for at, folders, files in os.walk(self._folder):
            top = Path(at) == self._folder
            folders[:] = [f for f in folders if not (f.startswith(".") or (top and f in _BUILT))]
            yield from (
                Path(at, f) for f in files if not (f.startswith((".", "#")) or f.endswith("~") or f in _NOTES)
            )


def _digest(path: Path, seen: tuple[int, ...]) -> bytes:
    if seen[1] > _READ_BYTES:
        return repr(seen).encode()
    return hashlib.sha256(path.read_bytes()).digest()
