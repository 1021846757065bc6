"""A pod that accepts its HTTP requests as connections. See data/socket-server.wat."""

import asyncio

from kube32.conformance import containers, listeners, pods
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios.ingress import _expose
from kube32.conformance.session import OCTETS, Response, Session
from kube32.contract import NAMES

_HTML, _TEXT = "text/html", "text/plain"
_OK = "HTTP/1.1 200 OK\r\n"
_CHUNKED = f"{_OK}Transfer-Encoding: Chunked\r\n\r\n"
# What the pod writes before it closes, and the status, type and body that the client gets.
_CLOSED = {
    f"HTTP/1.0 404 Not Found\r\nContent-type: {_TEXT}\r\n\r\nnone": (404, _TEXT, b"none"),
    f"HTTP/1.1 200 OK\nContent-Type: {_TEXT}\nConnection: close\n\nhello": (200, _TEXT, b"hello"),
    f"\n  HTTP/1.1 201\n  Content-Type:{_TEXT} \n no colon\n  \n<p>": (201, _TEXT, b"<p>"),
    "<html>no head</html>\n": (200, _HTML, b"<html>no head</html>\n"),
    "HT": (200, _HTML, b"HT"),
    f"HTTP/1.1 403 Forbidden\r\nContent-Type: {_TEXT}": (403, _TEXT, b""),
    f"HTTP/1.1 100 Continue\r\n\r\n{_OK}\r\nlater": (200, _HTML, b"later"),
    f"{_OK}Content-Length: 9\r\n\r\nshort": (200, _HTML, b"short"),
    f"{_CHUNKED}5\r\ncut": (200, _HTML, b"cut"),
}
# The same for responses that are complete without a close.
_FRAMED = {
    f"{_OK}content-length: 2\r\n\r\nhello": (200, _HTML, b"he"),
    f"{_OK}Content-Length: 0\r\n\r\n": (200, _HTML, b""),
    f"{_CHUNKED}2;a=b\r\nhe\r\nA\n0123456789\n0\r\n\r\nmore": (200, _HTML, b"he0123456789"),
}
_INVALID = (
    "",
    "HTTP/1.1 OK\r\n\r\n",
    "HTTP/1.1 101 Switching\r\n\r\n",
    "HTTP/1.1 600 X\r\n\r\n",
    f"{_OK}A: {'b' * 600}",
    *(f"{_CHUNKED}{size}\r\n" for size in ("x", ";a", "100000000")),
)


async def _start(s: Session, **fields: object) -> None:
    """Its regular ticks are so rare that only early ones serve a request."""
    annotations = {NAMES.ann_http_socket: "80", NAMES.ann_tick_interval: "3600s"}
    container = {"securityContext": {"capabilities": {"add": ["SOCKETS"]}}, **fields}
    await pods.run_pod(s, "server", annotations, module="socket-server", container=container)


async def _ask(s: Session, method: str, body: str | None = None, target: str = "/") -> Response:
    path = s.path("Pod", "server", f"proxy{target}")
    return await (s.send(method, path) if body is None else s.send(method, path, body.encode(), OCTETS))


def _begin(s: Session, method: str) -> "asyncio.Task[Response]":
    task = asyncio.create_task(_ask(s, method))
    s.cleanup.callback(task.cancel)
    return task


@scenario(on_node=True, pods=1)
async def responses(s: Session) -> None:
    """The node reads what tutorials and small frameworks write."""
    await _start(s)
    lines = (await _ask(s, "GET", target="/a%20b?c=1")).data.decode().split("\r\n")
    s.expect("start of the request", lines[:2], ["GET /a%20b?c=1 HTTP/1.1", "Host: localhost"])
    s.expect("end of the request", lines[-3:], ["Connection: close", "", ""])
    s.expect("credentials in the request", [line for line in lines if "authorization" in line.lower()], [])
    for method, forms in (("POST", _CLOSED), ("PUT", _FRAMED)):
        for written, expected in forms.items():
            got = await _ask(s, method, written)
            s.expect(f"response {written!r}", (got.code, got.headers.get("Content-Type"), got.data), expected)
    s.expect("response without a body", (await _ask(s, "PUT", "HTTP/1.1 204 No Content\n\n")).code, 204)
    for written in _INVALID:
        s.observe_response(f"invalid response {written!r:.40}", 502, await _ask(s, "POST", written))
    marked = await _ask(s, "POST", f"{_OK}X-Own: 1\r\n{NAMES.header_frozen}: forged\r\n\r\n")
    s.expect("headers", (marked.headers.get("X-Own"), marked.headers.get(NAMES.header_frozen)), ("1", None))
    piece = "".join(f"{number:04}," for number in range(300))
    s.expect("a long response is whole", (await _ask(s, "PATCH", piece)).data == piece.encode() * 400)
    s.expect("a large request", (await _ask(s, "POST", "x" * 16385)).code, 413)
    s.expect("a trap after the accept", (await _ask(s, "GET", target="/trap")).code, 502)


