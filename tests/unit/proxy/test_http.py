"""The listeners' HTTP server, spoken to in bare bytes: order, framing, refusals, slow and silent clients."""

import asyncio
import re
import socket
import struct
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager, suppress

import pytest
from tests.patience import PATIENCE_S

from kube32.contract import LIMITS, Limits
from kube32.proxy.http.messages import Request
from kube32.proxy.http.server import HttpServer
from kube32.proxy.pods import PodAnswer

GET = b"GET / HTTP/1.1\r\nHost: a\r\n\r\n"
LAST = b"GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"
POST = b"POST / HTTP/1.1\r\nHost: a\r\n"
CHUNKED = b"Transfer-Encoding: chunked\r\n"
QUICK = LIMITS.replace(api_read_stall_ms=200, stream_write_stall_ms=200)


class Client:
    """A connection on which bytes are sent and read as they are."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader = reader
        self.writer = writer

    async def answer(self, *, head_only: bool = False) -> tuple[int, bytes]:
        """Status and body of the next answer."""
        async with asyncio.timeout(PATIENCE_S):
            head = await self.reader.readuntil(b"\r\n\r\n")
            length = re.search(rb"Content-Length: (\d+)", head)
            body = b"" if head_only or not length else await self.reader.readexactly(int(length[1]))
        return int(head.split()[1]), body

    async def rest(self) -> bytes:
        """All until the server closes."""
        async with asyncio.timeout(PATIENCE_S):
            return await self.reader.read()


Connect = Callable[[], Awaitable[Client]]


@asynccontextmanager
async def serving(
    answer: Callable[[Request], Awaitable[PodAnswer]], limits: Limits = LIMITS
) -> AsyncIterator[Connect]:
    """A server, and a way to connect to it."""
    server = HttpServer("127.0.0.1", 0, answer, limits)
    await server.start()
    clients = []

    async def connect() -> Client:
        clients.append(Client(*await asyncio.open_connection("127.0.0.1", server.port)))
        return clients[-1]

    try:
        yield connect
    finally:
        for client in clients:
            client.writer.close()
        await server.stop()


async def echo(request: Request) -> PodAnswer:
    """The request's target and body."""
    return PodAnswer(200, [], f"{request.method} {request.target} ".encode() + request.body)


async def exchange(sent: bytes, answer: Callable[[Request], Awaitable[PodAnswer]] = echo) -> bytes:
    """What a client reads until the server closes."""
    async with serving(answer) as connect:
        client = await connect()
        client.writer.write(sent)
        return await client.rest()


@pytest.mark.parametrize(
    "request_",
    [
        POST + b"Content-Length: 5\r\n" + CHUNKED + b"\r\n0\r\n\r\n",
        POST + CHUNKED + b"Content-Length: 5\r\n\r\n0\r\n\r\n",
        POST + b"Content-Length: 5\r\nContent-Length: 5\r\n\r\nhello",
        POST + b"Content-Length: 5, 5\r\n\r\nhello",
        POST + b"Content-Length: +5\r\n\r\nhello",
        POST + b"Transfer-Encoding: xchunked\r\n\r\n0\r\n\r\n",
        POST + b"Transfer-Encoding: chunked, chunked\r\n\r\n0\r\n\r\n",
        POST + CHUNKED + b"Transfer-Encoding: identity\r\n\r\n0\r\n\r\n",
        POST + b"Transfer-Encoding : chunked\r\n\r\n0\r\n\r\n",
        POST + b"Transfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n",
        POST + b"Upgrade: x\r\nConnection: upgrade\r\nTransfer-Encoding: \xff, chunked\r\n\r\n0\r\n\r\n",
        POST.replace(b"1.1", b"1.0") + CHUNKED + b"\r\n0\r\n\r\n",
        POST + CHUNKED + b"\r\n0\r\nX: " + b"x" * 4 * LIMITS.api_header_bytes,
        POST + CHUNKED + b"\r\n5;" + b"x" * 4 * LIMITS.api_header_bytes,
        POST + CHUNKED + b"\r\n0x5\r\nhello\r\n0\r\n\r\n",
        POST + CHUNKED + b"\r\n5\r\nhelloXX0\r\n\r\n",
        POST + CHUNKED + b"\r\n5;a\nhello\r\n0\r\n\r\n",
        b"GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n",
        b"GET / HTTP/1.1\r\n\r\n",
        b"GET / HTTP/1.1\r\nHost: a\r\nX: b\r\n c\r\n\r\n",
        b"GET / HTTP/1.1\r\nHost: a\r\nX: b\rY: c\r\n\r\n",
        b"GET / HTTP/1.1\nHost: a\n\n",
        b"GET /\r\n\r\n",
        b"GET / HTTP/2.0\r\nHost: a\r\n\r\n",
        b"CONNECT a:80 HTTP/1.1\r\nHost: a\r\n\r\n",
        b"GET /" + b"x" * LIMITS.api_url_bytes + b" HTTP/1.1\r\nHost: a\r\n\r\n",
        b"GET / HTTP/1.1\r\nHost: a\r\nX: " + b"x" * LIMITS.api_header_bytes + b"\r\n\r\n",
        b"GET / HTTP/1.1\r\nHost: a\r\n" + b"X: abcdefgh\r\n" * LIMITS.api_header_bytes,
    ],
)
async def test_what_servers_could_read_differently_is_refused_and_nothing_after_it_is_read(
    request_: bytes,
) -> None:
    asked = []

    async def note(request: Request) -> PodAnswer:
        asked.append(request)
        return await echo(request)

    said = await exchange(request_ + GET, note)
    assert said.startswith(b"HTTP/1.1 400 ") and b"\r\nConnection: close\r\n" in said
    assert said.count(b"HTTP/1.1 400 ") == 1 and not asked


