"""A project is one thing: owners, plans, moves, removal, and the owner of the rules' pod."""

import json
import signal

import pytest
from click.testing import CliRunner

from kube32.cli.command import app
from kube32.client import saved_states
from kube32.client.api import ApiError
from tests.conftest import own_port
from tests.e2e.support.desk import CORE, DEVICES
from tests.e2e.support.devkit import devkit_program
from tests.e2e.support.projects import House, house_with_two_boards, switch

pytestmark = pytest.mark.both_control_planes
HEATING = """numbers: {setpoint: {max: 30, initial: 21}}
rules: [{while: setpoint > 25, then: boiler on without limit}]
"""
METER = {"driver": "pulse-meter", "pins": {"pin": 7}}


@pytest.fixture(scope="module")
def shared_house(tmp_path_factory, control_plane_kind):
    with house_with_two_boards(tmp_path_factory.mktemp("house"), control_plane_kind, pods=5) as house:
        yield house


@pytest.fixture
def house(shared_house):
    yield shared_house
    for path in (f"{CORE}/configmaps?labelSelector=kube32.io/rules", DEVICES, f"{CORE}/pods"):
        shared_house.send("DELETE", path)
    shared_house.wait(f"{CORE}/pods", lambda pods: not pods["items"])
    shared_house.forget_values()


def heat(house, node="card", **more):
    folder = house.write("heating", {"boiler": switch(4), **more}, HEATING)
    house.cluster.cli("deploy", folder, "--node", node)
    house.act("setpoint", action="set", value=28)
    house.turns(node, 4, True)
    return folder


def test_two_projects_keep_their_unnamed_rules_and_values(house):
    cli, heating = house.cluster.cli, heat(house)
    rules = "flags: [summer]\nrules: [{while: summer, then: fan on}]"
    attic = house.write("attic", {"fan": switch(4)}, rules)
    assert "rules/attic created" in cli("deploy", attic, "--node", "control")
    house.act("summer", action="set", on=True)
    house.turns("control", 4, True)

    before, file = house.snapshot(), f"{attic}/rules.yaml"
    assert "rules/rules unchanged" in cli("deploy", heating)
    assert "rules/attic unchanged" in cli("deploy", attic, "--take-over")
    assert "rules/attic unchanged" in cli("rules", "apply", file)
    assert "is valid" in cli("rules", "check", file)
    assert "fan on" in cli("rules", "log", file)
    assert house.snapshot() == before and house.is_high("card", 4)

    cli("remove", heating, "--yes")
    assert "rules/attic unchanged" in cli("deploy", attic)
    loft = house.write("loft", {"fan": switch(4)}, rules)
    assert "rules/attic unchanged" in cli("deploy", loft, "--take-over")
    assert "rules/attic unchanged" in cli("deploy", loft)
    assert house.readings("summer")["on"] and house.is_high("control", 4)
    assert "rules/attic deleted" in cli("rules", "delete", f"{loft}/rules.yaml")


def test_a_second_project_cannot_take_the_first_apart(house):
    cli, heating = house.cluster.cli, heat(house)
    other = house.write("attic", {"boiler": switch(5)})
    assert "boiler belongs to project heating" in house.refusal("deploy", other, "--node", "control")
    house.write("attic", {"fan": switch(4)})
    assert "used by boiler of project heating" in house.refusal("deploy", other, "--node", "card")
    house.write("attic", {"fan": switch(4)}, "rules: [{while: setpoint < 5, then: boiler on}]")
    for words in (("deploy", other, "--node", "control"), ("rules", "apply", f"{other}/rules.yaml")):
        assert "rules/rules belongs to project heating" in house.refusal(*words)

    house.write("attic", {"fan": switch(4)}, "rules: [{while: setpoint > 25, then: fan on}]")
    before = house.snapshot()
    assert cli("deploy", other, "--node", "control", "--plan").splitlines() == [
        "device/fan would be created",
        "rules/attic would be created: 1 rule, on any node, with failover",
    ]
    assert house.snapshot() == before
    cli("deploy", other, "--node", "control")
    house.turns("control", 4, True)
    listed = [line.split() for line in cli("projects").splitlines()[1:]]
    assert [row[:4] for row in listed] == [
        ["attic", "control", "1", "attic"],
        ["heating", "card", "2", "rules"],
    ]
    assert "rules/attic of project attic uses it" in house.refusal("remove", heating, "--yes")
    said = house.refusal("remove", other)
    assert "device/fan would be deleted" in said and "add --yes" in said

    kept = house.snapshot("heating")
    assert cli("remove", "attic", "--yes") == "rules/attic deleted\ndevice/fan deleted\n"
    assert not house.is_high("control", 4) and house.is_high("card", 4) and house.snapshot("heating") == kept
    house.write("attic", {"boiler": switch(4)})
    cli("deploy", other, "--take-over")
    assert house.items(DEVICES)["boiler"]["metadata"]["labels"] == {"kube32.io/project": "attic"}


