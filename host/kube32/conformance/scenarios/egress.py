"""NetworkPolicy, and calls to outside hosts. The only such host is a server that the scenario starts."""

import socket
from typing import Any

from kube32.conformance import agent, containers, outside, workers
from kube32.conformance._conditions import Needs
from kube32.conformance.agent import Agent, Errors, http_call
from kube32.conformance.broker import self_signed
from kube32.conformance.errors import Skipped
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.conformance.side import Side
from kube32.conformance.simulator import SIMULATOR
from kube32.contract import text
from kube32.model.objects import Obj
from kube32.net.hosts import is_loopback

_SETTINGS = "/api/v1/namespaces/kube-system/configmaps"
_WEB = {"podSelector": {"matchLabels": {"app": "web"}}}


def _relayed_nodes(side: Side) -> list[str]:
    """The nodes that have no TLS sessions for pods, so that the control plane makes their outside calls."""
    return [node.name for node in side.schedulable if not node.limits.node_tls_sessions]


_RELAYED = Needs("a node without PSRAM", lambda side: bool(_relayed_nodes(side)))
_SMALL_TABLE = Needs("the route table of a board", lambda side: side.limits.routes_bytes <= 65536)


async def _gives(s: Session, step: str, pod: Agent, result: int) -> None:
    await s.until(
        f"{step} to give {result}", lambda: pod.ask("http://web/"), lambda got: got.result == result
    )


@scenario("NetworkPolicy", "Service", on_node=True, pods=3)
async def service_rules(s: Session) -> None:
    """Rules match a Service's pods and their target port, and apply only to the pods that the policy selects."""
    pod = await agent.start(s, "caller", grants=["SERVICE_CALL"])
    ports = {"ports": [{"name": "http", "containerPort": 8080}]}
    for name, status in (("web", 200), ("spare", 201)):
        await (await agent.start(s, name, ports)).run(("store", agent.STATUS, status))
        await s.patch("Pod", name, metadata={"labels": {"role": "web"}})
    await s.create(
        "Service", "web", spec={"selector": {"role": "web"}, "ports": [{"port": 80, "targetPort": "http"}]}
    )
    for status in (200, 201):
        await _gives(s, "no policy", pod, status)
    await s.create("NetworkPolicy", "policy", spec={"policyTypes": ["Egress"]})
    await _gives(s, "a policy without rules", pod, Errors.PERM)
    s.expect("the API server is exempt", (await pod.ask("http://kubernetes.default/version")).result, 200)
    own = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": s.namespace}}}
    both, denied = {200, 201}, {Errors.PERM}
    rules: tuple[tuple[Obj, set[int]], ...] = (
        ({}, both),
        ({"to": [_WEB]}, {200}),
        ({"to": [{"ipBlock": {"cidr": "192.0.2.0/24"}}]}, denied),
        ({"to": [{"ipBlock": {"cidr": "0.0.0.0/0", "except": ["192.0.2.0/24"]}}]}, both),
        ({"to": [{"ipBlock": {"cidr": "0.0.0.0/0", "except": ["10.128.0.0/9"]}}]}, denied),
        ({"to": [_WEB], "ports": [{"port": "http"}]}, {200}),
        ({"to": [_WEB], "ports": [{"port": 80}]}, denied),
        ({"to": [{"podSelector": {"matchLabels": {"app": "db"}}}]}, denied),
        ({"to": [own]}, both),
        ({"to": [{**_WEB, "namespaceSelector": {"matchLabels": {"team": "other"}}}]}, denied),
        ({"ports": [{"port": 8079, "endPort": 8080}]}, both),
        ({"ports": [{"port": 8081, "endPort": 8090}]}, denied),
        ({"ports": [{"protocol": "TCP"}]}, both),
        ({"ports": [{"protocol": "UDP"}]}, denied),
    )
    for rule, expected in rules:
        await s.patch("NetworkPolicy", "policy", spec={"egress": [rule]})
        found = await pod.run(*[http_call("http://web/", capacity=128)] * 4)
        # A new route table restarts the round robin, so one pod may get all calls.
        s.expect(f"results with the rule {rule}", {one.result for one in found} - expected, set())

    def expression(key: str, operator: str, *values: str) -> Obj:
        return {"matchExpressions": [{"key": key, "operator": operator, "values": values or None}]}

    # The node decides whether it asks at all, from the selector in its route table.
    for selector, is_selected in (
        ({"matchLabels": {"app": "web"}}, False),
        ({"matchLabels": {"app": "caller"}}, True),
        (expression("app", "NotIn", "caller"), False),
        (expression("app", "In", "other", "caller"), True),
        (expression("absent", "Exists"), False),
        (expression("absent", "DoesNotExist"), True),
    ):
        empty = dict.fromkeys(("matchLabels", "matchExpressions"))
        await s.patch("NetworkPolicy", "policy", spec={"podSelector": empty | selector})
        await _await_routes(s, pod)
        result = (await pod.ask("http://web/")).result
        s.expect(f"result with the selector {selector}", result in (denied if is_selected else both))
    await s.patch(
        "NetworkPolicy", "policy", spec={"policyTypes": ["Ingress"], "ingress": [{}], "egress": None}
    )
    await _gives(s, "an ingress policy", pod, 200)


