"""The control plane's verdicts on the destinations of sockets. The scenario plays the node, and connects to nothing."""

from typing import Any
from urllib.parse import urlencode

from kube32.conformance import credentials, stand_ins
from kube32.conformance.agent import Errors
from kube32.conformance.errors import Skipped
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios.egress import _SETTINGS
from kube32.conformance.session import Response, Session
from kube32.contract import CONSTANTS, NAMES, text
from kube32.model.objects import Obj

# These addresses are reserved for documentation.
_NODE, _OUTSIDE = "198.51.100.7", "203.0.113.9"
_KUBELET_PORT, _INGRESS_PORT, _FREE_PORT = 7001, 7002, 9
_MDNS_PORT = CONSTANTS.mdns_port
_API_ENDPOINTS = "/api/v1/namespaces/default/endpoints/kubernetes"
_EVERYTHING = "*:*, *:*/udp"
_RESERVED = {"error": Errors.PERM, "cause": text.sockets.reserved()}


class _Node:
    """Asks for the reviews of its pod `client`."""

    def __init__(self, s: Session, name: str) -> None:
        self.name = name
        self._s = s

    async def ask(self, pod: str = "client", **query: Any) -> Response:
        query["pod"] = f"{self._s.namespace}/{pod}"
        return await self._s.send("POST", f"{NAMES.path_egress}?{urlencode(query)}")

    async def verdict(self, host: str, port: int, protocol: str = "TCP") -> Any:
        return (await self.ask(host=host, port=port, protocol=protocol)).body

    async def expect(self, expected: Obj, host: str, port: int, protocol: str = "TCP") -> None:
        found = await self.verdict(host, port, protocol)
        self._s.expect(f"verdict on {host}:{port}/{protocol}", found, expected)


def _approval(address: str, port: int) -> Obj:
    return {"address": address, "port": port, "node": False}


async def _create_pod(s: Session, name: str, node: str | None, capability: str = "SOCKETS") -> None:
    container: Obj = {"securityContext": {"capabilities": {"add": [capability]}}}
    metadata = {}
    if capability == "SOCKETS":
        container["resources"] = {"limits": {NAMES.resource_sockets: "1"}}
        metadata = {"annotations": {NAMES.ann_connect: _EVERYTHING}}
    await stand_ins.create_pod(s, name, metadata, container=container, nodeName=node)


async def _node_with_pod(s: Session) -> _Node:
    stand_in = stand_ins.StandIn(s, "a")
    token, _ = await credentials.join_node(s, stand_in.name, await credentials.invite(s))
    await stand_in.register(
        {"annotations": {NAMES.ann_ingress: f"{_NODE}:{_INGRESS_PORT}"}},
        addresses=[{"type": "InternalIP", "address": _NODE}],
    )
    await _create_pod(s, "client", stand_in.name)
    session = await s.cleanup.enter_async_context(credentials.session_as(s, token))
    return _Node(session, stand_in.name)


async def _configure(s: Session, data: Obj) -> None:
    """Only a firmware control plane reads the ConfigMap."""
    if (
        await s.send("POST", _SETTINGS, s._shared_manifest("ConfigMap", "kube32-egress", data=data))
    ).code == 409:
        raise Skipped("the ConfigMap kube-system/kube32-egress is in use")
    s.cleanup.push_async_callback(s.send, "DELETE", f"{_SETTINGS}/kube32-egress")


@scenario(disruptive=True)
async def grants(s: Session) -> None:
    node = await _node_with_pod(s)
    approved, denied = _approval(_OUTSIDE, 53), {"error": Errors.PERM, "cause": text.sockets.not_granted()}
    for connect, tcp, udp in (
        (f"{_OUTSIDE}:53", approved, denied),
        (f",, {_OUTSIDE} :\t53/UDP\n", denied, approved),
        (f"*:53, {_OUTSIDE}:*/udp", approved, approved),
        (f"{_OUTSIDE}:*, *:53/udp", approved, approved),
        ("*:*", approved, denied),
        ("*:*/udp", denied, approved),
        (f"{_OUTSIDE}:5, {_NODE}:53", denied, denied),
        (None, denied, denied),
    ):
        await s.patch("Pod", "client", metadata={"annotations": {NAMES.ann_connect: connect}})
        found = [await node.verdict(_OUTSIDE, 53, protocol) for protocol in ("TCP", "UDP")]
        s.expect(f"verdicts with the grants {connect!r}", found, [tcp, udp])
    await node.expect(denied, "not-resolved.invalid", 53)


@scenario(disruptive=True)
async def refused_requests(s: Session) -> None:
    """A node asks only for its own pods, and each capability covers only its own kind of request."""
    node = await _node_with_pod(s)
    await _create_pod(s, "foreign", None)
    await _create_pod(s, "caller", node.name, "SERVICE_CALL")
    valid: Obj = {"host": _OUTSIDE, "port": 1, "protocol": "TCP"}
    for pod in ("foreign", "caller", "absent"):
        s.observe_response(f"review for the pod {pod}", 403, await node.ask(pod, **valid))
        s.observe_response(f"roots for the pod {pod}", 403, await node.ask(pod, roots="true"))
    s.observe_response("review by a user", 403, await _Node(s, "").ask(**valid))
    s.observe_response("review of an HTTP call", 403, await node.ask(address=_OUTSIDE, port=1))
    s.observe_response("HTTP call", 403, await node.ask(timeout=1, limit=1))
    s.observe_response("HTTP call to no port", 400, await node.ask("caller", address=_OUTSIDE, port=65536))
    for field, values in (
        ("host", ("*", "a b", "a:1", "a/b", "a\0", "ä", "a" * 254)),
        ("port", ("", "*", 0, -1, 65536, "1/udp")),
        ("protocol", ("", "udp", "SCTP")),
    ):
        for value in values:
            query: Obj = {**valid, field: value}
            s.observe_response(f"{field} {value!r:.20}", 400, await node.ask(**query))


