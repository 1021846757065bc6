"""The budget for connections from the firmware's control plane to kubelets, with a mock that counts them."""

import json
import select
import threading
from contextlib import ExitStack, closing, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from kube32.contract import CONSTANTS

LIMIT = CONSTANTS.cluster_kubelet_connections
NODES = "abcd"
PODS = "/api/v1/namespaces/default/pods"


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.paths.append(self.path)
        body = b"1\r\nx\r\n" if "follow" in self.path else b"2\r\n{}\r\n0\r\n\r\n"
        self.wfile.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n" + body)

    do_POST = do_PUT = do_GET

    def handle(self):
        with suppress(ConnectionError):
            super().handle()


class Kubelets(ThreadingHTTPServer):
    """Serves all nodes. The response to a path with "follow" never ends."""

    request_queue_size = 32

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.paths, self.sockets = [], []

    def process_request(self, request, address):
        self.sockets.append(request.dup())
        super().process_request(request, address)

    def open_connections(self):
        accepted, closed = list(self.sockets), select.poll()
        for connection in accepted:
            closed.register(connection, select.POLLRDHUP)
        return len(accepted) - len(closed.poll(0))


@pytest.fixture
def kubelets(devkit):
    with Kubelets() as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        status = {
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": server.server_port}},
        }
        for name in NODES:
            devkit.join(name, plain=True)
            devkit.world.json("POST", "/api/v1/nodes", {"metadata": {"name": name}, "status": status})
        yield server
        server.shutdown()
        for connection in server.sockets:
            connection.close()


def test_users_stay_within_the_budget_and_leave_connections_for_the_control_plane(devkit, kubelets):
    spec = {
        "nodeName": "a",
        "tolerations": [{"operator": "Exists"}],
        "containers": [{"name": "c", "image": "wasm://m"}],
    }
    metadata = {"name": "p"}
    devkit.world.json("POST", PODS, {"metadata": metadata, "spec": spec})
    devkit.world.json(
        "PUT", f"{PODS}/p/status", {"metadata": metadata, "spec": spec, "status": {"phase": "Running"}}
    )
    for name in NODES:
        assert devkit.http("GET", f"/api/v1/nodes/{name}/proxy/healthz")[0] == 200
    log, endless = f"{PODS}/p/log?follow=true", "/api/v1/nodes/a/proxy/follow"

    with ExitStack() as stack:

        def get(path):
            connection = stack.enter_context(closing(devkit.connection()))
            connection.request("GET", path, headers={"Authorization": f"Bearer {devkit.access[2]}"})
            return stack.enter_context(connection.getresponse())

        for path, admitted, code in ((log, LIMIT // 2, 429), (endless, LIMIT // 2 - 2, 503)):
            assert [get(path).status for _ in range(admitted)] == [200] * admitted
            refused = get(path)
            assert (refused.status, refused.headers["Retry-After"]) == (code, "1")
            assert "cluster_kubelet_connections" in json.load(refused)["message"]
        assert LIMIT - 2 <= kubelets.open_connections() <= LIMIT
        assert get("/api/v1/nodes/control/proxy/healthz").status == 200

        def delivers_an_event():
            devkit.http("POST", "/apis/kube32.io/v1/namespaces/default/topics/news?pod=p", b"1")
            return any(path.startswith("/events/") for path in kubelets.paths)

        devkit.until("an event reaches the node", delivers_an_event)
    devkit.until(
        "users are served again", lambda: devkit.http("GET", "/api/v1/nodes/b/proxy/healthz")[0] == 200
    )
