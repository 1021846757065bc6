"""A temporary cluster, run by `kube32-sim up` with its own data directory, kubeconfig and port."""

import asyncio
import os
import sys
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from types import TracebackType
from typing import Self

from kube32.client.cluster import Target
from kube32.conformance.runner import uninterrupted
from kube32.conformance.simulator import SIMULATOR
from kube32.console.errors import UserError
from kube32.system import processes
from kube32.system.sockets import free_port, is_free

_HOST = "127.0.0.1"
_TRIES = 5
# Waits for the end of its input, so that it also cleans up if this process is killed.
_JANITOR = """
import os, shutil, subprocess, sys
_, folder, cluster, *simulator = sys.argv
sys.stdin.readline()
for name in sorted(os.listdir(folder), reverse=True):
    if name == cluster or name.startswith(cluster + "-board"):
        subprocess.run([*simulator, "rm", name])
shutil.rmtree(folder, ignore_errors=True)
"""


class Temporary:
    """An async context manager, which removes the cluster `name` and the workers whose names start with NAME-board.

    `purpose` is part of its folder's name. `options` are those of `kube32-sim up`.
    """

    def __init__(self, purpose: str, name: str, options: Sequence[str]) -> None:
        self._purpose = purpose
        self._name = name
        self._options = options

    async def __aenter__(self) -> Self:
        self._folder = Path(tempfile.mkdtemp(prefix=f"kube32-{self._purpose}-"))
        self.target = Target(self._folder / "kubeconfig", "", "")
        own = {"KUBE32_HOME": str(self._folder), "KUBECONFIG": str(self.target.kubeconfig)}
        self._environment = {**os.environ, **own}
        self._janitor = await asyncio.create_subprocess_exec(
            *(sys.executable, "-I", "-S", "-c", _JANITOR, str(self._folder), self._name, *SIMULATOR),
            stdin=asyncio.subprocess.PIPE,
            stdout=asyncio.subprocess.DEVNULL,
            stderr=asyncio.subprocess.DEVNULL,
            env=self._environment,
            **processes.DETACHED,
        )
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        await uninterrupted(self._janitor.communicate(b"\n"))

    async def start(self) -> None:
        """Returns when all nodes are Ready. Raises UserError."""
        for tries_left in reversed(range(_TRIES)):
            port = free_port(_HOST)
            try:
                await self._run("up", self._name, "--listen", f"{_HOST}:{port}", *self._options)
                return
            except UserError:
                # Another program may have taken the port since it was found free.
                was_taken = not (self._folder / self._name).exists() and not is_free(_HOST, port)
                if not (tries_left and was_taken):
                    raise

    async def _run(self, *arguments: str) -> None:
        process = await asyncio.create_subprocess_exec(
            *SIMULATOR,
            *arguments,
            stdin=asyncio.subprocess.DEVNULL,
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.STDOUT,
            env=self._environment,
        )
        assert process.stdout is not None
        lines = []
        try:
            async for line in process.stdout:
                lines.append(line.decode(errors="replace").rstrip())
                if lines[-1].startswith(("Building", "Warning: ")):
                    print(lines[-1], file=sys.stderr, flush=True)
            await process.wait()
        finally:
            if process.returncode is None:
                with suppress(ProcessLookupError):
                    process.terminate()
                await process.wait()
        if process.returncode:
            cause = (
                "\n".join(lines).rpartition("kube32-sim: ")[2]
                or f"kube32-sim exited with status {process.returncode}"
            )
            raise UserError(f"the temporary cluster failed: {cause}")
