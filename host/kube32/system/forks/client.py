"""Starts `python -m MODULE` through a fork server on Linux, and as a new interpreter on other systems."""

import asyncio
import atexit
import json
import os
import socket
import subprocess
import sys
import threading
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Protocol

from kube32.system import processes
from kube32.system.tether import tether

_PYTHON = (sys.executable, "-P", "-m")  # with -P, a module in the current folder cannot replace one of ours


class Process(Protocol):
    """The part of asyncio.subprocess.Process that a fork has too. Signal it with `processes.signal_child`."""

    pid: int
    stdout: asyncio.StreamReader | None

    @property
    def returncode(self) -> int | None: ...
    def send_signal(self, number: int, /) -> None: ...
    async def wait(self) -> int: ...


class ForkServer:
    """The server runs `module`, which calls `server.serve`. It starts on first use and exits with this process.

    Any thread and any event loop may use it.
    """

    def __init__(self, module: str) -> None:
        self._module = module
        self._lock = threading.Lock()
        self._running: tuple[subprocess.Popen[bytes], socket.socket] | None = None
        atexit.register(self.close)

    async def start(
        self,
        command: Sequence[str],
        environment: Mapping[str, str],
        *,
        stdin: int = subprocess.DEVNULL,
        output: int = subprocess.DEVNULL,
        orphan_signal: int = 0,
    ) -> Process:
        """Starts a module with its arguments, in the current folder and detached from the terminal. Raises OSError.

        `stdin` and `output` are file descriptors or DEVNULL, and `output` may be PIPE. The program gets `orphan_signal`
        if this process dies first. A new interpreter gets only KILL that way.
        """
        if not processes.CAN_FORK:
            return await spawn([*_PYTHON, *command], environment, stdin, output, orphan_signal)
        settings = json.dumps([str(Path.cwd()), dict(environment), orphan_signal])
        with ExitStack() as on_failure:
            with ExitStack() as handed_over:
                ours, theirs = socket.socketpair()
                handed_over.enter_context(theirs)
                reader, writer = await asyncio.open_connection(sock=ours)
                on_failure.callback(writer.close)
                piped = None
                if output == subprocess.PIPE:
                    read_end, output = os.pipe()
                    handed_over.callback(os.close, output)
                    piped = await _reader_of(read_end)
                nothing = os.open(os.devnull, os.O_RDWR)
                handed_over.callback(os.close, nothing)
                files = [nothing if file == subprocess.DEVNULL else file for file in (stdin, output)]
                self._send(json.dumps(command).encode(), [theirs.fileno(), *files])
            writer.write(f"{settings}\n".encode())
            pid = await _read_number(reader)
            if pid is None:
                raise ChildProcessError(f"{self._module} exited before it started {command[0]}")
            on_failure.pop_all()
        return _Fork(pid, piped, reader, writer)

    def close(self) -> None:
        """Ends the server. Its programs continue, and a further `start` begins a new server."""
        with self._lock:
            self._end()

    def _end(self) -> None:
        if self._running:
            server, requests = self._running
            self._running = None
            requests.close()
            server.kill()
            server.wait()

    def _send(self, request: bytes, files: Sequence[int]) -> None:
        if sys.platform == "linux":
            with self._lock:
                if self._running is None or self._running[0].poll() is not None:
                    self._end()
                    self._running = self._launch()
                socket.send_fds(self._running[1], [request], files)

    def _launch(self) -> tuple[subprocess.Popen[bytes], socket.socket]:
        ours, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
        silent = subprocess.DEVNULL
        with theirs:
            command = [*_PYTHON, self._module]
            server = subprocess.Popen(
                command, stdin=theirs.fileno(), stdout=silent, stderr=silent, **processes.DETACHED
            )
        return server, ours


async def spawn(
    command: Sequence[str], environment: Mapping[str, str], stdin: int, output: int, orphan_signal: int
) -> Process:
    """Starts any program as a new process. The arguments are those of `ForkServer.start`."""
    command, environment = processes.without_launcher(command, environment)
    process = await asyncio.create_subprocess_exec(
        *command, stdin=stdin, stdout=output, stderr=subprocess.STDOUT, env=environment, **processes.DETACHED
    )
    if orphan_signal == processes.KILL:
        tether(process)
    return process


async def _reader_of(pipe: int) -> asyncio.StreamReader:
    """The pipe is closed when its writers have exited."""
    reader = asyncio.StreamReader()
    protocol = asyncio.StreamReaderProtocol(reader)
    await asyncio.get_running_loop().connect_read_pipe(lambda: protocol, os.fdopen(pipe, "rb"))
    return reader


async def _read_number(reader: asyncio.StreamReader) -> int | None:
    """Returns None if the other end has exited."""
    try:
        return int(await reader.readline())
    except ConnectionError, ValueError:
        return None


class _Fork:
    """`reader` and `writer` are those of the status socket."""

    def __init__(
        self,
        pid: int,
        stdout: asyncio.StreamReader | None,
        reader: asyncio.StreamReader,
        writer: asyncio.StreamWriter,
    ) -> None:
        self.pid = pid
        self.stdout = stdout
        self.returncode: int | None = None
        self._exit = asyncio.create_task(self._read_exit(reader, writer))

    async def _read_exit(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> int:
        with closing(writer):
            code = await _read_number(reader)
            self.returncode = 1 if code is None else code
            await _read_number(reader)  # waits for the supervisor's exit
        return self.returncode

    def send_signal(self, number: int) -> None:
        if self.returncode is None:
            os.kill(self.pid, number)

    async def wait(self) -> int:
        return await asyncio.shield(self._exit)
