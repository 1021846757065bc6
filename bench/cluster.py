"""Real kube32-sim processes to measure, below a folder that goes with them; clients for them."""

import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from types import TracebackType
from typing import Any, Self

from bench.harness import ROOT
from bench.programs import BenchFailed
from kube32.client.api import ApiClient
from kube32.client.http import HttpTransport
from kube32.client.kubeconfig import load_kubeconfig
from kube32.client.temporary_node import TemporaryNode

BIN = Path(sys.executable).parent
START_S = 180.0
BYTE_CODE = ROOT / "build" / "bench" / "byte-code"


@dataclass
class Process:
    """One process: what its ready file said, and when it was spawned, on time.perf_counter."""

    name: str
    folder: Path
    popen: subprocess.Popen[bytes]
    spawned: float
    facts: dict[str, Any] = field(default_factory=dict)

    async def until_ready(self) -> float:
        """Waits for the ready file; seconds since the process was spawned."""
        if (facts := await TemporaryNode(self.folder).ready(self._is_starting, START_S)) is None:
            raise self._failure()
        self.facts = facts
        return time.perf_counter() - self.spawned

    def check(self) -> None:
        """BenchFailed when it has ended or takes too long to start."""
        if not self._is_starting():
            raise self._failure()

    def cpu_ms(self) -> float:
        """The CPU time of its present threads."""
        threads = Path(f"/proc/{self.popen.pid}/task").glob("*/schedstat")
        return sum(int(path.read_text().split()[0]) for path in threads) / 1e6

    def _is_starting(self) -> bool:
        return self.popen.poll() is None and time.perf_counter() - self.spawned <= START_S

    def _failure(self) -> BenchFailed:
        return BenchFailed(f"{self.name} did not start:\n{TemporaryNode(self.folder).log()}")

    def stop(self) -> None:
        """Ends the process, in order when it can."""
        if self.popen.poll() is None:
            self.popen.send_signal(signal.SIGTERM)
        try:
            self.popen.wait(30)
        except subprocess.TimeoutExpired:
            self.popen.kill()
            self.popen.wait()


class BenchCluster:
    """Processes of one bench; all of them, and their folder, are gone at the end of `with`."""

    def __init__(self) -> None:
        self.folder = Path(tempfile.mkdtemp(prefix="kube32-bench-"))
        self.processes: list[Process] = []
        # As on anybody's machine Python finds its byte code where it left it.
        self._environment = {**os.environ, "PYTHONPYCACHEPREFIX": str(BYTE_CODE)}
        self._environment.pop("PYTHONDONTWRITEBYTECODE", None)

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, value: BaseException | None, trace: TracebackType | None
    ) -> None:
        for process in self.processes:  # the control plane first: workers then do not wait for their pods
            process.stop()
        shutil.rmtree(self.folder, ignore_errors=True)

    def spawn(self, name: str, *command: str) -> Process:
        """Starts a command with a folder and a log of its own."""
        folder = self.folder / name
        folder.mkdir(exist_ok=True)
        spawned = time.perf_counter()
        with (folder / "log.txt").open("ab") as log:
            popen = subprocess.Popen(
                command, stdout=log, stderr=log, start_new_session=True, env=self._environment
            )
        process = Process(name, folder, popen, spawned)
        self.processes.append(process)
        return process

    def sim(
        self, name: str, *arguments: str, program: Path = BIN / "kube32-sim", under: Sequence[str] = ()
    ) -> Process:
        """Starts kube32-sim, or what takes its options, `under` a profiler's command; `until_ready` waits for it."""
        return self.spawn(
            name, *under, str(program), *TemporaryNode(self.folder / name).prepare(), *arguments
        )

    def join(self, name: str, program: Path = BIN / "kube32-sim", *options: str) -> Process:
        """Starts a worker of "control"."""
        kubeconfig = self.folder / "control" / "worker.kubeconfig"
        return self.sim(name, "--worker", "--kubeconfig", str(kubeconfig), *options, program=program)

    async def control_plane(self) -> Process:
        """The control plane "control", Ready."""
        process = self.sim("control", "--listen", "127.0.0.1:0", "--ephemeral")
        await process.until_ready()
        return process

    async def worker(self, name: str) -> Process:
        """A worker of "control", Ready."""
        process = self.join(name)
        await process.until_ready()
        return process

    def client(self) -> ApiClient:
        """A client with the admin's rights; its transport is to be closed."""
        access = load_kubeconfig(self.folder / "control" / "kubeconfig")
        return ApiClient(HttpTransport(access.server, ssl_context=access.ssl_context, token=access.token))
