"""What every Device guarantees, in any language. Levels are read at the pin, or at the serial relay.

Each test runs on a fake clock, which checks exact times, and as a Device on the simulator and on the firmware.
"""

import re
from functools import partial

import pytest

from kube32.hardware.saved_outputs import SavedOutputs
from tests.conftest import ROOT, SimCluster
from tests.devices import drivers, nodes, rig
from tests.devices.commands import HOLD, OFF, ON, TOGGLE, commands_of
from tests.e2e.support.desk import CORE, DEVICES, Desk

BLOCK, RELEASE = {"action": "block", "rule": "dry run"}, {"action": "release", "rule": "dry run"}
ON_NODES = ("switch", "sht4x", "c-pin", "python-0.4.0-pin", "python-bus")
ON_NODES += ("c-valve-later-pin", "python-valve-later-bus", "python-climate-declared-pin")
ON_NODES += ("c-climate-declared-bus",)
ON_NODES_NIGHTLY = ("c-bus", "c-valve-later-bus", "python-valve-later-pin")


def everywhere(*kinds):
    cases = [("clock", kind) for kind in kinds]
    cases += [(node, kind) for node in ("simulator", "firmware") for kind in kinds if kind in ON_NODES]
    cases += [
        pytest.param((node, kind), marks=pytest.mark.tier("nightly"))
        for node in ("simulator", "firmware")
        for kind in kinds
        if kind in ON_NODES_NIGHTLY
    ]
    return pytest.mark.parametrize("start", cases, indirect=True, ids="-".join)


@pytest.fixture(scope="module")
def two_nodes(tmp_path_factory):
    cluster = SimCluster(tmp_path_factory.mktemp("guarantees"))
    try:
        cluster.control_plane("simulator", "--hardware", "devkit", "--sim-i2c", "sht4x")
        cluster.board("firmware", "--hardware", "devkit", "--sim-i2c", "sht4x")
        yield cluster
    finally:
        cluster.close()


@pytest.fixture
def start(request, tmp_path):
    place, kind = request.param
    if place == "clock":
        yield partial(rig.Driver, kind, saved=SavedOutputs(tmp_path, "holder"))
        return
    desk = Desk(request.getfixturevalue("two_nodes"))
    yield partial(nodes.Driver, desk.cluster, place, kind)
    desk.send("DELETE", DEVICES)
    desk.wait(f"{CORE}/pods", lambda pods: not pods["items"])
    desk.forget_values()


def is_healthy(device):
    return device.request("GET /")["ok"]


@everywhere(*drivers.OUTPUTS)
def test_commands_holds_and_blocks(start):
    device = start()
    assert device.is_on is False
    actions = {action.pop("action"): action for action in device.request("GET /describe")["actions"]}
    assert (actions["toggle"], actions["set"]["on"], actions["set"]["for_s"]) == ({}, "bool", "s")
    for action, is_on in ((ON, True), (TOGGLE, False), (TOGGLE, True), (OFF, False)):
        assert (device.send(action)["readings"]["on"], device.is_on) == (is_on, is_on)
    for action in (ON | {"for_s": 0}, ON | {"other": 1}, ON | {"on": 1}, TOGGLE | {"for_s": 1}):
        assert (device.send(action)["ok"], device.status, device.is_on) == (False, 400, False)
    device.expect_pulse(ON | {"for_s": 0.5}, 0.5)

    report = device.send({"action": "set_manually", "on": True, "for_s": 60, "rule": "feed"})
    assert (report["protocol"], report["set_by"], device.is_on) == (3, "feed", True)
    assert 0 < report["manual_at"] < report["off_at"]
    assert (device.send(HOLD)["manual_at"], device.is_on) == (0, True)
    assert (device.send(ON)["held_by"], device.is_on) == ("frost", True)
    for action in (OFF, TOGGLE, ON | {"for_s": 1}):
        assert (device.send(action)["error"], device.is_on) == (
            "held by frost; give that rule an override",
            True,
        )
    assert (device.send(BLOCK)["blocked_by"], device.is_on) == ("dry run", False)
    for action in (ON, TOGGLE, HOLD):
        assert (device.send(action)["error"], device.is_on) == ("blocked by dry run", False)
    assert "blocked_by" not in device.send(RELEASE) and not device.is_on
    assert device.send(ON)["ok"] and device.is_on


@everywhere(*drivers.OUTPUTS)
def test_max_on_s_limits_every_command(start):
    device = start(max_on_s=0.4)
    assert device.send(ON, for_s=1)["error"] == "for_s exceeds max-on-s"
    for action in (ON, TOGGLE, HOLD):
        device.expect_pulse(action, 0.4)


