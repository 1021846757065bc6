"""A node's Ingress listener and NodePorts, from this computer."""

import asyncio
from typing import Any

from kube32.conformance import agent, containers, listeners, pods
from kube32.conformance.agent import Script
from kube32.conformance.errors import Skipped
from kube32.conformance.listeners import NO_RESPONSE, Listener
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.contract import NAMES
from kube32.model.objects import Obj

_BROWSER = "Accept-Language: en\r\n"
_COMMAND = b'{"action":"absent"}'


async def _backend(s: Session, name: str, status: int = 200, **options: Any) -> agent.Agent:
    """An agent that responds with this status, and its Service."""
    pod = await agent.start(s, name, **options)
    await pod.run(("store", agent.STATUS, status))
    await s.create("Service", name, spec={"selector": {"app": name}, "ports": [{"name": "http", "port": 80}]})
    return pod


def _to(service: str, port: int | str = 80) -> Obj:
    return {"service": {"name": service, "port": {"number" if isinstance(port, int) else "name": port}}}


def _rule(host: str, *paths: tuple[str, str, Obj]) -> Obj:
    rows = [{"path": path, "pathType": kind, "backend": backend} for path, kind, backend in paths]
    return {"host": host, "http": {"paths": rows}}


async def _expose(s: Session, *services: str) -> None:
    """Gives each Service the host SERVICE.NAMESPACE."""
    rules = [_rule(f"{name}.{s.namespace}", ("/", "Prefix", _to(name))) for name in services]
    await s.create("Ingress", "hosts", spec={"rules": rules})


@scenario("Ingress", "Service", on_node=True, pods=3, disruptive=True, may_skip=True)
async def rules(s: Session) -> None:
    """The most specific host wins, then the longest path. It is disruptive because it sets a default backend."""
    node, domain = await listeners.ingress(s), s.namespace
    if (await s.call("GET", "/apis/networking.k8s.io/v1/ingresses"))["items"]:
        raise Skipped(f"the {s.side.label} cluster has Ingresses of its own")
    for name, status in (("a", 201), ("b", 202), ("c", 203)):
        await _backend(s, name, status)
    web, deep = f"web.{domain}", f"deep.web.{domain}"
    paths = (
        ("/app/", "Prefix", _to("a")),
        ("/app/v2", "Prefix", _to("b", "http")),
        ("/app/v2", "Exact", _to("c")),
    )
    broken = (
        ("/port", "Prefix", _to("a", 81)),
        ("/name", "Prefix", _to("a", "other")),
        ("/none", "Prefix", _to("x")),
    )
    spec = {
        "rules": [_rule(f"*.{domain}", ("/app/v1/long", "Prefix", _to("c"))), _rule(web, *paths, *broken)]
    }
    await s.create("Ingress", "web", spec=spec)
    await node.until(203, "/app/v2", web)

    async def expect(*rows: tuple[str, str, int]) -> None:
        for host, target, code in rows:
            response = await node.ask(target, host)
            s.expect(f"HTTP status of {host}{target}", response.code, code)
            if code >= 400:
                s.observe_response(f"{host}{target}", code, response)
            if code == response.code == 404:
                s.expect("its message", response.body["message"], f"no Ingress rule matches {host}{target}")

    await expect(
        *((web, target, 201) for target in ("/app", "/app/", "/app/v22", "/app?x", "/app/v1/long")),
        *((web, target, 202) for target in ("/app/v2/", "/app/v2/a")),
        (f"{web.upper()}:8080", "/app/v2?x", 203),
        (f"other.{domain}", "/app/v1/long", 203),
        *((web, target, 404) for target in ("/", "/apple")),
        *((host, "/app/v1/long", 404) for host in (domain, f".{domain}", deep, "[::1]:80")),
        # A Service's name opens nothing, also to a client on the node's own computer.
        *((f"a.{domain}.svc{rest}", "/", 404) for rest in ("", ":80", ".cluster.local:8080")),
        *((web, target, 503) for target in ("/port", "/name", "/none")),
    )
    await s.patch("Ingress", "web", spec={"defaultBackend": _to("b")})
    await node.until(202, "/", deep)
    await expect((web, "/apple", 202), (web, "/app", 201), (f"a.{domain}.svc", "/", 202))


