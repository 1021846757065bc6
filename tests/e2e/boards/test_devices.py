"""Devices with the built-in drivers on a simulated Cardputer. Each control plane gets the other kind of node."""

import json
import re

import pytest

from kube32.model.hardware.parts import from_option
from tests.conftest import SimCluster
from tests.e2e.support.desk import CORE, DEVICES, HARDWARE, Desk

pytestmark = pytest.mark.both_control_planes
PARTS = "pahub,bme688@2,miniscale@3,rfid"


@pytest.fixture(scope="module")
def card_cluster(tmp_path_factory, control_plane_kind):
    cluster = SimCluster(tmp_path_factory.mktemp("devices"), control_plane_kind=control_plane_kind)
    try:
        cluster.control_plane()
        start = cluster.worker if control_plane_kind == "firmware" else cluster.board
        start("card", "--hardware", "cardputer", "--sim-i2c", PARTS, "--label", "room=kitchen")
        yield cluster
    finally:
        cluster.close()


@pytest.fixture
def desk(card_cluster):
    desk = Desk(card_cluster)
    yield desk
    desk.send("DELETE", DEVICES)
    desk.send("DELETE", f"{CORE}/pods/ears")
    desk.wait(f"{CORE}/pods", lambda pods: not pods["items"])


def test_a_sensor_is_read_through_its_service(desk):
    air = desk.create("air", driver="bme688", i2c={"mux": {"channel": 2}}, intervalMs=300)
    answer = desk.reads(air, temperature_c=22, pressure_hpa=1013, humidity_pct=45, gas_ohms=62500)
    assert (answer["device"], answer["driver"], answer["node"], answer["ok"]) == (
        "air",
        "bme688",
        "card",
        True,
    )
    assert desk.send("GET", f"{air}describe")[1]["readings"].keys() == answer["readings"].keys()
    assert desk.cluster.kubectl("get", "dev").split()[7:12] == [
        "air",
        "bme688",
        "card",
        "i2c0/0x70:2/0x77",
        "Running",
    ]

    weather = {"temperature_c": -7.05, "pressure_hpa": 950, "humidity_pct": 80.5}
    desk.send("PUT", f"{HARDWARE}/parts/bme688", weather)
    desk.reads(air, **weather, gas_ohms=62500)
    desk.send("DELETE", f"{HARDWARE}/parts/bme688")
    desk.wait(air, lambda answer: answer.get("error") == "the sensor does not answer")
    assert desk.send("GET", air)[0] == 503


def test_a_button_counts_and_publishes_presses(desk):
    heard = desk.listen("device.bell")
    bell = desk.create("bell", driver="button", pins={"pin": 0})
    desk.reads(bell, pressed=False, presses=0)
    for level, pressed in ((b"low", True), (b"open", False)):
        desk.send("PUT", f"{HARDWARE}/pins/0", level)
        desk.reads(bell, pressed=pressed, presses=1)
    desk.cluster.until("the event", lambda: '"presses":1' in "".join(heard()))


def test_a_scale_weighs_tares_and_sets_its_led(desk):
    def led():
        values = desk.send("GET", HARDWARE)[1]["parts"]["miniscale"]["values"]
        return [values[f"led_{color}"]["value"] for color in "rgb"]

    scale = desk.create("scale", driver="miniscale", i2c={"mux": {"channel": 3}}, intervalMs=100)
    desk.cluster.cli("board", "card", "set", "miniscale", "weight_g=250.05")
    desk.reads(scale, weight_g=250.05, raw=2**23 + 100020)
    assert desk.send("POST", scale, {"action": "tare"})[1]["readings"]["weight_g"] == 0
    desk.cluster.cli("board", "card", "set", "miniscale", "weight_g=249.5")
    desk.reads(scale, weight_g=-0.55, raw=2**23 + 99800)
    for action, status, color in (
        ({"action": "led", "r": 1, "g": 32, "b": 255}, 200, [1, 32, 255]),
        ({"action": "led", "r": 256}, 400, [1, 32, 255]),
        ({"action": "led", "r": -1}, 400, [1, 32, 255]),
        ({"action": "led", "w": 1}, 400, [1, 32, 255]),
        ({"action": "tare", "r": 1}, 400, [1, 32, 255]),
        ({"g": 7, "action": "led"}, 200, [0, 7, 0]),
    ):
        assert (desk.send("POST", scale, action)[0], led()) == (status, color)
    assert [each["action"] for each in desk.send("GET", f"{scale}describe")[1]["actions"]] == ["tare", "led"]
    desk.cluster.cli("board", "card", "unplug", "miniscale")
    assert desk.send("POST", scale, {"action": "tare"})[0] == 503


