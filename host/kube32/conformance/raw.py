"""Requests that the ordinary client cannot send: malformed ones, and those without the user's credentials."""

import asyncio
import ssl
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace
from urllib.parse import urlsplit

from kube32.client.api import ApiClient
from kube32.conformance.routes import RecordingTransport
from kube32.conformance.session import Session


async def raw_status(s: Session, request_line: str, headers: str, body: bytes = b"") -> int:
    """Sends a request as it is, with the user's credentials. Returns the status, or 0 without a response."""
    async with open_request(s, request_line, headers, body) as status:
        return status


@asynccontextmanager
async def open_request(s: Session, request_line: str, headers: str, body: bytes = b"") -> AsyncIterator[int]:
    """As `raw_status`, but the connection stays open."""
    access, url = s.side.access, urlsplit(s.side.access.server)
    tls = (access.ssl_context or True) if url.scheme == "https" else None
    authorization = f"Authorization: Bearer {access.token}\r\n" if access.token else ""
    async with asyncio.timeout(s.settings.timeout_s):
        reader, writer = await asyncio.open_connection(
            url.hostname,
            url.port or (443 if tls else 80),
            ssl=tls,
            server_hostname=access.server_hostname if tls else None,
        )
    try:
        writer.write(f"{request_line}\r\nHost: {url.netloc}\r\n{authorization}{headers}\r\n".encode() + body)
        status_line = await asyncio.wait_for(reader.readline(), s.settings.timeout_s)
        yield int(status_line.split()[1]) if status_line else 0
    finally:
        writer.transport.abort()


@asynccontextmanager
async def anonymous(s: Session) -> AsyncIterator[Session]:
    """A session that trusts the same server, but has neither the user's token nor their client certificate."""
    access, context = s.side.access, None
    if access.ssl_context is not None:
        authorities = b"".join(access.ssl_context.get_ca_certs(binary_form=True))
        context = ssl.create_default_context(cadata=authorities or None)
        context.check_hostname = access.ssl_context.check_hostname
        context.verify_mode = access.ssl_context.verify_mode
        context.verify_flags = access.ssl_context.verify_flags
    transport = RecordingTransport(replace(access, ssl_context=context, token=""), s.side.reached)
    try:
        yield Session(replace(s.side, client=ApiClient(transport)), s.settings, s.namespace)
    finally:
        await transport.close()
