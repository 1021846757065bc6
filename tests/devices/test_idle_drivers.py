"""Drivers in Python and C skip the ticks in which nothing is due, and still react in time."""

import pytest

from kube32.wasm.interlocks import Interlocks
from tests.devices import drivers
from tests.devices.commands import HOLD, ON
from tests.devices.idle_rig import settled

RELEASE = {"action": "release", "rule": "dry run", "file": "well"}
RARE = {"DEVICE_INTERVAL_MS": "600000"}
GUARDED = RARE | {"DEVICE_GUARDS": "well:relay.on"}
each_kind = pytest.mark.parametrize("kind", ["python-pin", "c-pin"])


def member(kind, name, node):
    guards = {"DEVICE_NAME": name, "DEVICE_GUARDS": "motor:up.on,down.on"}
    return settled(kind, env=RARE | guards, node=node)


@each_kind
def test_an_idle_driver_ticks_only_for_its_readings_and_reports(kind):
    device = settled(kind, env={"DEVICE_INTERVAL_MS": "10000"})
    device.run(60)
    assert 6 <= len(device.timeline[1:]) <= 6 + 2
    assert device.ticks <= 3 * 8


@each_kind
def test_a_new_guard_and_its_removal_take_effect_with_the_next_tick(kind):
    device = settled(kind, env=GUARDED, initial="true")
    device.variables["DEVICE_GUARDS"] = "well:other.on"
    device.wake()
    device.run(0.1)
    assert device.is_on
    device.variables["DEVICE_GUARDS"] = "well:relay.on"
    device.wake()
    device.run(20)
    (on_ms, _), (off_ms, _) = device.changes()
    assert 15_000 <= off_ms - on_ms <= 15_200


@each_kind
def test_a_verdict_expires_in_time(kind):
    device = settled(kind, env=GUARDED)
    device.send(RELEASE)
    device.run(7)
    device.send(ON)
    device.run(55)
    _, (off_ms, _) = device.changes()
    assert 60_000 <= off_ms <= 60_100
    assert device.ticks < 20


@each_kind
def test_the_wait_for_an_interlock_expires_in_time(kind):
    device = member(kind, "up", Interlocks())
    assert device.send(ON)["reason"] == "waiting"
    device.run(3.1)
    assert device.request("GET /")["reason"] == "no_arbiter"
    assert device.node.operate(None, "default", b"up.on", 0) == 0


@each_kind
def test_a_member_of_an_interlock_rests_while_it_is_on_and_yields_to_a_claim(kind):
    node = Interlocks()
    up, down = member(kind, "up", node), member("switch", "down", node)
    up.send(HOLD)
    up.run(20)
    assert up.is_on
    assert up.ticks < 10
    down.send(ON)
    up.run(0.1)
    assert not up.is_on


@pytest.mark.parametrize("path", ["/", "/outputs/lawn"])
def test_a_read_of_a_python_driver_does_not_end_its_rest(path):
    device = settled(drivers.GARDEN["python"], env=RARE)
    for _ in range(5):
        assert device.request(f"GET {path}")["ok"]
        device.run(1)
    assert device.ticks == 0


def test_a_drivers_own_route_promises_no_constant_response():
    route = "    from kube32 import route\n    route('/')(lambda request: dict(ok=True))"
    device = settled(drivers.PINS + route, env=RARE)
    assert device.rest_end_ms
    assert device.request("GET /") == {"ok": True}
    assert device.rest_end_ms is None


def test_a_read_shortly_before_a_time_limit_does_not_delay_its_end():
    device = settled("python-bus", env=RARE)
    device.send(ON, for_s=1.05)
    device.run(0.97)
    device.request("GET /")
    device.run(0.2)
    _, (off_ms, _) = device.changes()
    assert 1050 <= off_ms <= 1060
