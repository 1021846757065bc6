"""The streams of one session, each joined to a TCP connection of this computer. It listens only on loopback."""

import asyncio
import logging
import socket
import struct
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import cast

from kube32.formats.link_frames import LINK_LIMITS, NAMES, TYPE, Frame
from kube32.system import sockets
from kube32_build.link._access import destination
from kube32_build.link._session import Session
from kube32_build.link.records import Record

_PORT = struct.Struct("<H")
_OPEN = struct.Struct("<HB")
_BUFFER_BYTES = 8192  # small, so that a sender notices the link's speed
_CREDIT_STEP = LINK_LIMITS.computer_credit_bytes // 4
_CONNECT_S = 10
_RELISTEN_S = 2
_STREAM_NUMBERS = 1 << 16
_MOST_SILENT = 64  # connections that have no stream yet; macOS allows a process 256 descriptors

log = logging.getLogger(__name__)


class _Stream(asyncio.Protocol):
    """The TCP connection of a stream."""

    def __init__(self, owner: "Streams", on_connected: Callable[["_Stream"], None]) -> None:
        self.number = 0
        self.credit = 0
        self.is_open = False
        self.port = 0
        """At which a client on this computer has connected; 0 if the board has."""
        self.is_used = False
        """Whether either side has sent anything."""
        self.transport: asyncio.Transport
        self._owner = owner
        self._on_connected = on_connected
        self._outbound = bytearray()
        self._owes_end = False
        self._is_blocked = False
        self._delivered = 0  # bytes for which no credit has been returned

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast(asyncio.Transport, transport)
        self.transport.set_write_buffer_limits(_BUFFER_BYTES)
        self._on_connected(self)

    def data_received(self, data: bytes) -> None:
        self._outbound += data
        self._use()
        if len(self._outbound) >= _BUFFER_BYTES:
            self.transport.pause_reading()
        self._owner.wake()

    def eof_received(self) -> bool:
        self._owes_end = True
        self._owner.wake()
        return self.number != 0 or self.is_used

    def _use(self) -> None:
        if not self.is_used:
            self.is_used = True
            self._owner.admit(self)

    def connection_lost(self, exc: Exception | None) -> None:
        self._owner.lose(self)

    def pause_writing(self) -> None:
        self._is_blocked = True

    def resume_writing(self) -> None:
        self._is_blocked = False
        self._owner.wake()

    def deliver(self, data: bytes) -> None:
        """Passes on the board's data. A board that exceeds its credit loses the stream."""
        self._use()
        self._delivered += len(data)
        if self._delivered > LINK_LIMITS.computer_credit_bytes:
            self.reset()
        elif not self.transport.is_closing():
            self.transport.write(data)

    def next_frame(self, payload_bytes: int) -> tuple[int, bytes] | None:
        """Takes the type and payload of what the board may be sent next."""
        if self._delivered >= _CREDIT_STEP and not self._is_blocked:
            credit, self._delivered = self._delivered, 0
            return TYPE.credit, _PORT.pack(credit)
        if size := min(len(self._outbound), self.credit, payload_bytes):
            data = bytes(self._outbound[:size])
            del self._outbound[:size]
            self.credit -= size
            if len(self._outbound) < _BUFFER_BYTES // 2:
                self.transport.resume_reading()
            return TYPE.data, data
        if self._owes_end and self.is_open and not self._outbound:
            self._owes_end = False
            return TYPE.end, b""
        return None

    def reset(self) -> None:
        """The peer must not take a broken stream for a complete one."""
        with suppress(OSError):
            connection = self.transport.get_extra_info("socket")
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, sockets.NO_LINGER)
        self.transport.abort()


