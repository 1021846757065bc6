"""A cluster of local processes that can lose power, their links and their clocks."""

import signal
import struct
import sys
import time
from collections.abc import Callable, Sequence
from contextlib import AsyncExitStack
from pathlib import Path
from urllib.parse import urlsplit

import orjson
import yaml

from kube32.conformance.relay import Relay
from kube32.conformance.simulator import NodeProcess
from kube32.model.objects import Obj
from kube32.system import processes
from kube32.system.disk import write_atomic

Program = Callable[[Path], Sequence[str]]
"""The command of a node whose wall clock has the offset in this file; see shifted_clock.py."""


def simulator(clock: Path) -> Sequence[str]:
    return sys.executable, "-P", "-m", "kube32.conformance.shifted_clock", str(clock)


class _Node:
    def __init__(self, name: str, folder: Path, program: Program, options: Sequence[str]) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        self._clock = folder / f"{name}.clock"
        self._clock.write_bytes(bytes(16))
        self.process = NodeProcess(name, folder, program(self._clock))
        self.options = list(options)
        self.links: list[Relay] = []

    def set_clock(self, *, is_known: bool) -> None:
        with self._clock.open("r+b") as file:  # in place, because the node has mapped it
            file.write(struct.pack("<q", 0 if is_known else -time.time_ns()))


class FaultCluster:
    """Its nodes keep their data, and end with `stack`. Workers reach the API server through relays."""

    def __init__(self, stack: AsyncExitStack, folder: Path, program: Program = simulator) -> None:
        self._stack, self._folder, self._program = stack, folder, program
        self._nodes: dict[str, _Node] = {}
        self._facts: Obj = {}

    async def start_control_plane(self, name: str, *options: str) -> Obj:
        """Returns the content of its ready file. Raises CannotRun."""
        node = self._add(name, options)
        self._facts = await node.process.start(*options, "--listen", "127.0.0.1:0")
        node.options += ["--listen", urlsplit(self._facts["url"]).netloc]
        return self._facts

    async def start_worker(self, name: str, *options: str) -> None:
        """Raises CannotRun."""
        link = Relay(urlsplit(self._facts["url"]).port or 443)
        self._stack.push_async_callback(link.close)
        config = yaml.safe_load(Path(self._facts["workerKubeconfig"]).read_bytes())
        config["clusters"][0]["cluster"]["server"] = f"https://127.0.0.1:{await link.start()}"
        kubeconfig = self._folder / f"{name}.kubeconfig"
        write_atomic(kubeconfig, orjson.dumps(config), mode=0o600, durable=False)
        node = self._add(name, ("--worker", "--kubeconfig", str(kubeconfig), *options))
        for end in (next(iter(self._nodes.values())), node):
            end.links.append(link)
        await node.process.start(*node.options)

    async def inject(self, action: str, *names: str) -> None:
        """Does what the command of --fault does. Raises CannotRun, and ValueError for an unknown action."""
        nodes = [self._nodes[name] for name in names]
        if action in ("power-cut", "restart", "no-clock"):
            for node in nodes:
                await node.process.stop(signal.SIGTERM if action == "restart" else processes.KILL)
            for node in nodes:
                node.set_clock(is_known=action != "no-clock")
                await node.process.start(*node.options)
        elif action == "clock":
            for node in nodes:
                node.set_clock(is_known=True)
        elif action in ("link-down", "link-up"):
            for link in (link for node in nodes for link in node.links):
                (link.up.set if action == "link-up" else link.up.clear)()
        else:
            raise ValueError(
                f'unknown action "{action}": expected power-cut, restart, no-clock, clock, link-down or link-up'
            )

    def _add(self, name: str, options: Sequence[str]) -> _Node:
        node = self._nodes[name] = _Node(name, self._folder, self._program, options)
        self._stack.push_async_callback(node.process.stop)
        return node
