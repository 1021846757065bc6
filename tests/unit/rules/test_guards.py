"""Verdicts, holds that refuse, and interlocks across boards, with today's drivers and with those of 0.8.0."""

import pytest
import wasmtime
from tests.e2e.durability.stored import RELEASES
from tests.unit.hardware import rig as drivers
from tests.unit.rules.rig import STARTING
from tests.unit.rules.sequences import CYCLE, changes_of, rules, running
from tests.unit.rules.site import Site

from kube32.contract import ABI

DRY = "name: dry, while: door.open, then: block valve"
FROST = "name: frost, while: air.temperature_c < 5, then: heater on"
COLD = {"temperature_c": 2}
MOTOR = "interlocks: [[relay, fan]]\n"
TIMEOUT = ABI.errors["K32_ERR_TIMEOUT"]


def report(site, name):
    return site.drivers[name].request("GET /")


def from_other_file(site, name, **members):
    site.command(name, rule="other", **members)


# Verdicts


def test_an_output_stays_on_for_as_long_as_the_rules_release_it():
    site = Site(rules(DRY))
    site.command("valve", on=True)
    site.run(200)
    assert site.changes == [(0, "valve", True)]
    site.freeze(61)
    assert (site.level("valve"), report(site, "valve")["reason"]) == (0, "no_verdict")
    assert not site.drivers["valve"].send({"action": "set", "on": True})["ok"]
    assert site.levels("valve", 0.5) == [100]


@pytest.mark.parametrize("is_dry", [False, True])
def test_a_driver_that_restarts_is_off_until_its_verdict(is_dry):
    site = Site(rules(DRY), door={"open": is_dry})
    site.run(5)
    site.start_driver("valve", initial="on")
    assert site.level("valve") == 0
    assert site.levels("valve", 0.5, 100) == [100 * (not is_dry)] * 2
    site.set("door", open=False)
    assert site.level("valve") == 100


DELAYED = "name: dry, while: door.open, for: 10s, then: block valve"


def test_a_block_with_for_holds_from_a_start_at_which_it_is_true():
    site = Site(rules(DELAYED), start=False, door={"open": True})
    site.start_driver("valve", initial="on")
    site.start()
    site.run(15)
    assert site.changes == []
    site.set("door", open=False)
    site.set("door", open=True)
    assert site.levels("valve", 9, 2) == [100, 0]


def test_a_block_with_for_holds_from_a_fault_to_a_true_condition():
    site = Site(rules(DELAYED))
    site.command("valve", on=True)
    site.set("door", fault="no response")
    site.run(1)
    site.set("door", open=True)
    site.run(15)
    assert [is_on for _, is_on in changes_of(site, "valve")] == [True, False]


def test_a_hold_returns_at_once_after_a_restart_that_a_pause_has_hidden():
    site = Site(rules(DRY, "while: not door.open, then: valve on"))
    site.run(1)
    site.start_driver("valve")
    site.freeze(8)
    assert site.levels("valve", 1) == [100]


def test_an_initial_on_stays_off_beside_an_idle_hold():
    site = Site(rules(DRY, "while: pir.detected, then: valve on"), start=False)
    site.start_driver("valve", initial="on")
    site.start()
    site.run(5)
    assert site.changes == []


@pytest.mark.parametrize(
    ("action", "returns"),
    [("", True), ("valve on", True), ("valve toggle", False), ("valve on for 1m", False)],
)
@pytest.mark.parametrize("obstacle", ["block", "pause"])
def test_only_a_plain_on_returns(action, returns, obstacle):
    site = Site(rules(DRY, f"when: button.pressed, then: {action or 'fan on'}"))
    site.click() if action else site.command("valve", on=True)
    site.set("door", open=True) if obstacle == "block" else site.freeze(61)
    site.set("door", open=False)
    site.run(2)
    assert [is_on for _, is_on in changes_of(site, "valve")] == [True, False, *[True] * returns]


