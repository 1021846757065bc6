"""Ends a child process when this process dies, even by SIGKILL."""

import asyncio
import os
import subprocess
import sys
from collections.abc import Callable

from kube32.system import processes

# Its standard input ends when this process does.
_WATCHER = "import os, sys; sys.stdin.read(); os.kill(int(sys.argv[1]), 9)"


def tether_to(pid: int) -> Callable[[], None]:
    """Starts a small process that kills the one with this ID. Returns the call that dismisses it."""
    command = [sys.executable, "-I", "-S", "-c", _WATCHER, str(pid)]
    command, environment = processes.without_launcher(command, os.environ)
    silent = subprocess.DEVNULL
    watcher = subprocess.Popen(
        command, stdin=subprocess.PIPE, stdout=silent, stderr=silent, env=environment, **processes.DETACHED
    )

    def dismiss() -> None:
        with watcher:
            watcher.kill()
            watcher.wait()

    return dismiss


def tether(process: asyncio.subprocess.Process) -> Callable[[], None]:
    """As `tether_to`, for a child. Its exit also dismisses the watcher, since its ID may then be reused."""
    dismiss = tether_to(process.pid)
    exited = asyncio.ensure_future(process.wait())
    exited.add_done_callback(lambda task: None if task.cancelled() else dismiss())
    return dismiss
