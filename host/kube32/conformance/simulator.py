"""A kube32-sim child process, for the reference cluster and for temporary workers."""

import asyncio
import os
import signal
import sys
from collections.abc import Awaitable, Callable, Sequence
from pathlib import Path
from typing import Any, ClassVar

from kube32.client.temporary_node import TemporaryNode
from kube32.conformance.errors import CannotRun
from kube32.model.objects import Obj
from kube32.system import processes
from kube32.system.tether import tether

SIMULATOR = (sys.executable, "-P", "-m", "kube32.sim")
_START_S = 300
# They would override the options that are given here.
_VARIABLES = ("KUBE32_NETWORK", "KUBE32_TOKEN")


class NodeProcess:
    """Runs `program`, which takes kube32-sim's options, with its data in `parent`/`name`. It ends with this process."""

    fork: ClassVar[Callable[..., Awaitable[Any]] | None] = None
    """A faster way to start the simulator. It takes the arguments, environment and log, and returns the process."""

    def __init__(self, name: str, parent: Path, program: Sequence[str] = SIMULATOR) -> None:
        self.name = name
        self.folder = parent / name
        self._program = program
        self._process: asyncio.subprocess.Process | None = None
        self._untether: Callable[[], None] = lambda: None

    async def start(self, *options: str, token: str = "") -> Obj:
        """Waits until the node is Ready, and returns the content of its ready file. Raises CannotRun."""
        node = TemporaryNode(self.folder)
        environment = {name: value for name, value in os.environ.items() if name not in _VARIABLES}
        environment |= {"KUBE32_TOKEN": token} if token else {}
        arguments = (*node.prepare(), *options)
        with node.log_file.open("wb") as output:
            if NodeProcess.fork and tuple(self._program) == SIMULATOR:
                process = self._process = await NodeProcess.fork(arguments, environment, output)
            else:
                program, environment = processes.without_launcher(self._program, environment)
                process = self._process = await asyncio.create_subprocess_exec(
                    *program,
                    *arguments,
                    stdin=asyncio.subprocess.DEVNULL,
                    stdout=output,
                    stderr=output,
                    env=environment,
                    **processes.DETACHED,  # it must outlive Ctrl-C until the cleanup is complete
                )
                self._untether = tether(process)
        if (facts := await node.ready(lambda: process.returncode is None, _START_S)) is None:
            last = node.log().strip().rpartition("\n")[2]
            raise CannotRun(f"the simulated node {self.name} did not start: {last or 'no output'}")
        return facts

    async def stop(self, number: signal.Signals = processes.KILL) -> None:
        """Sends a signal and waits for the exit. The default is like a power cut."""
        if self._process is not None:
            processes.signal_child(self._process, number)
            await self._process.wait()
            self._untether()
