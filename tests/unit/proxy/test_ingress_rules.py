"""What a node decides about ingress rules without its control plane."""

import orjson
import pytest

from kube32.contract import ABI, LIMITS, NAMES
from kube32.model.sockets import HostPort
from kube32.net.service_call import Caller, ServiceCall
from kube32.proxy.calls import ServiceCalls
from kube32.proxy.forward import Forwarder
from kube32.proxy.pods import NotDelivered, PodAnswer
from kube32.proxy.socket_gateway import SocketGateway
from kube32.proxy.table import RouteTable, parse

NOENT = ABI.errors["K32_ERR_NOENT"]
RULES = {NAMES.label_rules: "home", NAMES.label_component: NAMES.component_rules}


class Pods:
    def __init__(self, *names):
        self.names = names

    async def call(self, namespace, pod, request):
        if pod not in self.names:
            raise NotDelivered("absent", elsewhere=True)
        return PodAnswer(200, [])


def table_of(services=(), **fields):
    return parse(orjson.dumps({"services": services, "ingresses": [], "deviceRoutes": True, **fields}))


@pytest.mark.parametrize(
    "endpoints", [[], [{"pod": "lamp-driver:http", "node": "a"}]], ids=["not-ready", "ready"]
)
@pytest.mark.parametrize(
    ("namespace", "labels", "result"), [("home", RULES, 200), ("home", {}, NOENT), ("other", RULES, NOENT)]
)
async def test_offline_only_its_own_rules_reach_a_selected_driver(endpoints, namespace, labels, result):
    lamp = {
        "namespace": "home",
        "name": "lamp",
        "device": True,
        "ports": [{"port": 80, "endpoints": endpoints}],
    }
    table = table_of([lamp], ingressPolicies=[{"namespace": "home"}])
    calls = ServiceCalls(Forwarder("a", Pods("lamp-driver"), Pods(), lambda: table, LIMITS), None, LIMITS)
    call = ServiceCall("POST", "http://lamp.home/", ((NAMES.header_device, "1"),), b"{}", 60, 100)
    status, _ = await calls(Caller(namespace, "caller", str, labels=lambda: labels), call)
    assert status == result


def test_a_host_port_admits_nobody_before_the_first_table():
    peer = {"metadata": {"namespace": "home"}}, HostPort(2121, 21, False), "192.0.2.1"
    assert not SocketGateway(None, None, RouteTable).admits(*peer)
    assert SocketGateway(None, None, table_of).admits(*peer)


def test_a_host_port_admits_nobody_with_a_closed_table():
    peer = {"metadata": {"namespace": "home"}}, HostPort(2121, 21, False), "192.0.2.1"
    table = table_of([], closed=True)
    assert not SocketGateway(None, None, lambda: table).admits(*peer)
    assert table.has_ingress_policy("home")
