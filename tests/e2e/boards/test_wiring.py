"""Named I2C pins, calibration and numbers on a generic board. Each control plane gets the other kind of node."""

import json
import signal

import pytest

from tests.conftest import SimCluster
from tests.e2e.support.desk import CORE, DEVICES, HARDWARE, Desk

pytestmark = pytest.mark.both_control_planes


@pytest.fixture(scope="module")
def card_cluster(tmp_path_factory, control_plane_kind):
    cluster = SimCluster(tmp_path_factory.mktemp("wiring"), control_plane_kind=control_plane_kind)
    try:
        cluster.control_plane()
        start = cluster.worker if control_plane_kind == "firmware" else cluster.board
        cluster.start_card = lambda: start("card", "--hardware", "generic-s3", "--sim-i2c", "bh1750,sht4x")
        cluster.start_card()
        yield cluster
    finally:
        cluster.close()


@pytest.fixture
def desk(card_cluster):
    desk = Desk(card_cluster)
    yield desk
    desk.send("DELETE", DEVICES)
    desk.wait(f"{CORE}/pods", lambda pods: not pods["items"])


def change(desk, name, spec):
    patch, kind = json.dumps({"spec": spec}).encode(), {"Content-Type": "application/merge-patch+json"}
    assert desk.cluster.http("PATCH", f"{DEVICES}/{name}", patch, kind)[0] == 200


def reports(desk, name, message):
    desk.wait(f"{DEVICES}/{name}", lambda device: message in device["status"].get("message", ""))


def test_devices_name_the_pins_of_both_buses(desk):
    air = desk.create("air", "Pending", driver="sht4x")
    reports(desk, "air", "no default pins for I2C bus 0: name sda and scl")
    desk.reads(desk.create("sun", driver="bh1750", i2c={"sda": 5, "scl": 6}), illuminance_lx=300)
    for i2c, message in (
        ({"sda": 7, "scl": 8}, "pod default/sun-driver uses I2C bus 0 with SDA GPIO 5, SCL GPIO 6"),
        ({"bus": 1, "scl": 6}, "GPIO 6 is in use by pod default/sun-driver"),
        ({"scl": 19}, "GPIO 19 is"),
    ):
        change(desk, "air", {"i2c": i2c})
        reports(desk, "air", message)
    change(desk, "air", {"i2c": {"scl": 8}})
    desk.reads(air, temperature_c=22, humidity_pct=45)
    owners = {pin["pin"]: pin["owners"] for pin in desk.send("GET", HARDWARE)[1]["pins"] if pin.get("owners")}
    assert owners == {pin: [f"default/{'sun' if pin < 7 else 'air'}-driver"] for pin in (5, 6, 7, 8)}


def test_a_voltage_becomes_soil_moisture(desk):
    moisture = {"voltage_v": {"from": [3.1, 0], "to": [0, 100], "name": "moisture_pct", "unit": "%"}}
    soil = desk.create("soil", driver="analog", pins={"pin": 2}, intervalMs=100, calibration=moisture)
    desk.reads(soil, voltage_v=0, moisture_pct=100)
    desk.send("PUT", f"{HARDWARE}/adc/1", b"4095")
    desk.reads(soil, voltage_v=3.1, moisture_pct=0)
    assert 'reading="moisture_pct"} 0\n' in desk.cluster.http("GET", f"{soil}metrics")[2].decode()
    assert "moisture_pct (%)" in desk.cluster.cli("devices", "describe", "soil")


@pytest.mark.parametrize(
    ("spec", "message"),
    [
        ({"i2c": {"sda": 5}}, "spec.i2c.scl: Required"),
        ({"i2c": {"sda": 5, "scl": 5}}, "spec.i2c.scl: Duplicate"),
        ({"calibration": {"temperature": {"offset": 1}}}, "can calibrate temperature_c, humidity_pct"),
        ({"calibration": {"humidity_pct": {"from": [1, 1.0], "to": [0, 1]}}}, "two different numbers"),
        ({"calibration": {"humidity_pct": {"from": [1, 2]}}}, "[humidity_pct].to: Required"),
        ({"calibration": {"humidity_pct": {"unit": "%"}}}, "[humidity_pct].name: Required"),
        ({"calibration": {"humidity_pct": {"name": "temperature_c", "unit": "C"}}}, ".name: Duplicate"),
        ({"calibration": {"humidity_pct": {"name": "a,b", "unit": "C"}}}, "letters, digits or underscores"),
        ({"calibration": {"humidity_pct": {"name": "a", "unit": 'in"'}}}, "no quote"),
    ],
)
def test_invalid_wiring_is_refused(desk, spec, message):
    device = {"metadata": {"name": "air"}, "spec": {"driver": "sht4x", "nodeName": "card", **spec}}
    status, answer = desk.send("POST", DEVICES, device)
    assert (status, message in answer["message"]) == (422, True), answer


def test_the_status_names_the_mistake(desk):
    desk.create("lamp", "Failed", driver="switch", pins={"pin": 4}, config={"active": "LOW"})
    reports(desk, "lamp", "CONFIG_ACTIVE must be high|low")
    change(desk, "lamp", {"nodeName": "hom", "config": None})
    reports(desk, "lamp", 'there is no node "hom"')


def test_a_number_survives_a_power_cut_and_a_new_range(desk):
    cluster, config = desk.cluster, {"min": -10, "max": 30, "step": 0.5, "initial": 20, "unit": "C"}
    limit = desk.create("limit", driver="number", config=config)
    desk.reads(limit, value=20)
    assert "value (C, min -10, max 30, step 0.5)" in cluster.cli("devices", "describe", "limit")
    assert "from -10 to 30" in desk.send("POST", limit, {"action": "set", "value": 30.1})[1]["error"]
    for typed, value in (("-4.4", "-4.5"), ("21.5", "21.5")):
        assert cluster.cli("devices", "set", "limit", typed).strip() == f"device/limit value={value}"
    cluster.processes["card"].stop(signal.SIGKILL)
    cluster.start_card()
    desk.reads(limit, value=21.5)
    change(desk, "limit", {"config": {"max": 21}})
    desk.reads(limit, value=21)
    desk.send("DELETE", f"{DEVICES}/limit")
    desk.wait(f"{CORE}/pods", lambda pods: not pods["items"])
    desk.reads(desk.create("limit", driver="number", config=config), value=21.5)


def test_a_button_is_pressed_by_its_name(desk):
    def press(*names, code=0):
        return desk.cluster.cli("board", "card", "press", *names, code=code)

    start = desk.create("start", driver="button", pins={"pin": 10}, config={"debounce-ms": "200"})
    up = desk.create("up", driver="button", pins={"pin": 11}, config={"active": "high", "pull": "none"})
    desk.send("PUT", f"{HARDWARE}/pins/11", b"low")
    desk.reads(start, pressed=False, presses=0)
    desk.wait(up, lambda answer: not answer["readings"]["pressed"])
    before = desk.send("GET", up)[1]["readings"]["presses"]

    assert "node card has no button of this name, and 'stat' is not a key" in press("start", "stat", code=2)
    assert "no keyboard" in press("Up", code=1)
    press("start", "up", "start")
    assert desk.send("GET", start)[1]["readings"] == {"pressed": False, "presses": 2}
    assert desk.send("GET", up)[1]["readings"] == {"pressed": False, "presses": before + 1}

    desk.cluster.cli("board", "card", "set", "start", "pressed=true")
    desk.reads(start, pressed=True, presses=3)
    assert "already pressed" in press("start", code=1)
    assert desk.send("GET", start)[1]["readings"]["pressed"]
