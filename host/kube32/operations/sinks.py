"""Where a verb writes bytes: a file, which appears whole or not at all, or a pipe, a device or stdout, as they are."""

import asyncio
import errno
import os
import stat
import sys
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, contextmanager
from pathlib import Path
from typing import BinaryIO

from kube32.console.errors import UserError
from kube32.system import files
from kube32.system.disk import atomic_file

_POLL_S = 0.05


def is_stdout(target: str) -> bool:
    """Whether `target` is where this process prints: "-", or another name of it, such as /dev/stdout."""
    if target == "-":
        return True
    try:
        found = Path(target).stat()
        return found.st_ino != 0 and os.path.samestat(found, os.fstat(1))  # devices have no number on Windows
    except OSError:
        return False


def check(target: str) -> None:
    """Raises UserError if no file can be made there: known before the work whose result it is to have."""
    folder = Path(target).resolve().parent
    code = 0
    if is_stdout(target):
        return
    if Path(target).is_dir():
        code = errno.EISDIR
    elif not folder.is_dir():
        code = errno.ENOENT
    elif not Path(target).exists() and not os.access(folder, os.W_OK | os.X_OK):
        code = errno.EACCES
    if code:
        raise UserError(f"{target}: {os.strerror(code)}")


@asynccontextmanager
async def opened(target: str) -> AsyncIterator[BinaryIO]:
    """A file to write to. Raises UserError, with the target's name, for any OSError inside."""
    try:
        if is_stdout(target):
            with _stdout() as file:
                yield file
        elif _is_plain(target):
            # What a link names is replaced, not the link.
            with atomic_file(Path(target).resolve()) as file:
                yield file
        else:
            with os.fdopen(await _open_special(target), "wb") as file:
                yield file
    except OSError as error:
        raise UserError(f"{target}: {error.strerror or error}") from None


def _is_plain(target: str) -> bool:
    try:
        return stat.S_ISREG(Path(target).stat().st_mode)
    except FileNotFoundError:
        return True


@contextmanager
def _stdout() -> Iterator[BinaryIO]:
    try:
        sys.stdout.flush()
        yield sys.stdout.buffer
        sys.stdout.flush()
    except BrokenPipeError:
        # Python flushes stdout once more at its end, and would complain again.
        os.dup2(os.open(os.devnull, os.O_WRONLY), 1)
        raise


async def _open_special(target: str) -> int:
    """Opens a pipe once it has a reader. An open that waits itself could not be interrupted."""
    while True:
        try:
            fd = files.open_fd(target, os.O_WRONLY | files.O_NONBLOCK)
        except OSError as error:
            if error.errno != errno.ENXIO:
                raise
            await asyncio.sleep(_POLL_S)
        else:
            files.set_blocking(fd)
            return fd