@scenario("Ingress", "Service", on_node=True, pods=1, may_skip=True)
async def clients(s: Session) -> None:
    """Probes and the node's own listener reach the socket. A client that leaves does not block the next."""
    node, host = await listeners.ingress(s), f"server.{s.namespace}"
    probe = {"httpGet": {"port": 80}, "periodSeconds": 1, "failureThreshold": 60}
    await _start(s, startupProbe=probe)
    await s.create("Service", "server", spec={"selector": {"app": "server"}, "ports": [{"port": 80}]})
    await _expose(s, "server")
    await node.until(200, "/", host)
    echoed = await node.ask("/", host, headers="X-Other: 1\r\ncookie: a=1\r\nCookie: b=2\r\n")
    s.expect("a repeated header", b"\r\nCookie: a=1, b=2\r\n" in echoed.data)
    names = [line.partition(":")[0] for line in echoed.data.decode().split("\r\n")[1:-2]]
    s.expect("headers of the request", names, ["Host", "Cookie", "X-Forwarded-For", "Connection"])
    piece = b"".join(b"%04d," % number for number in range(700))
    async with node.sending(node.request("/", host, "PATCH", body=piece)) as reader:
        await asyncio.wait_for(reader.readuntil(b"0699,"), s.settings.timeout_s)
    s.expect("a long response is whole", (await node.ask("/", host, "PATCH", body=piece)).data == piece * 400)
    async with node.sending(node.request("/", host, "PUT", body=f"{_OK}\r\nfirst part".encode())) as reader:
        await asyncio.wait_for(reader.readuntil(b"first part"), s.settings.timeout_s)


@scenario(on_node=True, pods=1)
async def freeze(s: Session) -> None:
    """A freeze waits for the request that the pod has accepted, and sends the others back to the proxy."""
    await _start(s)
    accepted = _begin(s, "DELETE")
    await containers.logged(s, "server", "accepted")
    queued = _begin(s, "GET")
    await containers.logged(s, "server", "queued")
    await pods.snapshot(s, "server", query="?leave=frozen&timeoutMs=60000")
    s.expect("the accepted request", (await accepted).data[:8], b"DELETE /")
    await s.call("POST", pods.kubelet_path(s, "thaw", "server"))
    s.expect("the queued request", (await queued).data[:5], b"GET /")


@scenario(on_node=True, pods=1)
async def stop(s: Session) -> None:
    """So does a deletion, within its grace period."""
    await _start(s)
    accepted = _begin(s, "DELETE")
    await containers.logged(s, "server", "accepted")
    queued = _begin(s, "GET")
    await containers.logged(s, "server", "queued")
    await s.call("DELETE", s.path("Pod", "server") + "?gracePeriodSeconds=60")
    s.expect("the accepted request", (await accepted).data[:8], b"DELETE /")
    s.expect("the queued request is refused", (await queued).code in (404, 503))
    await s.gone("Pod", "server")

    await _start(s)
    unanswered = _begin(s, "DELETE")
    await containers.logged(s, "server", "accepted")
    await s.call("DELETE", s.path("Pod", "server") + "?gracePeriodSeconds=1")
    s.expect("a request that outlasts the grace period", (await unanswered).code, 502)


@scenario("Checkpoint", nodes=2, pods=1)
async def migration(s: Session) -> None:
    await _start(s)
    for number, node in enumerate((s.nodes[1], s.nodes[0])):
        move = asyncio.create_task(pods.move(s, f"move-{number}", "server", node))
        s.cleanup.callback(move.cancel)
        while not move.done():
            s.expect("response during a migration", (await _ask(s, "POST", "hello")).data, b"hello")
        await move
        s.expect("response afterwards", (await _ask(s, "POST", "hello")).data, b"hello")
