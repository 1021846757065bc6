"""The files of a temporary node, which is kube32-sim or k32node as a child process.

Conformance runs, tests, benchmarks and demos start their processes in different ways, and share the rest.
"""

import asyncio
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import orjson

from kube32.model.objects import Obj
from kube32.system import files

_POLL_S = 0.005


@dataclass(frozen=True, slots=True)
class TemporaryNode:
    """`path` is its folder, and it has that folder's name. Its starter directs its output to `log_file`."""

    path: Path

    @property
    def log_file(self) -> Path:
        """The file for the node's output."""
        return self.path / "log.txt"

    @property
    def _ready_file(self) -> Path:
        return self.path / "ready.json"

    def log(self) -> str:
        """What the node has printed so far."""
        return self.log_file.read_text(encoding="utf-8", errors="replace")

    def prepare(self) -> list[str]:
        """Creates the folder, or removes an earlier start's ready file from it. Returns the node's options."""
        self.path.mkdir(parents=True, exist_ok=True)
        files.remove(self._ready_file)
        return ["--name", self.path.name, "--data-dir", str(self.path), "--ready-file", str(self._ready_file)]

    def wait(self, is_running: Callable[[], bool], timeout_s: float) -> Obj | None:
        """The content of the ready file, once the node is Ready. None if it exits first or takes too long."""
        deadline = time.monotonic() + timeout_s
        while self._is_starting(is_running, deadline):
            time.sleep(_POLL_S)
        return self._facts()

    async def ready(self, is_running: Callable[[], bool], timeout_s: float) -> Obj | None:
        """As `wait`, in an event loop."""
        deadline = time.monotonic() + timeout_s
        while self._is_starting(is_running, deadline):  # noqa: ASYNC110
            await asyncio.sleep(_POLL_S)
        return self._facts()

    def _is_starting(self, is_running: Callable[[], bool], deadline: float) -> bool:
        return not self._ready_file.exists() and is_running() and time.monotonic() < deadline

    def _facts(self) -> Obj | None:
        return orjson.loads(files.read_shared(self._ready_file)) if self._ready_file.exists() else None
