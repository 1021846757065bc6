"""Starts kube32-sim as a process of its own, in the background.

On Linux, kube32-sim forks itself: it has loaded half of what a cluster needs, and a start is mostly loading. Other
callers start a new Python, and so do other systems, whose libraries do not survive a fork.
"""

import os
import subprocess
import sys
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Protocol

import click

from kube32.console.terminal import escape_output
from kube32.sim import interrupts
from kube32.system import processes
from kube32.system.forks import child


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
    shows_token = any(word.partition("=")[0] == "--token" for word in sys.orig_argv)
    if processes.CAN_FORK and _command is not None and not shows_token:
        sys.stdout.flush()
        sys.stderr.flush()
        if pid := processes.fork():
            return processes.Forked(pid)
        nothing = os.open(os.devnull, os.O_RDONLY)
        child.run(partial(_run, _command, arguments), nothing, log, folder, environment)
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


def _run(command: click.Command, arguments: Sequence[str]) -> None:
    interrupts.forget()
    escape_output()
    command(args=list(arguments), prog_name="kube32-sim")