@scenario("Ingress", "Service", on_node=True, nodes=2, pods=2, may_skip=True)
async def requests(s: Session) -> None:
    """A pod gets the same request on the listener's node and on another, or none if the request is invalid."""
    node = await listeners.ingress(s)
    for name, place in zip(("near", "far"), s.nodes, strict=False):
        await _backend(s, name, nodeName=place)
    await _expose(s, "near", "far")
    headers = (
        "Cookie: a=1\r\ncookie: b=2\r\nX-Forwarded-For: 192.0.2.1\r\n"
        "X-Request-Id: 7\r\nConnection: X-Request-Id\r\nX-Other: 1\r\n"
    )
    cookies = [("k32_resp_header", "Set-Cookie", value) for value in ("a=1", "b=2, 3")]
    most = s.side.schedulable[0].limits.pod_request_body_bytes
    for name in ("near", "far"):
        host = f"{name}.{s.namespace}"
        await node.until(200, "/", host)
        for target in ("/x?", "//a//", "/a%2Fb?c=%20&d=../", "/..a/.b", "/%zz"):
            s.expect(
                f"{target} at {name}",
                (await node.ask(target, host)).data.split(b"\n")[0],
                f"GET {target}".encode(),
            )
        for target in ("/a/../b", "/%2e%2e/b", "/a/./b", "/a%00b", "/a%2F..%2Fb", "/a%5C..", "/%ff"):
            s.observe_response(f"{target} at {name}", 400, await node.ask(target, host))
        chunked = f"{headers}Transfer-Encoding: chunked\r\n"
        for framing, body in ((headers, b"body"), (chunked, b"2\r\nbo\r\n2\r\ndy\r\n0\r\n\r\n")):
            _, cookie, forwarded, *rest = (await node.ask("/", host, "POST", framing, body)).data.split(b"\n")
            s.expect(
                f"request at {name}",
                [cookie, forwarded[:28], *rest],
                [b"Cookie: a=1, b=2", b"X-Forwarded-For: 192.0.2.1, ", b"", b"body"],
            )
        script = Script(
            *cookies,
            ("k32_resp_header", "X-Kube32-Frozen", "1"),
            ("k32_resp_begin", 200, "a/b"),
            *[("k32_resp_write", 4096, 4096)] * 5,
        )
        response = await node.ask("/", host, "POST", body=bytes(script))
        shown = [
            row
            for row in response.headers.items()
            if row[0].lower().startswith(("set-", "x-", "content-type"))
        ]
        s.expect(
            f"headers from {name}",
            sorted(shown),
            [("Content-Type", "a/b"), ("Set-Cookie", "a=1"), ("Set-Cookie", "b=2, 3")],
        )
        s.expect(f"streamed body from {name}", response.data == bytes(5 * 4096))
        s.expect(f"HEAD at {name}", (await node.ask("/", host, "HEAD")).code, 200)
    s.observe_response(
        "announced body that is too large",
        413,
        await node.ask("/", host, "POST", f"Content-Length: {most + 1}\r\n"),
    )
    body = b"%x\r\n" % (most + 1) + bytes(most + 1)
    s.observe_response(
        "chunked body that is too large",
        413,
        await node.ask("/", host, "POST", "Transfer-Encoding: chunked\r\n", body),
    )
    s.observe_response("target that is no path", 400, await node.ask("*", host, "OPTIONS"))
    async with node.sending(
        node.request("/log", f"near.{s.namespace}", "POST", "Content-Length: 9\r\n") + b"half"
    ):
        await node.ask("/", host)
    await node.ask("/", f"near.{s.namespace}")
    s.expect(
        "a request without its whole body is not delivered", await containers.log(s, "near"), ["started"]
    )


