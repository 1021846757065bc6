"""File operations below a root folder that follow no link. Names are those that a pod sees (see names.py).

Linux and macOS open each folder on the way relative to its parent. Windows cannot, and checks each for a link first.
All functions raise OSError.
"""

import errno
import os
import stat
import sys
from collections.abc import Iterator, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from kube32.system import files, names

_NAME_SURROGATE = 0x20000000  # in the reparse tag of symlinks and junctions


def _lstat(name: str, parent: int | None) -> os.stat_result:
    status = os.stat(name, dir_fd=parent, follow_symlinks=False)
    if sys.platform == "win32" and status.st_reparse_tag & _NAME_SURROGATE:
        return os.stat_result((stat.S_IFLNK, *status[1:]))
    return status


def _refuse_link(path: str) -> None:
    try:
        mode = _lstat(path, None).st_mode
    except FileNotFoundError:
        return
    if stat.S_ISLNK(mode):
        raise OSError(errno.ELOOP, "Is a link", path)


def _locate(root: Path, parts: Sequence[str]) -> tuple[str, int | None]:
    """The last name and its open parent folder, which the caller closes; or a full path and None."""
    if not parts:
        return str(names.long_path(root)), None
    if sys.platform == "win32":
        path = names.long_path(root)
        for name in parts[:-1]:
            path = names.child(path, name)
            if not stat.S_ISDIR(_lstat(str(path), None).st_mode):
                raise NotADirectoryError(errno.ENOTDIR, os.strerror(errno.ENOTDIR), str(path))
        return str(names.child(path, parts[-1])), None
    else:
        if names.ESCAPES:
            parts = names.join(root, parts).parts[-len(parts) :]
        flags = os.O_RDONLY | os.O_DIRECTORY
        parent = os.open(root, flags)
        for name in parts[:-1]:
            try:
                below = os.open(name, flags | os.O_NOFOLLOW, dir_fd=parent)
            finally:
                os.close(parent)
            parent = below
        return parts[-1], parent


def _close(parent: int | None) -> None:
    if parent is not None:
        os.close(parent)


def _open(name: str, parent: int | None, flags: int, mode: int = 0) -> int:
    if sys.platform == "win32":
        _refuse_link(name)
        return files.open_fd(name, flags, mode)
    else:
        return os.open(name, flags | os.O_NOFOLLOW | os.O_NONBLOCK, mode, dir_fd=parent)


def open_fd(root: Path, parts: Sequence[str], flags: int, mode: int = files.PRIVATE) -> int:
    """Opens a file, or with no `parts` the root itself. No part may be "..", or contain a slash."""
    name, parent = _locate(root, parts)
    try:
        return _open(name, parent, flags, mode)
    finally:
        _close(parent)


def status(root: Path, parts: Sequence[str]) -> os.stat_result:
    """The status of a file, a folder, or a link itself."""
    name, parent = _locate(root, parts)
    try:
        return _lstat(name, parent)
    finally:
        _close(parent)


def remove(root: Path, parts: Sequence[str], *, folder: bool = False) -> None:
    """Removes a file, or an empty folder."""
    name, parent = _locate(root, parts)
    try:
        (os.rmdir if folder else os.unlink)(name, dir_fd=parent)
    finally:
        _close(parent)


def make_folder(root: Path, parts: Sequence[str], mode: int) -> None:
    """Creates a folder, whose parent must exist."""
    name, parent = _locate(root, parts)
    try:
        os.mkdir(name, mode, dir_fd=parent)
    finally:
        _close(parent)


def rename(root: Path, source: Sequence[str], target: Sequence[str]) -> None:
    """Renames a file or a folder. It replaces a file, or an empty folder."""
    with ExitStack() as opened:
        old, old_parent = _locate(root, source)
        opened.callback(_close, old_parent)
        new, new_parent = _locate(root, target)
        opened.callback(_close, new_parent)
        if sys.platform == "win32":
            if Path(old).is_dir() and Path(new).is_dir():  # Windows replaces no folder
                Path(new).rmdir()
            files.replace(Path(old), Path(new))
        else:
            os.replace(old, new, src_dir_fd=old_parent, dst_dir_fd=new_parent)


def entries(root: Path, parts: Sequence[str]) -> list[tuple[str, bool]]:
    """The names in a folder, each with whether it is a folder."""

    def scan(folder: int | str) -> list[tuple[str, bool]]:
        with os.scandir(folder) as found:
            return [(names.shown(entry.name), entry.is_dir(follow_symlinks=False)) for entry in found]

    if sys.platform == "win32":
        path, _ = _locate(root, parts)
        _refuse_link(path)
        return scan(path)
    else:
        fd = open_fd(root, parts, os.O_RDONLY | os.O_DIRECTORY)
        try:
            return scan(fd)
        finally:
            os.close(fd)


@dataclass(frozen=True, slots=True)
class Entry:
    """Something that `walk` has found. `path` is below the root, with slashes."""

    path: str
    status: os.stat_result
    _name: str
    _parent: int | None

    def open_fd(self) -> int:
        """Opens it for reading. This works only until the walk continues."""
        return _open(self._name, self._parent, os.O_RDONLY)


def walk(root: Path, *, ignore_errors: bool = False) -> Iterator[Entry]:
    """Everything below a folder, sorted by name, with each folder before its content."""

    def fail(error: OSError) -> None:
        if not ignore_errors:
            raise error

    root = names.long_path(root)
    levels: Iterator[tuple[str, list[str], list[str], int | None]]
    if sys.platform == "win32":
        levels = ((*level, None) for level in os.walk(root, onerror=fail))
    else:
        levels = os.fwalk(root, onerror=fail)
    for folder, folders, others, parent in levels:
        above = "".join(f"{names.shown(part)}/" for part in Path(folder).relative_to(root).parts)
        stored = sorted([*folders, *others], key=names.shown)
        folders.clear()
        for name in stored:
            place = str(Path(folder, name)) if parent is None else name
            try:
                found = _lstat(place, parent)
            except FileNotFoundError:
                continue
            if stat.S_ISDIR(found.st_mode):
                folders.append(name)
            yield Entry(above + names.shown(name), found, place, parent)
