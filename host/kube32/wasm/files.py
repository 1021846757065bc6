"""A pod's open files (pod ABI, k32_fs_*). Descriptors are the lowest free number from 0."""

import errno
import os
import stat
from collections.abc import Callable, Iterable
from dataclasses import dataclass

from kube32.contract import ABI, Limits, text
from kube32.system.files import read_into, write_at
from kube32.wasm.mounts import Mount, MountTable, NoRoom, NoSuchPath, Place, Room

__all__ = ["FileTable", "Mount"]

_ERRORS = ABI.errors
_NOENT, _BADF, _INVAL = _ERRORS["K32_ERR_NOENT"], _ERRORS["K32_ERR_BADF"], _ERRORS["K32_ERR_INVAL"]
_MFILE, _NOSPC = _ERRORS["K32_ERR_MFILE"], _ERRORS["K32_ERR_NOSPC"]
_READ_ONLY, _WRITE_ONLY, _BOTH, _CREATE, _EXCLUSIVE, _TRUNCATE, _APPEND = (
    ABI.file_flags[f"K32_FS_O_{n}"] for n in ("RDONLY", "WRONLY", "RDWR", "CREAT", "EXCL", "TRUNC", "APPEND")
)
_ACCESS = _WRITE_ONLY | _BOTH
_OPENINGS = {_READ_ONLY: os.O_RDONLY, _WRITE_ONLY: os.O_WRONLY, _BOTH: os.O_RDWR}
_ALL_FLAGS = sum(ABI.file_flags.values())
_SET, _CURRENT, _END = (ABI.seek[f"K32_SEEK_{n}"] for n in ("SET", "CUR", "END"))
_LARGEST = 0x7FFFFFFF
_FILE_MODE = 0o600
_ERRNO = {
    errno.ENOENT: _NOENT,
    errno.ENOTDIR: _NOENT,
    errno.ELOOP: _NOENT,
    errno.EEXIST: _ERRORS["K32_ERR_EXIST"],
    errno.EISDIR: _ERRORS["K32_ERR_ISDIR"],
    errno.EROFS: _ERRORS["K32_ERR_PERM"],
    errno.ENOSPC: _NOSPC,
    errno.EDQUOT: _NOSPC,
    errno.EMFILE: _MFILE,
    errno.ENFILE: _MFILE,
    errno.ENOMEM: _ERRORS["K32_ERR_NOMEM"],
    errno.EIO: _ERRORS["K32_ERR_IO"],
}


@dataclass(slots=True)
class _File:
    """An open file. `fd` is the OS's; `position` is the pod's."""

    fd: int
    room: Room
    path: str
    flags: int
    position: int = 0

    @property
    def reads(self) -> bool:
        return self.flags & _ACCESS != _WRITE_ONLY

    @property
    def writes(self) -> bool:
        return self.flags & _ACCESS != _READ_ONLY

    @property
    def identity(self) -> tuple[int, int]:
        found = os.fstat(self.fd)
        return found.st_dev, found.st_ino


