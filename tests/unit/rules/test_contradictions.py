"""Rules that can never act are refused, and a tag counts only while it is present."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from tests.unit.rules.rig import DEVICES, Rig, compiled, device

from kube32.console.errors import UserError

HEAD = "numbers: {level: {step: 0.5}}\nrules:\n"
COMPARISONS = st.tuples(st.sampled_from(("<", "<=", ">", ">=", "==", "!=")), st.integers(0, 3))


@pytest.mark.parametrize(
    ("wrong", "cause", "right"),
    [
        (
            "while: air.temperature_c > 60 and air.temperature_c < 5, then: block relay",
            "'while' can never be true",
            "while: air.temperature_c > 60 or air.temperature_c < 5, then: block relay",
        ),
        (
            "when: fan.on or door.open and not door.open, then: relay on",
            "a part of 'when' can never be true",
            "when: fan.on or door.open and not pir.detected, then: relay on",
        ),
        (
            "when: air.temperature_c < 20, until: air.temperature_c < 22, then: relay on",
            "can never become active",
            "when: air.temperature_c < 20, until: air.temperature_c > 22, then: relay on",
        ),
        (
            "when: air.temperature_c < level - 1, until: air.temperature_c < level + 1, then: relay on",
            "can never become active",
            "when: air.temperature_c < level - 1, until: air.temperature_c < level - 9, then: relay on",
        ),
        (
            "when: door.open, if: not door.open, then: relay on",
            "never true together",
            "when: door.open changes, if: not door.open, then: relay on",
        ),
        (
            """when: 'reader.tag == "04" and reader.tag == "05"', then: relay on""",
            "can never be true",
            """when: 'reader.tag == "04" or reader.tag == "05"', then: relay on""",
        ),
        (
            "when: door.open, then: level add 0.2",
            "0.2 is not a multiple",
            "when: door.open, then: level add -2",
        ),
    ],
)
def test_a_rule_that_cannot_act_is_refused_and_its_neighbor_is_not(wrong, cause, right):
    with pytest.raises(UserError, match=f":3: .*{cause}"):
        compiled(f"{HEAD}- {{{wrong}}}")
    assert compiled(f"{HEAD}- {{{right}}}").rule_set.rules


@given(st.lists(COMPARISONS, min_size=2, max_size=3))
def test_no_condition_is_refused_that_some_reading_satisfies(comparisons):
    values = [tenths / 10 for tenths in range(-5, 36)]
    is_possible = any(all(eval(f"{value} {sign} {bound}") for sign, bound in comparisons) for value in values)
    condition = " and ".join(f"air.temperature_c {sign} {bound}" for sign, bound in comparisons)
    try:
        compiled(f"rules: [{{while: {condition}, then: relay on}}]")
    except UserError:
        assert not is_possible
    else:
        assert is_possible or any(sign == "!=" for sign, _ in comparisons)


def test_only_one_member_of_an_interlock_can_start_on():
    up, down = (device(name, "switch") for name in ("up", "down"))
    up["spec"]["config"] = {"initial": "true"}
    assert compiled("interlocks: [[up, down]]", [*DEVICES, up, down]).rule_set.interlocks
    down["spec"]["config"] = {"initial": "true"}
    with pytest.raises(UserError, match=":1: up and down have 'initial: true'"):
        compiled("interlocks: [[up, down]]", [*DEVICES, up, down])


@pytest.mark.parametrize(
    ("condition", "is_on"),
    [
        ('reader.tag == "04a1"', False),
        ('reader.tag != "05"', False),
        ('not reader.present and reader.tag == "04a1"', True),
    ],
)
def test_a_tag_that_has_left_counts_only_on_request(condition, is_on):
    rig = Rig(f"rules: [{{when: '{condition}', then: relay on}}]", reader={"tag": "04a1", "present": False})
    assert rig.is_on("relay") == is_on