@pytest.mark.parametrize("actions", ["valve off", "[valve off, valve on]"])
def test_an_off_during_a_block_cancels_the_return(actions):
    site = Site(rules(DRY, f"when: button.pressed, then: {actions}"))
    site.command("valve", on=True)
    site.set("door", open=True)
    site.click()
    assert "resumes" not in report(site, "valve")
    site.set("door", open=False)
    assert site.levels("valve", 2) == [0]


def test_a_refused_on_does_not_change_the_one_that_returns():
    site = Site(
        rules(
            "while: door.open, then: block lamp",
            "when: button.pressed, then: lamp 30%",
            "when: back-bell.pressed, then: lamp 90%",
        )
    )
    site.click()
    site.set("door", open=True)
    site.click("back-bell")
    site.set("door", open=False)
    assert site.level("lamp") == 30


@pytest.mark.parametrize("rule", ["while: pir.detected", "when: pir.detected"])
@pytest.mark.parametrize("is_guard", [False, True])
def test_an_output_that_two_files_guard_needs_both(rule, is_guard):
    site = Site(rules(DRY, f"{rule}, then: valve on"), door={"open": True})
    if is_guard:
        site.drivers["valve"].variables["DEVICE_GUARDS"] += " well:valve.on"
    else:
        from_other_file(site, "valve", action="block", file="well")
    site.set("pir", detected=True)
    site.set("door", open=False)
    assert site.levels("valve", 30) == [0]
    from_other_file(site, "valve", action="release", file="well")
    assert site.level("valve") == 100


def test_a_verdict_that_is_lost_is_sent_again():
    site = Site(rules(DRY), door={"open": True})
    site.fakes["valve"].fault = TIMEOUT
    site.set("door", open=False)
    site.run(5)
    site.fakes["valve"].fault = 0
    site.run(3)
    assert site.command("valve", on=True)["ok"]


def test_a_state_rule_starts_its_output_once_the_driver_runs():
    site = Site(rules(DRY, "when: pir.detected, then: valve on"), start=False, pir={"detected": True})
    site.fakes["valve"].fault = ABI.errors["K32_ERR_NOENT"]
    site.start()
    site.run(10)
    site.fakes["valve"].fault = 0
    assert site.levels("valve", 2) == [100]


# Holds


@pytest.mark.parametrize(
    "other",
    [
        "when: door.open, then: fan on",
        "when: door.open, then: heater on for 1m",
        "while: door.open, then: heater on, override: 1h",
    ],
)
def test_a_hold_without_an_override_refuses_an_off_whatever_lies_above_it(other):
    site = Site(rules(FROST, other), air=COLD)
    site.set("door", open=True)
    assert "held by frost" in site.command("heater", on=False)["error"]
    site.run(100)
    assert changes_of(site, "heater") == [(0, True)]


def test_it_stops_refusing_when_it_ends_or_gets_an_override():
    site = Site(
        rules(FROST, "while: door.open, then: heater on, override: 1h"), air=COLD, door={"open": True}
    )
    site.set("air", temperature_c=9)
    assert site.command("heater", on=False)["ok"]
    site.set("air", **COLD)
    site.apply(rules(f"{FROST}, override: 1h"))
    assert (site.command("heater", on=False)["ok"], site.levels("heater", 60)) == (True, [0])


def test_it_refuses_a_manual_rule_too():
    site = Site(rules(FROST, "when: button.pressed, then: heater off, manual: true"), air=COLD)
    site.click()
    assert site.log[-1] == "rule 2: button.pressed: heater off (skipped: held by frost)"
    assert changes_of(site, "heater") == [(0, True)]


def test_a_renewal_does_not_undo_an_off_whose_event_was_lost():
    site = Site(
        rules(f"{FROST}, override: 1h", "when: button.pressed, then: heater on for 1m, override: 1h"),
        air=COLD,
    )
    site.drivers["heater"].send({"action": "set", "on": False})
    site.drivers["heater"].events.clear()
    site.click()
    assert site.levels("heater", 0, 100) == [0, 0]