def test_objects_without_an_owner_are_adopted_only_by_their_own_files(house):
    cli, folder = house.cluster.cli, house.write("heating", {"boiler": switch(4), "air": METER}, HEATING)
    released = json.loads(cli("deploy", folder, "--node", "card", "--dry-run", "-o", "json"))
    for item in released["items"]:
        del item["metadata"]["labels"]["kube32.io/project"]
        item.get("data", {}).pop("spec", None)
    assert "Warning" not in house.cluster.kubectl("create", "-f", "-", stdin=json.dumps(released), code=None)
    house.cluster.kubectl("wait", "--for=condition=Ready", "device/boiler", "device/air", "device/setpoint")
    house.act("setpoint", action="set", value=28)
    other = house.write("attic", {"fan": switch(4)}, "rules: [{when: every 1h, then: fan on}]")
    assert "rules/rules already runs for boiler, setpoint" in house.refusal(
        "deploy", other, "--node", "control"
    )
    assert "device/setpoint would be deleted with its value 28" in cli("remove", folder, "--plan")

    pods = {pod["metadata"]["uid"] for pod in house.items(f"{CORE}/pods").values()}
    cli("deploy", folder)
    assert {pod["metadata"]["uid"] for pod in house.items(f"{CORE}/pods").values()} == pods
    assert [item["name"] for item in json.loads(cli("projects", "-o", "json"))["items"]] == ["heating"]


def test_edits_fit_a_full_board_or_change_nothing(house):
    cli, folder = house.cluster.cli, heat(house, lamp=switch(5), meter=METER)
    devices = {"boiler": switch(4, **{"max-on-s": 600}), "lamp": switch(5), "meter": METER}
    house.write("heating", devices | {"fan": switch(6)}, HEATING)
    assert "node card runs at most 5 pods, and would need 6" in house.refusal("deploy", folder)

    # A Device that waits for a slot does not get that of a driver which is being replaced.
    house.create("waiting", "Pending", **switch(15))
    house.wait(f"{DEVICES}/waiting", lambda device: "Too many pods" in device["status"].get("message", ""))
    house.write("heating", devices, HEATING)
    cli("deploy", folder)
    assert house.items(DEVICES)["waiting"]["status"]["phase"] == "Pending"
    house.send("DELETE", f"{DEVICES}/waiting")

    # Nor does it lose its slot to a pod that names the full node.
    cli("deploy", "examples/counter/counter.wasm", "--node", "card")
    house.wait(f"{CORE}/pods/counter", lambda pod: "node card runs at most 5 pods" in json.dumps(pod))
    house.delete_pods("lamp-driver")
    house.readings("lamp")
    assert "OutOfpods" in house.cluster.kubectl("get", "pod", "counter")
    house.cluster.kubectl("delete", "pod", "counter")

    house.act("lamp", action="set", on=True)
    del devices["lamp"]
    house.write("heating", devices, f"name: warm\n{HEATING}")
    said = cli("deploy", folder, code=None)
    assert (
        "rules/rules deleted" in said and "no longer lists device/lamp" in said and house.is_high("card", 5)
    )
    assert house.readings("setpoint") == {"value": 28}
    house.write(
        "heating", devices | {"light": switch(5)}, f"name: warm\n{HEATING.replace('setpoint', 'goal')}"
    )
    assert "deploy --prune" in house.refusal("deploy", folder)
    assert "device/setpoint deleted with its value 28" in cli("deploy", folder, "--prune")
    assert house.items(DEVICES).keys() == {"boiler", "meter", "light", "goal"} and not house.is_high(
        "card", 5
    )


def test_a_project_moves_with_its_values(house):
    cli, folder = house.cluster.cli, heat(house, meter=METER)
    house.act("meter", action="reset", total=12345)
    for source, target, value in (("card", "control", 28), ("control", "card", 29)):
        said = cli("deploy", folder, "--node", target)
        assert f"device/setpoint moved from {source} to {target} with its value {value}" in said
        assert f"rules/rules restarted: 1 rule, on node {target}, also offline" in said
        assert (house.readings("setpoint")["value"], house.readings("meter")["energy_kwh"]) == (value, 12345)
        assert house.is_high(target, 4) and not house.is_high(source, 4)
        house.act("setpoint", action="set", value=29)