async def test_pipelined_requests_are_answered_in_their_order() -> None:
    """Also when the first takes longest, and when what comes last is none."""

    async def first_is_slow(request: Request) -> PodAnswer:
        await asyncio.sleep(0.05 if request.target == "/1" else 0)
        return await echo(request)

    one, two = (GET.replace(b"/ ", b"/%d " % n) for n in (1, 2))
    three = POST + b"Content-Length: 2\r\n\r\nhi"
    said = await exchange(one + two + three + b"nonsense\r\n\r\n", first_is_slow)
    assert re.findall(rb"HTTP/1.1 (\d+)", said) == [b"200", b"200", b"200", b"400"]
    assert said.index(b"GET /1 ") < said.index(b"GET /2 ") < said.index(b"POST / hi")


async def test_of_a_thousand_requests_in_one_piece_few_are_taken_apart_at_once() -> None:
    async with serving(echo) as connect:
        client = await connect()
        client.writer.write(GET * 3000)
        for _ in range(3000):
            assert await client.answer() == (200, b"GET / ")


@pytest.mark.parametrize(
    "framing", [b"Content-Length: 5\r\n\r\nhello", CHUNKED + b"\r\n5\r\nhello\r\n0\r\nX: 1\r\n\r\n"]
)
async def test_an_offer_of_another_protocol_is_declined_and_the_body_is_still_a_body(framing: bytes) -> None:
    """Java's client offers HTTP/2 with each request."""
    offer = b"Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAA\r\n"
    said = await exchange(POST + offer + framing + LAST)
    assert re.findall(rb"HTTP/1.1 (\d+)", said) == [b"200", b"200"] and b"POST / helloHTTP/1.1" in said


async def test_a_client_that_waits_to_be_asked_for_its_body_is_asked() -> None:
    async with serving(echo) as connect:
        client = await connect()
        client.writer.write(POST + b"Content-Length: 2\r\nExpect: 100-continue\r\n\r\n")
        assert await client.answer() == (100, b"")
        client.writer.write(b"hi")
        assert await client.answer() == (200, b"POST / hi")


class Pieces:
    """A body in pieces; `closed` when nobody wants it any more."""

    def __init__(self, count: int, size: int = 3) -> None:
        self.count, self.size, self.sent, self.closed = count, size, 0, asyncio.Event()

    async def chunks(self) -> AsyncIterator[bytes]:
        while self.sent < self.count:
            self.sent += 1
            yield b"x" * self.size
            await asyncio.sleep(0)

    async def close(self) -> None:
        self.closed.set()


def streams(pieces: Pieces) -> Callable[[Request], Awaitable[PodAnswer]]:
    async def answer(request: Request) -> PodAnswer:
        return PodAnswer(200, [], stream=pieces)

    return answer


