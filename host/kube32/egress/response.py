"""A response of an outside host that notices a reset. aiohttp takes one for the end of a body without a length."""

import asyncio
from contextlib import suppress
from http import HTTPStatus

import aiohttp
from aiohttp.connector import Connection

_NO_BODY = (HTTPStatus.NO_CONTENT, HTTPStatus.NOT_MODIFIED)


class Response(aiohttp.ClientResponse):
    """The `response_class` of a session."""

    _connection_end: asyncio.Future[None] | None = None

    async def start(self, connection: Connection) -> aiohttp.ClientResponse:
        """Follows the connection's end, because the response forgets its connection when the body ends."""
        if connection.protocol is not None and (end := connection.protocol.closed) is not None:
            end.add_done_callback(_retrieve)
            self._connection_end = end
        return await super().start(connection)

    def check_end(self) -> None:
        """Raises ClientConnectionError if only a broken connection has ended the body that was just read."""
        is_chunked = "chunked" in self.headers.get("Transfer-Encoding", "").lower()
        is_framed = is_chunked or "Content-Length" in self.headers
        has_body = self.method != "HEAD" and self.status not in _NO_BODY
        end = self._connection_end
        if has_body and not is_framed and end is not None and end.done():
            end.result()


def _retrieve(end: asyncio.Future[None]) -> None:
    """Otherwise asyncio would log an error that nobody has asked for."""
    with suppress(asyncio.CancelledError):
        end.exception()
