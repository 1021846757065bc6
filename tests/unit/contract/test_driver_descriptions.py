"""Each built-in driver does what devices.yaml says about it."""

import pytest
from tests.unit.hardware.rig import Rig

from kube32.contract.devices import DESCRIPTIONS, readings_of
from kube32.project.device_settings import problem_of
from kube32.rules.catalog import known

VARIANTS = [
    (driver, config)
    for driver, description in DESCRIPTIONS.items()
    for config in (
        {},
        *(
            {key: value}
            for key in description["readings_by"]
            for value in description["config"][key]["of"][1:]
        ),
        *([{description["unit_by"]: "°C"}] if description["unit_by"] else []),
    )
]
# Settings that let another one take each of its values.
NEEDS = {
    ("pulse-meter", "class"): {"unit": "m3"},
    ("number", "initial"): {"min": -1000000, "max": 1000000},
}
# These bounds can never be reached, because min must be below max.
UNREACHABLE = {("number", "min", "max"), ("number", "max", "min")}
UNREACHABLE |= {("thermostat", "min", "max"), ("thermostat", "max", "min")}
REQUIRED = {"cover": {"opener": "relay"}, "thermostat": {"target": "{setpoint.value}"}}


def started(driver, config):
    config = REQUIRED.get(driver, {}) | config
    return Rig(driver, **{key.replace("-", "_"): value for key, value in config.items()})


@pytest.mark.parametrize(("driver", "config"), VARIANTS, ids=str)
def test_readings_and_actions(driver, config):
    described = started(driver, config).request("GET /describe")
    assert described["readings"] == readings_of(driver, config)
    assert {each.pop("action"): each for each in described["actions"]} == DESCRIPTIONS[driver]["actions"]


def examples(driver, key, setting):
    """Values that are valid, and values that are not."""
    match setting["type"]:
        case "choice":
            return setting["of"], ["other"]
        case "bool":
            return ["true", "false"], ["2"]
        case "text" if driver == "thermostat":
            return ["{air.temperature_c}"], ["air.temperature_c", "{air}", "{a.b.c}", '{a.b"}']
        case "text" if key == "utc-offsets":
            return ["04", "0421c408"], ["a", "zz"]
        case "text":
            return ["a"], []
    bounds = {"min": setting.get("min", 0), "max": setting["max"]}
    valid = [value for bound, value in bounds.items() if (driver, key, bound) not in UNREACHABLE]
    return valid, [bounds["min"] - 1, bounds["max"] + 1, "x", *(["1.5"] if setting["type"] == "int" else [])]


@pytest.mark.parametrize("driver", [name for name in DESCRIPTIONS if DESCRIPTIONS[name]["config"]])
def test_the_types_and_ranges_of_settings(driver):
    for key, setting in DESCRIPTIONS[driver]["config"].items():
        if key[-1] in "2345678":  # like the first line of a display
            continue
        valid, invalid = examples(driver, key, setting)
        for value in (*valid, *invalid):
            rig = started(driver, NEEDS.get((driver, key), {}) | {key: value})
            assert rig.has_started == (value in valid), (key, value, rig.log)


@pytest.mark.parametrize("key", ["max-on-s", "max_on_s", "MAX-ON-S", "max.on.s"])
def test_each_spelling_of_a_setting_means_the_same(key):
    spec = {"driver": "switch", "config": {key: 30}}
    assert problem_of(spec) is None
    assert known({"metadata": {"name": "pump"}, "spec": spec}).lease_s == 30
    door = known({"metadata": {"name": "door"}, "spec": {"driver": "button", "config": {"Class": "door"}}})
    assert door.readings == {"open": "bool"}


def test_two_spellings_of_one_setting_are_refused():
    problem = problem_of({"driver": "switch", "config": {"max-on-s": 30, "max_on_s": 60}})
    assert problem == ("max_on_s", "max_on_s is the same setting as max-on-s: keep one")
