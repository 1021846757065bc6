"""The HTTPS listener: connects aiohttp's low-level server to ApiServer.dispatch."""

import asyncio
import re
import ssl
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from typing import Any

from aiohttp import ClientError, web
from aiohttp.web_protocol import RequestPayloadError

from kube32.api.http import BodyCut, Request, Response
from kube32.api.listener import internals
from kube32.api.listener.channel import Upgrade
from kube32.api.listener.compression import compressed
from kube32.api.listener.connection import Connection
from kube32.api.listener.plain import SERVER, Date, Plain
from kube32.api.listener.upgrade import upgraded
from kube32.api.schema.bodies import JSON
from kube32.contract import Limits
from kube32.net.abandoned_requests import was_reset
from kube32.net.http_errors import cause_of
from kube32.system.sockets import check_no_overlap

_CONTINUE = b"HTTP/1.1 100 Continue\r\n\r\n"
_BACKLOG = 128
_LINE_BYTES = 8190
# What a request to a proxy begins with instead of "/": every server has to know that as well.
_ABSOLUTE = re.compile(r"^https?://[^/?]*/?", re.IGNORECASE)
Dispatch = Callable[[Request], Awaitable[Response]]


class HttpsListener:
    """Listens at host:port and answers requests with `dispatch`.

    Without `ssl_context` it speaks plain HTTP. `start` raises OSError if the address is not available.
    """

    def __init__(
        self,
        dispatch: Dispatch,
        host: str,
        port: int,
        ssl_context: ssl.SSLContext | None,
        limits: Limits,
    ) -> None:
        self._dispatch = dispatch
        self._host = host
        self._port = port
        self._ssl_context = ssl_context
        self._limits = limits
        self._front: Front | None = None
        self._listening: asyncio.AbstractServer | None = None

    @property
    def bound_port(self) -> int:
        """The actual port, even if port 0 (any free port) was requested."""
        # uvloop's server is not an asyncio.Server, but it has `sockets` too.
        sockets = getattr(self._listening, "sockets", ())
        assert sockets, "the listener has not been started"
        return int(sockets[0].getsockname()[1])

    async def start(self) -> None:
        """Starts to accept connections."""
        loop = asyncio.get_running_loop()
        self._front = Front(self._dispatch, self._limits, remote=True)
        tls: dict[str, Any] = {}
        if self._ssl_context is not None:
            tls = {"ssl": self._ssl_context, "ssl_handshake_timeout": self._limits.api_handshake_ms / 1000}
        check_no_overlap(self._host, self._port)
        self._listening = await loop.create_server(
            self._front.connections, self._host, self._port, backlog=_BACKLOG, **tls
        )

    async def stop(self) -> None:
        """Stops accepting connections, gives running requests `api_stop_ms` to finish and cancels the rest."""
        if self._listening is not None:
            self._listening.close()
        if self._front is not None:
            await self._front.stop()


