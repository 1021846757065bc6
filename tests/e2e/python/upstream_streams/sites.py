"""Servers on loopback that take the place of the public ones which MicroPython's tests name."""

import socket
import socketserver
import ssl
import threading
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass

from kube32.conformance._certificates import authority, server
from tests.conftest import own_port
from tests.patience import PATIENCE_S

HOST = "127.0.0.1"
_PAGE = (
    b"HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: 6\r\nConnection: close\r\n\r\nhello\n"
)
_REFUSAL = b"HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n"


@dataclass(frozen=True)
class Sites:
    """`root` is the CA of the HTTPS server, in PEM; the private one has another.

    The silent port never completes a connection.
    """

    http_port: int
    https_port: int
    private_port: int
    silent_port: int
    root: str


class _Handler(socketserver.BaseRequestHandler):
    def handle(self):
        self.request.settimeout(PATIENCE_S)
        with suppress(OSError):
            if self.server.context:
                with self.server.context.wrap_socket(self.request, server_side=True) as secure:
                    self.respond(secure)
                    secure.unwrap()
            else:
                self.respond(self.request)

    def respond(self, link):
        link.sendall(_PAGE if link.recv(16384).startswith(b"GET ") else _REFUSAL)


@contextmanager
def _web_server(context=None):
    with socketserver.ThreadingTCPServer((HOST, own_port()), _Handler) as listener:
        listener.context, listener.daemon_threads = context, True
        thread = threading.Thread(target=listener.serve_forever)
        thread.start()
        try:
            yield listener.server_address[1]
        finally:
            listener.shutdown()
            thread.join()


@contextmanager
def _silent_server():
    """Linux drops a connection's first packet while the listener's queue is full."""
    with socket.create_server((HOST, own_port()), backlog=0) as listener:
        address = listener.getsockname()
        with socket.create_connection(address):
            yield address[1]


def _context(file, root):
    file.write_text("".join(server(HOST, root).pair(root)))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(file)
    return context


@contextmanager
def serving(folder):
    root = authority("ca.example")
    public = _context(folder / "public.pem", root)
    private = _context(folder / "private.pem", authority("private.example"))
    with ExitStack() as servers:
        wanted = _web_server(), _web_server(public), _web_server(private), _silent_server()
        yield Sites(*map(servers.enter_context, wanted), root.pem)
