"""What other programs may know of the boards that `kube32-build link` serves, which owns these records."""

import json
import os
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from kube32.formats.text_files import TextError, read_bounded
from kube32.system import files
from kube32.system.home import home

LOCK = "lock"
_MOST_BYTES = 1 << 16


@dataclass(frozen=True, slots=True)
class Link:
    """A board's serial port, and whether the process that serves it runs."""

    path: str
    is_running: bool


def control_plane_at(port: int | None) -> Link | None:
    """The link that offers a board's API server at this TCP port of loopback. Damaged records are skipped."""
    for file in sorted((home() / ".links").glob("*/link.json")):
        with suppress(OSError, TextError, ValueError, LookupError, TypeError, RecursionError):
            record = json.loads(read_bounded(file, _MOST_BYTES))
            if not record["server"] and record["numbers"][1] == port:
                return Link(str(record["port"]["path"]), is_running(file.parent))
    return None


def is_running(folder: Path) -> bool:
    """Whether a process serves the link of this folder."""
    try:
        lock = files.open_fd(folder / LOCK, os.O_RDWR)
    except OSError:
        return False
    try:
        files.lock(lock, shared=True)
    except BlockingIOError:
        return True
    finally:
        os.close(lock)
    return False
