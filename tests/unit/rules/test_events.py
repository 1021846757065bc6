"""Pulses and toggles happen at their cause or never; wall switches; and the log of each change."""

import json

import pytest
from tests.unit.rules.rig import DEVICES, Rig, compiled, device
from tests.unit.rules.site import Site

from kube32.console.errors import UserError


def rules(*entries, head=""):
    return f"{head}\nrules:\n" + "".join(f"- {{{entry}}}\n" for entry in entries)


def flip(site, name="button"):
    before = site.fakes[name].readings
    site.set(name, pressed=not before["pressed"], presses=before["presses"] + (not before["pressed"]))


def warnings(text, devices=DEVICES):
    return [each.message.partition(";")[0] for each in compiled(text, devices).rule_set.warnings]


@pytest.mark.parametrize(
    "action", ["gate on", "pump on", "relay on", "relay toggle", "relay on for 1m", "relay on, manual: true"]
)
def test_a_press_during_a_block_is_dropped(action):
    name = action.split()[0]
    text = rules(f"when: button.pressed, then: {action}", f"while: door.open, then: block {name}")
    site = Site(text, door={"open": True})
    site.click()
    site.run(2)
    site.set("door", open=False)
    site.run(2)
    assert (site.changes, warnings(text)) == ([], [])
    site.click()
    assert site.level(name) == 100


def test_a_block_does_not_split_a_pulse_in_two():
    site = Site(rules("when: button.pressed, then: gate on", "while: door.open, then: block gate"))
    site.click()
    for is_open in (True, False):
        site.set("door", open=is_open)
    assert site.changes == [(0, "gate", True), (0, "gate", False)]


@pytest.mark.parametrize("action", ["relay toggle", "setpoint add 1"])
def test_a_power_cut_neither_toggles_nor_adds(action):
    text = rules(f"when: door.open, for: 1m, then: {action}", head="numbers: {setpoint: {}}")
    rig = Rig(text, tick_ms=10_000, door={"open": True})
    received = rig.fakes[action.split()[0]].received
    rig.run(70)
    assert received == []
    for is_open in (False, True):
        rig.set("door", open=is_open)
    rig.run(70)
    assert len(received) == 1


def test_the_log_has_the_changes_that_no_rule_has_announced():
    site = Site(
        rules(
            "when: button.pressed, then: [gate on, lamp 90% for 2s]", "while: not door.open, then: lamp 10%"
        )
    )
    site.click()
    site.log.clear()
    site.run(3)
    site.command("gate", on=True)
    site.start_driver("gate")
    site.run(0.5)
    assert site.log == [
        "gate is off: its time limit has ended",
        "rule 2: lamp 10%",
        "gate is on: a manual command",
        "gate is off: its driver has restarted",
    ]


def test_a_state_returns_after_a_restart_that_the_drivers_clock_does_not_show():
    site = Site(rules("when: air.temperature_c > 20, then: relay on"))
    site.run(0.5)
    assert site.level("relay") == 100
    site.start_driver("relay")
    site.freeze(2)
    site.run(6)
    assert site.level("relay") == 100


def test_the_log_blames_no_time_limit_for_a_restart_that_the_rules_have_missed():
    site = Site(rules("when: button.pressed, then: relay on"))
    site.click()
    site.run(3)
    site.log.clear()
    site.start_driver("relay")
    site.freeze(60)
    site.run(6)
    assert site.log == ["relay is off: its driver has restarted"]


def test_a_driver_that_restarts_gets_its_state_again_and_no_other_output_does():
    site = Site(rules("when: not door.open, then: [relay on, fan on]"))
    site.command("relay", on=False)
    site.run(6)
    site.start_driver("fan")
    site.run(1)
    assert (site.level("relay"), site.level("fan")) == (0, 100)


def test_each_change_of_either_rocker_toggles_but_no_start_fault_or_pause():
    site = Site(rules("when: button.pressed changes or back-bell.pressed changes, then: relay toggle"))
    for name in ("button", "button", "back-bell", "button", "back-bell"):
        flip(site, name)
    assert [is_on for *_, is_on in site.changes] == [True, False, True, False, True]
    site.changes.clear()
    site.start()
    site.set("button", 503)
    site.run(10)
    flip(site)
    site.fakes["back-bell"].readings |= {"pressed": True, "presses": 2}
    site.freeze(30)
    site.run(1)
    assert site.changes == []


