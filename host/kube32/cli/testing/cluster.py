"""A temporary cluster, run by `kube32-sim up` with its own data directory, kubeconfig and port."""

import asyncio
import fcntl
import os
import signal
import socket
import sys
import tempfile
from contextlib import suppress
from pathlib import Path
from random import SystemRandom
from types import TracebackType
from typing import Self

import orjson

from kube32.cli.cluster import Target
from kube32.cli.errors import CliError
from kube32.conformance.runner import uninterrupted
from kube32.conformance.simulator import SIMULATOR

NAME = "test"
# Outgoing connections do not get these ports, so the cluster's is still free after a restart.
_PORTS = range(20_000, 30_000)
_TRIES = 5
# Waits for the end of its input, so that it also cleans up if this process is killed.
_JANITOR = f'read -r _; "$@" rm {NAME}; rm -rf "$0"'


class TemporaryCluster:
    """An async context manager. `options` are those of `kube32-sim up`."""

    def __init__(self, *options: str) -> None:
        self._options = options

    async def __aenter__(self) -> Self:
        self._folder = Path(tempfile.mkdtemp(prefix="kube32-test-"))
        self.target = Target(self._folder / "kubeconfig", "", "")
        own = {"KUBE32_HOME": str(self._folder), "KUBECONFIG": str(self.target.kubeconfig)}
        self._environment = {**os.environ, **own}
        self._janitor = await asyncio.create_subprocess_exec(
            *("/bin/sh", "-c", _JANITOR, str(self._folder), *SIMULATOR),
            stdin=asyncio.subprocess.PIPE,
            stdout=asyncio.subprocess.DEVNULL,
            stderr=asyncio.subprocess.DEVNULL,
            env=self._environment,
            start_new_session=True,
        )
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        await uninterrupted(self._janitor.communicate(b"\n"))

    async def start(self) -> None:
        """Returns when all nodes are Ready. Raises CliError."""
        for tries_left in reversed(range(_TRIES)):
            try:
                listen = f"127.0.0.1:{_free_port()}"
                await self._run("up", NAME, "--listen", listen, "--no-ingress", *self._options)
                return
            except CliError as error:
                if not tries_left or "in use" not in str(error):
                    raise

    async def restart(self, *, power_cut: bool) -> None:
        """Stops all nodes, gracefully or with SIGKILL, and starts them again. Raises CliError."""
        if power_cut:
            await asyncio.to_thread(self._kill)
        else:
            await self._run("stop", NAME)
        await self._run("start", NAME)

    def _kill(self) -> None:
        for ready in list(self._folder.glob("*/ready.json")):
            with (ready.parent / "lock").open("rb") as lock:
                try:
                    fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
                except BlockingIOError:  # the node runs, so its process ID is current
                    os.kill(orjson.loads(ready.read_bytes())["pid"], signal.SIGKILL)
                    fcntl.flock(lock, fcntl.LOCK_SH)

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
            raise CliError(f"the temporary cluster failed: {cause}")


def _free_port() -> int:
    for port in SystemRandom().sample(_PORTS, 100):
        with socket.socket() as probe, suppress(OSError):
            probe.bind(("127.0.0.1", port))
            return port
    raise CliError("there is no free port for the temporary cluster")
