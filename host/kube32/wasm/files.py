"""A pod's open files (pod ABI, k32_fs_*). Descriptors are the lowest free number from 0."""

import errno
import os
import stat
import time
from collections.abc import Callable, Iterable
from contextlib import suppress

from kube32.contract import ABI, CONSTANTS, Limits, text
from kube32.system.files import read_at, read_into
from kube32.wasm import _file_tree
from kube32.wasm._open_file import LARGEST as _LARGEST
from kube32.wasm._open_file import OpenFile as _File
from kube32.wasm.mounts import Mount, MountTable, NoRoom, NoSuchPath, Place

_ERRORS = ABI.errors
_NOENT, _BADF, _INVAL = _ERRORS["K32_ERR_NOENT"], _ERRORS["K32_ERR_BADF"], _ERRORS["K32_ERR_INVAL"]
_MFILE, _NOSPC = _ERRORS["K32_ERR_MFILE"], _ERRORS["K32_ERR_NOSPC"]
_READ_ONLY, _WRITE_ONLY, _BOTH, _CREATE, _EXCLUSIVE, _TRUNCATE = (
    ABI.file_flags[f"K32_FS_O_{n}"] for n in ("RDONLY", "WRONLY", "RDWR", "CREAT", "EXCL", "TRUNC")
)
_ACCESS = _WRITE_ONLY | _BOTH
_OPENINGS = {_READ_ONLY: os.O_RDONLY, _WRITE_ONLY: os.O_WRONLY, _BOTH: os.O_RDWR}
_ALL_FLAGS = sum(ABI.file_flags.values())
_SET, _CURRENT, _END = (ABI.seek[f"K32_SEEK_{n}"] for n in ("SET", "CUR", "END"))
_BLOCK_BYTES = CONSTANTS.flash_storage_block_bytes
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


def _monotonic_ms() -> int:
    return time.monotonic_ns() // 1_000_000


