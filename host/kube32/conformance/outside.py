"""An HTTP server on this computer, as the outside host that pods call."""

import asyncio
import socket
import ssl
from contextlib import closing, suppress
from pathlib import Path
from urllib.parse import urlsplit

from kube32.conformance.session import Session
from kube32.system.sockets import NO_LINGER

_HELLO = "Content-Length: 5\r\n\r\nhello"
FORMS = {
    "/long-header": (f"\r\nContent-Security-Policy: {'a' * 30000}\r\n{_HELLO}", 200),
    "/cookies": ("\r\n" + f"Set-Cookie: c={'b' * 2000}\r\n" * 10 + _HELLO, 200),
    "/many-headers": ("\r\n" + "X-Field: v\r\n" * 250 + _HELLO, 200),
    "/line-feeds": ("\nContent-Type: text/plain\n\nhello", 200),
    "/folded": (f"\r\nX-A: a\r\n Content-Length: 1\r\n{_HELLO}", 200),
    "/chunks": ("\r\nX-A: a\r\ntransfer-encoding: Chunked\r\n\r\n2\r\nhe\r\n3\r\nllo\r\n0\r\n\r\n", 200),
    "/too-long-header": (f"\r\nX-A: {'a' * 40000}\r\n{_HELLO}", -5),
    "/too-many-headers": ("\r\n" + "X-Field: v\r\n" * 300 + _HELLO, -5),
    "/two-lengths": (f"\r\nContent-Length: 4\r\n{_HELLO}", -5),
    "/cut-head": ("\r\nX-A: a", -5),
    "/cut-body": (f"\r\n{_HELLO[:-1]}", -5),
    "/reset": ("\r\n\r\nhello", -5),
}
"""By path: a response as it is sent after "HTTP/1.1 200 OK", and the result of the call."""
_RESET_AFTER_S = 0.1  # so that the client has read the body
HUGE = "".join(f"{number}," for number in range(9000))
"""The body of /huge, which exceeds every buffer of a board."""
_RESPONSES = {
    **{path: f"200 OK{form}" for path, (form, _) in FORMS.items()},
    "/": f"200 OK\r\n{_HELLO}",
    "/moved": "302 Found\r\nLocation: /\r\nContent-Length: 0\r\n\r\n",
    "/large": f"200 OK\r\nContent-Length: 9000\r\n\r\n{'x' * 9000}",
    "/headers": f"201 So Fine\r\nX-Room: hall\r\nX-Long: {'a' * 9000}\r\nETag: 1\r\n{_HELLO}",
    "/huge": f"200 OK\r\nContent-Length: {len(HUGE)}\r\n\r\n{HUGE}",
    "/unframed": f"200 OK\r\n\r\n{HUGE}",
    "/stalled": f"200 OK\r\n{_HELLO[:-1]}",
}


def own_address(s: Session) -> str:
    """The IPv4 address at which the control plane reaches this computer."""
    url = urlsplit(s.side.access.server)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        probe.connect((url.hostname, url.port or 443))  # sends nothing
        return str(probe.getsockname()[0])


class Server:
    """It responds with "hello", except for the paths of _RESPONSES. `requests` has each body without chunk marks."""

    def __init__(self) -> None:
        self.requests: list[bytes] = []
        self.port = 0
        self.url = ""

    async def respond(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with closing(writer), suppress(OSError, asyncio.IncompleteReadError, asyncio.LimitOverrunError):
            first = await reader.readexactly(1)
            if not first.isalpha():  # a TLS handshake
                writer.write(b"HTTP/1.1 400 Bad Request\r\n\r\n")
                await reader.read()
                return
            head = first + await reader.readuntil(b"\r\n\r\n")
            self.requests.append(head + await _body(head.lower(), reader))
            path = head.split(b" ")[1].decode()
            writer.write(f"HTTP/1.1 {_RESPONSES.get(path, _RESPONSES['/'])}".encode())
            await writer.drain()
            if path == "/stalled":
                await reader.read()
            if path == "/reset":
                await asyncio.sleep(_RESET_AFTER_S)
                writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, NO_LINGER)
                writer.transport.abort()


async def _body(head: bytes, reader: asyncio.StreamReader) -> bytes:
    if b"transfer-encoding: chunked" not in head:
        length = head.partition(b"content-length:")[2].partition(b"\r")[0]
        return await reader.readexactly(int(length or 0))
    body = b""
    while size := int(await reader.readuntil(b"\r\n"), 16):
        body += (await reader.readexactly(size + 2))[:size]
    await reader.readexactly(2)
    return body


async def serve(s: Session, pair: tuple[str, str] | None = None) -> Server:
    """Serves until the scenario ends, with TLS if `pair` is a certificate and its key."""
    server, context, address = Server(), None, own_address(s)
    if pair:
        file = Path(s.folder, "server.pem")
        file.write_text("".join(pair), encoding="ascii")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(file)
    listening = await asyncio.start_server(server.respond, address, 0, ssl=context)
    s.cleanup.callback(listening.close)
    server.port = listening.sockets[0].getsockname()[1]
    server.url = f"{'https' if pair else 'http'}://{address}:{server.port}"
    return server