def test_a_reader_reports_and_publishes_each_tag_once(desk):
    def becomes(tag, present):
        expected.append({"tag": tag, "present": present})
        desk.wait(door, lambda answer: answer.get("readings") == expected[-1])
        desk.cluster.until(
            "the event", lambda: json.loads((heard() or ["{}"])[-1]).get("readings") == expected[-1]
        )

    heard, expected = desk.listen("device.door"), []
    door = desk.create("door", driver="rfid")
    desk.wait(door, lambda answer: answer.get("readings") == {"tag": None, "present": False})
    for tag in ("04A1B2C3D4E580", "1a2b3c4d", "00010203040506078809"):
        desk.cluster.cli("board", "card", "set", "rfid", f"tag={tag}")
        becomes(tag.lower(), True)
    assert f"rfid:0x28 ok tag={tag}" in desk.cluster.cli("board", "card", "show")
    desk.cluster.cli("board", "card", "set", "rfid", "tag=none")
    becomes(tag, False)
    assert [json.loads(event)["readings"] for event in heard()[-4:]] == expected

    desk.cluster.cli("board", "card", "unplug", "rfid")
    desk.wait(door, lambda answer: answer.get("error") == "the reader does not answer")
    desk.cluster.cli("board", "card", "set", "rfid", "state=ok", "tag=1a2b3c4d")
    becomes("1a2b3c4d", True)


def test_an_event_fits_an_upstream_subscriber(desk):
    name = "air-in-the-kitchen-on-the-second-floor-by-the-door"
    desk.send("PUT", f"{HARDWARE}/parts/bme688", from_option("bme688@2")["bme688"])
    heard = desk.listen(f"device.{name}")
    air = desk.create(name, driver="bme688", i2c={"mux": {"channel": 2}}, intervalMs=300)
    event = desk.cluster.until("an event", heard)[0]
    assert len(event) <= 200 < len(desk.cluster.http("GET", air)[2])
    assert json.loads(event).keys() == {"ok", "at", "readings"}


def test_a_driver_runs_behind_a_service_that_is_not_its_own(desk, request):
    spec = {"selector": {"kube32.io/driver": "chip-temp"}, "ports": [{"port": 80, "targetPort": 7000}]}
    desk.send("POST", f"{CORE}/services", {"metadata": {"name": "shared"}, "spec": spec})
    request.addfinalizer(lambda: desk.send("DELETE", f"{CORE}/services/shared"))
    desk.reads(desk.create("shared", driver="chip-temp"), temperature_c=40)
    assert "does not belong" in desk.send("GET", f"{DEVICES}/shared")[1]["status"]["message"]
    assert desk.send("GET", f"{CORE}/services/shared")[1]["spec"]["selector"] == spec["selector"]


def test_a_switch_drives_its_pin(desk):
    lamp = desk.create("lamp", driver="switch", pins={"pin": 1}, config={"active": "low", "initial": True})
    desk.reads(lamp, on=True)
    for action, status, level in (
        ({"action": "set"}, 400, 0),
        ({"action": "toggle"}, 200, 1),
        ({"action": "set", "on": "true"}, 400, 1),
        ({"on": True, "action": "set"}, 200, 0),
    ):
        assert (desk.send("POST", lamp, action)[0], desk.level(1)) == (status, level)
    assert desk.send("GET", f"{lamp}describe")[1]["actions"] == [
        {"action": "set", "on": "bool", "for_s": "s"},
        {"action": "toggle"},
    ]
    desk.create("second", "Pending", driver="switch", pins={"pin": 1})
    desk.wait(f"{DEVICES}/second", lambda device: "GPIO 1" in device["status"].get("message", ""))


