"""The egress review of a socket's destination. Nothing here connects or asks a DNS server."""

import json
import socket

import pytest

from kube32.api.status import ApiFailure
from kube32.api.subresources import egress
from kube32.contract import NAMES, text
from kube32.egress.dialer import Dialer
from kube32.net import mock_log
from kube32.proxy.socket_gateway import SocketGateway
from kube32.proxy.table import RouteTable

pytestmark = pytest.mark.tier("medium")


NODE = "198.51.100.7"
OUTSIDE = "203.0.113.9"
NOT_GRANTED = {"error": -1, "cause": text.sockets.not_granted()}


@pytest.fixture
def lookups(monkeypatch):
    asked, real = [], socket.getaddrinfo

    def resolve(host, port, family, *_):
        asked.append(host)
        known = {"db.example": OUTSIDE, "node.example": NODE}
        return real(known.get(host, host), port, family, flags=socket.AI_NUMERICHOST)

    monkeypatch.setattr(socket, "getaddrinfo", resolve)
    return asked


@pytest.fixture
def ask(world, lookups):
    world.node("a", 7000, NODE)
    world.put("Node", "b", metadata={"annotations": {NAMES.ann_ingress: "127.0.0.1:8080"}})
    world.put("Pod", "other", "elsewhere", status={"podIP": "10.200.0.1"})
    world.cluster._api_ports.add(6443)
    token = world.credentials.local_node_credentials("a").token

    async def send(query, connect="*:*,*:*/udp", grant="SOCKETS", node="a"):
        container = {"name": "main", "securityContext": {"capabilities": {"add": [grant]}}}
        world.pod("p", node, annotations={NAMES.ann_connect: connect}, containers=[container])
        response = await world.call(
            egress.handle, "POST", f"{NAMES.path_egress}?pod=default/p&{query}", token
        )
        return response.body if "roots" in query else json.loads(response.body)

    return send


def to(host, port, protocol="TCP"):
    return f"host={host}&port={port}&protocol={protocol}"


@pytest.mark.parametrize("connect", ["db.example:5432", "x, DB.example : 5432,", "*:5432", "db.example:*"])
async def test_a_granted_name_is_resolved_once(ask, lookups, connect):
    assert await ask(to("Db.Example", 5432), connect) == {"address": OUTSIDE, "port": 5432, "node": False}
    assert lookups == ["db.example"]


@pytest.mark.parametrize(
    "connect", ["", "*", "db.example", "db.example:543", "*.example:5432", "*:*/udp", f"{OUTSIDE}:5432"]
)
async def test_a_name_without_a_grant_is_not_resolved(ask, lookups, connect):
    assert await ask(to("db.example", 5432), connect) == NOT_GRANTED
    assert lookups == []


async def test_an_unknown_name(ask):
    assert await ask(to("none.example", 1)) == {"error": -2, "cause": text.egress.unresolved()}


async def test_the_allow_list_opens_nothing_that_is_reserved(ask, world):
    world.cluster.dialer = Dialer(["0.0.0.0/0"])
    nodes = (NODE, "node.example", "127.0.0.1", "127.9.9.9", "0.0.0.0", "0.1.2.3", "2130706433")
    no_hosts = ("255.255.255.255", "198.51.100.255", "224.0.0.251", "10.96.0.1", "10.200.0.1")
    reserved = [to(host, port) for host in nodes for port in (6443, 7000, 8080, 30000, 32767)]
    reserved += [to(host, 5353, "UDP") for host in nodes]
    reserved += [to(host, 9, protocol) for host in no_hosts for protocol in ("TCP", "UDP")]
    for query in reserved:
        assert await ask(query) == {"error": -1, "cause": text.sockets.reserved()}, query
    for query in (to(NODE, 80), to(NODE, 32768), to(OUTSIDE, 6444), to("10.200.0.2", 9)):
        assert set(await ask(query)) == {"address", "port", "node"}, query


@pytest.mark.parametrize(
    ("port", "protocol"), [(6443, "TCP"), (7000, "TCP"), (8080, "TCP"), (30000, "TCP"), (5353, "UDP")]
)
async def test_a_node_refuses_the_ports_of_kube32_at_its_other_addresses(ask, monkeypatch, port, protocol):
    class ControlPlane:
        async def _review(self, pod, **query):
            return await ask(to(**query))

    review = SocketGateway(ControlPlane(), Dialer(["0.0.0.0/0"]), RouteTable).review_socket
    approval = {"address": OUTSIDE, "port": port, "node": False, "kube32Port": True}
    assert await review("default/p", OUTSIDE, port, protocol) == approval
    monkeypatch.setattr("kube32.proxy.socket_gateway.is_own_address", lambda address: address == OUTSIDE)
    assert await review("default/p", OUTSIDE, port, protocol) == {
        "error": -1,
        "cause": text.sockets.reserved(),
    }
    assert (await review("default/p", OUTSIDE, 9, protocol))["address"] == OUTSIDE


@pytest.mark.parametrize("host", [NODE, "127.0.0.1", "169.254.7.7"])
async def test_protected_addresses_are_marked(ask, host):
    assert "--egress-allow" in (await ask(to(host, 9)))["guarded"]


@pytest.mark.parametrize(("allowed", "denied"), [("TCP", "UDP"), ("UDP", "TCP")])
async def test_network_policy_tells_the_protocols_apart(ask, world, allowed, denied):
    rule = {"ports": [{"protocol": allowed, "port": 53}]}
    world.put("NetworkPolicy", "dns", spec={"policyTypes": ["Egress"], "egress": [rule]})
    assert (await ask(to(OUTSIDE, 53, allowed)))["address"] == OUTSIDE
    assert await ask(to(OUTSIDE, 53, denied)) == {"error": -1, "cause": text.egress.policy()}


@pytest.mark.parametrize(
    ("query", "pod", "code"),
    [
        (to(OUTSIDE, 1), {"node": "b"}, 403),
        (to(OUTSIDE, 1), {"grant": "SERVICE_CALL"}, 403),
        ("roots=true", {"grant": "SERVICE_CALL"}, 403),
        (f"address={OUTSIDE}&port=1", {}, 403),
        ("timeout=1&limit=1", {}, 403),
        (to(OUTSIDE, 0), {}, 400),
        (to(OUTSIDE, 65536), {}, 400),
        (to(OUTSIDE, 1, "SCTP"), {}, 400),
        (to("*", 1), {}, 400),
        (to("a%00b", 1), {}, 400),
    ],
)
async def test_refused_requests(ask, query, pod, code):
    with pytest.raises(ApiFailure) as failure:
        await ask(query, **pod)
    assert failure.value.code == code


async def test_roots(ask, world):
    world.cluster.dialer = Dialer(roots="PEM")
    assert await ask("roots=true") == b"PEM"


async def test_a_peer_of_a_test_replaces_only_its_granted_address(ask, lookups, tmp_path, monkeypatch):
    mocks = tmp_path / "mocks.json"
    monkeypatch.setenv("KUBE32_MOCKS", str(mocks))
    mock_log.add_peer(mocks, "db.example:1", 4000)
    mock_log.forbid_unmocked(mocks)
    assert await ask(to("db.example", 1)) == {
        "address": "127.0.0.1",
        "port": 4000,
        "node": False,
        "mock": True,
    }
    assert await ask(to("db.example", 1), "") == NOT_GRANTED
    assert (await ask(to("db.example", 1, "UDP")))["error"] == -1
    assert (mock_log.unmocked_hosts(mocks), lookups) == (["db.example:1/udp"], [])
