"""Devices with the built-in drivers on a simulated Cardputer. Each control plane gets the other kind of node."""

import json

import pytest

from tests.conftest import SimCluster

pytestmark = pytest.mark.both_control_planes
CORE = "/api/v1/namespaces/default"
DEVICES = "/apis/kube32.io/v1/namespaces/default/devices"
HARDWARE = "/api/v1/nodes/card/proxy/hardware"


class Desk:
    def __init__(self, cluster):
        self.cluster = cluster

    def send(self, method, path, body=None):
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        status, _, answer = self.cluster.http(method, path, data)
        return status, json.loads(answer) if answer.startswith(b"{") else {}

    def wait(self, path, holds):
        def check():
            answer = self.send("GET", path)[1]
            return holds(answer) and answer

        return self.cluster.until(path, check)

    def create(self, name, phase="Running", **spec):
        """Returns the path of the Device's Service."""
        placement = {} if "nodeSelector" in spec else {"nodeName": "card"}
        status, answer = self.send("POST", DEVICES, {"metadata": {"name": name}, "spec": spec | placement})
        assert status == 201, answer
        self.wait(f"{DEVICES}/{name}", lambda device: device["status"]["phase"] == phase)
        return f"{CORE}/services/{name}/proxy/"

    def reads(self, service, **readings):
        return self.wait(service, lambda answer: answer.get("readings") == pytest.approx(readings, abs=0.02))

    def level(self, number):
        return next(pin["level"] for pin in self.send("GET", HARDWARE)[1]["pins"] if pin["pin"] == number)


@pytest.fixture(scope="module")
def card_cluster(tmp_path_factory, control_plane_kind):
    cluster = SimCluster(tmp_path_factory.mktemp("devices"), control_plane_kind=control_plane_kind)
    try:
        cluster.control_plane()
        start = cluster.worker if control_plane_kind == "firmware" else cluster.board
        start("card", "--hardware", "cardputer", "--sim-i2c", "pahub,bme688@2", "--label", "room=kitchen")
        yield cluster
    finally:
        cluster.close()


@pytest.fixture
def desk(card_cluster):
    desk = Desk(card_cluster)
    yield desk
    desk.send("DELETE", DEVICES)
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
    assert desk.cluster.kubectl("get", "dev").split()[6:11] == [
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
    desk.cluster.cli("push", "examples/events/events.wasm")
    listener = {
        "metadata": {"name": "ears", "annotations": {"kube32.io/event-topics": "device.bell"}},
        "spec": {"nodeName": "control", "containers": [{"name": "a", "image": "wasm://events"}]},
    }
    desk.send("POST", f"{CORE}/pods", listener)
    desk.wait(f"{CORE}/pods/ears", lambda pod: pod["status"]["phase"] == "Running")
    bell = desk.create("bell", driver="button", pins={"pin": 0})
    desk.reads(bell, pressed=False, presses=0)
    for level, pressed in ((b"low", True), (b"open", False)):
        desk.send("PUT", f"{HARDWARE}/pins/0", level)
        desk.reads(bell, pressed=pressed, presses=1)
    desk.wait(f"{CORE}/pods/ears/proxy/", lambda heard: "device.bell" in str(heard))
    desk.send("DELETE", f"{CORE}/pods/ears")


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
    desk.create("second", "Pending", driver="switch", pins={"pin": 1})
    desk.wait(f"{DEVICES}/second", lambda device: "GPIO 1" in device["status"].get("message", ""))


def test_a_deleted_driver_returns_to_the_node_that_was_chosen(desk):
    die = desk.create("die", driver="chip-temp", nodeSelector={"room": "kitchen"})
    desk.send("DELETE", f"{CORE}/pods/die-driver")
    pinned = {"room": "kitchen", "kubernetes.io/hostname": "card"}
    desk.wait(f"{CORE}/pods/die-driver", lambda pod: pod.get("spec", {}).get("nodeSelector") == pinned)
    desk.reads(die, temperature_c=40)


def test_an_invalid_setting_fails_the_driver_and_is_logged(desk):
    desk.create("bad", "Failed", driver="button", pins={"pin": 0}, config={"pull": "sideways"})
    log = f"{CORE}/pods/bad-driver/log"
    desk.cluster.until(
        "the log", lambda: b"CONFIG_PULL must be up|down|none" in desk.cluster.http("GET", log)[2]
    )
