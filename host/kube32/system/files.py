"""Files with the same behavior on every system: binary I/O, locks, sync, replacement and owner-only access.

All functions raise OSError.
"""

import errno
import os
import shutil
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

from kube32.system.names import long_path

if sys.platform == "win32":
    from kube32.system import _windows
else:
    import fcntl

PRIVATE = 0o600
_PRIVATE_FOLDER = 0o700
_OTHERS = 0o077
_UNSUPPORTED = (errno.ENOTSUP, errno.ENOTTY, errno.EINVAL)
_BUSY_S = 5.0
_BUSY_RETRY_S = 0.002

if sys.platform == "linux":
    O_DURABLE = os.O_DSYNC
else:
    O_DURABLE = 0

if sys.platform == "win32":
    O_NONBLOCK = 0
    _OUTSIDE_HOME = Path(os.environ.get("SYSTEMDRIVE", "C:") + os.sep)
else:
    O_NONBLOCK = os.O_NONBLOCK
    _OUTSIDE_HOME = Path("/var/tmp")


def open_fd(path: str | Path, flags: int, mode: int = PRIVATE) -> int:
    """Like os.open, and usable as an `opener`. The file is binary, and can be deleted while it is open."""
    if sys.platform == "win32":
        return _windows.open_file(path, flags, private=bool(flags & os.O_CREAT) and not mode & _OTHERS)
    else:
        return os.open(path, flags, mode)


def set_blocking(fd: int) -> None:
    """Undoes O_NONBLOCK."""
    if sys.platform != "win32":
        os.set_blocking(fd, True)


def open_shared(path: Path) -> BinaryIO:
    """Opens a file for reading that may be replaced or deleted meanwhile."""
    return open(path, "rb", opener=open_fd)


def read_shared(path: Path) -> bytes:
    """Reads a file that may be replaced or deleted meanwhile."""
    if sys.platform == "win32":
        with open_shared(path) as file:
            return file.read()
    return path.read_bytes()


def read_at(fd: int, length: int, offset: int) -> bytes:
    """Like os.pread, but only one thread at a time may use the descriptor. So it is with the next three."""
    if sys.platform == "win32":
        os.lseek(fd, offset, os.SEEK_SET)
        return os.read(fd, length)
    else:
        return os.pread(fd, length, offset)


def read_into(fd: int, buffer: memoryview, offset: int) -> int:
    """Reads at an offset, and returns the number of bytes."""
    if sys.platform == "win32":
        data = read_at(fd, len(buffer), offset)
        buffer[: len(data)] = data
        return len(data)
    else:
        return os.preadv(fd, [buffer], offset)


def write_at(fd: int, data: bytes | bytearray | memoryview, offset: int) -> int:
    """Writes at an offset, and returns the number of bytes."""
    if sys.platform == "win32":
        os.lseek(fd, offset, os.SEEK_SET)
        return os.write(fd, data)
    else:
        return os.pwrite(fd, data, offset)


def write_durably(fd: int, data: bytearray, offset: int) -> None:
    """Writes all of `data` to a file that was opened with O_DURABLE. It is durable on return."""
    written = write_at(fd, data, offset)
    while written < len(data):
        written += write_at(fd, memoryview(data)[written:], offset + written)
    if not O_DURABLE:
        sync(fd)


def sync(fd: int) -> None:
    """Makes a file's content durable. On macOS, fsync alone leaves it in the drive's cache."""
    if sys.platform == "darwin":
        try:
            fcntl.fcntl(fd, fcntl.F_FULLFSYNC)
            return
        except OSError as error:
            if error.errno not in _UNSUPPORTED:  # as on some network file systems
                raise
    os.fsync(fd)


def sync_file(path: Path) -> None:
    """Makes a closed file's content durable."""
    _sync_path(path, os.O_RDWR if sys.platform == "win32" else os.O_RDONLY)


def sync_directory(directory: Path) -> None:
    """Makes created, renamed and deleted files in a directory durable."""
    if sys.platform == "win32":
        try:
            _windows.flush_folder(directory)
        except OSError as error:
            if error.errno not in (errno.EACCES, *_UNSUPPORTED):  # a drive's root, or a network share
                raise
    else:
        _sync_path(directory, os.O_RDONLY)


def _sync_path(path: Path, flags: int) -> None:
    fd = open_fd(path, flags)
    try:
        sync(fd)
    finally:
        os.close(fd)


