"""A response whose pod still writes it: its body on the way from the pod's thread to the node's loop."""

import asyncio
import contextlib
import threading
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Callable
from typing import Protocol

from kube32.client.transport import TransportError
from kube32.wasm import HttpCall


class Submit(Protocol):
    """Queues a request for a pod. `on_over` is called on the loop when the future is done."""

    def __call__(self, call: HttpCall, on_over: Callable[[], None]) -> "asyncio.Future[HttpCall]": ...


Send = Callable[[bytes | memoryview], bytes]
"""Sends a piece straight to the client; returns what it does not take now, to go out as it is. OSError: it left."""


class BodyStream:
    """Holds what the client has not taken yet. As a BodySink it is the pod's thread's, the rest is the loop's."""

    def __init__(self, most_bytes: int) -> None:
        self.on_room: Callable[[], None] = lambda: None
        self._loop = asyncio.get_running_loop()
        self._most = most_bytes
        self._lock = threading.Lock()
        self._pieces: deque[bytes] = deque()
        self._bytes = 0
        # The pod's thread has the way to the client while this is set. The loop has it else.
        self._send: Send | None = None
        self._abandoned = False
        self._ended = False
        # Whether what is there is to go out. Pieces wait for others: a turn of the loop costs more than they do. The
        # first ones less, so that the pod's thread soon has the way.
        self._due = False
        self._enough = most_bytes // 4
        # Whether the pod may write nothing more for a while; whether it waits to write.
        self._pushed = self._lacks_room = False
        # What the reader waits for, while it does.
        self._news: asyncio.Future[None] | None = None

    def has_room(self) -> bool:
        """As BodySink.has_room. Who writes for nobody need not wait."""
        self._lacks_room = not (self._abandoned or self._send is not None or self._bytes < self._most)
        return not self._lacks_room

    def write(self, data: bytes | memoryview) -> bool:
        """As BodySink.write."""
        with self._lock:
            if self._abandoned:
                return False
            self._pushed = False
            self._send_pieces()
            if rest := self._try(data):
                self._pieces.append(rest if isinstance(rest, bytes) else bytes(rest))
            self._bytes = sum(map(len, self._pieces))
            if self._bytes >= self._enough:
                self._tell()
            return not self._abandoned

    def push(self) -> None:
        """As BodySink.push."""
        with self._lock:
            self._pushed = True
            self._send_pieces()
            if self._pieces:
                self._tell()

    def _send_pieces(self) -> None:
        while self._pieces and self._send is not None:
            if rest := self._try(self._pieces.popleft()):
                self._pieces.appendleft(bytes(rest) if isinstance(rest, memoryview) else rest)

    def _try(self, piece: bytes | memoryview) -> bytes | memoryview:
        """Sends a piece if the way is free; returns what is left. The loop, which can wait, has the way again then."""
        if self._send is None or not piece:
            return piece
        try:
            rest = self._send(piece)
        except OSError:
            self._abandoned = True
            return b""
        if rest:
            self._send = None
            self._tell()
        return rest

    def lend(self, send: Send | None, pieces: "deque[bytes]") -> bool:
        """Lets the pod's thread send for itself until the next `take`, and these pieces first; whether it does.

        Nothing of the body may be on its way now.
        """
        with self._lock:
            is_idle = self._pushed and not self._lacks_room
            if send is None or self._ended or self._abandoned or (is_idle and (pieces or self._pieces)):
                return False
            self._pieces.extendleft(reversed(pieces))
            self._send, self._due = send, False
        if self._lacks_room:
            self.on_room()
        return True

    def end(self) -> None:
        """As BodySink.end."""
        if not self._ended:
            self._ended = True
            self._tell()

    def _tell(self) -> None:
        if self._due:
            return
        self._due = True
        with contextlib.suppress(RuntimeError):  # the loop is closed
            self._loop.call_soon_threadsafe(self.wake)

    def abandon(self) -> None:
        """Nobody reads any more."""
        with self._lock:
            self._abandoned, self._send = True, None
            self._pieces.clear()
        self.on_room()

    def take(self) -> tuple[deque[bytes], bool]:
        """The pieces that are there now, and whether nothing more comes although the call may go on.

        They are not joined: to copy them costs more than to send one after the other.
        """
        with self._lock:
            pieces, self._pieces = self._pieces, deque()
            self._bytes, self._due, self._send = 0, False, None
            self._enough = self._most // 2
            ended = self._ended
        if self._lacks_room:
            self.on_room()
        return pieces, ended

    async def wait(self, done: "asyncio.Future[HttpCall]") -> None:
        """Returns when there is something to take, or nothing more comes."""
        while not (self._due or self._ended or done.done()):
            self._news = self._loop.create_future()
            await self._news

    def wake(self) -> None:
        """Something has changed: the reader looks again. Whoever changes it says so here afterwards, on the loop."""
        if self._news is not None and not self._news.done():
            self._news.set_result(None)


class RunningBody:
    """The body of a response whose call still runs. `close` it in any case."""

    def __init__(
        self,
        first: deque[bytes],
        stream: BodyStream,
        call: HttpCall,
        done: "asyncio.Future[HttpCall]",
    ) -> None:
        self._first = first
        self._stream = stream
        self._call = call
        self._done = done
        self._lender: Callable[[], Awaitable[Send | None]] | None = None

    async def chunks(self) -> AsyncIterator[bytes]:
        """Yields the body as the pod writes it. It ends with the call. Raises TransportError if it is cut off."""
        pieces, over = self._first, False
        if await self._lend(pieces):
            pieces = deque()
        while True:
            for piece in pieces:
                yield piece
            if over and self._call.is_cut_off:
                raise TransportError("the pod's response was cut off")
            if over:
                return
            if pieces:
                await self._lend(deque())
            await self._stream.wait(self._done)
            done = self._done.done()
            pieces, over = self._stream.take()
            if done:
                over = True
                pieces.append(bytes(self._call.response_body))

    async def _lend(self, pieces: deque[bytes]) -> bool:
        return self._lender is not None and self._stream.lend(await self._lender(), pieces)

    def borrow(self, lender: Callable[[], Awaitable[Send | None]]) -> None:
        """`lender` is called when all that came is written: it gives the pod's thread a way to the client, or None."""
        self._lender = lender

    async def close(self) -> None:
        """The pod learns at its next write that nobody reads any more."""
        self._stream.abandon()


async def answer_of(call: HttpCall, submit: Submit, most_bytes: int) -> RunningBody | None:
    """Has a pod answer. Afterwards status and headers are in the call, and the body too unless a RunningBody is
    returned. Raises NotDelivered.
    """
    stream = BodyStream(most_bytes)
    call.sink = stream
    done = submit(call, stream.wake)
    try:
        await stream.wait(done)
    except BaseException:  # the client has gone
        stream.abandon()
        done.cancel()
        raise
    over = done.done()
    if over:
        done.result()
    else:
        done.add_done_callback(_forget)
    first, ended = stream.take()
    if not (over or ended) or call.is_cut_off:
        return RunningBody(first, stream, call, done)
    if first:
        call.response_body[:0] = b"".join(first)
    return None


def _forget(done: "asyncio.Future[HttpCall]") -> None:
    """What became of the call is known from its response."""
    if not done.cancelled():
        done.exception()
