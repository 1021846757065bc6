"""One client's connection: its requests are answered one after the other, in their order."""

import asyncio
import contextlib
import logging
import socket
from collections import deque
from collections.abc import Awaitable, Callable
from http import HTTPStatus
from typing import cast

from kube32.client.transport import TransportError
from kube32.contract import Limits
from kube32.net.abandoned_requests import was_reset
from kube32.net.headers import NO_BODY
from kube32.net.pod_failures import failure_in_words
from kube32.proxy.http.messages import Request, head
from kube32.proxy.http.reader import BodyRoom, RequestReader
from kube32.proxy.http.shortcut import CAN_SHORTCUT, Framed, Shortcut
from kube32.proxy.pods import PodAnswer, failed

_LOG = logging.getLogger(__name__)
_SLICE_BYTES = 16384
"""So much is read at once: of thousands of requests in one piece only the first are taken apart."""
_JOINED_BYTES = 65536
"""Up to this size head and body are copied into one piece."""
_LINGER_S = 2.0
Answer = Callable[[Request], Awaitable[PodAnswer]]


class Connection(asyncio.Protocol):
    """Reads requests, has `answer` answer them, and writes what it returns.

    It is in `connections` while it is open, in the order in which they were last served.
    """

    def __init__(
        self, answer: Answer, limits: Limits, room: BodyRoom, connections: dict["Connection", None]
    ) -> None:
        self._answer = answer
        self._limits = limits
        self._room = room
        self._connections = connections
        self._loop = asyncio.get_running_loop()
        self._transport: asyncio.Transport
        self._reader: RequestReader
        self._requests: deque[Request] = deque()
        # What has come and is not read yet, because requests wait.
        self._rest = memoryview(b"")
        self._serving: asyncio.Task[None] | None = None
        self._shortcut: Shortcut | None = None
        self._lost = False
        self._lingers = False
        # Whether the answer that is on its way is the last.
        self._closes = False
        # Set while the client has much to take before more is written.
        self._drained: asyncio.Future[None] | None = None
        # When the client last did what it has to do, and what it had still to take then.
        self._since = self._loop.time()
        self._unsent = 0

    # --- what the transport calls ---

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        """The client is there."""
        self._transport = cast(asyncio.Transport, transport)  # uvloop's is none by its class
        peer = transport.get_extra_info("peername")
        with contextlib.suppress(OSError):  # macOS refuses it when the client has gone already
            transport.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        self._reader = RequestReader(peer[0] if peer else "", self._limits, self._room, self._take)
        self._make_room()
        self._connections[self] = None

    def _make_room(self) -> None:
        """Who only keeps a connection open, or sends as slowly as it can, keeps nobody out."""
        if len(self._connections) >= self._limits.ingress_connections:
            idle = next((other for other in self._connections if other.waits), None)
            if idle is not None:
                idle.leave()

    def data_received(self, data: bytes) -> None:
        """Reads as far as requests are served soon."""
        if self._lingers:
            return
        if not self._reader.lacks_head:  # a head has its time in all, a body's pieces have it each
            self._since = self._loop.time()
        if len(data) <= _SLICE_BYTES and not self._requests:
            self._reader.feed(data)
        else:
            self._rest = memoryview(data)
            self._read_rest()
        if self._reader.expects:
            self._ask_for_body()

    def connection_lost(self, exc: Exception | None) -> None:
        """The client has gone. It may ask again, so that a request of it which still waits must not reach a pod too."""
        self._lost = True
        self._forget()
        self._resume()
        if self._serving is not None:
            self._serving.cancel()
        self._connections.pop(self, None)

    def pause_writing(self) -> None:
        """The client has much to take."""
        self._drained = self._loop.create_future()

    def resume_writing(self) -> None:
        """It has taken most of it."""
        self._resume()

    def _resume(self) -> None:
        self._since = self._loop.time()
        if self._drained is not None and not self._drained.done():
            self._drained.set_result(None)
        self._drained = None

    # --- what the server calls ---

    def look(self, now: float) -> None:
        """Ends the connection of a client that has kept others waiting for too long. Called now and then."""
        unsent = self._transport.get_write_buffer_size()
        if unsent != self._unsent:
            self._unsent, self._since = unsent, now
        waited_s = now - self._since
        if unsent:
            if waited_s > self._limits.stream_write_stall_ms / 1000:
                self._transport.abort()
        elif self._lingers:
            if waited_s > _LINGER_S:
                self._transport.abort()
        elif self._serving is None and waited_s > self._limits.api_read_stall_ms / 1000:
            if self._reader.lacks_body:
                self._reader.give_up()
            else:
                self._transport.close()

    @property
    def waits(self) -> bool:
        """Whether it is the client's turn."""
        return self._serving is None and not self._transport.get_write_buffer_size()

    def leave(self) -> None:
        """Ends the connection at once."""
        self._connections.pop(self, None)
        self._transport.abort()

    def close(self) -> asyncio.Task[None] | None:
        """The server stops. Returns what still answers a request, which is the last."""
        self._closes = True
        if self._serving is None:
            self._transport.close()  # what was written still goes out
        return self._serving

    # --- requests ---

    def _take(self, request: Request) -> None:
        self._requests.append(request)
        if self._serving is None:
            self._serving = self._loop.create_task(self._serve())

    def _forget(self) -> None:
        """No further request is answered."""
        self._reader.close()
        self._rest = memoryview(b"")
        while self._requests:
            self._room.free(len(self._requests.popleft().body))

    def _read_rest(self) -> None:
        while self._rest and not self._requests:
            part, self._rest = self._rest[:_SLICE_BYTES], self._rest[_SLICE_BYTES:]
            self._reader.feed(part)
        if self._rest:
            self._transport.pause_reading()
        elif not self._transport.is_reading():
            self._transport.resume_reading()

    def _ask_for_body(self) -> None:
        """Some clients send a body only when they are told to. Answers to earlier requests come before that."""
        if self._serving is None:
            self._reader.expects = False
            self._transport.write(b"HTTP/1.1 100 Continue\r\n\r\n")

    async def _serve(self) -> None:
        """Answers what is there."""
        try:
            while self._requests and not self._lost:
                if was_reset(self._transport):
                    self._transport.abort()
                    return
                request = self._requests.popleft()
                if self._rest and not self._requests:
                    self._read_rest()
                if not await self._respond(request) or self._closes:
                    self._end()
                    return
        except asyncio.CancelledError:
            self._transport.abort()
            raise
        except Exception:
            _LOG.exception("a client's connection failed")
            self._transport.abort()
        finally:
            self._serving = None
        if not self._lost:  # it is the last to make room for others
            self._connections.pop(self, None)
            self._connections[self] = None
        self._since = self._loop.time()
        if self._reader.expects:
            self._ask_for_body()

    async def _respond(self, request: Request) -> bool:
        """Answers a request; whether the connection goes on."""
        if request.refusal is not None:
            answer = failed(request.refusal, closes=True)
        else:
            try:
                answer = await self._answer(request)
            except Exception:
                _LOG.exception("%s %s", request.method, request.target)
                answer = failed(failure_in_words(HTTPStatus.INTERNAL_SERVER_ERROR, "internal error"))
            finally:
                # A client may read the answer as slowly as it likes.
                self._room.free(len(request.body))
                request.body = b""
        keeps = request.keeps and not (answer.closes or self._closes)
        try:
            if self._lost:
                return False
            if answer.take_over is not None:
                await self._hand_over(request, answer)
                return False
            if answer.stream is not None:
                return await self._stream(request, answer, keeps)
            await self._write(request, answer, keeps)
            return keeps
        finally:
            await answer.close()
            if self._shortcut is not None:  # nobody writes there now
                self._shortcut.close()
                self._shortcut = None

    async def _hand_over(self, request: Request, answer: PodAnswer) -> None:
        """Meanwhile the connection does not count for the listener's limit, and its new owner watches for a stall."""
        assert answer.take_over is not None
        self._connections.pop(self, None)
        self._transport.write(head(request, answer.status, answer.headers, None, closes=True))
        await answer.take_over(self._transport, request.chunks)
        if request.chunks and not self._transport.is_closing():
            self._transport.write(b"0\r\n\r\n")
        self._transport.close()
        self._loop.call_later(_LINGER_S, self._transport.abort)  # if the client does not take the rest

    async def _lend(self) -> Callable[[bytes | memoryview], bytes] | None:
        """A way to the client for the thread that makes the body, if the client has taken all that came before."""
        await asyncio.sleep(0)  # what was written goes out at the end of the loop's turn
        if self._lost or self._transport.get_write_buffer_size():
            return None
        if self._shortcut is None:
            try:
                self._shortcut = Shortcut(self._transport.get_extra_info("socket").fileno())
            except OSError:  # this process has no file descriptor left
                return None
        return self._shortcut.send

    async def _write(self, request: Request, answer: PodAnswer, keeps: bool) -> None:
        """Sends an answer whose body is there."""
        body = answer.body
        begin = head(request, answer.status, answer.headers, len(body), closes=not keeps)
        if request.method == "HEAD" or answer.status in NO_BODY:
            body = b""
        if len(body) <= _JOINED_BYTES:
            self._transport.write(begin + body)
        else:
            self._transport.writelines((begin, body))
        await self._drain()

    async def _stream(self, request: Request, answer: PodAnswer, keeps: bool) -> bool:
        """Sends an answer while the pod writes it; whether the connection goes on."""
        assert answer.stream is not None
        keeps = keeps and request.chunks
        # What is written where no body may be would be taken for the answer to the next request.
        empty = request.method == "HEAD" or answer.status in NO_BODY
        if answer.borrow is not None and request.chunks and not empty and CAN_SHORTCUT:
            answer.borrow(self._lend)
        self._transport.write(head(request, answer.status, answer.headers, None, closes=not keeps))
        try:
            async for piece in answer.stream.chunks():
                if self._lost:
                    return False
                if empty or not piece:
                    continue
                if isinstance(piece, Framed):
                    self._transport.write(piece)
                elif request.chunks:
                    self._transport.writelines((b"%x\r\n" % len(piece), piece, b"\r\n"))
                else:
                    self._transport.write(piece)
                if self._drained is not None:
                    await self._drain()
        except TransportError, TimeoutError:
            # It has begun, so that cutting it off is the only way to tell.
            self._transport.abort()
            return False
        if request.chunks and not empty:
            self._transport.write(b"0\r\n\r\n")
        await self._drain()
        return keeps

    async def _drain(self) -> None:
        """Waits until the client has taken most of what was written."""
        while self._drained is not None and not self._lost:
            await self._drained

    def _end(self) -> None:
        """Closes after the answer. A client that still sends would lose that, so it is heard out for a while."""
        if self._lost or self._transport.is_closing():
            return
        self._forget()
        if not self._transport.can_write_eof():
            self._transport.close()
            return
        self._lingers, self._since = True, self._loop.time()
        self._transport.write_eof()
        if not self._transport.is_reading():
            self._transport.resume_reading()
