"""Forks simulated nodes from a server that has imported them, which saves about a second of CPU time for each."""

import asyncio
import json
import os
import select
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from functools import partial
from importlib import import_module
from pathlib import Path
from typing import IO

_MODULES = ("command", "offer", "process", "control_plane", "worker")
_REQUEST_BYTES = 1 << 17


class _Node:
    """Its supervisor writes two lines to `status`: the process ID, and later the exit code."""

    def __init__(self, pid: int, status: tuple[asyncio.StreamReader, asyncio.StreamWriter]) -> None:
        self.pid = pid
        self.returncode: int | None = None
        self._exit = asyncio.create_task(self._read_exit(*status))

    async def _read_exit(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> int:
        try:
            self.returncode = int(await reader.readline() or 1)
            return self.returncode
        finally:
            writer.close()

    def send_signal(self, number: int) -> None:
        if self.returncode is None:
            os.kill(self.pid, number)

    async def wait(self) -> int:
        return await asyncio.shield(self._exit)


async def _fork(
    server: socket.socket, arguments: Sequence[str], environment: Mapping[str, str], output: IO[bytes]
) -> _Node:
    ours, theirs = socket.socketpair()
    with theirs:
        request = json.dumps([list(arguments), dict(environment)]).encode()
        socket.send_fds(server, [request], [theirs.fileno(), output.fileno()])
    reader, writer = await asyncio.open_connection(sock=ours)
    try:
        return _Node(int(await reader.readline()), (reader, writer))
    except BaseException:
        writer.close()
        raise


@contextmanager
def forking() -> Iterator[None]:
    """Within the block, NodeProcess forks the simulator."""
    from kube32.conformance.simulator import NodeProcess  # not in the server

    ours, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
    with theirs:
        server = subprocess.Popen(
            [sys.executable, "-P", Path(__file__)], stdin=theirs, start_new_session=True
        )
    with server, ours:
        NodeProcess.fork = partial(_fork, ours)
        try:
            yield
        finally:
            NodeProcess.fork = None


def _supervise(request: bytes, status: socket.socket, output: int) -> None:
    """Runs a node, and kills it if the other end of `status` is closed first."""
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    ended, alive = os.pipe()
    if (pid := os.fork()) == 0:
        status.close()
        arguments, environment = json.loads(request)
        os.setsid()
        for number, file in enumerate((os.open(os.devnull, os.O_RDONLY), output, output)):
            os.dup2(file, number)
        os.environ.clear()
        os.environ.update(environment)
        sys.argv = ["kube32-sim", *arguments]
        import_module("kube32.sim.main").main()
        sys.exit()
    os.close(alive)
    with suppress(OSError):
        status.sendall(b"%d\n" % pid)
    if status in select.select([status, ended], [], [])[0]:
        os.kill(pid, signal.SIGKILL)
    with suppress(OSError):
        status.sendall(b"%d\n" % os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
    os._exit(0)


def _reap(*_: object) -> None:
    """Ignoring SIGCHLD would hide the nodes' CPU time from `time`."""
    with suppress(ChildProcessError):
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass


def _serve() -> None:
    import_module("kube32.client.quick_import").collect_seldom()
    for name in _MODULES:
        import_module(f"kube32.sim.{name}")
    signal.signal(signal.SIGCHLD, _reap)
    requests = socket.socket(fileno=os.dup(0))
    while (received := socket.recv_fds(requests, _REQUEST_BYTES, 2))[0]:
        request, (status, output) = received[:2]
        if os.fork() == 0:
            _supervise(request, socket.socket(fileno=status), output)
        os.close(status)
        os.close(output)


if __name__ == "__main__":
    _serve()