class Streams:
    """`record` returns what the board may do at present. `wake` asks for a call of `send`."""

    def __init__(self, session: Session, record: Callable[[], Record], wake: Callable[[], None]) -> None:
        self.wake = wake
        self.listeners: dict[int, asyncio.Server] = {}
        self.problem = ""
        """The last connection that was refused, or the last port that could not be opened."""
        self._session = session
        self._record = record
        self._streams: dict[int, _Stream] = {}  # the one that sent last is at the end
        self._silent: list[_Stream] = []  # clients that have not sent their first byte, the oldest first
        self._connecting: dict[int, asyncio.Task[None]] = {}
        self._listening: asyncio.Task[None] | None = None
        self._last_number = -1
        self._is_closed = False

    def __len__(self) -> int:
        return len(self._streams) + len(self._connecting)

    def send(self, now: float) -> None:
        """Fills the session's window, with one frame from each stream in turn."""
        self._session.send_queued(now)
        while self._session.is_drained and self._push_one():
            self._session.send_queued(now)

    def handle(self, frame: Frame) -> None:
        """Takes the board's next frame."""
        stream = self._streams.get(frame.stream)
        if frame.type == TYPE.ports:
            self._follow([port for (port,) in _PORT.iter_unpack(frame.payload[: len(frame.payload) & ~1])])
        elif frame.type == TYPE.open:
            if stream is None and frame.stream not in self._connecting and len(frame.payload) >= _OPEN.size:
                self._connecting[frame.stream] = asyncio.create_task(self._connect(frame))
        elif stream is None:
            if task := self._connecting.pop(frame.stream, None):  # the board gave up
                task.cancel()
        elif frame.type == TYPE.data:
            stream.deliver(frame.payload)
        elif frame.type == TYPE.accept:
            stream.is_open, stream.credit = True, LINK_LIMITS.board_credit_bytes
        elif frame.type == TYPE.credit:
            stream.credit += int.from_bytes(frame.payload, "little")
        elif frame.type == TYPE.end:
            self._streams.pop(frame.stream).transport.close()
        elif frame.type == TYPE.reset:
            self._streams.pop(frame.stream).reset()

    def lose(self, stream: _Stream) -> None:
        """The TCP connection is gone."""
        if stream in self._silent:
            self._silent.remove(stream)
        elif self._streams.get(stream.number) is stream:
            del self._streams[stream.number]
            self._session.push(TYPE.reset, stream.number)
            self.wake()

    def close(self) -> None:
        """Resets every connection, and stops listening."""
        self._is_closed = True
        for task in (*self._connecting.values(), self._listening):
            if task is not None:
                task.cancel()
        for listener in self.listeners.values():
            listener.close()
        while self._silent:
            self._silent.pop().reset()
        while self._streams:
            self._streams.popitem()[1].reset()

    def _push_one(self) -> bool:
        for number, stream in self._streams.items():
            if frame := stream.next_frame(self._session.payload_bytes):
                self._session.push(frame[0], number, frame[1])
                self._streams[number] = self._streams.pop(number)
                return True
        return False

    async def _connect(self, request: Frame) -> None:
        port, purpose = _OPEN.unpack_from(request.payload)
        host = request.payload[_OPEN.size :].decode("ascii", "replace")
        try:
            if len(self) > LINK_LIMITS.streams and not self._evict(for_board=True):
                raise OSError(f"the link already has {LINK_LIMITS.streams} streams")
            target = await destination(self._record(), host, port, purpose)
            if target is None:
                raise OSError("it is not allowed; see --allow of kube32-build link start")
            host, port = target
            stream = partial(_Stream, self, partial(self._accept, request.stream))
            async with asyncio.timeout(_CONNECT_S):
                await asyncio.get_running_loop().create_connection(stream, host, port)
        except (OSError, ValueError) as error:
            cause = sockets.cause(error) if isinstance(error, OSError) else str(error)
            self._report(f"the board cannot connect to {f'{host}:{port}'!r}: {cause or 'timed out'}")
            self._connecting.pop(request.stream, None)
            self._session.push(TYPE.reset, request.stream)
            self.wake()

    def _accept(self, number: int, stream: _Stream) -> None:
        """The connection that the board asked for is open."""
        if self._is_closed or self._connecting.pop(number, None) is None:
            stream.reset()
            return
        stream.number, stream.is_open, stream.credit = number, True, LINK_LIMITS.board_credit_bytes
        self._streams[number] = stream
        self._session.push(TYPE.accept, number)
        self.wake()

    def _call(self, port: int, stream: _Stream) -> None:
        """A client on this computer has connected. For TLS and HTTP, it gets a stream once it has sent something."""
        stream.port = port
        if self._is_closed:
            stream.reset()
        elif port in self._record().numbers:
            self._silent.append(stream)
            if len(self._silent) > _MOST_SILENT:
                self._silent.pop(0).reset()
        else:  # behind a NodePort, the pod may speak first
            self._open(stream)

    def admit(self, stream: _Stream) -> None:
        """The connection has carried its first byte."""
        if stream in self._silent:
            self._silent.remove(stream)
            self._open(stream)

    def _evict(self, *, for_board: bool) -> bool:
        """Ends the most idle connection of a local client. One that the board is serving yields only to the board."""
        clients = [one for one in self._streams.values() if one.port]
        ranked = [
            *(one for one in clients if not one.is_used),
            *(one for one in clients if not one.is_open),
            *(clients if for_board else ()),
        ]
        if ranked:
            self.lose(ranked[0])
            ranked[0].reset()
        return bool(ranked)

    def _open(self, stream: _Stream) -> None:
        if len(self) >= LINK_LIMITS.streams and not self._evict(for_board=False):
            self._report(
                f"a connection to port {stream.port} was refused: all {len(self)} streams are in use"
            )
            stream.reset()
            return
        while not stream.number or stream.number in self._streams:
            stream.number = self._last_number = (self._last_number + 2) % _STREAM_NUMBERS
        self._streams[stream.number] = stream
        self._session.push(TYPE.open, stream.number, _PORT.pack(stream.port))
        self.wake()

    def _follow(self, ports: list[int]) -> None:
        wanted = self._record().published(ports)
        for port in self.listeners.keys() - wanted:
            self.listeners.pop(port).close()
        if self._listening is not None:
            self._listening.cancel()
        self._listening = asyncio.create_task(self._listen(wanted))

    async def _listen(self, ports: set[int]) -> None:
        while True:
            for port in sorted(ports - self.listeners.keys()):
                try:
                    listener = _bound(port)
                except OSError as error:
                    self._report(f"cannot listen on {NAMES.address}:{port}: {sockets.cause(error)}")
                    continue
                stream = partial(_Stream, self, partial(self._call, port))
                loop = asyncio.get_running_loop()
                # It is recorded before the first real wait, so that a cancellation leaves no listener behind.
                self.listeners[port] = await loop.create_server(stream, sock=listener, start_serving=False)
                await self.listeners[port].start_serving()
            if ports <= self.listeners.keys():
                return
            await asyncio.sleep(_RELISTEN_S)

    def _report(self, problem: str) -> None:
        if problem != self.problem:
            log.warning(problem)
        self.problem = problem


def _bound(port: int) -> socket.socket:
    sockets.check_no_overlap(NAMES.address, port)
    listener = socket.socket()
    try:
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, _BUFFER_BYTES)
        sockets.bind_as_server(listener, (NAMES.address, port))
    except OSError:
        listener.close()
        raise
    return listener