async def test_a_stream_comes_in_chunks_or_to_older_clients_until_the_end() -> None:
    newer = await exchange(LAST, streams(Pieces(2)))
    assert newer.endswith(b"\r\n\r\n3\r\nxxx\r\n3\r\nxxx\r\n0\r\n\r\n")
    older = await exchange(b"GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n", streams(Pieces(2)))
    assert older.endswith(b"\r\n\r\nxxxxxx") and b"chunked" not in older


async def test_a_client_that_reads_nothing_holds_little_and_loses_its_connection() -> None:
    pieces = Pieces(10_000, 65536)
    async with serving(streams(pieces), QUICK) as connect:
        client = await connect()
        client.writer.write(GET)
        async with asyncio.timeout(PATIENCE_S):
            await pieces.closed.wait()
    assert pieces.sent < 1000


async def test_a_stream_ends_when_its_client_leaves() -> None:
    pieces = Pieces(1 << 40)
    async with serving(streams(pieces)) as connect:
        client = await connect()
        client.writer.write(GET)
        await client.reader.readexactly(1000)
        client.writer.transport.abort()
        async with asyncio.timeout(PATIENCE_S):
            await pieces.closed.wait()


async def test_who_does_not_go_on_is_told_or_disconnected() -> None:
    # What the clients do send must arrive within this limit, also on a busy machine.
    async with serving(echo, LIMITS.replace(api_read_stall_ms=2000)) as connect:
        clients = []
        for begin in (b"", b"GET / HT", GET, POST + b"Content-Length: 9\r\n\r\nhi"):
            clients.append(await connect())
            clients[-1].writer.write(begin)
        said = [await client.rest() for client in clients]
    assert said[:2] == [b"", b""] and said[2].startswith(b"HTTP/1.1 200 ")
    assert said[3].startswith(b"HTTP/1.1 400 ") and b"did not arrive in time" in said[3]


@pytest.mark.parametrize("answer", [echo, streams(Pieces(1 << 40))], ids=["short", "endless"])
async def test_a_server_that_stopped_answers_nobody_any_more(
    answer: Callable[..., Awaitable[PodAnswer]],
) -> None:
    """Also not those who asked again while it stopped."""

    async def slow(request: Request) -> PodAnswer:
        await asyncio.sleep(0.01)
        return await answer(request)

    server = HttpServer("127.0.0.1", 0, slow, LIMITS)
    await server.start()
    reader, writer = await asyncio.open_connection("127.0.0.1", server.port)
    writer.write(GET * 1000)
    await reader.readexactly(10)
    stopping = asyncio.create_task(server.stop())
    said = b""
    async with asyncio.timeout(PATIENCE_S):
        with suppress(ConnectionError):
            while piece := await reader.read(1 << 16):
                said = piece
        await stopping
    assert said.count(b"HTTP/1.1 200") < 100
    writer.close()


async def test_who_only_holds_connections_keeps_nobody_out() -> None:
    async with serving(echo, LIMITS.replace(ingress_connections=3)) as connect:
        idle = [await connect() for _ in range(9)]
        for client in idle:
            client.writer.write(GET[:9])
        client = await connect()
        client.writer.write(GET)
        assert await client.answer() == (200, b"GET / ")
        with suppress(ConnectionError):
            assert await idle[0].rest() == b""


async def test_a_request_that_was_reset_before_it_was_read_does_not_run():
    """Another sender may have overtaken it meanwhile."""
    targets = []

    async def record(request):
        targets.append(request.target)
        return await echo(request)

    async with serving(record) as connect:
        abandoning, later = await connect(), await connect()
        with abandoning.writer.get_extra_info("socket").dup() as sock:
            abandoning.writer.transport.abort()
            await abandoning.writer.wait_closed()
            # Without awaiting, so that the server finds both the request and the reset.
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            sock.send(b"GET /abandoned HTTP/1.1\r\nHost: x\r\n\r\n")
        for _ in range(2):
            later.writer.write(b"GET /later HTTP/1.1\r\nHost: x\r\n\r\n")
            await later.reader.readuntil(b"HTTP/1.1 200")
    assert targets == ["/later"] * 2
