"""The driver `flag`, with the node's state store as a variable."""

import pytest
from tests.unit.hardware.stored import Number

ON, OFF, TOGGLE = {"action": "set", "on": True}, {"action": "set", "on": False}, {"action": "toggle"}


def flag(state=b"", **config):
    return Number("flag", state=state, **config)


def is_on(rig):
    return rig.request("GET /")["readings"]["on"]


@pytest.mark.parametrize("initial", [False, True])
def test_the_initial_state_applies_until_the_first_command(initial):
    rig = flag(initial=str(initial).lower())
    assert (is_on(rig), rig.state) == (initial, b"")
    for action, state in ((ON, True), (TOGGLE, False), (TOGGLE, True), (OFF, False)):
        assert rig.send(action)["readings"] == rig.events[-1]["readings"] == {"on": state}
        assert is_on(flag(rig.state, initial=str(initial).lower())) == state


def test_a_time_limit_ends_and_no_restart_extends_it():
    rig = flag(initial="true")
    rig.send(ON, for_s=5)
    rig.run(4.7)
    assert is_on(rig) and not is_on(flag(rig.state, initial="true"))
    rig.run(0.6)
    assert rig.events[-1]["readings"] == {"on": False}


@pytest.mark.parametrize(
    "wrong",
    [{"on": 1}, {"for_s": 0}, {"for_s": 604801}, {"action": "toggle"}, {"x": 1}],
)
def test_an_invalid_command_changes_nothing(wrong):
    rig = flag()
    assert not rig.send(ON | wrong)["ok"]
    assert (rig.status, is_on(rig)) == (400, False)


def test_the_state_of_a_number_is_not_taken():
    assert not is_on(flag((1).to_bytes(4, "little")))


def test_a_command_outranks_a_state_that_is_read_late():
    rig = flag(b"\1", error=-5)
    rig.send(OFF)
    rig.error = 0
    rig.run(1.3)
    assert (is_on(rig), rig.state) == (False, b"\0")


def test_the_limit_on_writes_only_delays_a_save():
    rig = flag()
    rig.error = -11
    assert rig.send(ON)["ok"]
    rig.error = 0
    rig.run(1.3)
    assert is_on(flag(rig.state))


def test_a_rule_can_block_it():
    rig = flag(initial="true")
    rig.send({"action": "block", "rule": "winter"})
    assert (rig.send(ON)["error"], is_on(rig)) == ("blocked by winter", False)


def test_storage_errors_are_reported_and_retried():
    source = flag()
    source.send(ON)
    rig = flag(source.state, error=-5)
    assert "cannot be read" in rig.request("GET /")["error"]
    rig.error = 0
    rig.run(1.3)
    assert is_on(rig)
    rig.error = -5
    assert "cannot be saved" in rig.send(OFF)["error"]
    rig.error = 0
    rig.run(1.3)
    assert not is_on(rig) and not is_on(flag(rig.state, initial="true"))