def test_another_unit_discards_a_meters_total_only_on_request(house):
    def with_config(**config):
        return house.write("water", {"meter": METER | {"config": config}})

    def total_becomes(name, value):
        house.cluster.until(f"{name} is {value}", lambda: house.readings("meter").get(name) == value)

    cli = house.cluster.cli
    cli("deploy", with_config(unit="count"), "--node", "card")
    cli("deploy", with_config(unit="L"))
    house.act("meter", action="reset", total=12000)
    assert "device/meter would lose its total 12000" in house.refusal("deploy", with_config(unit="m3"))
    assert house.readings("meter")["volume_l"] == 12000

    cli("deploy", with_config(unit="m3", initial=12))
    total_becomes("volume_m3", 12)
    house.act("meter", action="reset", total=13)
    assert "unit changes from m3 to kWh" in house.refusal("deploy", with_config(initial=12))
    cli("deploy", with_config(initial=12), "--lose-values")
    total_becomes("energy_kwh", 12)


@pytest.mark.parametrize("sees_listing", [True, False])
def test_values_arrive_after_a_move_without_access_to_the_nodes(house, monkeypatch, sees_listing):
    async def forbidden(client, node):
        raise ApiError(403, "Forbidden", "nodes/proxy is forbidden")

    folder = heat(house, meter=METER)
    house.act("meter", action="reset", total=12345)
    monkeypatch.setattr(saved_states, "read", forbidden)
    house.wait("/api/v1/nodes/card", lambda node: len(node["status"]["volumesInUse"]) == 2)
    if not sees_listing:
        monkeypatch.setattr("kube32.deploy.saved_state.holders", lambda *_: [])
    words = ["--kubeconfig", str(house.cluster.kubeconfig), "deploy", folder, "--node", "control"]
    done = CliRunner().invoke(app, words)
    assert done.exit_code == 0
    assert ("device/meter gets its total 12345 only once it runs" in done.output) != sees_listing
    assert (house.readings("setpoint")["value"], house.readings("meter")["energy_kwh"]) == (28, 12345)


def test_listed_devices_can_be_applied_again(house):
    heat(house, lamp=switch(5, **{"max-on-s": 60}))
    kubectl = house.cluster.kubectl
    listed = json.loads(kubectl("get", "devices", "-o", "json"))
    for device in listed["items"]:
        del device["metadata"]["resourceVersion"]
    assert "lamp configured" in kubectl("apply", "-f", "-", stdin=json.dumps(listed))
    said = house.cluster.cli("node", "remove", "card", "--dry-run", code=None)
    assert "the value of Device default/setpoint stays on node card" in said


def test_a_file_with_only_numbers_gets_the_projects_node(house):
    folder = house.write("dial", {"lamp": switch(4)}, "numbers: {level: {max: 9}}")
    house.cluster.cli("deploy", folder, "--node", "card")
    assert {pod["spec"]["nodeName"] for pod in house.items(f"{CORE}/pods").values()} == {"card"}


def test_the_rules_return_after_a_deletion_and_a_drain(house):
    kubectl, _ = house.cluster.kubectl, heat(house)

    def metric_becomes(value):
        line = f'kube32_rules_up{{namespace="default",rules="rules"}} {value}\n'.encode()
        house.cluster.until(str(line), lambda: line in house.cluster.http("GET", "/metrics/devices")[2])

    fired = b'kube32_rules_fired_total{namespace="default",rules="rules",rule="1"} 1\n'
    house.cluster.until("one firing", lambda: fired in house.cluster.http("GET", "/metrics/devices")[2])
    house.wait(f"{CORE}/pods/rules", lambda pod: pod["metadata"].get("finalizers"))
    house.delete_pods("rules")
    house.wait(f"{CORE}/pods/rules/proxy/", lambda status: status.get("ready"))
    warnings = ("get", "events", "--field-selector", "type=Warning")
    house.cluster.until("the warning", lambda: "RulesRestarted" in kubectl(*warnings))
    try:
        kubectl("drain", "card")
        metric_becomes(0)
        assert "rules/rules is not running" in house.cluster.cli("projects")
    finally:
        kubectl("uncordon", "card")
    house.turns("card", 4, True)
    metric_becomes(1)
    kubectl("delete", "configmap", "rules")
    house.wait(f"{CORE}/pods/rules", lambda status: status.get("code") == 404)