def lock(fd: int, *, shared: bool = False, wait: bool = False) -> None:
    """Locks a file until it is closed or the process dies. Raises BlockingIOError if it is locked and not `wait`."""
    if sys.platform == "win32":
        _windows.lock(fd, shared=shared, wait=wait)
    else:
        fcntl.flock(fd, (fcntl.LOCK_SH if shared else fcntl.LOCK_EX) | (0 if wait else fcntl.LOCK_NB))


def open_folder_lock(folder: Path) -> int:
    """A descriptor for `lock` that stands for a folder."""
    if sys.platform == "win32":
        return open_fd(folder / ".lock", os.O_RDWR | os.O_CREAT)
    else:
        return os.open(folder, os.O_RDONLY)


def _retry_while_busy(operation: Callable[[], object]) -> None:
    """Windows refuses to replace or delete what another program, such as a virus scanner, has open."""
    deadline = time.monotonic() + _BUSY_S
    while True:
        try:
            operation()
            return
        except PermissionError:
            if sys.platform != "win32" or time.monotonic() > deadline:
                raise
        time.sleep(_BUSY_RETRY_S)


def replace(source: Path, target: Path) -> None:
    """Renames atomically, also while `target` is being read."""

    def attempt() -> None:
        try:
            source.replace(target)
        except PermissionError:
            if sys.platform == "win32":
                if target.is_dir():
                    raise IsADirectoryError(errno.EISDIR, os.strerror(errno.EISDIR), str(target)) from None
                if source.is_file() and _windows.replace_open_file(source, target):
                    return
            raise

    _retry_while_busy(attempt)


def rename_locked_folder(source: Path, target: Path, unlock: Callable[[], None]) -> None:
    """Renames a folder that contains a held lock. Windows needs `unlock` first, and fails if another takes it."""
    if sys.platform == "win32":
        unlock()
    replace(source, target)


def remove(path: Path, *, missing_ok: bool = True) -> None:
    """Deletes a file, also while it is being read."""
    _retry_while_busy(lambda: path.unlink(missing_ok=missing_ok))


def remove_tree(folder: Path, *, ignore_errors: bool = True) -> None:
    """Deletes a folder, however long the paths in it are."""
    _retry_while_busy(lambda: shutil.rmtree(long_path(folder), ignore_errors=ignore_errors))


def make_private_folder(folder: Path) -> None:
    """Creates a folder that only its owner can access, unless it exists."""
    if sys.platform == "win32":
        if not folder.is_dir():
            folder.parent.mkdir(parents=True, exist_ok=True)
            with suppress(FileExistsError):
                _windows.make_private_folder(folder)
    folder.mkdir(mode=_PRIVATE_FOLDER, parents=True, exist_ok=True)


def private_folder_outside_home(name: str) -> Path:
    """Creates a private folder whose path does not contain the user's name, unless it exists."""
    folder = _OUTSIDE_HOME / name
    make_private_folder(folder)
    if sys.platform != "win32" and folder.lstat().st_uid != os.geteuid():
        raise PermissionError(errno.EACCES, "it belongs to another user", str(folder))
    return folder


def restrict_folder(folder: Path) -> None:
    """Removes the access of other users from a folder."""
    if sys.platform == "win32":
        _windows.restrict(folder)
    elif folder.stat().st_mode & _OTHERS:
        folder.chmod(_PRIVATE_FOLDER)


def mode_of(path: Path) -> int:
    """The mode that a file's replacement should get. Windows has no modes, so there it is private."""
    return PRIVATE if sys.platform == "win32" else path.stat().st_mode & 0o777


def make_alias(alias: Path, name: str) -> None:
    """Gives the folder `name` next to `alias` a second name. Windows reserves symlinks for administrators."""
    if sys.platform == "win32":
        draft = alias.with_name(f"{alias.name}.part")
        draft.write_text(name, encoding="utf-8")
        sync_file(draft)
        replace(draft, alias)
    else:
        alias.symlink_to(name)


def is_alias(path: Path) -> bool:
    """Whether this entry of a folder of folders was made by `make_alias`."""
    return path.is_file() if sys.platform == "win32" else path.is_symlink()


def follow_alias(path: Path) -> Path:
    """A path that leads to the folder which `path` names."""
    if sys.platform == "win32":
        with suppress(OSError, ValueError):
            if is_alias(path) and (name := path.read_text(encoding="utf-8")) != "..":
                return path.with_name(name)
    return path