@pytest.mark.parametrize(
    "motion", ["when: pir.detected, then: lamp 50% for 3s", "while: pir.detected, then: lamp 50%"]
)
def test_a_press_starts_an_override(motion):
    site = Site(
        rules(
            f"{motion}, override: 20s",
            "when: button.pressed, then: lamp toggle, manual: true",
            "when: back-bell.pressed, then: lamp 100%, manual: true",
        )
    )

    def level_after_motion():
        for is_detected in (False, True):
            site.set("pir", detected=is_detected)
        return site.levels("lamp", 2)[0]

    assert level_after_motion() == 50
    site.click()
    assert level_after_motion() == 0
    site.click("back-bell")
    site.start()
    assert level_after_motion() == 100
    site.run(20)
    assert level_after_motion() == 50


def test_a_manual_rule_obeys_interlocks_and_holds_without_an_override():
    entries = ("when: button.pressed, then: fan toggle, manual: true", "while: door.open, then: fan on")
    site = Site(rules(*entries, head="interlocks: [[fan, relay]]"))
    site.command("relay", on=True)
    site.click()
    site.set("door", open=True)
    site.click()
    assert [change[1:] for change in site.changes] == [("relay", True), ("relay", False), ("fan", True)]


def test_a_block_is_repeated_to_a_released_driver_whose_readings_fail():
    rig = Rig(rules("while: door.open, then: block relay"), door={"open": True})
    rig.set("relay", 503, on=True)
    rig.run(25)
    assert not rig.is_on("relay")
    assert sum("failed" in line for line in rig.log) == 1


def test_an_override_that_a_restart_defeats_is_named():
    devices = [*DEVICES, device("spot", "light", restore=True)]
    text = rules("while: door.open, then: spot on, override: 1h")
    assert warnings(text, devices) == ["a power cut ends the override, although spot has 'restore'"]


def test_a_python_output_that_does_not_run_yet_gets_no_false_warning():
    planned = device("mill", "relay") | {"status": {"phase": "Pending"}}
    planned["spec"] |= {"image": "wasm://python", "python": "AAAA"}
    text = rules("while: door.open, then: mill on, override: 1h", "while: pir.detected, then: block mill")
    assert warnings(text, [*DEVICES, planned]) == []


DRYER = {
    "readings": {"on": "bool", "mode": "text", "code": ""},
    "actions": {"set": {"on": "bool", "mode": "string"}},
    "entities": {"mode": {"type": "select", "options": ["auto", "1"]}},
}


def test_rules_read_and_set_entities():
    text = rules('when: fan.mode == "auto", then: fan set mode=1', head="flags: {away: {initial: TRUE}}")
    program = compiled(text, descriptions={"fan": DRYER}).program
    rig = Rig(rules("when: door.open, then: fan on"), fan={"mode": "1"})
    rig.request("POST /uid", program)
    rig.set("fan", mode="auto")
    assert json.dumps(rig.fakes["fan"].received) == '[{"action": "set", "mode": "1"}]'


@pytest.mark.parametrize(
    ("rule", "message"),
    [
        ('when: fan.mode == "atuo", then: lamp on', "fan.mode has no option 'atuo'; did you mean 'auto'"),
        ('when: fan.code != "x", then: lamp on', "fan.code has the unit ''"),
        ("when: door.open, then: fan set mode=eco", "no option 'eco'"),
        ("when: door.open, then: fan set on=true", "'set' cannot change on"),
        ("while: door.open changes, then: lamp on", "'changes' is only a moment"),
        ("when: door.open changes and fan.on, then: lamp on", "put other conditions in 'if'"),
        (f"when: {' or '.join(['door.open changes'] * 5)}, then: lamp on", "can follow 4 changes"),
        ("when: door.open, then: lamp on, manual: 1h", "true or false"),
        ("while: door.open, then: lamp on, manual: true", "a manual rule takes no"),
        ("when: door.open, then: scale tare, manual: true", "'manual' needs an action"),
    ],
)
def test_mistakes(rule, message):
    with pytest.raises(UserError, match=message):
        compiled(rules(rule), descriptions={"fan": DRYER})
