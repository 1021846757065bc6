"""Which pod gets a call that names a Device."""

from types import SimpleNamespace

import orjson
import pytest

from kube32.contract import ABI, LIMITS, NAMES
from kube32.kubelet.endpoints.local_calls import LocalCalls
from kube32.kubelet.pods.registry import Registry
from kube32.net.service_call import Caller, ServiceCall
from kube32.proxy.calls import ServiceCalls
from kube32.proxy.forward import Forwarder
from kube32.proxy.pods import PodAnswer
from kube32.proxy.table import parse
from kube32.sim.listeners import LocalPods

NOENT = ABI.errors["K32_ERR_NOENT"]
RULES = Caller("default", "shop-rules", str, labels=lambda: {NAMES.label_component: NAMES.component_rules})
PAGE = Caller("default", "shop-page-1-a", str, labels=lambda: {NAMES.label_component: NAMES.component_page})
DRIVER = Caller("default", "room-driver", str, image=NAMES.image_driver + "thermostat")
PROGRAM = Caller("default", "app", str)
MARK = (("x-kube32-device", "1"),)


class Pods:
    def __init__(self, body=b"{}"):
        self.body, self.calls = body, []

    async def call(self, namespace, pod, request):
        self.calls.append(f"{request.method} {pod}")
        return PodAnswer(200, [], self.body)


def row(name, pod):
    return {
        "namespace": "default",
        "name": name,
        "ports": [{"port": 80, "endpoints": [{"pod": pod, "node": "a"}]}],
    }


async def post(caller, host, rows, headers=(), *, local=None, remote=None, is_new=True):
    """Returns the requests that pods of this node get, and the result."""
    table = parse(
        orjson.dumps({"services": rows, "ingresses": []} | ({"deviceRoutes": True} if is_new else {}))
    )
    local = local or Pods()
    calls = ServiceCalls(Forwarder("a", local, remote, lambda: table, LIMITS), None, LIMITS)
    status, _ = await calls(caller, ServiceCall("POST", f"http://{host}/", headers, b"{}", 0.5, 100))
    return getattr(local, "calls", None), status


@pytest.mark.parametrize(("caller", "headers"), [(RULES, ()), (PAGE, ()), (DRIVER, ()), (PROGRAM, MARK)])
@pytest.mark.parametrize("name", ["gate", "kubernetes"])
async def test_a_call_for_a_device_ignores_the_service_of_another(caller, headers, name):
    rows = [row(f"device/{name}", "driver"), row(name, "program")]
    for host in (name, f"{name}.default.svc"):
        assert await post(caller, host, rows, headers) == (["POST driver"], 200)


async def test_other_calls_and_all_calls_under_an_earlier_control_plane_go_to_the_service():
    rows = [row("device/gate", "driver"), row("gate", "program")]
    assert await post(PROGRAM, "gate", rows) == (["POST program"], 200)
    assert await post(RULES, "gate", rows[1:], is_new=False) == (["POST program"], 200)
    assert await post(PAGE, "shop-page-rules", [row("shop-page-rules", "rules")]) == (["POST rules"], 200)


async def test_without_the_device_only_a_service_that_acts_as_one_gets_a_command():
    rows, report = [row("gate", "program"), row("other-rules", "program")], b'{"ok":true,"readings":{}}'
    for caller, host in ((RULES, "gate"), (PAGE, "gate"), (PAGE, "other-rules")):
        assert await post(caller, host, rows, local=Pods(report)) == ([], NOENT)
    assert await post(DRIVER, "gate", rows, local=Pods(b'{"ok":true}')) == (["GET program"], NOENT)
    assert await post(DRIVER, "gate", rows, local=Pods(report)) == (["GET program", "POST program"], 200)


@pytest.mark.parametrize(
    ("is_listed", "has_resumed", "status", "remote_calls"),
    [(False, False, 503, []), (False, True, NOENT, []), (True, False, 200, ["POST driver"])],
)
async def test_a_node_asks_the_control_plane_for_its_own_pod_only_once_it_has_left(
    is_listed, has_resumed, status, remote_calls
):
    registry, remote = Registry("a"), Pods()
    registry.is_listed, registry.has_resumed = is_listed, has_resumed
    local = SimpleNamespace(call=LocalPods(LocalCalls(registry, LIMITS), LIMITS).call)
    assert await post(RULES, "gate", [row("device/gate", "driver")], local=local, remote=remote) == (
        None,
        status,
    )
    assert remote.calls == remote_calls