@scenario("Ingress", "Service", on_node=True, pods=1, may_skip=True)
async def held_requests(s: Session) -> None:
    """Requests wait for a frozen pod, unless their client leaves or their Service is deleted."""
    node, host = await listeners.ingress(s), f"web.{s.namespace}"
    await _backend(s, "web")
    await _expose(s, "web")
    await node.until(200, "/", host)

    async def waiting(count: int) -> None:
        path = s.path("Node", s.nodes[0], "proxy/stats")
        await s.until(
            f"{count} waiting requests",
            lambda: s.call("GET", path),
            lambda got: got["requests"]["waiting"] == count,
        )

    async def hold(target: str) -> "asyncio.Future[Any]":
        held = asyncio.ensure_future(node.ask(target, host))
        s.cleanup.callback(held.cancel)
        await waiting(1)
        return held

    freeze = pods.kubelet_path(s, "checkpoint", "web") + "?leave=frozen"
    await s.call("POST", freeze)
    (await hold("/log-abandoned")).cancel()
    await waiting(0)
    held = await hold("/log-held")
    await s.call("POST", pods.kubelet_path(s, "thaw", "web"))
    s.expect("HTTP status after the thaw", (await held).code, 200)
    s.expect(
        "delivered requests",
        [one for one in await containers.log(s, "web") if "/log" in one],
        ["GET /log-held"],
    )
    await s.call("POST", freeze)
    held = await hold("/")
    await s.delete("Service", "web")
    s.observe_response("after the Service's deletion", 503, await held)


@scenario("Service", on_node=True, nodes=2, pods=2, may_skip=True)
async def node_ports(s: Session) -> None:
    """Pods take turns, unless the Service has session affinity. The port closes with the Service."""
    host = (await listeners.ingress(s)).host
    for name, place, status in (("a", s.nodes[0], 201), ("b", s.nodes[1], 202)):
        await (await agent.start(s, name, nodeName=place)).run(("store", agent.STATUS, status))
    spec = {"type": "NodePort", "selector": {"conformance": s.namespace}, "ports": [{"port": 80}]}
    port = Listener(s, host, (await s.create("Service", "web", spec=spec))["spec"]["ports"][0]["nodePort"])

    async def statuses() -> list[int]:
        return [(await port.ask()).code for _ in range(4)]

    await s.until("the pods to take turns", statuses, lambda found: found in ([201, 202] * 2, [202, 201] * 2))
    await s.patch("Service", "web", spec={"sessionAffinity": "ClientIP"})
    await s.until("one pod to get all requests", statuses, lambda found: found in ([201] * 4, [202] * 4))
    await s.patch("Service", "web", spec={"selector": {"app": "absent"}})
    refusal = await port.until(503)
    s.observe_response("without pods", 503, refusal)
    s.expect(
        "its body",
        refusal.body,
        {"error": "unavailable", "message": 'no endpoints available for service "web"'},
    )
    invalid = await port.ask("/a/%2e%2e/b")
    message = 'the path contains an invalid segment, such as ".."'
    s.expect(
        "invalid path", (invalid.code, invalid.body), (400, {"error": "bad_request", "message": message})
    )
    s.expect("too large body", (await port.ask("/", "", "POST", "Content-Length: 1100000\r\n")).code, 413)
    await s.delete("Service", "web")
    await s.until("the port to close", port.ask, lambda response: response is NO_RESPONSE)


@scenario("Device", "Ingress", on_node=True, pods=1, may_skip=True)
async def cross_site_commands(s: Session) -> None:
    """A web page of another site can send a GET to a Device, but not operate it."""
    chip = s.namespace  # its name is also a path, which no other Ingress may have
    node, host = await listeners.ingress(s), f"{chip}.{s.namespace}"
    await s.create(
        "Device", chip, spec={"driver": "chip-temp", "nodeSelector": {"kubernetes.io/hostname": s.nodes[0]}}
    )
    await _backend(s, "web")
    await _expose(s, chip, "web")
    await node.until(200, "/", host)
    foreign = "Origin: http://other.example\r\n"
    for method, headers, is_refused in (
        ("POST", foreign, True),
        ("POST", "Sec-Fetch-Site: same-site\r\n", True),
        ("POST", f"{foreign}Sec-Fetch-Site: same-origin\r\n", False),
        ("POST", "Sec-Fetch-Site: none\r\n", False),
        ("POST", f"Origin: https://{host}\r\n", False),
        ("POST", "", False),
        ("GET", foreign, False),
    ):
        response = await node.ask("/", host, method, headers, _COMMAND * (method == "POST"))
        s.expect(f"{method} with {headers!r} is refused", response.code == 403, is_refused)
        s.observe(f"{method} with {headers!r}", response.body if is_refused else response.code)
    s.expect("another Service", (await node.ask("/", f"web.{s.namespace}", "POST", foreign)).code, 200)
    await _rebound_commands(s, node, chip)