class FileTable:
    """The files of one container run. `close_all` at its end; the mounts' files stay.

    Paths begin with the path of a mount. Results below zero are the ABI's errors. `on_nearly_full` gets the path of
    a mount, once, when a write finds it nine tenths full. A computer's own disk is not watched.
    """

    def __init__(
        self,
        limits: Limits,
        mounts: Iterable[Mount] = (),
        *,
        now_ms: Callable[[], int] = _monotonic_ms,
        on_nearly_full: Callable[[str], None] | None = None,
    ) -> None:
        self._limits = limits
        self._now_ms = now_ms
        self._on_nearly_full = on_nearly_full
        self._nearly_full: set[str] = set()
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
        if file.is_removed:
            return _NOENT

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
        if file.is_removed:
            return _NOENT
        return self._guarded(lambda: self._write(file, data))

    def seek(self, descriptor: int, offset: int, whence: int) -> int:
        """Moves the position and returns it. It may be past the end; before the beginning is -22."""
        file = self._open.get(descriptor)
        if file is None:
            return _BADF
        if file.is_removed:
            return _NOENT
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
        if file is None:
            return _BADF
        return _NOENT if file.is_removed else min(os.fstat(file.fd).st_size, _LARGEST)

    def close(self, descriptor: int) -> int:
        """Closes a file. 0, or -9 for a bad descriptor."""
        file = self._open.pop(descriptor, None)
        if file is None:
            return _BADF

        def close() -> int:
            file.close()
            return 0

        return self._guarded(close)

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

    def stat(self, path: str) -> "tuple[int, int] | int":
        """K32_FS_FILE and the size, or K32_FS_DIRECTORY and 0."""
        facts: list[int] = []

        def look() -> int:
            found = _file_tree.status_of(self._mounts.resolve(path))
            if _file_tree.is_folder(found):
                facts.extend((ABI.constants["K32_FS_DIRECTORY"], 0))
            elif found:
                facts.extend((ABI.constants["K32_FS_FILE"], min(found.st_size, _LARGEST)))
            return 0 if found else _NOENT

        return self._guarded(look) or (facts[0], facts[1])

    def space(self, path: str) -> "tuple[int, int] | int":
        """The capacity of the path's volume, and its free bytes."""
        facts: list[int] = []

        def measure() -> int:
            facts.extend(self._mounts.resolve(path).room.space())
            return 0

        return self._guarded(measure) or (facts[0], facts[1])

    def make_directory(self, path: str) -> int:
        """Its parent must exist."""

        def make() -> int:
            _file_tree.make_folder(self._mounts.resolve(path))
            return 0

        return self._guarded(make)

    def unlink(self, path: str) -> int:
        """Removes an empty directory, or a file even if it is open."""

        def unlink() -> int:
            self._note_removal(_file_tree.unlink(self._mounts.resolve(path)))
            return 0

        return self._guarded(unlink)

    def rename(self, path: str, target: str, spare_bytes: int = ABI.limits["file_path_bytes"]) -> int:
        """Replaces a file or an empty directory at `target`. The pod can name paths `spare_bytes` longer than that."""

        def rename() -> int:
            source = self._mounts.resolve(path)
            _file_tree.check_change(source)
            place = self._mounts.resolve(target)
            if replaced := _file_tree.rename(source, place, spare_bytes):
                self._note_removal(replaced)
            return 0

        return self._guarded(rename)

    def blockers(self) -> list[str]:
        """The open files as the specification's blockers, by descriptor."""
        return [text.blockers.open_file(path=self._open[fd].path, fd=fd) for fd in sorted(self._open)]

    def close_all(self) -> None:
        """Closes all files when the container has ended."""
        while self._open:
            with suppress(OSError):
                self._open.popitem()[1].close()

    def _note_removal(self, removed: os.stat_result) -> None:
        for file in self._open.values():
            if file.is_same(removed):
                file.note_removal()

    def _write(self, file: _File, data: memoryview) -> int:
        count = file.write(data, self._now_ms())
        room = file.place.room
        has_filled_block = file.position % _BLOCK_BYTES < count
        is_measured = room.is_limited or (has_filled_block and room.mount.measure is not None)
        if count and is_measured and file.place.names:
            self._check_fill(file.place)
        return count

    def _check_fill(self, place: Place) -> None:
        path = place.room.mount.path
        if self._on_nearly_full is None or path in self._nearly_full:
            return
        total, free = place.room.space()
        if (total - free) * 100 >= total * ABI.limits["file_full_percent"]:
            self._nearly_full.add(path)
            self._on_nearly_full(path)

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
        except _file_tree.Refusal as refusal:
            return refusal.code
        except OSError as fault:
            return _ERRNO.get(fault.errno or 0, _INVAL)

    def _open_file(self, path: str, flags: int) -> _File:
        place = self._mounts.resolve(path)
        room = place.room
        access = _OPENINGS[flags & _ACCESS]
        if room.mount.read_only and (access != os.O_RDONLY or flags & _TRUNCATE):
            raise PermissionError(errno.EROFS, path)
        fd, is_new = _open_or_create(place, access, flags)
        try:
            found = os.fstat(fd)
            if not stat.S_ISREG(found.st_mode):
                raise IsADirectoryError(errno.EISDIR, path)
            file = _File(fd, place, path, flags, self._now_ms())
            if flags & _TRUNCATE:
                if not is_new and found.st_size <= ABI.limits["file_rewrite_bytes"]:
                    file.replaced = _content_of(place, found.st_size)
                os.ftruncate(fd, 0)
                room.resize(found.st_size, 0)
            return file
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
        if any(f.is_same(found) for f in self._open.values()):
            return _INVAL
        place.remove()
        place.room.remove_file(found.st_size, place.names)
        return 0


def _open_or_create(place: Place, access: int, flags: int) -> tuple[int, bool]:
    """Returns the OS's descriptor, and whether the file is new."""
    if not flags & _CREATE:
        return place.open(access, 0), False
    try:
        found = place.open(access, 0)
    except FileNotFoundError:
        if place.room.mount.read_only:
            raise PermissionError(errno.EROFS, place.names[-1:]) from None
        place.room.add_file(place.names)
    else:
        if not flags & _EXCLUSIVE:
            return found, False
        os.close(found)
        raise FileExistsError(errno.EEXIST, place.names[-1:])
    try:
        made = place.open(access | os.O_CREAT | os.O_EXCL, _FILE_MODE)
    except BaseException:
        place.room.remove_file(0, place.names)
        raise
    return made, True


def _content_of(place: Place, size: int) -> bytes:
    fd = place.open(os.O_RDONLY, 0)
    try:
        return read_at(fd, size, 0)
    finally:
        os.close(fd)