async def _await_routes(s: Session, pod: Agent) -> None:
    """Waits until the pod's node has a route table from after this call."""
    await s.create("Service", "marker", spec={"selector": {"app": pod.name}, "ports": [{"port": 80}]})
    await s.until("the routes", lambda: pod.ask("http://marker/"), lambda got: got.result != Errors.NOENT)
    await s.delete("Service", "marker")
    await s.until("the routes", lambda: pod.ask("http://marker/"), lambda got: got.result == Errors.NOENT)


def _needs_this_computer(s: Session) -> None:
    """A chip in QEMU has its own loopback, and a firewall may stand between a board and this computer."""
    system = s.side.nodes[0].obj["status"]["nodeInfo"]["operatingSystem"]
    is_process = system in ("linux", "darwin", "windows") and not s.side.nodes[0].is_on_usb_link
    if not is_loopback(outside.own_address(s)) or not is_process:
        raise Skipped("needs a control plane that is a process on this computer")


async def _caller_that_may_reach(s: Session, root: str, board: str = "") -> Agent:
    node = await _node_that_may_reach(s, root, board)
    return await agent.start(s, "caller", grants=["SERVICE_CALL"], nodeName=node)


async def _node_that_may_reach(s: Session, root: str, board: str = "") -> str:
    """A board, by default the first, follows a ConfigMap of a firmware control plane. A simulator node has options."""
    board = board or s.nodes[0]
    is_firmware = any(node.is_firmware for node in s.side.schedulable if node.name == board)
    allowed = f"{outside.own_address(s)}/32"
    if s.side.nodes[0].is_firmware and is_firmware:
        settings = s._shared_manifest("ConfigMap", "kube32-egress", data={"allow": allowed, "ca.crt": root})
        if (await s.send("POST", _SETTINGS, settings)).code == 409:
            raise Skipped("the ConfigMap kube-system/kube32-egress is in use")
        s.cleanup.push_async_callback(s.send, "DELETE", f"{_SETTINGS}/kube32-egress")
        return board
    options = ["--ephemeral", "--egress-allow", allowed]
    if root:
        (s.folder / "root.pem").write_text(root, encoding="ascii")
        options += ["--egress-ca", str(s.folder / "root.pem")]
    worker = await workers.join(s, *options, program=SIMULATOR)
    return worker.name


@scenario("NetworkPolicy", on_node=True, pods=1, disruptive=True, may_skip=True)
async def outside_hosts(s: Session) -> None:
    await _call_outside_hosts(s, s.nodes[0])


@scenario("NetworkPolicy", pods=1, disruptive=True, may_skip=True, only_if=_RELAYED)
async def through_the_control_plane(s: Session) -> None:
    """A call that the control plane makes for a board has the same results."""
    await _call_outside_hosts(s, _relayed_nodes(s.side)[0])