@everywhere(*drivers.OUTPUTS)
def test_initial_and_restore(start):
    config = {"initial": "true", "restore": "true"}
    device = start(**config)
    assert device.is_on
    for action, is_restored in ((ON | {"for_s": 600}, False), (ON, True)):
        device.send(action)
        device = device.restarted(**config)
        assert (device.is_on, device.request("GET /")["readings"]["on"]) == (is_restored, is_restored)


@everywhere("sht4x", "c-pin", "python-bus")
def test_a_sensor_that_stops_is_unhealthy_until_it_resumes(start):
    is_polled = start.args[-1] == "sht4x"
    device = start() if is_polled else start(max_age_s=2)
    device.sense("absent" if is_polled else "silent")
    device.until(lambda: not is_healthy(device))
    device.sense("warm")
    device.until(lambda: is_healthy(device))


@everywhere(*drivers.OWN)
def test_the_output_works_while_the_readings_fail(start):
    device = start()
    device.sense("absent")
    device.until(lambda: not is_healthy(device))
    for action, is_on in ((ON, True), (OFF, False), (HOLD, True), (BLOCK, False)):
        assert (device.send(action)["output"]["on"], device.status, device.is_on) == (is_on, 200, is_on)
    refusal = device.send(ON)
    assert (refusal["error"], "output" in refusal, device.is_on) == ("blocked by dry run", False, False)
    report = device.request("GET /")
    assert (device.status, report["output"]["on"], report["blocked_by"]) == (503, False, "dry run")


@everywhere(*drivers.OWN)
def test_a_slow_reading_keeps_the_last_one_and_disturbs_no_output(start):
    device = start(max_age_s=0)
    device.sense("slow")
    device.run(1.1)
    device.expect_pulse(ON | {"for_s": 0.5}, 0.5)
    device.send(HOLD)
    for _ in range(3):
        device.run(0.2)
        assert (device.request("GET /")["readings"]["temperature_c"], device.is_on) == (21, True)


@everywhere(*drivers.TYPED)
def test_each_type_of_output_is_blocked_and_turned_off_while_the_readings_fail(start):
    device = start()
    name, on, off = commands_of(device.kind)
    post = "POST /" if name == "on" else f"POST /outputs/{name}"
    assert device.request("GET /describe")["entities"][name]["type"] == device.kind.split("-")[1]
    assert device.is_on is False
    assert device.send(on)["ok"] and device.is_on
    assert (device.request(post, BLOCK)["blocked_by"], device.is_on) == ("dry run", False)
    assert (device.send(on)["error"], device.is_on) == ("blocked by dry run", False)
    device.request(post, RELEASE)
    device.sense("absent")
    device.until(lambda: not is_healthy(device))
    for line, action, status in (("POST /", off, 200), (post, TOGGLE, 200), (post, OFF | {"other": 1}, 400)):
        device.send(on)
        assert device.is_on
        device.request(line, action)
        assert (device.status, device.is_on) == (status, False)


@everywhere(*drivers.TYPED)
def test_each_type_of_output_is_limited(start):
    device = start(all_max_on_s=0.4)
    device.expect_pulse(commands_of(device.kind)[1], 0.4)


@everywhere(*drivers.TYPED)
def test_each_type_of_output_is_restored_except_for_a_motor(start):
    device = start(all_restore="true")
    device.send(commands_of(device.kind)[1])
    assert device.restarted(all_restore="true").is_on == ("cover" not in device.kind)


# --- only on the fake clock


@pytest.mark.parametrize("kind", drivers.OUTPUTS)
def test_off_arrives_whatever_its_other_members_are(kind):
    device = rig.Driver(kind, max_on_s=30)
    for members in ({"for_s": 60}, {"for_s": 0}, {"other": 1}, {"brightness_pct": 101}, {"rule": 1}):
        device.send(ON)
        assert (device.send(members | OFF)["ok"], device.is_on) == ("for_s" in members, False)


@pytest.mark.parametrize("kind", [kind for kind in drivers.OUTPUTS if not kind.endswith("-bus")])
def test_the_node_ends_the_limit_of_a_pin_while_the_driver_hangs(kind):
    device = rig.Driver(kind)
    for action, is_on_later in ((ON | {"for_s": 3}, False), (ON, True)):
        device.send(ON, for_s=1)
        device.send(action)
        device.now += 2.9
        assert device.is_on
        device.now += 0.2
        assert device.is_on == is_on_later


@pytest.mark.parametrize("kind", drivers.OUTPUTS)
def test_an_outdated_state_is_not_restored(kind, tmp_path):
    device = rig.Driver(kind, restore="true", saved=SavedOutputs(tmp_path, "holder"))
    device.send(ON)
    assert device.restarted(restore="true").is_on
    assert device.restarted().restarted(restore="true").is_on is False


