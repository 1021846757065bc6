"""What commands with temporary clusters share: the JUnit file, and cleaning up after a signal."""

import asyncio
import signal
import sys
from collections.abc import Awaitable
from contextlib import suppress
from functools import partial
from pathlib import Path

from kube32.console.errors import UserError
from kube32.system.disk import write_atomic
from kube32.system.loop import on_signal
from kube32.system.processes import HANGUP


def write_report(junit: Path | None, content: bytes) -> None:
    """Writes the file of --junit, if one is given. Raises UserError."""
    if junit is None:
        return
    if junit.exists() and not junit.is_file():
        raise UserError(f"--junit {junit}: not a regular file")
    try:
        write_atomic(junit, content, mode=0o644, durable=False)
    except OSError as error:
        raise UserError(f"--junit {junit}: {error.strerror}") from None


async def until_signal(work: Awaitable[None]) -> int:
    """Cancels `work` at a signal, so that it cleans up. Returns the signal's number, or 0."""
    task, received = asyncio.ensure_future(work), 0

    def interrupt(number: int) -> None:
        nonlocal received
        if received and number != signal.SIGINT:  # supervisors signal both the process and its group
            return
        received = number
        task.cancel()
        with suppress(OSError):  # the terminal may be gone
            print("\nInterrupted: cleaning up. Press Ctrl-C again to skip that.", file=sys.stderr)

    for number in (signal.SIGINT, signal.SIGTERM, HANGUP):
        if number != HANGUP or signal.getsignal(number) != signal.SIG_IGN:  # as under nohup
            on_signal(number, partial(interrupt, number))
    with suppress(asyncio.CancelledError):
        await task
    return received
