"""Plain HTTP requests to a node's own listeners: the Ingress, NodePorts and the pod port."""

import asyncio
import io
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass
from http.client import HTTPException, HTTPResponse
from typing import Any
from urllib.parse import urlsplit

from multidict import CIMultiDict

from kube32.conformance.errors import Skipped
from kube32.conformance.session import Response, Session
from kube32.contract import NAMES
from kube32.model.objects import annotation
from kube32.net.hosts import is_loopback

NO_RESPONSE = Response(0, {}, [], b"")


class _Received:
    """A socket for HTTPResponse."""

    def __init__(self, data: bytes) -> None:
        self._data = data

    def makefile(self, _mode: str) -> io.BytesIO:
        return io.BytesIO(self._data)


@dataclass(frozen=True, slots=True)
class Listener:
    s: Session
    host: str
    port: int

    @asynccontextmanager
    async def sending(self, request: bytes) -> AsyncIterator[asyncio.StreamReader]:
        """Sends bytes as they are. The connection is reset at the end."""
        reader, writer = await asyncio.open_connection(self.host, self.port)
        try:
            writer.write(request)
            yield reader
        finally:
            writer.transport.abort()

    def request(
        self, target: str, host: str, method: str = "GET", headers: str = "", body: bytes = b""
    ) -> bytes:
        """`headers` are lines that end with CRLF."""
        length = f"Content-Length: {len(body)}\r\n" if body and "chunked" not in headers else ""
        head = f"{method} {target} HTTP/1.1\r\nHost: {host or f'{self.host}:{self.port}'}\r\n"
        return f"{head}Connection: close\r\n{length}{headers}\r\n".encode() + body

    async def ask(
        self, target: str = "/", host: str = "", method: str = "GET", headers: str = "", body: bytes = b""
    ) -> Response:
        """NO_RESPONSE if the connection fails."""
        with suppress(OSError, HTTPException):
            request = self.request(target, host, method, headers, body)
            async with asyncio.timeout(self.s.settings.timeout_s), self.sending(request) as reader:
                received: Any = _Received(await reader.read())
            response = HTTPResponse(received, method=method)
            response.begin()
            found: Mapping[str, str] = CIMultiDict(response.getheaders())
            return Response(response.status, found, [], response.read())
        return NO_RESPONSE

    async def until(self, code: int, target: str = "/", host: str = "", **options: Any) -> Response:
        """Repeats a request until the node's routes give it this status."""
        return await self.s.until(
            f"HTTP status {code} for {host}{target}",
            lambda: self.ask(target, host, **options),
            lambda response: response.code == code,
        )


async def ingress(s: Session) -> Listener:
    """The Ingress listener of the first node. Raises Skipped if this computer cannot reach it."""
    node = s.side.schedulable[0]
    host, _, port = (annotation(node.obj, NAMES.ann_ingress) or "").rpartition(":")
    if not host:
        raise Skipped(f"node {node.name} of the {s.side.label} cluster has no Ingress listener")
    # Otherwise the address belongs to another network, as inside QEMU, or to another computer's loopback.
    if is_loopback(host) != is_loopback(urlsplit(s.side.access.server).hostname or ""):
        raise Skipped(f"the Ingress listener at {host}:{port} is not on the network of the API server's URL")
    listener = Listener(s, host, int(port))
    if not is_loopback(host) and await listener.ask(host=f"{s.namespace}.example") is NO_RESPONSE:
        raise Skipped(f"this computer cannot reach the Ingress listener at {host}:{port}")
    return listener