async def _rebound_commands(s: Session, node: Listener, chip: str) -> None:
    """Through DNS rebinding, a page reaches a NodePort, or a rule for any host, under the name of its own site."""
    path = f"/{chip}"
    await s.create("Ingress", "any-host", spec={"rules": [_rule("", (path, "Prefix", _to(chip)))]})
    selector = (await s.get("Service", chip))["spec"]["selector"]
    spec = {"type": "NodePort", "selector": selector, "ports": [{"port": 80}]}
    service = await s.create("Service", "chip-port", spec=spec)
    node_port = Listener(s, node.host, service["spec"]["ports"][0]["nodePort"])
    for label, listener in (("Ingress", node), ("NodePort", node_port)):
        await listener.until(200, path, "other.example")
        for host, is_refused in (
            ("other.example:8080", True),
            ("devkit.local.example", True),
            ("10.0.0.1.example", True),
            ("1.0.0.10.in-addr.arpa", True),
            ("Devkit.LOCAL:8080", False),
            ("devkit.home.arpa", False),
            ("devkit", False),
            ("10.0.0.1:8080", False),
            ("[::ffff:10.0.0.1]:8080", False),
        ):
            response = await listener.ask(path, host, "POST", f"Origin: http://{host}\r\n", _COMMAND)
            s.expect(f"{label}: a page at {host} is refused", response.code == 403, is_refused)
            s.observe(f"{label}: a page at {host}", response.body if is_refused else response.code)
            response = await listener.ask(path, host, "GET", _BROWSER)
            s.expect(f"{label}: a read at {host} is refused", response.code == 403, is_refused)
        response = await listener.ask(path, "other.example", "POST", "", _COMMAND)
        s.expect(f"{label}: a script is refused", response.code == 403, False)


@scenario("Ingress", "Service", on_node=True, pods=1, may_skip=True)
async def rebound_page(s: Session) -> None:
    """A browser reaches a project's page at a public host name only through a rule that names it."""
    node, labels = await listeners.ingress(s), {NAMES.label_component: NAMES.component_page}
    await _backend(s, "web")
    await s.patch("Pod", "web", metadata={"labels": labels})
    service = await s.create(
        "Service", "page", spec={"type": "NodePort", "selector": labels, "ports": [{"port": 80}]}
    )
    node_port = Listener(s, node.host, service["spec"]["ports"][0]["nodePort"])
    await _expose(s, "page")
    await node_port.until(200, "/", "other.example")
    await node.until(200, "/", f"page.{s.namespace}")
    for label, listener, host, method, headers, code in (
        ("a read", node_port, "other.example", "GET", _BROWSER, 403),
        ("a login", node_port, "other.example", "POST", "Origin: http://other.example\r\n", 403),
        ("a local name", node_port, "devkit.local", "GET", _BROWSER, 200),
        ("behind a proxy", node_port, "10.0.0.1", "POST", "Origin: http://home.example\r\n", 200),
        ("behind TLS", node_port, "home.example", "GET", f"{_BROWSER}Sec-Fetch-Site: none\r\n", 200),
        ("a named host", node, f"page.{s.namespace}", "GET", _BROWSER, 200),
    ):
        s.expect(label, (await listener.ask("/", host, method, headers)).code, code)


async def _node_port(s: Session, selector: Obj, annotations: Obj) -> Listener:
    """The NodePort of a new Service with the name `open`."""
    node = await listeners.ingress(s)
    spec = {"type": "NodePort", "selector": selector, "ports": [{"port": 80}]}
    service = await s.create("Service", "open", spec=spec, metadata={"annotations": annotations})
    node_port = Listener(s, node.host, service["spec"]["ports"][0]["nodePort"])
    await node_port.until(200)
    return node_port


