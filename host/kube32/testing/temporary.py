"""A temporary cluster, run by `kube32-sim up` with its own data directory, kubeconfig and port."""

import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from types import TracebackType
from typing import Self

from kube32.client.cluster import Target
from kube32.conformance.runner import uninterrupted
from kube32.conformance.simulator import FORKS, MODULE
from kube32.console.errors import UserError
from kube32.system import files, processes
from kube32.system.sockets import free_port, is_free, port_in_use

_HOST = "127.0.0.1"
_TRIES = 5
# The options and settings of the clusters for which this process has already updated the firmware's build.
_built: set[tuple[str, ...]] = set()


class Temporary:
    """An async context manager, which removes the cluster `name` and all its workers.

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
        # The janitor also cleans up if this process is killed, because its input then ends.
        read_end, self._janitor_input = os.pipe()
        try:
            command = [f"{MODULE}.janitor", str(self._folder)]
            self._janitor = await FORKS.start(command, self._environment, stdin=read_end)
        except BaseException:
            os.close(self._janitor_input)
            files.remove_tree(self._folder)
            raise
        finally:
            os.close(read_end)
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        with suppress(OSError):  # the janitor was killed
            os.write(self._janitor_input, b"\n")
        os.close(self._janitor_input)
        await uninterrupted(self._janitor.wait())

    async def start(self) -> None:
        """Returns when all nodes are Ready. Raises UserError."""
        settings = [f"{name}={value}" for name, value in os.environ.items() if name.startswith("KUBE32_")]
        build = (*self._options, *settings)
        rebuild = ["--no-rebuild"] if build in _built else []
        for tries_left in reversed(range(_TRIES)):
            port = free_port(_HOST)
            try:
                await self._run("up", self._name, "--listen", f"{_HOST}:{port}", *rebuild, *self._options)
                _built.add(build)
                return
            except UserError as error:
                # Another program may have taken the port since it was found free.
                was_taken = port_in_use(str(error)) == port or not is_free(_HOST, port)
                if not (tries_left and was_taken) or (self._folder / self._name).exists():
                    raise

    async def _run(self, *arguments: str) -> None:
        process = await FORKS.start(
            [MODULE, *arguments], self._environment, output=subprocess.PIPE, orphan_signal=signal.SIGTERM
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
                processes.signal_child(process, signal.SIGTERM)
                await process.wait()
        if process.returncode:
            cause = (
                "\n".join(lines).rpartition("kube32-sim: ")[2]
                or f"kube32-sim exited with status {process.returncode}"
            )
            raise UserError(f"the temporary cluster failed: {cause}")