class Front:
    """Speaks HTTP/1.1 and answers with `dispatch`. `connections` creates the protocol object of each connection."""

    def __init__(self, dispatch: Dispatch, limits: Limits, *, remote: bool) -> None:
        self._dispatch = dispatch
        self._limits = limits
        self._remote = remote
        self._stall_s = limits.api_read_stall_ms / 1000
        self._date = Date()
        self.connections = _Connections(self._handle, limits)

    async def stop(self) -> None:
        """Gives running requests `api_stop_ms` to finish and cancels the rest."""
        self.connections.pre_shutdown()
        await self.connections.shutdown(self._limits.api_stop_ms / 1000)

    async def _handle(self, request: web.BaseRequest) -> web.StreamResponse:
        target = request.raw_path
        if not target.startswith("/"):
            target = _ABSOLUTE.sub("/", target)
        path, mark, query = target.partition("?")
        transport = request.transport
        has_effect = request.method != "GET" or "/proxy" in path
        # A forwarded connection has no socket to ask.
        if has_effect and self._remote and was_reset(transport):
            return web.Response(status=503)
        response = await self._dispatch(
            Request(
                request.method,
                path,
                query_string=query,
                query_part=mark + query,
                headers=request.headers,
                body=self._chunks(request) if request.body_exists else None,
                content_length=request.content_length if request.body_exists else None,
                peer_certificate=transport.get_extra_info("peercert") if transport is not None else None,
                remote=self._remote,
            )
        )
        if isinstance(response, Upgrade):
            try:
                return await upgraded(request, response, self._limits)
            finally:
                if response.close is not None:
                    await response.close()
        if isinstance(response.body, bytes) and response.body and response.content_type == JSON:
            response.body += (
                b"\n"  # as Go's encoder ends each value, and so that a shell's prompt begins a line
            )
        body = response.body
        if isinstance(body, bytes) and len(body) <= self._limits.api_write_chunk_bytes:
            if response.status == 200 and not response.headers and response.content_type == JSON:
                return Plain(request, body, self._date.line())
            return web.Response(status=response.status, body=body, headers=_headers(response))
        accepted = request.headers.get("Accept-Encoding", "")
        return await self._stream(request, await compressed(response, request.method, accepted, self._limits))

    async def _chunks(self, request: web.BaseRequest) -> AsyncIterator[bytes]:
        """Yields the request body. Raises BodyCut if the client stops sending."""
        content = request.content
        if request.headers.get("Expect", "").lower() == "100-continue" and not content.total_bytes:
            await request.writer.write(_CONTINUE)
            request.writer.output_size = 0
        while True:
            try:
                async with asyncio.timeout(self._stall_s):
                    chunk = await content.readany()
            except TimeoutError:
                raise BodyCut(f"no data received for {self._stall_s:g} s") from None
            except (ClientError, RequestPayloadError, ConnectionError) as error:
                raise BodyCut(cause_of(error)) from None
            if not chunk:
                return
            yield chunk

    async def _stream(self, request: web.BaseRequest, response: Response) -> web.StreamResponse:
        """Sends a large or streamed body in pieces. If the body fails, the connection is closed."""
        body = response.body
        out = web.StreamResponse(status=response.status, headers=_headers(response))
        if isinstance(body, bytes):
            out.content_length = len(body)
        try:
            await out.prepare(request)
            if request.method == "HEAD":
                return out
            pieces = _whole(body) if isinstance(body, bytes) else body
            async for piece in pieces:
                # Many watches may get a large object at once: each sends a part, and waits while nobody reads it.
                for part in _parts(piece, self._limits.api_write_chunk_bytes):
                    await out.write(part)
            await out.write_eof()
        except asyncio.CancelledError, ConnectionError:
            raise
        except Exception as error:
            protocol = request.protocol
            assert isinstance(protocol, Connection)
            protocol.abort(f"cannot produce the response body: {error}")
            raise ConnectionError(str(error)) from error
        finally:
            if not isinstance(body, bytes):
                close = getattr(body, "aclose", None)
                if close is not None:
                    await close()
        return out


class _Connections(web.Server):
    """All open connections. At the limit, a new connection replaces an idle one, or is refused if there is none."""

    def __init__(self, handler: Any, limits: Limits) -> None:
        super().__init__(handler, handler_cancellation=True)
        self._limits = limits

    def __call__(self) -> web.RequestHandler:
        limits = self._limits
        return Connection(
            self,
            limits,
            loop=internals.loop_of(self),
            access_log=None,
            auto_decompress=False,
            keepalive_timeout=limits.api_read_stall_ms / 1000,
            lingering_time=limits.api_linger_ms / 1000,
            max_line_size=limits.api_url_bytes,
            max_field_size=min(limits.api_header_bytes, _LINE_BYTES),
            max_headers=limits.api_header_count,
            tcp_keepalive=False,
        )

    def connection_made(self, handler: web.RequestHandler, transport: asyncio.Transport) -> None:
        """Enforces the limit `api_connections`."""
        if internals.open_count(self) >= self._limits.api_connections and not self._make_room():
            assert isinstance(handler, Connection)
            handler.abort("too many open connections")
            return
        super().connection_made(handler, transport)

    def _make_room(self) -> bool:
        for connection in internals.open_connections(self):
            if isinstance(connection, Connection) and connection.is_idle:
                connection.force_close()
                return True
        return False


def _headers(response: Response) -> dict[str, str]:
    headers = {"Content-Type": response.content_type, "Server": SERVER}
    if response.headers:
        headers.update(response.headers)
    return headers


async def _whole(body: bytes) -> AsyncIterator[bytes]:
    yield body


def _parts(piece: bytes | memoryview, size: int) -> Iterator[bytes | memoryview]:
    if len(piece) <= size:
        yield piece
        return
    view = memoryview(piece)
    for start in range(0, len(view), size):
        yield view[start : start + size]
