"""One HTTP connection. Slow and silent clients are disconnected; protocol errors are answered with a Status."""

import asyncio
import logging
import socket
from collections.abc import Callable
from typing import Any

from aiohttp import web
from aiohttp.http_exceptions import LineTooLong

from kube32.api.listener import internals
from kube32.api.status import ApiFailure, bad_request, dump
from kube32.contract import Limits, text
from kube32.system.sockets import keep_alive

_log = logging.getLogger(__name__)
_TOO_LONG = 431


class Connection(web.RequestHandler):
    """aiohttp's connection with this server's limits.

    A client is disconnected if it reads nothing for `stream_write_stall_ms`, if the headers of a request exceed
    `api_header_bytes` and `api_url_bytes`, or if TCP keep-alive finds that it is gone.
    """

    __slots__ = ("_head_bytes", "_head_limit", "_limits", "_stall_timer", "_unsent", "raw")

    def __init__(self, manager: web.Server, limits: Limits, **options: Any) -> None:
        super().__init__(manager, **options)
        self._limits = limits
        self._head_limit = limits.api_header_bytes + limits.api_url_bytes
        self._head_bytes = 0
        self._stall_timer: asyncio.TimerHandle | None = None
        self._unsent = 0
        # Receives all data after an upgrade to another protocol than HTTP, and b"" at the end.
        self.raw: Callable[[bytes], None] | None = None

    @property
    def is_idle(self) -> bool:
        """Whether the connection is waiting for a request."""
        return internals.waits_for_request(self)

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        """Sets the socket options."""
        super().connection_made(transport)
        sock = transport.get_extra_info("socket")
        if sock is not None:
            set_keepalive(sock, self._limits)

    def data_received(self, data: bytes) -> None:
        """Limits the number of bytes before the headers of a request are complete."""
        if self.raw is not None:
            self.raw(data)
            return
        if not self.is_idle:
            super().data_received(data)
            return
        self._head_bytes += len(data)
        super().data_received(data)
        if internals.has_request(self):
            self._head_bytes = 0
        elif self._head_bytes > self._head_limit:
            self.abort("the request headers are too long")

    def pause_writing(self) -> None:
        """The send buffer is full. Starts to check that the client still reads."""
        super().pause_writing()
        self._watch_stall()

    def resume_writing(self) -> None:
        """The client reads again."""
        super().resume_writing()
        if self._stall_timer is not None:
            self._stall_timer.cancel()
            self._stall_timer = None

    def connection_lost(self, exc: BaseException | None) -> None:
        """Tells the code that serves an upgraded connection that it has ended."""
        if self._stall_timer is not None:
            self._stall_timer.cancel()
            self._stall_timer = None
        if self.raw is not None:
            self.raw(b"")
        super().connection_lost(exc)

    def _watch_stall(self) -> None:
        if self.transport is not None:
            self._unsent = self.transport.get_write_buffer_size()
            stall_s = self._limits.stream_write_stall_ms / 1000
            self._stall_timer = internals.loop_of(self).call_later(stall_s, self._stalled)

    def _stalled(self) -> None:
        self._stall_timer = None
        if self.transport is None:
            return
        if self.transport.get_write_buffer_size() < self._unsent:
            self._watch_stall()
        else:
            self.abort("the client has stopped reading")

    def abort(self, why: str) -> None:
        """Closes the connection immediately."""
        transport = self.transport
        if transport is not None:
            _log.info("closing the connection from %s: %s", self.peername, why)
            transport.abort()

    def handle_error(
        self,
        request: web.BaseRequest,
        status: int = 500,
        exc: BaseException | None = None,
        message: str | None = None,
    ) -> web.StreamResponse:
        """Converts errors that aiohttp itself reports to a Status. The connection is closed afterwards."""
        if request.writer.output_size > 0:
            raise ConnectionError("the response has already started")
        failure = _failure(status, exc, message)
        if failure.code >= 500:
            _log.error("a request from %s failed", self.peername, exc_info=exc)
        body = dump(failure.status())
        response = web.Response(status=failure.code, body=body, headers={"Content-Type": "application/json"})
        response.force_close()
        return response


def _failure(status: int, exc: BaseException | None, message: str | None) -> ApiFailure:
    if isinstance(exc, LineTooLong) or (message or "").startswith("Too many headers"):
        return ApiFailure(_TOO_LONG, text.requests.head_too_long(), reason="BadRequest")
    if status == 400:
        said = (message or "").splitlines()
        return bad_request(text.requests.bad_head(cause=said[0].strip().rstrip(":") if said else "not HTTP"))
    return ApiFailure(status, message or "the request failed")


def set_keepalive(sock: socket.socket, limits: Limits) -> None:
    """Enables TCP keep-alive and timeouts, so that the system notices when a client is gone."""
    keep_alive(
        sock,
        limits.api_keepalive_idle_s,
        limits.api_keepalive_interval_s,
        limits.api_keepalive_probes,
        limits.stream_write_stall_ms,
    )
