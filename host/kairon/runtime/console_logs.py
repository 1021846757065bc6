"""Rotates console logs, so that a guest's output cannot fill the host's disk."""

import asyncio
import logging
import os
import shutil
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from kairon.kinds import files
from kairon.runtime.held import Held

_LOG = logging.getLogger(__name__)
_INTERVAL_S = 60.0
_LARGEST_LOG = 16 << 20


async def rotate_forever(machines: Iterable[Held]) -> None:
    """Iterates over `machines` once per interval, and rotates the logs that are too large."""
    while True:
        for held in machines:
            await asyncio.to_thread(_rotate, held.folder / "console.log")
        await asyncio.sleep(_INTERVAL_S)


def _rotate(log: Path) -> None:
    """Copies and truncates the log, because QEMU keeps it open and appends to it."""
    with suppress(FileNotFoundError):
        if log.stat().st_size > _LARGEST_LOG:
            before = log.with_name("console.log.1")
            try:
                shutil.copyfile(log, before)
            except OSError as error:  # on a full disk, the machines need the space more than the copy does
                _LOG.warning("cannot rotate console log %s; discarding it: %s", log, files.why(error))
                before.unlink(missing_ok=True)
            os.truncate(log, 0)