class FileTable:
    """The files of one container run. `close_all` at its end; the mounts' files stay.

    Paths begin with the path of a mount. Results below zero are the ABI's errors.
    """

    def __init__(self, limits: Limits, mounts: Iterable[Mount] = ()) -> None:
        self._limits = limits
        self.max_open = ABI.limits["files"]
        self._open: dict[int, _File] = {}
        self.mount(mounts)

    def mount(self, mounts: Iterable[Mount]) -> None:
        """Sets what there is, before the pod's first call."""
        found = list(mounts)
        self._mounts = MountTable(found, self._limits.pod_empty_dir_files)
        # Where the pod's first claim is mounted.
        self.claim = next((m.path.rstrip("/") for m in found if m.claim), None)

    def open(self, path: str, flags: int) -> int:
        """Opens a file; returns its descriptor. The flags mean what they do on Linux."""
        if flags & ~_ALL_FLAGS or flags & _ACCESS not in _OPENINGS:
            return _INVAL
        if not path or "\0" in path:
            return _INVAL
        if len(self._open) >= self.max_open:
            return _MFILE
        return self._guarded(lambda: self._add(self._open_file(path, flags)))

    def read(self, descriptor: int, into: memoryview) -> int:
        """Reads from the position on into `into`; returns the number of bytes, 0 at the end."""
        file = self._open.get(descriptor)
        if file is None or not file.reads:
            return _BADF

        def read() -> int:
            count = read_into(file.fd, into, file.position) if len(into) else 0
            file.position += count
            return count

        return self._guarded(read)

    def write(self, descriptor: int, data: memoryview) -> int:
        """Writes at the position, with APPEND at the end: everything, or nothing and -28."""
        file = self._open.get(descriptor)
        if file is None or not file.writes:
            return _BADF
        return self._guarded(lambda: _write(file, data))

    def seek(self, descriptor: int, offset: int, whence: int) -> int:
        """Moves the position and returns it. It may be past the end; before the beginning is -22."""
        file = self._open.get(descriptor)
        if file is None:
            return _BADF
        if whence not in (_SET, _CURRENT, _END):
            return _INVAL
        start = {_SET: 0, _CURRENT: file.position}.get(whence)
        position = offset + (os.fstat(file.fd).st_size if start is None else start)
        if not 0 <= position <= _LARGEST:
            return _INVAL
        file.position = position
        return position

    def size(self, descriptor: int) -> int:
        """The file's size in bytes."""
        file = self._open.get(descriptor)
        return _BADF if file is None else min(os.fstat(file.fd).st_size, _LARGEST)

    def close(self, descriptor: int) -> int:
        """Closes a file. 0, or -9 for a bad descriptor."""
        file = self._open.pop(descriptor, None)
        if file is None:
            return _BADF
        os.close(file.fd)
        return 0

    def remove(self, path: str) -> int:
        """Removes a file or an empty directory. -22 if the file is open, or the directory is not empty."""
        if not path or "\0" in path:
            return _INVAL
        return self._guarded(lambda: self._remove(path))

    def names(self, path: str) -> "list[str] | int":
        """The names in a directory in order; those of directories end with a /."""
        found: list[str] = []

        def read() -> int:
            entries = self._mounts.resolve(path).entries()
            found.extend(f"{name}/" if is_folder else name for name, is_folder in entries)
            return 0

        return self._guarded(read) or sorted(found)

    def blockers(self) -> list[str]:
        """The open files as the specification's blockers, by descriptor."""
        return [text.blockers.open_file(path=self._open[fd].path, fd=fd) for fd in sorted(self._open)]

    def close_all(self) -> None:
        """Closes all files when the container has ended."""
        while self._open:
            os.close(self._open.popitem()[1].fd)

    def _add(self, file: _File) -> int:
        descriptor = next(n for n in range(len(self._open) + 1) if n not in self._open)
        self._open[descriptor] = file
        return descriptor

    def _guarded(self, operation: Callable[[], int]) -> int:
        """The operation's result, or the ABI's error for what it raised."""
        try:
            return operation()
        except NoSuchPath:
            return _NOENT
        except NoRoom:
            return _NOSPC
        except OSError as fault:
            return _ERRNO.get(fault.errno or 0, _INVAL)

    def _open_file(self, path: str, flags: int) -> _File:
        place = self._mounts.resolve(path)
        room = place.room
        access = _OPENINGS[flags & _ACCESS]
        if room.mount.read_only and (access != os.O_RDONLY or flags & _TRUNCATE):
            raise PermissionError(errno.EROFS, path)
        fd = _create(place, access, bool(flags & _EXCLUSIVE)) if flags & _CREATE else place.open(access, 0)
        try:
            found = os.fstat(fd)
            if not stat.S_ISREG(found.st_mode):
                raise IsADirectoryError(errno.EISDIR, path)
            if flags & _TRUNCATE:
                os.ftruncate(fd, 0)
                room.resize(found.st_size, 0)
            return _File(fd, room, path, flags)
        except BaseException:
            os.close(fd)
            raise

    def _remove(self, path: str) -> int:
        place = self._mounts.resolve(path)
        if place.room.mount.read_only:
            raise PermissionError(errno.EROFS, path)
        found = place.stat()
        if stat.S_ISDIR(found.st_mode):
            place.remove_directory()
            return 0
        if not stat.S_ISREG(found.st_mode):
            return _INVAL
        # Its bytes would stay until the last descriptor closes, uncounted.
        if any(f.identity == (found.st_dev, found.st_ino) for f in self._open.values()):
            return _INVAL
        place.remove()
        place.room.remove_file(found.st_size, place.names)
        return 0


def _create(place: Place, access: int, exclusive: bool) -> int:
    try:
        found = place.open(access, 0)
    except FileNotFoundError:
        if place.room.mount.read_only:
            raise PermissionError(errno.EROFS, place.names[-1:]) from None
        place.room.add_file(place.names)
    else:
        if not exclusive:
            return found
        os.close(found)
        raise FileExistsError(errno.EEXIST, place.names[-1:])
    try:
        return place.open(access | os.O_CREAT | os.O_EXCL, _FILE_MODE)
    except BaseException:
        place.room.remove_file(0, place.names)
        raise


def _write(file: _File, data: memoryview) -> int:
    size = os.fstat(file.fd).st_size
    start = size if file.flags & _APPEND else file.position
    end = start + len(data)
    if end > _LARGEST:
        raise OSError(errno.ENOSPC, file.path)
    if not len(data):
        return 0
    file.room.resize(size, max(size, end))
    try:
        written = write_at(file.fd, data, start)
    except OSError:
        file.room.resize(max(size, end), size)
        raise
    if written < len(data):
        file.room.resize(max(size, end), max(size, start + written))
    file.position = start + written
    return written
