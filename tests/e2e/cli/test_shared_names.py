"""Callers reach the Device that they name, whichever workload has its name (docs/reference/devices.md)."""

import json
from pathlib import Path

import pytest

from tests.e2e.support.desk import CORE, DEVICES
from tests.e2e.support.namesakes import ask_program, deploy_program, selectors, take_service
from tests.e2e.support.page import Phone
from tests.e2e.support.projects import house_with_two_boards, switch

pytestmark = pytest.mark.both_control_planes
PIN = 16
RULES = "name: shop\nflags: [night]\nrules: [{while: night, then: block gate}]"
CALLER = """
import requests
from kube32 import Device, route

def attempt(call):
    try:
        return [call()]
    except OSError as error:
        return [str(error)]

route("/on")(lambda request: attempt(lambda: Device("gate").set(on=True)))
route("/off")(lambda request: attempt(lambda: Device("gate").set(on=False)))
route("/service")(lambda request: attempt(lambda: requests.get("http://gate/").json()))
"""


@pytest.fixture
def house(tmp_path, control_plane_kind):
    with house_with_two_boards(tmp_path, control_plane_kind, 12) as found:
        yield found


def deploy_caller(house, node):
    folder = house.cluster.folder / "projects/caller"
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "main.py").write_text(CALLER)
    house.cluster.cli("deploy", str(folder), "--node", node)


def deploy_shop(house, node, **more):
    devices = {"node": node, "page": "public", "devices": {"gate": switch(PIN), **more}}
    return house.cluster.cli("deploy", house.write("shop", json.dumps(devices), RULES), code=None)


def until_caller_gets(house, path, holds):
    def attempt():
        (result,) = ask_program(house, "caller", path)
        print(path, result)
        return holds(result)

    house.cluster.until(f"the result of {path}", attempt)


def is_blocked(house, node):
    house.act("night", action="set", on=False)
    house.act("gate", action="set", on=True)
    house.turns(node, PIN, True)
    house.act("night", action="set", on=True)
    house.turns(node, PIN, False)
    house.act("gate", action="set", on=False)
    house.act("night", action="set", on=False)
    house.wait(f"{CORE}/pods/gate-driver/proxy/", lambda report: "blocked_by" not in report)


@pytest.mark.parametrize("node", ["control", "card"])
def test_a_program_that_came_first_keeps_its_service_and_gets_no_call_for_the_device(house, node):
    deploy_program(house, "gate")
    service = selectors(house)["gate"]
    climate = {"driver": "thermostat", "config": {"target": "{goal.value}", "output": "{gate.on}"}}
    said = deploy_shop(house, node, goal={"driver": "number"}, room=climate)
    assert "device/gate: the Service gate belongs to project gate" in said
    is_blocked(house, node)
    phone = Phone(said).wait(house.cluster)
    house.cluster.until("the page shows the Device", lambda: b'"device":"gate"' in phone.ask("state")[1])

    deploy_caller(house, "card" if node == "control" else "control")
    until_caller_gets(house, "on", lambda result: result == {"on": True})
    assert house.is_high(node, PIN)
    house.wait(f"{CORE}/pods/room-driver/proxy/", lambda report: "heating" in str(report.get("readings")))
    assert ask_program(house, "gate", "seen").count("POST") == 0
    assert ask_program(house, "caller", "service")[0]["code"] == "4711"
    assert selectors(house)["gate"] == service

    # Without the Device, nothing falls back to the program.
    house.send("DELETE", f"{DEVICES}/gate")
    house.wait(f"{CORE}/pods/gate-driver", lambda pod: pod.get("code") == 404)
    house.cluster.until("the node knows", lambda: "GET" in read_after_command(house))
    house.act("night", action="set", on=True)
    assert "device gate:" in ask_program(house, "caller", "on")[0]
    assert b"4711" not in phone.ask("state")[1]
    assert "POST" not in ask_program(house, "gate", "seen")


def read_after_command(house):
    """The requests that the program gets for one command."""
    before = len(ask_program(house, "gate", "seen"))
    ask_program(house, "caller", "off")
    seen = ask_program(house, "gate", "seen")
    return seen if before == len(seen) == 20 else seen[before:]


