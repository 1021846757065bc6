"""The process that owns a linked board's port. It also serves the board's console to kube32-build's other commands.

They connect on loopback and prove with a token, from a file that only the user can read, that they may.
"""

import asyncio
import json
import logging
import os
import secrets
import signal
import time
from contextlib import suppress
from logging.handlers import RotatingFileHandler
from pathlib import Path
from typing import Any

from kube32.formats._link_frames import LINK_LIMITS, NAMES
from kube32.formats.disk import write_atomic
from kube32.system import files, loop
from kube32_build.device.console import shown
from kube32_build.device.errors import DeviceError, Exit
from kube32_build.device.ports import Port, all_ports, open_port
from kube32_build.link import _records
from kube32_build.link._control import LOCK, LOG, RUNNING
from kube32_build.link._line import Line
from kube32_build.link._records import Record
from kube32_build.link._wire import Wire

_REOPEN_S = 0.3
_REQUEST_S = 10
_LOG_BYTES = 1 << 20
_UNREAD_BYTES = 1 << 20  # a console client that falls further behind is disconnected

log = logging.getLogger(__name__)


class _Process:
    def __init__(self, record: Record) -> None:
        self._last_record = record
        self._token = secrets.token_hex(16)
        self._wire: Wire | None = None
        self._line: Line | None = None
        self._problem = ""
        self._consoles: set[asyncio.StreamWriter] = set()
        self._port_lock = asyncio.Lock()  # held while the port is open here, or lent
        self._borrowers = 0
        self._is_stopping = False

    async def run(self) -> None:
        for number in (signal.SIGTERM, signal.SIGINT):
            loop.on_signal(number, self._stop)
        server = await asyncio.start_server(self._serve, NAMES.address, 0)
        facts = {"pid": os.getpid(), "port": server.sockets[0].getsockname()[1], "token": self._token}
        write_atomic(self._last_record.folder / RUNNING, json.dumps(facts).encode(), durable=False)
        try:
            while not self._is_stopping:
                if not self._borrowers:
                    async with self._port_lock:
                        await self._use_port()
                await asyncio.sleep(0 if self._is_stopping else _REOPEN_S)
        finally:
            server.close()

    def _stop(self) -> None:
        self._is_stopping = True

    def _record(self) -> Record:
        with suppress(DeviceError):
            self._last_record = _records.read(self._last_record.folder) or self._last_record
        return self._last_record

    async def _use_port(self) -> None:
        """Returns when the port is lost or wanted."""
        try:
            device = await asyncio.to_thread(lambda: open_port(_present_port(self._last_record.port)))
        except DeviceError as error:
            if str(error) != self._problem:
                log.info(error)
            self._problem = str(error)
            return
        self._problem = ""
        wire = self._wire = Wire(device, lambda data: line.receive(data))
        line = self._line = Line(wire, self._record, self._show)
        try:
            while not (wire.is_lost or self._borrowers or self._is_stopping):
                await asyncio.sleep(LINK_LIMITS.poll_ms / 1000)
                line.tick()
        finally:
            self._wire = self._line = None
            wire.ignore_input()
            line.end(
                "the board was disconnected" if wire.is_lost else "the port is released", tells_board=True
            )
            for console in self._consoles:
                console.close()
            await asyncio.to_thread(wire.close)

    def _show(self, line: bytes) -> None:
        if b"K32_" not in line:  # answers may contain credentials
            log.info("board: %s", shown(line))
        for console in self._consoles:
            if console.transport.get_write_buffer_size() > _UNREAD_BYTES:
                console.transport.abort()
            elif not console.is_closing():
                console.write(line + b"\r\n")

    def _status(self) -> dict[str, Any]:
        line = self._line
        if line is None:
            return {"state": "lent" if self._borrowers else "unplugged", "problem": self._problem}
        if line.session is None or line.streams is None:
            return {"state": "waiting", "problem": line.problem}
        return {
            "state": "up",
            "baud": line.baud,
            "listening": sorted(line.streams.listeners),
            "streams": len(line.streams),
            "repeats": line.session.repeats,
            "problem": line.streams.problem,
        }

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """A request is the token and a verb. The response is a line of JSON."""
        try:
            with suppress(OSError, ValueError, asyncio.CancelledError):
                async with asyncio.timeout(_REQUEST_S):
                    token, _, verb = (await reader.readline()).strip().partition(b" ")
                if secrets.compare_digest(token, self._token.encode()):
                    await self._answer(verb, reader, writer)
        finally:
            writer.close()

    async def _answer(self, verb: bytes, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if verb == b"borrow":
            await self._lend(reader, writer)
            return
        if verb == b"console":
            await self._await_port()
        writer.write(json.dumps(self._status()).encode() + b"\n")
        if verb == b"stop":
            self._stop()
        elif verb == b"console" and (wire := self._wire) is not None:
            self._consoles.add(writer)
            try:
                while (text := await reader.readline()).endswith(b"\n"):
                    wire.write(text)  # as a whole, so that no frame lies inside it
            finally:
                self._consoles.discard(writer)

    async def _await_port(self) -> None:
        """The port may be about to be opened: after the start, or after it was lent."""
        for _ in range(10):
            if self._wire is None:
                await asyncio.sleep(_REOPEN_S / 3)

    async def _lend(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """The port stays closed until the borrower disconnects, even by crashing."""
        self._borrowers += 1
        try:
            async with self._port_lock:
                writer.write(json.dumps(self._status()).encode() + b"\n")
                await reader.read(1)
        finally:
            self._borrowers -= 1


def _present_port(port: Port) -> Port:
    """Another board may have taken the path of one that is unplugged. Raises DeviceError."""
    if not _records.is_identifiable(port):
        return port
    same = [one for one in all_ports() if (one.vendor, one.serial) == (port.vendor, port.serial)]
    if not same:
        raise DeviceError(f"the board with the serial number {port.serial} is not connected", Exit.PORT)
    return next((one for one in same if one.path == port.path), same[0])


def run(folder: Path, *, is_foreground: bool = False) -> None:
    """Serves the board of this folder until it is stopped. Raises DeviceError."""
    record = _records.read(folder)
    if record is None:
        raise DeviceError(f"{folder} has no link", Exit.INPUT)
    lock = files.open_fd(folder / LOCK, os.O_RDWR | os.O_CREAT)
    try:
        _lock(lock, record)
        file = RotatingFileHandler(folder / LOG, maxBytes=_LOG_BYTES, backupCount=1, encoding="utf-8")
        handlers: list[logging.Handler] = [file, *[logging.StreamHandler()] * is_foreground]
        logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s", handlers=handlers)
        try:
            loop.run(_Process(record).run())
        finally:
            files.remove(folder / RUNNING)
            file.close()
    finally:
        os.close(lock)


def _lock(lock: int, record: Record) -> None:
    """Commands hold the lock for a moment, to see whether a process has it."""
    for _ in range(20):
        with suppress(BlockingIOError):
            files.lock(lock)
            files.remove(record.folder / RUNNING)
            return
        time.sleep(0.05)
    raise DeviceError(f"the link of {record.port.path} is already running", Exit.PORT)
