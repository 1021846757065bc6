"""An HTTPS server that records HTTP exchanges with a release, or plays that release's part in them."""

import http.client
import ssl
from base64 import b64encode
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

import yaml

from kube32.api.identity import pki
from kube32.contract import LIMITS
from tests.conftest import own_port
from tests.patience import PATIENCE_S


@dataclass
class Request:
    method: str
    target: str
    headers: dict[str, str]
    body: bytes

    @property
    def is_watch(self):
        return "watch=" in self.target

    def send(self, host, port, context):
        """Returns the status and the body. A watch has no end, so only its first event is read."""
        connection = http.client.HTTPSConnection(host, port, context=context, timeout=PATIENCE_S)
        headers = {name: value for name, value in self.headers.items() if name.lower() != "content-length"}
        with closing(connection):
            connection.request(self.method, self.target, self.body or None, headers)
            response = connection.getresponse()
            return response.status, response.readline() if self.is_watch else response.read()


@contextmanager
def serving(port, identity, respond):
    """`identity` is a file with a key and its certificates. `respond` returns the status and JSON for a Request."""

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def handle(self):
            with suppress(ConnectionError):  # a node that reboots, or a command that is killed
                super().handle()

        def do_GET(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            status, response = respond(Request(self.command, self.path, dict(self.headers), body))
            self.send_response(status)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(response)))
            self.end_headers()
            self.wfile.write(response)

        do_DELETE = do_PATCH = do_POST = do_PUT = do_GET

        def log_message(self, *_):
            """The tests report the requests that matter."""

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(identity)
    with ThreadingHTTPServer(("127.0.0.1", port), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


@contextmanager
def serving_as_control_plane(folder, respond):
    """Yields a kubeconfig for the server."""
    port, keys = own_port(), folder / "stand-in"
    pki.private_directory(keys)
    authority = pki.Authority.open(keys, LIMITS)
    authority.server_pair(keys, ["127.0.0.1", "kubernetes"])
    cluster = {
        "server": f"https://127.0.0.1:{port}",
        "certificate-authority-data": b64encode(authority.cert_pem.encode()).decode(),
    }
    config = {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "old", "cluster": cluster}],
        "users": [{"name": "old", "user": {"token": "admin"}}],
        "contexts": [{"name": "old", "context": {"cluster": "old", "user": "old"}}],
        "current-context": "old",
    }
    (keys / "kubeconfig").write_text(yaml.safe_dump(config))
    with serving(port, keys / pki.SERVER_FILE, respond):
        yield keys / "kubeconfig"
