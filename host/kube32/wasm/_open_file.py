"""A file that a pod has open. A rewrite that finds no space is undone when the file is closed."""

import errno
import os
from dataclasses import dataclass

from kube32.contract import ABI
from kube32.system.files import write_at
from kube32.wasm.mounts import NoRoom, Place

LARGEST = 0x7FFFFFFF
_READ_ONLY, _WRITE_ONLY, _BOTH, _APPEND = (
    ABI.file_flags[f"K32_FS_O_{name}"] for name in ("RDONLY", "WRONLY", "RDWR", "APPEND")
)
_ACCESS = _WRITE_ONLY | _BOTH


@dataclass(slots=True)
class OpenFile:
    """`fd` is the OS's, and `position` the pod's. `replaced` is the old content during a rewrite."""

    fd: int
    place: Place
    path: str
    flags: int
    opened_ms: int
    position: int = 0
    replaced: bytes | None = None
    has_failed: bool = False
    is_removed: bool = False

    @property
    def reads(self) -> bool:
        return self.flags & _ACCESS != _WRITE_ONLY

    @property
    def writes(self) -> bool:
        return self.flags & _ACCESS != _READ_ONLY

    def is_same(self, other: os.stat_result) -> bool:
        return not self.is_removed and os.path.samestat(os.fstat(self.fd), other)

    def write(self, data: memoryview, now_ms: int) -> int:
        """Raises NoRoom or OSError. An empty write ends a rewrite, as it does in a board's flash."""
        is_settled = not len(data) or now_ms - self.opened_ms > ABI.limits["file_rewrite_ms"]
        if is_settled and not self.has_failed:
            self.replaced = None
        size = os.fstat(self.fd).st_size
        start = size if self.flags & _APPEND else self.position
        if not len(data):
            return 0
        self.has_failed = True
        if start + len(data) > LARGEST:
            raise OSError(errno.ENOSPC, self.path)
        self._write_all(data, start, size)
        self.has_failed = False
        self.position = start + len(data)
        return len(data)

    def _write_all(self, data: memoryview, start: int, size: int) -> None:
        room, new_size = self.place.room, max(size, start + len(data))
        room.resize(size, new_size)
        try:
            if write_at(self.fd, data, start) < len(data):
                raise NoRoom
        except OSError, NoRoom:
            room.resize(new_size, size)
            os.ftruncate(self.fd, size)
            raise

    def note_removal(self) -> None:
        """Closes the OS's descriptor, which would keep the bytes on the disk."""
        self.is_removed = True
        os.close(self.fd)

    def close(self) -> None:
        """Raises OSError if the old content cannot be put back."""
        if self.is_removed:
            return
        try:
            if self.has_failed and self.replaced is not None:
                self.place.room.recount(content=len(self.replaced) - os.fstat(self.fd).st_size)
                os.ftruncate(self.fd, 0)
                write_at(self.fd, self.replaced, 0)
        finally:
            os.close(self.fd)
