"""The folder of a run. It stands in for KUBE32_HOME, so that the user's clusters and links are not touched."""

import os
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from kube32.console.errors import UserError
from kube32.system import files
from kube32.system.home import home
from kube32_build.link import control, records

_PREFIX, _LOCK = "run-", "lock"
_VARIABLE = "KUBE32_HOME"


def parent() -> Path:
    """The folder of all runs. Call it outside `as_home`."""
    return home() / ".conformance"


def remove_dead() -> None:
    """Removes the folders of killed runs. One of them may still have a link that holds the board's port."""
    for folder in parent().glob(f"{_PREFIX}*"):
        with suppress(OSError, UserError):
            with _locked(folder, os.O_RDWR):  # a live run holds the lock
                pass
            _remove(folder)


@contextmanager
def created() -> Iterator[Path]:
    """Yields a new folder. At the end, its links are stopped and it is deleted. Raises OSError."""
    files.make_private_folder(parent())
    folder = Path(tempfile.mkdtemp(prefix=_PREFIX, dir=parent()))
    try:
        with _locked(folder, os.O_RDWR | os.O_CREAT):
            yield folder
    finally:
        _remove(folder)


@contextmanager
def as_home(folder: Path) -> Iterator[None]:
    """Meanwhile, this process and its children keep their links in `folder`."""
    before = os.environ.get(_VARIABLE)
    os.environ[_VARIABLE] = str(folder)
    try:
        yield
    finally:
        del os.environ[_VARIABLE]
        if before is not None:
            os.environ[_VARIABLE] = before


def stop_links() -> None:
    """Call it inside `as_home`."""
    for record in records.all_records():
        control.stop(record)


def _remove(folder: Path) -> None:
    with as_home(folder):
        stop_links()
    files.remove_tree(folder)


@contextmanager
def _locked(folder: Path, flags: int) -> Iterator[None]:
    lock = files.open_fd(folder / _LOCK, flags)
    try:
        files.lock(lock)
        yield
    finally:
        os.close(lock)
