"""The flash under a log: what a log needs of it, and a flash that is a file."""

import errno
import os
import stat
from contextlib import suppress
from pathlib import Path
from typing import Protocol

from kube32.contract import K32L
from kube32.formats.k32l import Geometry
from kube32.system import files
from kube32.system.disk import atomic_file

_BLANK = bytes([K32L.blank])
_CREATE_BYTES = 1 << 20


class FlashError(Exception):
    """The flash cannot be used, or an operation failed. str() is one sentence with its name and the cause."""

    def __init__(self, cause: str, path: Path | None = None) -> None:
        super().__init__(f"{path}: {cause}" if path else cause)
        self.cause = cause


class Flash(Protocol):
    """Sectors that are erased as a whole (to 0xFF), then programmed in places that are still erased."""

    @property
    def geometry(self) -> Geometry:
        """How many sectors there are, and their size."""
        ...

    def read(self, offset: int, length: int) -> bytes:
        """Returns bytes of the image, with operations that are not synced yet. Raises FlashError."""
        ...

    def erase(self, slot: int) -> None:
        """Sets a sector to 0xFF. Raises FlashError."""
        ...

    def program(self, offset: int, data: bytes) -> None:
        """Writes within one sector, where it is erased. Raises FlashError."""
        ...

    def sync(self) -> None:
        """Returns when all operations until now are durable. Raises FlashError: then they may be or not."""
        ...

    def close(self) -> None:
        """Lets others use the flash. No method may be called afterwards."""
        ...


class FileFlash:
    """A preallocated file. Operations are kept in memory until `sync`, which writes and syncs what they touch.

    After a failed sync every call fails: what the operating system does with such pages is not known.
    """

    def __init__(self, path: Path, geometry: Geometry, fd: int) -> None:
        self.geometry = geometry
        self._path = path
        self._fd = fd
        self._blank = _BLANK * geometry.sector_bytes
        # What is not synced: by offset of the first byte, pieces that do not overlap, in the order of operations.
        self._pieces: list[tuple[int, bytearray]] = []
        self._failure: FlashError | None = None

    @classmethod
    def open(cls, path: Path, geometry: Geometry, *, read_only: bool = False) -> "FileFlash":
        """Opens the image, and creates it in its full size if missing. Raises FlashError.

        It is locked against other processes unless `read_only`.
        """
        try:
            if not read_only and not path.exists():
                _create(path, geometry.size)
            fd = files.open_fd(path, os.O_RDONLY if read_only else os.O_RDWR | files.O_DURABLE)
        except OSError as error:
            raise FlashError(_cause(error), path) from None
        try:
            status = os.fstat(fd)
            if not stat.S_ISREG(status.st_mode):
                raise FlashError(f"{path} is not a file")
            if status.st_size != geometry.size:
                raise FlashError(
                    f"{path} has {status.st_size} bytes, but a journal of {geometry.size} bytes was expected"
                )
            if not read_only:
                _lock(fd, path)
        except BaseException:
            os.close(fd)
            raise
        return cls(path, geometry, fd)

    def read(self, offset: int, length: int) -> bytes:
        """See Flash."""
        self._check()
        data = self._read(offset, length)
        for at, piece in self._pieces:
            if at < offset + length and offset < at + len(piece):
                over = bytearray(data)
                first, last = max(at, offset), min(at + len(piece), offset + length)
                over[first - offset : last - offset] = piece[first - at : last - at]
                data = bytes(over)
        return data

    def _read(self, offset: int, length: int) -> bytes:
        try:
            data = files.read_at(self._fd, length, offset)
        except OSError as error:
            raise FlashError(_cause(error), self._path) from None
        if len(data) != length:
            raise FlashError(f"{self._path} is truncated at byte {offset + len(data)}")
        return data

    def erase(self, slot: int) -> None:
        """See Flash."""
        self._check()
        self._put(slot * self.geometry.sector_bytes, self._blank)

    def program(self, offset: int, data: bytes) -> None:
        """See Flash."""
        self._check()
        self._put(offset, data)

    def _put(self, offset: int, data: bytes) -> None:
        """Keeps bytes for `sync`: within the last piece, behind it, or as a new piece."""
        if self._pieces:
            at, last = self._pieces[-1]
            if at <= offset <= at + len(last):
                last[offset - at : offset - at + len(data)] = data
                return
        self._pieces.append((offset, bytearray(data)))

    def sync(self) -> None:
        """See Flash."""
        self._check()
        try:
            for offset, data in self._pieces:
                files.write_durably(self._fd, data, offset)
        except OSError as error:
            self._failure = FlashError(_cause(error), self._path)
            raise self._failure from None
        self._pieces.clear()

    def close(self) -> None:
        """Closes the file, which frees its lock. What was not synced is dropped."""
        self._failure = FlashError(f"{self._path} is closed")
        with suppress(OSError):
            os.close(self._fd)

    def _check(self) -> None:
        if self._failure is not None:
            raise self._failure


def _create(path: Path, size: int) -> None:
    """Creates an erased image, whole or not at all. Raises OSError."""
    with atomic_file(path) as file:
        for begin in range(0, size, _CREATE_BYTES):
            file.write(_BLANK * min(_CREATE_BYTES, size - begin))


def _lock(fd: int, path: Path) -> None:
    try:
        files.lock(fd)
    except OSError as error:
        if error.errno in (errno.EACCES, errno.EAGAIN):
            raise FlashError(f"{path} is in use by another process") from None
        raise FlashError(f"{path} cannot be locked: {_cause(error)}") from None


def _cause(error: OSError) -> str:
    return error.strerror or str(error)
