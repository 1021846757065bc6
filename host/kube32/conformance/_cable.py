"""A k32node on the USB link, and the cable that joins its console to `kube32-build link`."""

import asyncio
import os
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from kube32.conformance.session import Session
from kube32.conformance.simulator import NodeProcess
from kube32.formats.link_frames import NAMES
from kube32.system import processes
from kube32.system.loop import open_unix_connection
from kube32.system.tether import tether

_LINK_COMMAND = (sys.executable, "-P", "-m", "kube32_build.main", "link", "start", "--foreground")
_RETRY_S = 0.05


def _console_of(s: Session) -> Path:
    """The socket of the scenario's node. It is not in the scenario's folder, because its path must be short."""
    return s.settings.folder / f"{s.namespace.rpartition('-')[2]}.tty"


async def boot(s: Session, node: NodeProcess, *options: str, **settings: str) -> None:
    """Starts a node with the settings that its console would have stored, and waits until it is Ready."""
    folder = node.folder / "settings"
    folder.mkdir(parents=True, exist_ok=True)
    for name, value in settings.items():
        (folder / name).write_text(value, encoding="ascii")
    async with asyncio.timeout(s.settings.timeout_s):
        await node.start("--console", str(_console_of(s)), *options)


class Direction:
    """The bytes that travel one way. With `bytes_per_fault`, one bit is flipped at that distance."""

    def __init__(self) -> None:
        self.bytes_per_fault = 0
        self.faults = 0
        self._intact_bytes = 0

    def carry(self, data: bytes) -> bytes:
        self._intact_bytes += len(data)
        is_due = 0 < self.bytes_per_fault <= self._intact_bytes
        if not is_due:
            return data
        self._intact_bytes = 0
        self.faults += 1
        damaged = bytearray(data)
        damaged[len(data) // 2] ^= 1
        return bytes(damaged)


class Cable:
    """It is a serial port on the network for the computer. It ends with the scenario."""

    def __init__(self, s: Session) -> None:
        self.to_board = Direction()
        self.to_computer = Direction()
        self._s = s
        self._connections: set[asyncio.Task[None]] = set()

    async def start_link(self, server: str) -> None:
        """Runs `kube32-build link` for a worker of `server`, with its records in the scenario's folder."""
        listener = await asyncio.start_server(self._accept, NAMES.address, 0)
        self._s.cleanup.callback(listener.close)
        self._s.cleanup.callback(self.unplug)
        port = f"socket://{NAMES.address}:{listener.sockets[0].getsockname()[1]}"
        environment = os.environ | {"KUBE32_HOME": str(self._s.folder / "home")}
        program, environment = processes.without_launcher(_LINK_COMMAND, environment)
        with (self._s.folder / "link.txt").open("wb") as log:
            process = await asyncio.create_subprocess_exec(
                *program,
                *("--port", port, "--server", server),
                stdin=asyncio.subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env=environment,
            )
        self._s.cleanup.callback(tether(process))
        self._s.cleanup.push_async_callback(process.wait)
        self._s.cleanup.callback(processes.signal_child, process, processes.KILL)

    def unplug(self) -> None:
        """The computer then opens the port again."""
        for task in self._connections:
            task.cancel()

    def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        task = asyncio.create_task(self._join(reader, writer))
        self._connections.add(task)
        task.add_done_callback(self._connections.discard)
        task.add_done_callback(lambda _: writer.close())

    async def _join(self, computer: asyncio.StreamReader, to_computer: asyncio.StreamWriter) -> None:
        board, to_board = await open_console(self._s)
        await asyncio.gather(
            _copy(computer, to_board, self.to_board.carry),
            _copy(board, to_computer, self.to_computer.carry),
        )


async def open_console(s: Session) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    """Waits until the node listens."""
    while True:
        with suppress(OSError):
            return await open_unix_connection(_console_of(s))
        await asyncio.sleep(_RETRY_S)


async def _copy(
    source: asyncio.StreamReader, sink: asyncio.StreamWriter, carry: Callable[[bytes], bytes]
) -> None:
    try:
        with suppress(OSError):
            while data := await source.read(4096):
                sink.write(carry(data))
    finally:
        sink.close()
