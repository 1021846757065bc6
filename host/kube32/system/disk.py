"""Files that outlive a power cut, and what a failed access to a file says of the file."""

import errno
import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import BinaryIO

from kube32.system import files

_PRIVATE = files.PRIVATE
_SHORT = frozenset((errno.EMFILE, errno.ENFILE, errno.ENOMEM, errno.EAGAIN, errno.EINTR))


def is_passing(error: OSError) -> bool:
    """Whether the process was short of something, such as file descriptors: the file itself may be fine."""
    return error.errno in _SHORT


def is_full(error: OSError) -> bool:
    """Whether the disk has no room, or not for this user."""
    return error.errno in (errno.ENOSPC, errno.EDQUOT)


def sync_directory(directory: Path) -> None:
    """Makes created, renamed and deleted files in a directory durable. Raises OSError."""
    files.sync_directory(directory)


def commit_file(draft: Path, path: Path) -> None:
    """Renames a complete file to `path`, replacing any older one. Durable on return. Raises OSError."""
    files.sync_file(draft)
    files.replace(draft, path)
    sync_directory(path.parent)


@contextmanager
def atomic_file(path: Path, *, mode: int = _PRIVATE, durable: bool = True) -> Iterator[BinaryIO]:
    """Yields a temporary file that replaces `path` when the block succeeds, and is removed when it fails.

    `durable=False` skips fsync, for files that are validated or rebuilt after a power loss.
    """
    draft = path.with_name(f".{path.name[:40]}.{os.urandom(6).hex()}.part")
    try:
        with _create(draft) if mode == _PRIVATE else _create(draft, mode) as file:
            yield file
        if mode != _PRIVATE:
            draft.chmod(mode)
        if durable:
            commit_file(draft, path)
        else:
            files.replace(draft, path)
    except BaseException:
        with suppress(OSError):
            draft.unlink()
        raise


def write_atomic(path: Path, data: bytes, *, mode: int = _PRIVATE, durable: bool = True) -> None:
    """Writes `data` through `atomic_file`. Raises OSError, which names `path`."""
    try:
        with atomic_file(path, mode=mode, durable=durable) as file:
            file.write(data)
    except OSError as error:
        error.filename = str(path)
        raise


def _create(path: Path, mode: int = _PRIVATE) -> BinaryIO:
    return open(path, "xb", opener=lambda name, flags: files.open_fd(name, flags, mode))