def test_the_role_view_reads_devices_and_operates_none(house, tmp_path):
    cli, access = house.cluster.cli, str(tmp_path / "guest.kubeconfig")
    heat(house)
    cli("user", "add", "guest", "--role", "view", "-o", access)
    assert "value=28" in cli("--kubeconfig", access, "devices")
    said = cli("--kubeconfig", access, "devices", "set", "setpoint", "5", code=1)
    assert "forbidden" in said and len(said.splitlines()) == 1
    assert house.send("POST", f"{DEVICES}/setpoint/readings", {"action": "set", "value": 5})[0] == 405
    assert house.readings("setpoint") == {"value": 28}


def test_rules_start_elsewhere_when_a_board_stays_dead_after_a_power_cut(own_cluster):
    cluster, house, port = own_cluster, House(own_cluster), own_port()
    cluster.long_leases = False

    def start_control_plane():
        return cluster.start(
            "control", "--listen", f"127.0.0.1:{port}", "--hardware", "devkit", "--enable-flash"
        )

    control, card = start_control_plane(), house.add_board("card")
    devices = {"boiler": switch(4) | {"nodeName": "control"}, "lamp": switch(5) | {"nodeName": "card"}}
    rules = HEATING.replace("}}", ", node: card}}", 1).replace(
        "while: setpoint > 25", "while: setpoint > 25, failsafe: on"
    )
    folder = house.write("heating", devices, rules)
    cluster.cli("deploy", folder)
    if house.items(f"{CORE}/pods")["rules"]["spec"]["nodeName"] != "card":
        cluster.cli("move", "rules", "--to", "card")
    card.stop(signal.SIGKILL)
    house.send("DELETE", "/apis/kube32.io/v1/namespaces/default/checkpoints")  # a board has them only in RAM
    control.stop(signal.SIGKILL)
    start_control_plane()
    house.turns("control", 4, True)

    refusal = cluster.cli("deploy", folder, "--node", "control", code=1)
    assert "device/setpoint would lose its value" in refusal and "add --lose-values" in refusal
    assert house.items(DEVICES)["setpoint"]["spec"]["nodeName"] == "card"
    said = cluster.cli("deploy", folder, "--node", "control", "--lose-values", code=None)
    assert "device/setpoint will lose its value, because node card is not Ready" in said and "next:" in said
    assert house.readings("setpoint") == {"value": 21}


def test_a_devkit_runs_sixteen_devices_beside_its_rules(own_cluster, control_plane_kind):
    options = ("--listen", f"127.0.0.1:{own_port()}", "--hardware", "devkit", "--memory", "279Ki")
    if control_plane_kind == "firmware":
        own_cluster.start("control", "--control-plane", "--enable-flash", *options, program=devkit_program())
    else:
        own_cluster.start("control", "--profile", "board-psram", "--pods", "20", *options)
    house, pins = House(own_cluster), (4, 5, 6, 7, 10, 11, 12, 13, 14, 15, 16, 17)
    devices = {f"s{pin}": switch(pin) for pin in pins}
    rules = {
        "numbers": {f"n{n}": {"max": 9, "initial": 1} for n in range(4)},
        "rules": [{"while": f"n{pin % 4} > 0", "then": f"s{pin} on"} for pin in pins],
    }
    folder = house.write("large", devices, json.dumps(rules))
    own_cluster.cli("deploy", folder)
    for pin in pins:
        house.turns("control", pin, True)
    larger = {f"s{pin}": switch(pin) | {"memory": "64Ki"} for pin in pins[:3]}
    house.write("large", devices | larger, json.dumps(rules))
    assert "bytes of memory" in house.refusal("deploy", folder)
    house.write("large", devices | {"s4": switch(18)}, json.dumps(rules))
    own_cluster.cli("deploy", folder)
    house.turns("control", 18, True)


def test_a_simulated_board_plugs_its_devices_and_sets_their_readings(house):
    soil = {"voltage_v": {"from": [2.8, 1.2], "to": [0, 100], "name": "moisture_pct", "unit": "%"}}
    devices = {
        "air": {"driver": "sht4x", "intervalMs": 100, "i2c": {"mux": {"channel": 2}}},
        "soil": {"driver": "analog", "intervalMs": 100, "pins": {"pin": 4}, "calibration": soil},
        "door": {"driver": "button", "pins": {"pin": 5}, "config": {"class": "door"}},
    }
    assert "plugged pahub, sht4x" in house.cluster.cli(
        "deploy", house.write("plants", devices), "--node", "card"
    )
    for name, reading, value in (
        ("air", "temperature_c", 30),
        ("soil", "moisture_pct", 20),
        ("door", "open", True),
    ):
        house.cluster.cli("board", "card", "set", name, f"{reading}={json.dumps(value)}")
        expected = pytest.approx(value, abs=0.1)
        house.cluster.until(name, lambda n=name, r=reading, e=expected: house.readings(n)[r] == e)