def test_the_off_of_another_file_stops_a_sequence_but_no_hold():
    site = Site(rules(FROST, CYCLE), air=COLD)
    site.click()
    for name in ("heater", "fan"):
        from_other_file(site, name, on=False, seen=0)
    assert (site.levels("heater", 100), running(site)[1], changes_of(site, "fan")) == ([100], False, [])


# Interlocks across boards


def test_a_manual_on_waits_until_the_rules_have_turned_the_other_member_off():
    site = Site(MOTOR + rules("while: not door.open, then: relay on"))
    assert site.command("fan", on=True, for_s=5)["reason"] == "waiting"
    site.run(9)
    assert [change[1:] for change in site.changes] == [
        *(("relay", True), ("relay", False), ("fan", True)),
        *(("fan", False), ("relay", True)),
    ]


def test_it_is_dropped_if_that_member_cannot_confirm():
    site = Site(MOTOR + rules(DRY))
    site.set("relay", TIMEOUT)
    site.command("fan", on=True)
    site.run(5)
    site.set("relay")
    assert (site.levels("fan", 9), report(site, "fan")["reason"]) == ([0], "no_arbiter")


def test_a_dropped_on_starts_no_override():
    site = Site(MOTOR + rules("while: door.open, then: fan on, override: 1h"))
    site.command("relay", on=False)
    site.drivers["fan"].send({"action": "set", "on": True})
    site.freeze(5)
    assert report(site, "fan")["reason"] == "no_arbiter"
    site.set("door", open=True)
    assert site.levels("fan", 9) == [100]


def test_an_initial_member_gets_a_grant_after_each_of_two_quick_restarts():
    site = Site(MOTOR + rules(DRY))
    for _ in range(2):
        site.start_driver("fan", initial="on")
        assert site.levels("fan", 0.9) == [100]


def test_only_one_of_two_initial_members_turns_on():
    site = Site(MOTOR + rules(DRY), start=False)
    for name in ("relay", "fan"):
        site.start_driver(name, initial="on")
    site.fakes["door"].fault = STARTING
    site.start()
    site.run(9)
    assert [is_on for *_, is_on in site.changes] == [True]


def test_a_follower_runs_through_a_handover_that_needs_a_grant():
    site = Site(
        "interlocks: [[valve, fan]]\n"
        + rules(CYCLE, "while: valve.on or fan.on, then: pump on without limit")
    )
    site.click()
    site.run(9)
    assert changes_of(site, "pump") == [(0, True), (6, False)]


@pytest.mark.tier("slow")
def test_drivers_of_0_8_0_are_as_safe_as_they_were(monkeypatch):
    file = RELEASES / "fd5d9d42-switch.wasm"
    released = wasmtime.Module(drivers.ENGINE, file.read_bytes())
    monkeypatch.setattr(drivers, "compiled", lambda _: released)
    others = "when: button.pressed, then: [valve on, relay on]", "when: back-bell.pressed, then: relay off"
    site = Site(MOTOR + rules(DRY, FROST, *others), air=COLD)
    site.command("fan", on=True)
    site.click()
    site.set("door", open=True)
    site.run(100)
    assert site.command("valve", on=True)["error"] == "blocked by dry"
    site.set("door", open=False)
    site.click("back-bell")
    site.command("heater", on=False)
    site.run(2)
    site.freeze(61)
    assert [change[1:] for change in site.changes] == [
        *(("heater", True), ("fan", True), ("fan", False), ("valve", True), ("relay", True)),
        *(("valve", False), ("valve", True), ("relay", False)),
        *(("heater", False), ("heater", True), ("heater", False)),
    ]
    assert not [line for line in site.log if "failed" in line]
