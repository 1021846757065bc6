"""A kube32-sim child process, for the reference cluster and for temporary workers."""

import os
import signal
import subprocess
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path

from kube32.client.temporary_node import TemporaryNode
from kube32.conformance.errors import CannotRun
from kube32.model.objects import Obj
from kube32.system import processes
from kube32.system.forks.client import ForkServer, Process, spawn

MODULE = "kube32.sim"
SIMULATOR = (sys.executable, "-P", "-m", MODULE)
FORKS = ForkServer(f"{MODULE}.server")
"""Starts kube32-sim and its janitor without importing their modules again."""
_START_S = 300
# They would override the options that are given here.
_VARIABLES = ("KUBE32_NETWORK", "KUBE32_TOKEN")


class NodeProcess:
    """Runs `program`, which takes kube32-sim's options, with its data in `parent`/`name`. It ends with this process."""

    def __init__(self, name: str, parent: Path, program: Sequence[str] = SIMULATOR) -> None:
        self.name = name
        self.folder = parent / name
        self._program = program
        self._process: Process | None = None

    async def start(self, *options: str, token: str = "") -> Obj:
        """Waits until the node is Ready, and returns the content of its ready file. Raises CannotRun."""
        node = TemporaryNode(self.folder)
        environment = {name: value for name, value in os.environ.items() if name not in _VARIABLES}
        environment |= {"KUBE32_TOKEN": token} if token else {}
        arguments = (*node.prepare(), *options)
        with node.log_file.open("wb") as output:
            process = self._process = await self._launch(arguments, environment, output.fileno())
        if (facts := await node.ready(lambda: process.returncode is None, _START_S)) is None:
            last = node.log().strip().rpartition("\n")[2]
            raise CannotRun(f"the simulated node {self.name} did not start: {last or 'no output'}")
        return facts

    async def _launch(self, arguments: Sequence[str], environment: Mapping[str, str], log: int) -> Process:
        """The process is detached, because it must outlive Ctrl-C until the cleanup is complete."""
        if tuple(self._program) == SIMULATOR:
            return await FORKS.start(
                [MODULE, *arguments], environment, output=log, orphan_signal=processes.KILL
            )
        return await spawn([*self._program, *arguments], environment, subprocess.DEVNULL, log, processes.KILL)

    async def stop(self, number: signal.Signals = processes.KILL) -> None:
        """Sends a signal and waits for the exit. The default is like a power cut."""
        if self._process is not None:
            processes.signal_child(self._process, number)
            await self._process.wait()
