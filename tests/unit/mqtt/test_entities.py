"""Typed entities: what Home Assistant, the web UI and the CLI make of a description, and what `deploy` names."""

import json

import pytest
from jinja2 import Template
from tests.unit.hardware.rig import Running

from kube32.conformance._entity_samples import DESCRIPTION
from kube32.deploy.entity_checks import problems, unrestored
from kube32.model.entities import Description
from kube32.mqtt.discovery import entities_of
from kube32.operations.device_actions import action_of, reading_lines


def test_a_released_driver_keeps_its_entities_and_gains_controls():
    readings = {"lock": "bool", "on": "bool", "brightness_pct": "%", "color": "str", "timer_h": "h"}
    members = {
        "on": "bool",
        "lock": "bool",
        "brightness_pct": "number",
        "color": "string",
        "timer_h": "number",
    }
    found, _ = entities_of(
        {"readings": readings, "actions": [{"action": "set", **members}], "classes": {"on": "running"}}
    )
    assert "device_class" not in found["light/on"]
    released = ["light/on", "binary_sensor/lock", "sensor/color", "sensor/timer_h"]
    assert list(found) == [*released, "switch/lock", "text/color", "number/timer_h"]
    assert "state_class" not in found["sensor/color"]


def test_declarations_give_only_the_fields_of_the_contract():
    found, _ = entities_of(DESCRIPTION)
    assert "command_topic" not in found["switch/lock"]
    assert found["select/program"]["options"] == ["$", "@"]
    assert {"binary_sensor/read_only", "sensor/no_options"} <= found.keys()
    assert [key for key in found if key.startswith("button/")] == ["button/reboot"]
    assert [
        (found[key]["device_class"], found[key]["state_class"])
        for key in ("sensor/used_m3", "sensor/level_l")
    ] == [
        ("gas", "total_increasing"),
        ("volume_storage", "measurement"),
    ]


def test_deploy_names_what_is_left_out():
    assert [text.partition(";")[0] for text in problems(Description(DESCRIPTION))] == [
        "the entity 'lock': a switch has no member 'command_topic'",
        "the entity 'timer_h': step has the wrong type",
        "the entity 'read_only': a switch needs a member read_only in the action set",
        "the entity 'no_options': a select needs options, as a list of texts",
        "the entity 'no_options': options has the wrong type",
        "the entity 'activity': its declaration must be an object",
        "Home Assistant does not get number 'delay_s': a Device has at most 64 entities, "
        "whose names have only letters, digits, _ and -",
    ]


@pytest.mark.parametrize(
    ("name", "declared", "message"),
    [
        ("lock", {"type": "swich"}, "did you mean 'switch'"),
        ("lock", {"type": "switch", "class": "door"}, "choose from outlet, switch"),
        ("label", {"type": "cover"}, "needs the name state"),
        ("program", {"type": "select", "options": ["none"]}, "as unknown"),
        ("absent", {}, "needs a reading absent"),
        ("timer_h", {"type": "number"}, "needs min and a greater max"),
        ("mode", {"type": "climate", "options": ["warm"]}, "unknown mode 'warm'"),
        ("program", {"type": "select", "options": ["long" * 2000]}, "gets no entities"),
    ],
)
def test_deploy_names_a_wrong_declaration(name, declared, message):
    assert message in next(problems(Description(DESCRIPTION | {"entities": {name: declared}})))


def test_deploy_names_the_speed_that_a_compiled_driver_does_not_restore():
    members = {"on": "bool", "speed_pct": "number"}
    fan = {"readings": members, "actions": {"set": members}, "entities": {"on": {"type": "fan"}}}
    assert next(unrestored({"restore": "true"}, fan)).startswith("restore leaves out speed_pct")
    assert [*unrestored({"on.restore": "true"}, fan)] == []
    assert [*unrestored({"restore": "true"}, fan | {"outputs": []})] == []


@pytest.mark.parametrize("driver", ["light", "strip"])
def test_a_transition_reaches_only_a_driver_that_fades(driver):
    def commands(description, **values):
        fields = entities_of(description)[0]["light/on"]
        return [
            json.loads(Template(fields[f"command_{word}_template"]).render(values)) for word in ("on", "off")
        ]

    rig = Running(driver)
    description = rig.request("GET /describe")
    on, off = commands(description, brightness=102, transition=2.5)
    assert (on["brightness_pct"], on["over_s"], off["over_s"]) == (40, 2.5, 2.5)
    assert rig.send(on)["fade_end_at"] > 0
    plain = commands(description, brightness=102, red=1, green=2, blue=3)
    del description["actions"][0]["over_s"]
    assert commands(description, brightness=102, red=1, green=2, blue=3, transition=2.5) == plain


def test_the_command_line():
    actions = {"set": {"lock": "bool", "mode": "string", "hours": "number"}}
    assert action_of("lock=on", ["mode=2", "hours=2"], actions) == {
        "action": "set",
        "lock": True,
        "mode": "2",
        "hours": 2,
    }
    assert action_of("other=1", [], actions) is None
    lines = reading_lines(DESCRIPTION | {"actions": actions})
    assert {"mode (text, climate, off|cool)", "timer_h (%, number, min 0, max 24)"} <= {*lines}