@scenario("Service", on_node=True, pods=1, may_skip=True)
async def allowed_origins(s: Session) -> None:
    """Only a program's own pages, the listed origins and the browser's user can send it a request."""
    await _backend(s, "web")
    port = await _node_port(s, {"app": "web"}, {NAMES.ann_allowed_origins: "self, https://panel.example"})
    browser = f"{_BROWSER}User-Agent: Mozilla/5.0\r\n"
    visitor = f"{browser}Cookie: a=b; {NAMES.visit_cookie}\r\n"
    for label, method, target, headers, code in (
        ("curl", "POST", "/on", "", 200),
        ("an app that names a language", "GET", "/on", f"{_BROWSER}User-Agent: Shortcuts\r\n", 200),
        ("its own form", "POST", "/on", f"{browser}Origin: http://shed.local:81\r\n", 200),
        ("its own link", "GET", "/on", f"{browser}Referer: http://shed.local:81/a/b\r\n", 200),
        ("another site's form", "POST", "/", f"{browser}Origin: http://other.example\r\n", 403),
        ("another port's form", "POST", "/on", f"{visitor}Origin: http://shed.local\r\n", 403),
        ("a sandboxed form", "POST", "/on", f"{browser}Origin: null\r\n", 403),
        ("a preflight", "OPTIONS", "/on", f"{browser}Origin: http://other.example\r\n", 403),
        ("an image", "GET", "/on", f"{visitor}Referer: http://other.example/shed.local:81\r\n", 403),
        ("a query", "GET", "/?led=on", f"{browser}Referer: http://other.example/\r\n", 403),
        ("a link to the front page", "GET", "/", f"{browser}Referer: http://other.example/\r\n", 200),
        ("a link without a referrer", "GET", "/on", browser, 403),
        ("a bookmark", "GET", "/on", visitor, 200),
        ("another site over TLS", "POST", "/on", f"{browser}Sec-Fetch-Site: cross-site\r\n", 403),
        ("an image over TLS", "GET", "/on", f"{visitor}Sec-Fetch-Site: same-site\r\n", 403),
        ("a bookmark over TLS", "GET", "/on", f"{browser}Sec-Fetch-Site: none\r\n", 200),
        (
            "a listed origin",
            "POST",
            "/on",
            "Origin: https://panel.example\r\nSec-Fetch-Site: cross-site\r\n",
            200,
        ),
        ("a listed origin's link", "GET", "/on", f"{browser}Referer: https://panel.example/a\r\n", 200),
        ("a longer origin", "POST", "/on", "Origin: https://panel.example.net\r\n", 403),
    ):
        response = await port.ask(target, "shed.local:81", method, headers)
        s.expect(label, response.code, code)
        if code == 403:
            names = ("Content-Type", "Set-Cookie", "X-Frame-Options")
            s.observe(label, [str(response.body), *map(response.headers.get, names)])
    s.expect("a public host name", (await port.ask("/", "other.example", "GET", browser)).code, 403)
    await s.patch("Service", "open", metadata={"annotations": {NAMES.ann_allowed_origins: "*"}})
    await port.until(200, "/on", method="POST", headers="Origin: http://other.example\r\n")


@scenario("Service", on_node=True, pods=1, may_skip=True)
async def allowed_hosts(s: Session) -> None:
    """A browser reaches a page under each public host name that its Service lists."""
    labels = {NAMES.label_component: NAMES.component_page}
    await _backend(s, "web")
    await s.patch("Pod", "web", metadata={"labels": labels})
    port = await _node_port(s, labels, {NAMES.ann_allowed_hosts: "shed.fritz.box, shed.tail1.ts.net"})
    for host, code in (
        ("shed.fritz.box:30080", 200),
        ("Shed.Tail1.TS.net", 200),
        ("fritz.box", 403),
        ("shed.fritz.box.example", 403),
    ):
        s.expect(host, (await port.ask("/", host, "GET", _BROWSER)).code, code)
    await s.patch("Service", "open", metadata={"annotations": {NAMES.ann_allowed_hosts: "*"}})
    await port.until(200, "/", "other.example", headers=_BROWSER)
