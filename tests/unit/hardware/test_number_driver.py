"""The driver `number`, with the node's state store as a variable."""

import pytest
from tests.unit.hardware.stored import Number, Starting

SET = {"action": "set"}
RANGE = {"min": -5, "max": 30.2, "step": 0.5}


def test_the_description_has_the_unit_and_the_range():
    description = Number("number", unit="°C", **RANGE).request("GET /describe")
    assert description["readings"] == {"value": "°C"}
    assert description["ranges"] == {"value": RANGE}
    assert Number("number").request("GET /describe")["ranges"] == {"value": {"min": 0, "max": 100, "step": 1}}


@pytest.mark.parametrize(
    ("sent", "value"), [(21.5, 21.5), (21.26, 21.5), (21.24, 21), (-4.9, -5), (30.2, 30.2), (1e-07, 0)]
)
def test_a_value_is_rounded_to_a_step_and_published(sent, value):
    rig = Number("number", initial=1, **RANGE)
    assert rig.send(SET, value=sent)["readings"] == {"value": value}
    assert [event["readings"]["value"] for event in rig.events] == [1, value]


@pytest.mark.parametrize("sent", [30.3, -5.001, 1e300, "21", True, None, [1], float("nan")])
def test_an_invalid_value_changes_nothing(sent):
    rig = Number("number", **RANGE)
    assert not rig.send(SET, value=sent)["ok"]
    assert (rig.status, rig.state, rig.request("GET /")["readings"]) == (400, b"", {"value": -5})


def test_the_widest_range_does_not_overflow():
    rig = Number("number", min=-1000000, max=1000000, step=0.001)
    assert rig.send(SET, value=999999.999)["readings"] == {"value": 999999.999}
    assert rig.send(SET, value=1000001)["error"] == "the value must be from -1000000 to 1000000"


@pytest.mark.parametrize(("error", "is_healthy"), [(-5, False), (-11, True)])
@pytest.mark.parametrize("may_publish", [False, True])
def test_a_failed_save_and_a_refused_event_are_repeated(error, is_healthy, may_publish):
    rig = Number("number")
    rig.error, rig.may_publish = error, may_publish
    assert rig.send(SET, value=7)["ok"] == is_healthy
    rig.error, rig.may_publish = 0, True
    rig.run(1.3)
    assert (rig.events[-1]["readings"], rig.state) == ({"value": 7}, (7000).to_bytes(4, "little"))
    rig.error = -5
    assert rig.send(SET, value=7)["ok"]  # the same value is not written again


@pytest.mark.parametrize(
    ("key", "value"),
    [
        ("min", 100),
        ("max", "1e9"),
        ("step", 0),
        ("step", 0.0001),
        ("initial", 101),
        ("unit", '"'),
        ("unit", "u" * 16),
    ],
)
def test_an_invalid_setting_is_named(key, value):
    rig = Starting("number", **{key: value})
    assert not rig.has_started
    assert rig.log[0].startswith(f"CONFIG_{key.upper()} must")


def test_a_read_error_is_reported_and_retried():
    rig = Number("number", state=(7000).to_bytes(4, "little"), error=-5, initial=21)
    assert rig.request("GET /")["error"] == rig.log[0] == "the saved value cannot be read"
    assert not rig.send({"action": "add", "value": 1})["ok"]
    rig.error = 0
    rig.run(1.3)
    assert [event["readings"] for event in rig.events if event["ok"]] == [{"value": 7}]


@pytest.mark.parametrize(
    ("initial", "amount", "value"),
    [
        (95, 10, 100),
        (5, -10, 0),
        (50, 0.5, 51),
        (50, -0.5, 49),
        (50, 0, 50),
        (50, 1e300, 100),
        (50, -1e300, 0),
    ],
)
def test_add_stops_at_the_limits_and_is_alike_in_both_directions(initial, amount, value):
    assert Number("number", initial=initial).send({"action": "add", "value": amount})["readings"] == {
        "value": value
    }


def test_an_amount_that_would_change_nothing_is_refused():
    assert "half a step" in Number("number").send({"action": "add", "value": 0.4})["error"]
