"""A new number or flag is created beside the Devices that it is used with."""

import pytest
from tests.unit.rules.rig import DEVICES, compiled, device

PORCH = [*DEVICES, device("bell", "button", "porch"), device("horn", "switch", "porch")]


@pytest.mark.parametrize(
    ("rules", "node"),
    [
        ("{when: bell.pressed or attic.temperature_c < limit, then: horn on for 1s}", "roof"),
        ("{when: bell.pressed, then: [fan on, relay on, limit set 1]}", "home"),
        ("{when: button.pressed, then: fan toggle}, {while: limit > 1, then: horn on}", "porch"),
        ("{when: bell.pressed, then: [fan toggle, relay toggle]}", "home"),
    ],
)
def test_a_number_joins_what_it_is_compared_to_or_else_its_rules_or_else_the_file(rules, node):
    (number,) = compiled(f"numbers: {{limit: {{max: 9}}}}\nrules: [{rules}]", PORCH).numbers
    assert number["spec"]["nodeName"] == node


def test_each_flag_gets_its_own_node():
    rules = "[{while: away, then: horn on}, {while: holiday, then: fan on}]"
    flags = compiled(f"flags: [away, holiday]\nrules: {rules}", PORCH).numbers
    assert [flag["spec"]["nodeName"] for flag in flags] == ["porch", "home"]