async def _call_outside_hosts(s: Session, board: str) -> None:
    _needs_this_computer(s)
    address = outside.own_address(s)
    pairs = [self_signed(name) for name in (address, "other.example", address)]
    plain = await outside.serve(s)
    secure, misnamed, untrusted = [await outside.serve(s, pair) for pair in pairs]
    guarded = await agent.start(s, "guarded", grants=["SERVICE_CALL"], nodeName=board)
    s.expect(
        "call to loopback",
        (await guarded.ask(f"{plain.url}/secret"), plain.requests),
        ((Errors.PERM, 0, b""), []),
    )
    line = f"[kube32] the call to {plain.url.removeprefix('http://')} failed with error -1: the address is loopback"
    s.expect("its cause is logged", (await containers.log(s, "guarded"))[-1][: len(line)], line)
    await s.delete("Pod", "guarded")

    pod = await _caller_that_may_reach(s, pairs[0][0] + pairs[1][0], board)
    for server in (plain, secure):
        headers = "X-Key: 1\r\nHost: other\r\nTransfer-Encoding: chunked\r\nX-Kube32-Pod: a\r\n"
        for body in (b"", b"data"):
            s.expect(
                "response",
                await pod.ask(f"{server.url}/hook?a=%2F#b", "post", headers, body),
                (200, 200, b"hello"),
            )
            head, _, sent = server.requests.pop().partition(b"\r\n\r\n")
            first, *lines = head.decode().split("\r\n")
            expected = {f"Host: {server.url.partition('//')[2]}", "X-Key: 1", f"Content-Length: {len(body)}"}
            s.expect("request", (first, set(lines), sent), ("POST /hook?a=%2F HTTP/1.1", expected, body))
        s.expect(
            "large body",
            await pod.ask(f"{server.url}/large", capacity=4000),
            (Errors.TOOBIG, 200, b"x" * 4000),
        )
    for path, (_, result) in outside.FORMS.items():
        reply = await pod.ask(plain.url + path)
        s.expect(f"response {path}", (reply.result, reply.body), (result, b"hello" if result == 200 else b""))
    s.expect("redirect", (await pod.ask(f"{plain.url}/moved")).result, 302)
    s.expect("stalled body", (await pod.ask(f"{plain.url}/stalled", timeout_ms=200)).result, Errors.TIMEOUT)

    with socket.socket() as closed:
        closed.bind((address, 0))
        port = closed.getsockname()[1]
        causes = {
            untrusted.url: (Errors.CERT, "the certificate is not trusted: "),
            misnamed.url: (Errors.CERT, "the certificate is not trusted: "),
            f"https://{address}:{plain.port}": (Errors.TLS, "the TLS handshake failed"),
            f"https://{address}:{port}": (Errors.CONNREFUSED, "the connection was refused"),
        }
        rows = [(http_call(f"{url}/secret"), result, b"") for url, (result, _) in causes.items()]
        await pod.expect("failed calls", *rows, *rows)
    logged = [
        f"[kube32] the call to {url[8:]} failed with error {n}: {cause}" for url, (n, cause) in causes.items()
    ]
    found = (await containers.log(s, "caller"))[1:]
    s.expect(
        "each cause is logged once",
        [line[: len(start)] for line, start in zip(found, logged, strict=True)],
        logged,
    )
    s.expect("requests that failed verification", untrusted.requests + misnamed.requests, [])

    await s.create("NetworkPolicy", "policy", spec={"policyTypes": ["Egress"]})
    rules: tuple[tuple[Any, int], ...] = (
        (None, Errors.PERM),
        ([{}], 200),
        ([{"to": [{"ipBlock": {"cidr": "127.0.0.0/8"}}]}], 200),
        ([{"to": [{"ipBlock": {"cidr": "0.0.0.0/0", "except": [f"{address}/32"]}}]}], Errors.PERM),
        ([{"to": [{"podSelector": {}}]}], Errors.PERM),
        ([{"ports": [{"port": plain.port - 1, "endPort": plain.port}]}], 200),
        ([{"ports": [{"port": "http"}]}], Errors.PERM),
    )
    for rule, result in rules:
        await s.patch("NetworkPolicy", "policy", spec={"egress": rule})
        plain.requests.clear()
        s.expect(
            f"call with the rules {rule}",
            ((await pod.ask(plain.url)).result, len(plain.requests)),
            (result, result == 200),
        )


@scenario("NetworkPolicy", "Service", on_node=True, pods=2, disruptive=True, only_if=_SMALL_TABLE)
async def oversized_policy(s: Session) -> None:
    """A policy that does not fit in the route table is reported, and is still enforced."""
    pod = await agent.start(s, "caller", grants=["SERVICE_CALL"])
    await agent.start(s, "web")
    await s.create("Service", "web", spec={"selector": {"app": "web"}, "ports": [{"port": 80}]})
    await _gives(s, "no policy", pod, 200)
    values = [f"{number:060}" for number in range(s.side.limits.routes_bytes // 4 // 60)]
    selector = {"matchExpressions": [{"key": "app", "operator": "NotIn", "values": values}]}
    await s.create("NetworkPolicy", "policy", spec={"podSelector": selector, "policyTypes": ["Egress"]})
    message = text.workloads.policy_reduced(limit=s.side.limits.routes_bytes // 4)
    s.expect("the Event", (await s.event("policy", "NotRouted"))["message"], message)
    await _gives(s, "the policy", pod, Errors.PERM)
