"""Starts our commands as processes that have their modules already: loading these is most of what a start
costs, and the tests start hundreds. A server that has loaded them forks each process (multiprocessing's forkserver).

A test of the installed command itself starts it with `subprocess`.
"""

import multiprocessing
import os
import signal
import subprocess
import sys
from collections.abc import Mapping, Sequence
from importlib import import_module
from multiprocessing.connection import wait
from pathlib import Path
from tempfile import TemporaryDirectory
from threading import Lock, Thread

from tests import leases
from tests.patience import PATIENCE_S

MAINS = {
    "kube32-sim": "kube32.sim.main",
    "kube32-cli": "kube32.cli.main",
    "kube32-build": "kube32_build.main",
    "kairon-controller": "kairon.controller.main",
    "kairon-node": "kairon.node.main",
    "kairon-runtime": "kairon.runtime.main",
    "kairon-storage": "kairon.storage.main",
    "kaironctl": "kairon.ctl.main",
    "moments": "tests.kairon.moments",
}
# Two threads must not ask for an exit code at once: it can be read once only.
_ASKING = Lock()
_SERVER = multiprocessing.get_context("forkserver")
_SERVER.set_forkserver_preload(
    [
        *MAINS.values(),
        "encodings.idna",
        "uvloop",
        "kube32.sim.command",
        "kube32.cli.command",
        "kube32.project.folder",
        "kube32.deploy.workflow",
        "kube32.deploy.removal",
        "kube32.project.python.programs",
        "kube32.sim.process",
        "kube32.sim.control_plane",
        "kube32.sim.worker",
        __name__,
    ]
)


def start(
    command: Sequence[str], log: Path, long_leases: bool = False, cold: bool = False
) -> "subprocess.Popen[bytes] | Process":
    """Starts a command that writes to the end of `log`. If `cold`, it has no modules but its own."""
    if not cold and _is_warm(command, os.environ):
        environment = {**os.environ, leases.VARIABLE: "1" if long_leases else ""}
        return Process(command, environment, Path.cwd(), (Path(os.devnull), log, log))
    with log.open("ab") as file:
        return subprocess.Popen(command, stdout=file, stderr=file, start_new_session=True)


def run(
    command: Sequence[str],
    environment: Mapping[str, str] = os.environ,
    folder: Path | None = None,
    stdin: str | None = None,
    timeout_s: float = PATIENCE_S,
) -> subprocess.CompletedProcess[str]:
    """Runs any command to its end; with what it printed."""
    if not _is_warm(command, environment):
        return subprocess.run(
            command,
            env=environment,
            cwd=folder,
            input=stdin,
            capture_output=True,
            text=True,
            timeout=timeout_s,
        )
    with TemporaryDirectory() as place:
        files = [Path(place, name) for name in ("in", "out", "errors")]
        files[0].write_text(stdin or "")
        process = Process(command, environment, folder or Path.cwd(), files)
        try:
            code = process.wait(timeout_s)
        finally:
            process.kill()
        return subprocess.CompletedProcess(command, code, files[1].read_text(), files[2].read_text())


def _is_warm(command: Sequence[str], environment: Mapping[str, str]) -> bool:
    """Whether the server can start a command. Libraries are preloaded into new programs only."""
    return sys.platform == "linux" and Path(command[0]).name in MAINS and "LD_PRELOAD" not in environment


class Process:
    """A running command, with the methods of subprocess.Popen."""

    def __init__(
        self, command: Sequence[str], environment: Mapping[str, str], folder: Path, files: Sequence[Path]
    ) -> None:
        """`files` are for its standard input, output and errors."""
        arguments = list(command), dict(environment), folder, files
        self._process = _SERVER.Process(target=_main, args=arguments)
        with _ASKING:
            self._process.start()
        assert self._process.pid is not None
        self.pid = self._process.pid
        self.args = command

    @property
    def returncode(self) -> int | None:
        return self.poll()

    def poll(self) -> int | None:
        with _ASKING:
            return self._process.exitcode

    def wait(self, timeout: float | None = None) -> int:
        wait([self._process.sentinel], timeout)
        code = self.poll()
        if code is None:
            raise subprocess.TimeoutExpired(self.args, timeout or 0)
        return code

    def send_signal(self, number: int) -> None:
        if self.poll() is None:
            os.kill(self.pid, number)

    def terminate(self) -> None:
        self.send_signal(signal.SIGTERM)

    def kill(self) -> None:
        self.send_signal(signal.SIGKILL)


def _main(command: list[str], environment: dict[str, str], folder: Path, files: Sequence[Path]) -> None:
    """What a process does: as much as its program, once Python has loaded it."""
    os.setsid()
    os.environ.clear()
    os.environ.update(environment)
    for number, file in enumerate(files):
        opened = os.open(file, os.O_WRONLY | os.O_APPEND | os.O_CREAT if number else os.O_RDONLY)
        os.dup2(opened, number)
        os.close(opened)
    sys.stdin = open(0, closefd=False)  # noqa: SIM115
    os.chdir(folder)
    sys.argv = command
    if environment.get(leases.VARIABLE):
        leases.lengthen()
    Thread(target=_end_with_the_tests, daemon=True).start()
    import_module(MAINS[Path(command[0]).name]).main()


def _end_with_the_tests() -> None:
    """A test run that is killed leaves no clusters behind."""
    tests = multiprocessing.parent_process()
    assert tests is not None
    tests.join()
    os.kill(os.getpid(), signal.SIGKILL)