@pytest.mark.parametrize("kind", ["light", "c-light", "python-light"])
def test_a_light_keeps_its_brightness(kind):
    device = rig.Driver(kind, curve="linear", brightness_pct=40)
    dim = {"action": "set", "brightness_pct": 20}
    for action, percent in ((ON, 40), (dim, 20), (dim | {"brightness_pct": 0}, 0), (TOGGLE, 20)):
        assert device.send(action)["readings"]["brightness_pct"] == (percent or 20)
        assert round(device.board.pins[drivers.PIN].pwm[1] / 655.35) == percent


@pytest.mark.parametrize("kind", [kind for kind in drivers.OWN if kind.endswith("-bus")])
def test_a_failed_off_is_repeated_and_a_failed_on_is_not(kind):
    device = rig.Driver(kind)
    working = device.calls.call
    device.send(ON)
    for action in (OFF, ON):
        device.calls.call = lambda name, *a: -5 if name == "esp32_uart_write" else working(name, *a)
        assert (device.send(action)["ok"], device.status) == (False, 503)
        device.run(3)
        assert device.request("GET /").keys().isdisjoint({"readings", "output"})
        device.calls.call = working
        device.run(1.1)
        assert (device.is_on, is_healthy(device)) == (False, True)
    assert device.board.uarts[1].sent.count(b"ON;") == 1


@pytest.mark.parametrize("kind", ["c-pin", "python-0.4.0-pin"])
@pytest.mark.parametrize(("interval_ms", "limit_s"), [("1000", 60), ("30000", 150)])
def test_a_measurement_expires_after_five_intervals_and_a_minute(kind, interval_ms, limit_s):
    device = rig.Driver(kind, env={"DEVICE_INTERVAL_MS": interval_ms})
    device.sense("silent")
    device.now += limit_s - 1
    device.run(0.5)
    assert is_healthy(device)
    device.run(1)
    assert device.events[-1]["error"].startswith("no new reading")


@pytest.mark.parametrize("kind", ["c-bus", "python-0.4.0-bus"])
@pytest.mark.parametrize(
    "config", [{"max_on_s": "3s"}, {"max_on_s": 3, "initial": "true"}, {"max_age_s": -1}]
)
def test_an_invalid_setting_stops_the_driver(kind, config):
    with pytest.raises(rig.python.Exit, match=r"(?i)max.(on|age).s must be"):
        rig.Driver(kind, **config)


@pytest.mark.parametrize(("language", "sent"), [("python", b"OFF;ON;OFF;"), ("c", b"010")])
def test_the_outputs_of_the_manual(language, sent):
    page = (ROOT / "docs/reference/devices.md").read_text(encoding="utf-8").partition("\n### Outputs\n")[2]
    source = re.search(f"```{language}\n(.*?)```", page, re.DOTALL)[1]
    device = rig.Driver(drivers.compile_c(lambda _: source) if language == "c" else source, max_on_s=0.05)
    assert device.request("GET /describe")["readings"] == {"on": "bool"}
    device.send(TOGGLE)
    device.run(0.07)
    assert device.board.uarts[1].sent == sent


def test_a_c_output_has_further_members_and_entities():
    source = r"""
        #define HAS_OUTPUT
        #define HAS_ACTIONS
        #define DESCRIPTION "\"readings\":{\"speed_pct\":\"%\"},\"entities\":{\"on\":{\"type\":\"fan\"}}," \
            "\"actions\":[{\"action\":\"set\",\"speed_pct\":\"number\"}]"
        #include "runtime/sensor.h"
        static uint32_t speed;
        static const char *measure(void) { return 0; }
        static void put_readings(void) { put_number("\"speed_pct\":", speed); }
        static const char *set_level(uint32_t on) { k32_pwm_set(1, 1000, on ? speed : 0); return 0; }
        static const char *act(Text body) {
            select_member(&body, (Text){"speed_pct", 9});
            if (!(real_of(body) <= 100))
                return "too fast";
            speed = real_of(body);
            return 0;
        }
    """
    device = rig.Driver(drivers.compile_c(lambda _: source))
    described = device.request("GET /describe")
    assert described["entities"] == {"on": {"type": "fan"}}
    assert {"action": "set", "on": "bool", "for_s": "s", "speed_pct": "number"} in described["actions"]
    assert (device.send(ON, speed_pct=200)["error"], device.status, device.is_on) == ("too fast", 400, False)
    assert device.send({"action": "set"}, speed_pct=20)["readings"] == {"on": False, "speed_pct": 20}
    assert (device.send(ON, speed_pct=30)["readings"], device.is_on) == ({"on": True, "speed_pct": 30}, True)