def test_a_program_that_comes_second_gets_another_service(house):
    deploy_shop(house, "card")
    service = selectors(house)["gate"]
    said = deploy_program(house, "gate")
    assert "the program's Service is gate-program, because device/gate has the name" in said
    assert selectors(house)["gate"] == service and ask_program(house, "gate-program", "seen") == []
    renamed = selectors(house)["gate-program"]

    take_service(house, "gate", "gate")
    house.wait(f"{CORE}/services/gate/proxy/", lambda response: "code" in response)
    is_blocked(house, "card")
    assert "the Service gate belongs to another workload" in deploy_shop(house, "card")

    house.cluster.cli("remove", "shop", "--yes")
    house.cluster.until("the Service is gone", lambda: "gate" not in selectors(house))
    deploy_program(house, "gate")
    assert "gate" not in selectors(house) and selectors(house)["gate-program"] == renamed


@pytest.mark.parametrize("node", ["control", "card"])
def test_a_program_can_stand_in_for_a_device_until_there_is_one(house, node):
    deploy_program(house, "gate", {"ok": True, "readings": {"on": "perhaps"}})
    deploy_caller(house, node)
    until_caller_gets(house, "on", lambda result: result == {"on": "perhaps"})
    assert ask_program(house, "gate", "seen")[-1] == "POST"
    house.create("gate", driver="switch", pins={"pin": PIN})
    until_caller_gets(house, "on", lambda result: result == {"on": True})
    assert house.is_high("card", PIN)

    peer = {"podSelector": {"matchLabels": {"kube32.io/device": "gate"}}}
    policy = {
        "podSelector": {"matchLabels": {"app": "caller"}},
        "policyTypes": ["Egress"],
        "egress": [{"to": [peer]}],
    }
    policies = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies"
    assert house.send("POST", policies, {"metadata": {"name": "only-gate"}, "spec": policy})[0] == 201
    until_caller_gets(house, "service", lambda result: isinstance(result, str))
    assert ask_program(house, "caller", "off") == [{"on": False}]


def test_a_pod_with_the_name_of_a_driver_gets_no_call(house):
    house.cluster.cli("deploy", "examples/counter/counter.wasm", "--name", "gate-driver", "--node", "card")
    folder = house.write("shop", json.dumps({"node": "card", "devices": {"gate": switch(PIN)}}))
    said = house.cluster.cli("deploy", folder, code=1)
    assert "its driver cannot start while the pod gate-driver belongs to" in said
    spec = {"selector": {"kube32.io/device": "gate"}, "ports": [{"port": 80, "targetPort": "http"}]}
    assert house.send("POST", f"{CORE}/services", {"metadata": {"name": "gate"}, "spec": spec})[0] == 201
    house.create("gate", "Pending", driver="switch", pins={"pin": PIN})
    deploy_caller(house, "card")
    assert "has failed or does not exist" in ask_program(house, "caller", "on")[0]
    said = house.cluster.cli("devices", "set", "gate", "on", code=1)
    assert 'the Pod "gate-driver" exists and does not belong to this Device' in said


def test_an_ingress_of_a_manifest_follows_the_renamed_service(house):
    house.create("gate", driver="switch", pins={"pin": PIN})
    service = selectors(house)["gate"]
    template = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "web"}]}}
    specs = {
        ("apps/v1", "Deployment", "web"): {"selector": {"matchLabels": {"app": "web"}}, "template": template},
        ("v1", "Service", "gate"): {"selector": {"app": "web"}, "ports": [{"port": 80}]},
        ("networking.k8s.io/v1", "Ingress", "web"): {
            "defaultBackend": {"service": {"name": "gate", "port": {"number": 80}}}
        },
    }
    objects = [
        json.dumps({"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec})
        for (version, kind, name), spec in specs.items()
    ]
    folder = Path(house.cluster.folder, "projects/web")
    folder.mkdir(parents=True)
    (folder / "pod.yaml").write_text("\n---\n".join(objects))
    assert "the program's Service is gate-program" in deploy_program(house, "web")
    backend = house.cluster.get("ingress", "web")["spec"]["defaultBackend"]
    assert (backend["service"]["name"], selectors(house)["gate"]) == ("gate-program", service)