@scenario(disruptive=True, may_skip=True)
async def roots(s: Session) -> None:
    node = await _node_with_pod(s)
    await _configure(s, {"ca.crt": "the roots"})
    response = await node.ask(roots="true")
    s.expect("response", (response.code, response.headers["Content-Type"][:10]), (200, "text/plain"))
    if s.side.nodes[0].is_firmware:
        s.expect("roots", response.data, b"the roots")


@scenario(disruptive=True, may_skip=True)
async def reserved(s: Session) -> None:
    """The allow-list opens no port of Kube32, and no address that is not a single host."""
    node = await _node_with_pod(s)
    kubelet = {"kubeletEndpoint": {"Port": _KUBELET_PORT}}
    await stand_ins.StandIn(s, "b").register(daemonEndpoints=kubelet)
    await stand_ins.set_status(s, "client", podIP="10.200.0.1")
    api_port = (await s.call("GET", _API_ENDPOINTS))["subsets"][0]["ports"][0]["port"]
    own_ports = [(api_port, "TCP"), (_KUBELET_PORT, "TCP"), (_INGRESS_PORT, "TCP"), (_MDNS_PORT, "UDP")]
    own_ports += [(CONSTANTS.node_port_min, "TCP"), (CONSTANTS.node_port_max, "TCP")]
    nodes = (_NODE, "127.0.0.1", "127.9.9.9", "0.0.0.0", "0.1.2.3")
    no_hosts = ("255.255.255.255", "198.51.100.255", "224.0.0.251", "10.96.0.1", "10.200.0.1")

    async def expect_refusals() -> None:
        for host in nodes:
            for port, protocol in own_ports:
                await node.expect(_RESERVED, host, port, protocol)
        for host in no_hosts:
            for protocol in ("TCP", "UDP"):
                await node.expect(_RESERVED, host, _FREE_PORT, protocol)

    await expect_refusals()
    for host in (*nodes, "169.254.7.7"):
        s.expect(f"{host} is protected", "guarded" in await node.verdict(host, _FREE_PORT))
    await _configure(s, {"allow": " ".join(f"{host}/32" for host in (*nodes, *no_hosts))})
    await expect_refusals()
    if s.side.nodes[0].is_firmware:
        for port, protocol in ((_FREE_PORT, "TCP"), (_KUBELET_PORT, "UDP"), (_MDNS_PORT, "TCP")):
            await node.expect({"address": _NODE, "port": port, "node": True}, _NODE, port, protocol)
    for host in (_OUTSIDE, "203.0.113.255", "10.200.0.2"):
        await node.expect(_approval(host, _FREE_PORT), host, _FREE_PORT)
    for port, protocol in own_ports:
        await node.expect(_approval(_OUTSIDE, port) | {"kube32Port": True}, _OUTSIDE, port, protocol)


@scenario("NetworkPolicy", disruptive=True)
async def network_policy(s: Session) -> None:
    node = await _node_with_pod(s)
    await s.create("NetworkPolicy", "policy", spec={"policyTypes": ["Egress"]})
    approved, denied = _approval(_OUTSIDE, 53), {"error": Errors.PERM, "cause": text.egress.policy()}
    rules: tuple[tuple[Any, Obj, Obj], ...] = (
        (None, denied, denied),
        ([{}], approved, approved),
        ([{"ports": [{"port": 53}]}], approved, denied),
        ([{"ports": [{"port": 53, "protocol": "UDP"}]}], denied, approved),
        ([{"ports": [{"protocol": "UDP"}]}], denied, approved),
        ([{"ports": [{"port": 54, "protocol": "UDP"}, {"port": 53, "protocol": "SCTP"}]}], denied, denied),
        ([{"to": [{"ipBlock": {"cidr": "203.0.113.0/24"}}]}], approved, approved),
        ([{"to": [{"ipBlock": {"cidr": "0.0.0.0/0", "except": [f"{_OUTSIDE}/32"]}}]}], denied, denied),
        ([{"to": [{"podSelector": {}}]}], denied, denied),
    )
    for rule, tcp, udp in rules:
        await s.patch("NetworkPolicy", "policy", spec={"egress": rule})
        found = [await node.verdict(_OUTSIDE, 53, protocol) for protocol in ("TCP", "UDP")]
        s.expect(f"verdicts with the rules {rule}", found, [tcp, udp])


@scenario(disruptive=True)
async def malformed_calls(s: Session) -> None:
    """Only a firmware control plane reviews and makes the outside calls of nodes."""
    if not s.side.nodes[0].is_firmware:
        return
    node = await _node_with_pod(s)
    await _create_pod(s, "caller", node.name, "SERVICE_CALL")
    queries: tuple[Obj, ...] = (
        {"callee": _OUTSIDE, "port": 0},
        {"callee": "", "timeout": 1, "limit": 1},
        {"head": 0, "skip": 0, "timeout": 1, "limit": 1},
    )
    for query in queries:
        response = await node.ask("caller", **query)
        found = response.code, response.body.get("message")
        s.expect(f"response to {query}", found, (400, text.egress.malformed()))
