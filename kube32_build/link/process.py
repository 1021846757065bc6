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
from dataclasses import dataclass, replace
from logging.handlers import RotatingFileHandler
from pathlib import Path
from typing import Any

import serial

from kube32.boards.linked import LOCK
from kube32.console.errors import UserError
from kube32.formats.link_frames import LINK_LIMITS, NAMES
from kube32.system import files, loop
from kube32.system.disk import write_atomic
from kube32_build.device.console import shown
from kube32_build.device.errors import Exit
from kube32_build.device.port_names import has_unique_serial, is_url, mac_of, real_path
from kube32_build.device.ports import Port, open_port
from kube32_build.link import records
from kube32_build.link._line import Line
from kube32_build.link._recognition import Recognition
from kube32_build.link._search import Search, is_same, places
from kube32_build.link._wire import Wire
from kube32_build.link.control import LOG, RUNNING
from kube32_build.link.records import Record

_REOPEN_S = 0.3
_PORT_WAITS = 15
_REQUEST_S = 10
_LOG_BYTES = 1 << 20
_UNREAD_BYTES = 1 << 20  # a console client that falls further behind is disconnected

log = logging.getLogger(__name__)


class _Process:
    def __init__(self, record: Record) -> None:
        self._last_record = record
        self._token = secrets.token_hex(16)
        self._control_port = 0
        self._search = Search()
        self._port: Port | None = None  # from before it is opened until it is closed
        self._is_closed = asyncio.Event()
        self._held: _Held | None = None
        self._problem = ""
        self._consoles: set[asyncio.StreamWriter] = set()
        self._is_stopping = False

    async def run(self) -> None:
        for number in (signal.SIGTERM, signal.SIGINT):
            loop.on_signal(number, self._stop)
        server = await asyncio.start_server(self._serve, NAMES.address, 0)
        self._control_port = server.sockets[0].getsockname()[1]
        self._publish()
        try:
            while not self._is_stopping:
                await self._use_a_port()
                await asyncio.sleep(0 if self._is_stopping else _REOPEN_S)
        finally:
            server.close()

    def _stop(self) -> None:
        self._is_stopping = True

    def _publish(self) -> None:
        """Tells commands and other links how to reach this process, and which port it has."""
        facts = {
            "pid": os.getpid(),
            "port": self._control_port,
            "token": self._token,
            "holds": self._held.path if self._held else "",
            "serves": self._held is not None and self._held.recognition.was_own,
        }
        write_atomic(self._last_record.folder / RUNNING, json.dumps(facts).encode(), durable=False)

    def _record(self) -> Record:
        with suppress(UserError):
            self._last_record = records.read(self._last_record.folder) or self._last_record
        return self._last_record

    def _report(self, problem: str) -> None:
        if problem != self._problem:
            log.info(problem)
        self._problem = problem

    async def _places(self, record: Record) -> list[Port]:
        try:
            return await asyncio.to_thread(places, record)
        except Exception as error:  # the system's listing must not end the link
            log.info("%s", error)
            return []

    async def _use_a_port(self) -> None:
        """Returns when there is none, or it is lost, wanted by a command, or another device's."""
        record = self._record()
        port = self._search.choose(record, await self._places(record))
        if port is None:
            if not self._search.lent and not self._search.has_failures:
                self._report(self._search.problem(record))
            return
        self._port = port
        self._is_closed.clear()
        try:
            await self._hold(port, await asyncio.to_thread(open_port, port))
        except UserError as error:
            self._search.note_failure(port)
            self._report(str(error))
        finally:
            self._port = None
            self._is_closed.set()

    async def _hold(self, port: Port, device: serial.Serial) -> None:
        self._problem = ""
        wire = Wire(device, lambda data: line.receive(data))
        recognition = Recognition(wire.write, self._record, self._recognized)
        line = Line(wire, self._record, self._show, time.monotonic, recognition)
        held = self._held = _Held(port, real_path(port.path), wire, line, recognition)
        try:
            self._publish()
            while not (wire.is_lost or self._is_stopping or self._gives_up(held)):
                await asyncio.sleep(LINK_LIMITS.poll_ms / 1000)
                line.tick()
        finally:
            self._held = None
            wire.ignore_input()
            line.end(
                "the board was disconnected" if wire.is_lost else "the port is released", tells_board=True
            )
            for console in self._consoles:
                console.close()
            await asyncio.to_thread(wire.close)
            self._publish()

    def _gives_up(self, held: "_Held") -> bool:
        port, search = held.port, self._search
        if held.recognition.other:
            search.release(port, f"another board ({held.recognition.other}) is at {port.path}")
            return True
        if held.recognition.is_foreign and held.may_be_another_device:
            search.release(port, f"the device at {port.path} shows no Kube32")
            return True
        prefers_another = search.wanted not in ("", held.path) and not held.recognition.was_own
        return prefers_another or search.is_lent(port)

    def _recognized(self, facts: dict[str, str]) -> None:
        """The record learns the board's address and name, and its USB socket."""
        if (held := self._held) is None:
            return
        record = self._record()
        port = replace(record.port, mac=mac_of(facts) or record.port.mac, location=held.port.location)
        learned = replace(record, port=port, node=facts.get("node", record.node))
        if learned != record:
            with suppress(UserError):  # it is tried again at the next contact
                learned.save()
        self._publish()
        held.line.greet()

    def _show(self, line: bytes) -> None:
        if (held := self._held) is None or held.recognition.take(line):
            return
        is_ours = held.recognition.shows_chip or not held.may_be_another_device
        if is_ours and b"K32_" not in line:  # answers may contain credentials
            log.info("board: %s", shown(line))
        for console in self._consoles:
            if console.transport.get_write_buffer_size() > _UNREAD_BYTES:
                console.transport.abort()
            elif not console.is_closing():
                console.write(line + b"\r\n")

    def _status(self) -> dict[str, Any]:
        if self._held is None:
            is_lent = any(is_same(self._last_record.port, one) for one in self._search.lent)
            return {"state": "lent" if is_lent else "unplugged", "problem": "" if is_lent else self._problem}
        line, device = self._held.line, self._held.port.path
        if line.session is None or line.streams is None:
            return {"state": "waiting", "device": device, "problem": line.problem}
        return {
            "state": "up",
            "device": device,
            "baud": line.baud,
            "shortFrames": line.is_careful,
            "listening": sorted(line.streams.listeners),
            "streams": len(line.streams),
            "repeats": line.session.repeats,
            "problem": line.streams.problem or line.problem,
        }

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """A request is the token, a verb and, for some verbs, a port in JSON. The response is a line of JSON."""
        try:
            with suppress(OSError, ValueError, TypeError, asyncio.CancelledError):
                async with asyncio.timeout(_REQUEST_S):
                    token, _, request = (await reader.readline()).strip().partition(b" ")
                if secrets.compare_digest(token, self._token.encode()):
                    await self._answer(request, reader, writer)
        finally:
            writer.close()

    async def _answer(
        self, request: bytes, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        verb, _, argument = request.partition(b" ")
        port = Port(**json.loads(argument)) if argument else self._last_record.port
        if verb == b"borrow":
            await self._lend(port, reader, writer)
        elif verb == b"console":
            await self._share_console(port, reader, writer)
        else:
            if verb == b"stop":
                self._stop()
            elif verb == b"search":
                self._search.forget()
            _respond(writer, self._status())

    async def _share_console(
        self, port: Port, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        state = await self._await_port(port)
        if state != "held" or (held := self._held) is None:
            _respond(writer, {"state": state, "problem": self._problem})
            return
        _respond(writer, self._status())
        self._consoles.add(writer)
        try:
            while (text := await reader.readline()).endswith(b"\n"):
                held.wire.write(text)  # as a whole, so that no frame lies inside it
        finally:
            self._consoles.discard(writer)

    async def _await_port(self, port: Port) -> str:
        """Returns held, lent, elsewhere, or unplugged if the port cannot be opened.

        A port that the link is about to open is waited for: a command that opened it first would keep the link down.
        """
        real, search = real_path(port.path), self._search
        for _ in range(_PORT_WAITS):
            held = self._held
            if held is not None and held.path == real and not search.is_lent(port):
                return "held"
            if held is not None and held.path != real and held.recognition.was_own:
                return "elsewhere"
            if not search.is_lent(port):  # else its borrower may be about to end
                record = self._record()
                eligible = search.eligible(record, await self._places(record))
                if real not in [real_path(one.path) for one in eligible]:
                    return "elsewhere"
                search.want(port)
            await asyncio.sleep(_REOPEN_S / 3)
        return "lent" if search.is_lent(port) else "unplugged"

    async def _lend(self, port: Port, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """The port stays closed until the borrower disconnects, even by crashing."""
        self._search.lent.append(port)
        try:
            if self._port is not None and is_same(port, self._port):
                await self._is_closed.wait()
            _respond(writer, self._status())
            await reader.read(1)
        finally:
            self._search.lent.remove(port)
            self._search.forget(port)  # it may have been flashed


@dataclass(frozen=True, slots=True)
class _Held:
    """The port that is open, and its real path."""

    port: Port
    path: str
    wire: Wire
    line: Line
    recognition: Recognition

    @property
    def may_be_another_device(self) -> bool:
        """A port on the network does not reappear, so it would never be opened again."""
        return not has_unique_serial(self.port) and not is_url(self.port.path)


def _respond(writer: asyncio.StreamWriter, facts: dict[str, Any]) -> None:
    writer.write(json.dumps(facts).encode() + b"\n")


def run(folder: Path, *, is_foreground: bool = False) -> None:
    """Serves the board of this folder until it is stopped. Raises UserError."""
    record = records.read(folder)
    if record is None:
        raise UserError(f"{folder} has no link")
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
    raise UserError(f"the link of {record.port.path} is already running", Exit.PORT)
