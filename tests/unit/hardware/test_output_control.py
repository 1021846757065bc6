"""The commands with which rules hold and block a switch or a light, and what its reports say about them."""

import pytest
from tests.unit.hardware.rig import Running

ON, OFF, TOGGLE = {"action": "set", "on": True}, {"action": "set", "on": False}, {"action": "toggle"}
BLOCK, RELEASE = {"action": "block", "rule": "dry run"}, {"action": "release", "rule": "dry run"}
HOLD = {"action": "hold", "on": True, "for_s": 60, "rule": "frost"}
pytestmark = pytest.mark.parametrize("driver", ["switch", "light", "strip"])


def deciders(report):
    return {key: value for key, value in report.items() if key.endswith("_by")}


def test_a_block_refuses_everyone_until_it_is_released(driver):
    rig = Running(driver)
    rig.send(ON)
    assert deciders(rig.send(BLOCK)) == {"blocked_by": "dry run"}
    assert deciders(rig.send(OFF, rule="other")) == {"blocked_by": "dry run"}
    for action in (ON, TOGGLE, HOLD, ON | {"rule": "other"}):
        assert (rig.send(action)["error"], rig.is_high) == ("blocked by dry run", False)
    assert (deciders(rig.send(RELEASE)), rig.is_high) == ({}, False)
    assert rig.send(ON)["readings"]["on"]


def test_a_block_ends_a_minute_after_its_last_renewal(driver):
    rig = Running(driver)
    for _ in range(2):
        rig.send(BLOCK)
        rig.run(59)
        assert not rig.send(ON)["ok"]
    rig.run(2)
    assert not rig.is_high
    assert rig.send(ON)["ok"]


def test_a_command_from_outside_is_dated(driver):
    rig = Running(driver)
    assert rig.send(ON, rule="frost")["manual_at"] == 0
    report = rig.send(OFF)
    frame_ms = 2 if driver == "strip" else 0
    assert (deciders(report), report["manual_at"]) == ({}, report["uptime_ms"] - frame_ms)
    assert rig.send(OFF, rule="night")["manual_at"] == report["manual_at"]
    report = rig.send(ON, rule="boost", for_s=1)
    assert (deciders(report), report["manual_at"]) == ({"set_by": "boost"}, 0)
    assert deciders(rig.send(ON, for_s=1)) == {}
    rig.run(2)
    assert rig.request("GET /")["manual_at"] == 0


def test_max_on_s_shortens_a_rules_command(driver):
    rig = Running(driver, max_on_s=5)
    rig.send(HOLD)
    rig.stays_on_for(5)


@pytest.mark.parametrize(
    ("name", "shown"),
    [("Küche".encode(), "Küche"), (b"x" * 39 + "ü".encode(), "x" * 39), (b'a\\"\x1b\xff\xc3', "a?????")],
)
def test_any_name_gives_a_valid_report(driver, name, shown):
    rig = Running(driver)
    data = b'POST /\n\n{"action":"block","rule":"%s"}' % name
    pointer = rig.exports["k32_alloc"](rig.store, len(data))
    rig.write(pointer, data, as_is=True)
    rig.exports["k32_handle"](rig.store, pointer, len(data))
    assert rig.request("GET /")["blocked_by"] == shown


@pytest.mark.parametrize(
    "action", [{"action": "block"}, BLOCK | {"rule": 1}, BLOCK | {"on": True}, RELEASE | {"for_s": 1}]
)
def test_a_malformed_command_changes_nothing(driver, action):
    rig = Running(driver)
    rig.send(ON)
    assert (rig.send(action)["ok"], rig.is_high) == (False, True)


@pytest.mark.parametrize("active", ["high", "low"])
def test_the_node_learns_of_each_time_limit(driver, active):
    rig, calls = Running(driver, active=active), []
    call = rig.calls.call
    rig.calls.call = lambda name, *a: calls.append(a) or 0 if name == "k32_gpio_timeout" else call(name, *a)
    for action in (ON | {"for_s": 5}, ON, HOLD, BLOCK):
        rig.send(action)
    assert calls == [(1, active == "low" and driver != "strip", ms) for ms in (5000, 0, 60000, 0)]