def test_a_switch_turns_itself_off(desk):
    def set_valve(*words, code=0):
        return desk.cluster.cli("devices", "set", "valve", *words, code=code)

    settings = {"intervalMs": 3600000, "config": {"max-on-s": 600.5}}
    valve = desk.create("valve", driver="switch", pins={"pin": 1}, **settings)
    assert (set_valve("on"), desk.level(1)) == ("device/valve on=true\n", 1)
    assert set_valve("on", "--for", "300ms") == "device/valve on=true\n"
    desk.cluster.until("the valve closes", lambda: desk.level(1) == 0)
    assert "for_s exceeds max-on-s" in set_valve("on", "--for", "1h", code=1)
    assert "give a duration" in set_valve("on", "--for", "5", code=2)
    assert "actions are: on, off, on --for DURATION, toggle" in set_valve("toggle", "--for", "5s", code=2)
    status, answer = desk.send("POST", valve, b'{"action":"toggle"}'.ljust(2000))
    assert (status, "raise spec.memory" in answer["error"], desk.level(1)) == (413, True, 0)


def test_a_deleted_driver_returns_to_the_node_that_was_chosen(desk):
    die = desk.create("die", driver="chip-temp", nodeSelector={"room": "kitchen"})
    desk.send("DELETE", f"{CORE}/pods/die-driver")
    pinned = {"room": "kitchen", "kubernetes.io/hostname": "card"}
    desk.wait(f"{CORE}/pods/die-driver", lambda pod: pod.get("spec", {}).get("nodeSelector") == pinned)
    desk.reads(die, temperature_c=40)


@pytest.mark.parametrize(
    ("setting", "selector", "advice"),
    [
        (None, {"i2c.kube32.io/0x29": "bus-0", "room": "kitchen"}, "true"),
        ("false", {"i2c.kube32.io/0x29": "bus-0"}, "true"),
        ("true", {"i2c.kube32.io/0x29": "bus-0.mux-71.2"}, "0x71"),
        ("true", {"i2c.kube32.io/0x29": "bus-0"}, None),
        ("0x70", {"i2c.kube32.io/0x29": "bus-0"}, None),
        (None, {"i2c.kube32.io/0x29": "bus-1"}, None),
        (None, {"i2c.kube32.io/0x29": "bus-0", "room": "hall"}, None),
    ],
)
def test_a_pod_that_waits_for_discovery_is_told_how_to_enable_it(desk, request, setting, selector, advice):
    def label(value):
        patch = json.dumps({"metadata": {"labels": {"kube32.io/i2c-scan": value}}}).encode()
        desk.cluster.http(
            "PATCH", "/api/v1/nodes/card", patch, {"Content-Type": "application/merge-patch+json"}
        )

    def advises(device):
        message = device["status"].get("message", "")
        found = re.findall(r"(\d) node[^,]*, label the node kube32.io/i2c-scan=(\w+)", message)
        return "nodes are available" in message and found == [("1", advice)] * bool(advice)

    label(setting)
    request.addfinalizer(lambda: label(None))
    desk.create("far", "Pending", driver="chip-temp", nodeSelector=selector)
    desk.wait(f"{DEVICES}/far", advises)


def test_an_invalid_setting_fails_the_driver_and_is_logged(desk):
    desk.create("bad", "Failed", driver="button", pins={"pin": 0}, config={"pull": "sideways"})
    assert "CONFIG_PULL must be" in desk.send("GET", f"{DEVICES}/bad")[1]["status"]["message"]
    log = f"{CORE}/pods/bad-driver/log"
    desk.cluster.until(
        "the log", lambda: b"CONFIG_PULL must be up|down|none" in desk.cluster.http("GET", log)[2]
    )
