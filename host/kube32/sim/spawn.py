"""Starts kube32-sim as a process of its own, in the background.

On Linux, kube32-sim forks itself: it has loaded half of what a cluster needs, and a start is mostly loading. Other
callers start a new Python, and so do other systems, whose libraries do not survive a fork.
"""

import os
import subprocess
import sys
import traceback
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NoReturn, Protocol

import click

from kube32.console.terminal import escape_output
from kube32.sim import interrupts
from kube32.system import processes


class Process(Protocol):
    """What is needed of subprocess.Popen."""

    pid: int
    returncode: int | None

    def poll(self) -> int | None:
        """The exit code, None while it runs."""
        ...

    def terminate(self) -> None:
        """Sends SIGTERM; on Windows, kills it."""

    def wait(self) -> int:
        """Waits for its end; returns the exit code."""
        ...


_command: click.Command | None = None


def fork_into(command: click.Command) -> None:
    """Registers the command kube32-sim, which imports this module, as what a forked process runs."""
    global _command
    _command = command


def spawn(arguments: Sequence[str], folder: Path, log: int, environment: Mapping[str, str]) -> Process:
    """Runs `kube32-sim ARGUMENTS` in a folder. It writes to the open file `log`, and outlives this process."""
    # A fork keeps this command's arguments, where every user of the computer would see a join token.
    if processes.CAN_FORK and _command is not None and "KUBE32_TOKEN" not in environment:
        sys.stdout.flush()
        sys.stderr.flush()
        pid = processes.fork()
        return processes.Forked(pid) if pid else _run(_command, arguments, folder, log, environment)
    # -P: modules in the current folder are not Kube32's.
    command = [sys.executable, "-P", "-m", "kube32.sim", *arguments]
    command, environment = processes.without_launcher(command, environment)
    return subprocess.Popen(
        command,
        stdin=subprocess.DEVNULL,
        stdout=log,
        stderr=log,
        cwd=folder,
        env=environment,
        **processes.DETACHED,
    )


def _run(
    command: click.Command, arguments: Sequence[str], folder: Path, log: int, environment: Mapping[str, str]
) -> NoReturn:
    """What the new process does. It never returns: what waits on the stack is the other process' to end."""
    code: object = 1
    try:
        interrupts.forget()
        _take_streams(log)
        os.chdir(folder)
        os.environ.clear()
        os.environ.update(environment)
        command(args=list(arguments), prog_name="kube32-sim")
    except SystemExit as end:
        code = end.code
    except BaseException:
        traceback.print_exc()
    finally:
        sys.stdout.flush()
        sys.stderr.flush()
        os._exit(code if isinstance(code, int) else int(code is not None))


def _take_streams(log: int) -> None:
    """Gives the process standard streams of its own, and closes all other files: whoever has a lock open holds it."""
    nothing = os.open(os.devnull, os.O_RDONLY)
    for number, file in enumerate((nothing, log, log)):
        os.dup2(file, number)
    for name in os.listdir("/proc/self/fd"):  # noqa: PTH208
        if int(name) > 2:
            with suppress(OSError):  # it was that of this folder
                os.close(int(name))
    sys.stdin = open(0, encoding="utf-8", closefd=False)  # noqa: SIM115
    sys.stdout, sys.stderr = (
        open(number, "w", encoding="utf-8", errors="backslashreplace", buffering=1, closefd=False)  # noqa: SIM115
        for number in (1, 2)
    )
    escape_output()
