"""Brings the machines and templates that earlier releases stored up to date, when the runtime loads them.

A guest's hardware must not change, so most of an old record stays as it is: disks without `serial` get none, the CPU
model `qemu64` is kept, and a saved state without `saved_hardware` is restored with all hot-plugged hardware.
"""

import asyncio
import logging
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from kairon.runtime import bases, disks
from kairon.runtime.errors import RuntimeFault
from kairon.runtime.records import Machine

_LOG = logging.getLogger(__name__)


async def upgrade(record: Machine, folder: Path, pid: int = 0) -> None:
    """Copies the image of a local disk that has no copy yet, before anybody replaces it. `pid` is its running QEMU."""
    for stored in record.hardware.disks:
        if stored.kind != "own" or not stored.base or bases.copy_in(folder, stored.base).exists():
            continue
        # A template's record has the path of the machine that it was saved from.
        disk = stored.model_copy(update={"path": str(folder / Path(stored.path).name)})
        try:
            if backing := await disks.backing_file(disk):
                await asyncio.to_thread(bases.keep, disk.base, folder, [backing, *_open_files(pid, backing)])
        except (RuntimeFault, OSError) as error:
            _LOG.warning("cannot copy the image of %s: %s", record.request.name, error)


def _open_files(pid: int, path: Path) -> Iterator[Path]:
    """A process's descriptors of files that have, or last had, the directory of `path`."""
    with suppress(OSError):
        for descriptor in Path(f"/proc/{pid}/fd").iterdir():
            with suppress(OSError):
                if descriptor.readlink().parent == path.parent and descriptor.is_file():
                    yield descriptor
