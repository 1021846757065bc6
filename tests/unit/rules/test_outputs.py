"""Who decides an output, and why, at the pins of the real drivers. It starts with the guide's worked examples."""

import re
from pathlib import Path

import pytest
from tests.unit.rules.rig import FROZEN, STARTING
from tests.unit.rules.site import Site

from kube32.contract import ABI

GUIDE = (Path(__file__).parents[3] / "docs/guide/rules.md").read_text()
COLD = {"temperature_c": 2}
FROST = "while: air.temperature_c < 5, then: heater on"


def example(title):
    return re.search(rf"### {title}\n+```yaml\n(.*?)```", GUIDE, re.DOTALL)[1]


def rules(*entries, head=""):
    return f"timezone: Europe/Berlin\n{head}\nrules:\n" + "".join(f"- {{{entry}}}\n" for entry in entries)


def switched(site, name):
    return [is_on for _, changed, is_on in site.changes if changed == name]


@pytest.mark.tier("slow")
def test_the_thermostat_of_the_guide():
    site = Site(example("A thermostat"))
    for temperature, level in ((20.5, 0), (20.4, 100), (21.5, 100), (21.6, 0), (18, 100)):
        site.set("air", temperature_c=temperature)
        assert site.level("heater") == level
    site.command("heater", on=False)
    site.tick_ms = 10_000
    assert site.levels("heater", 600) == [0]
    assert site.reasons()[0] == (
        "overridden: air.temperature_c (18) < setpoint.value (21) - 0.5; a manual command decides heater for 50m more"
    )
    assert site.levels("heater", 2990, 20) == [0, 100]
    site.command("holiday", on=True)
    assert (site.level("heater"), site.reasons()[0]) == (0, "guarded: holiday.on")
    site.command("heater", on=False)
    site.set("air", temperature_c=4)
    site.changes.clear()
    site.click()
    site.run(1000)
    assert (site.level("heater"), site.changes) == (100, [])
    site.set("air", 503)
    assert site.level("heater") == 0


@pytest.mark.tier("slow")
def test_the_cut_off_of_the_guide():
    site = Site(example("A cut-off"), air={"humidity_pct": 35})
    site.tick_ms = 10_000
    assert site.levels("valve", 240) == [100]
    site.set("door", open=True)
    assert f"device valve: {site.command('valve', on=True)['error']}\n" in GUIDE
    for reason in site.reasons():
        assert f"because {reason.partition(': ')[2]}\n" in GUIDE
    site.set("door", 503)
    assert site.levels("valve", 100) == [0]
    site.set("door", open=False)
    assert site.levels("valve", 350, 20, 100) == [100, 0, 0]
    assert site.reasons()[0].endswith("the time limit of valve has run out")


@pytest.mark.tier("slow")
def test_the_motion_light_of_the_guide():
    site = Site(example("A motion light"), "2026-06-01T21:55+02:00")
    site.tick_ms = 5000
    for afterwards in (0, 10):
        site.set("pir", detected=True)
        assert site.levels("lamp", 100) == [100]
        site.set("pir", detected=False)
        assert site.levels("lamp", 115, 10) == [100, afterwards]
    assert switched(site, "lamp") == [True, False, True]
    site.command("lamp", on=True, brightness_pct=55)
    for is_detected in (True, False):
        site.set("pir", detected=is_detected)
        assert site.levels("lamp", 200) == [55]


# Precedence


def test_a_cut_off_beside_a_thermostat_never_turns_the_heater_on():
    site = Site(rules(FROST, "while: door.open, then: heater off"))
    assert site.levels("heater", 0, 30) == [0, 0]
    site.set("door", open=True)
    site.set("air", **COLD)
    assert (site.changes, site.log[-1]) == ([], "heater stays off: rule 2")
    site.set("door", open=False)
    assert site.level("heater") == 100


def test_a_failsafe_does_not_run_an_output_against_its_guard():
    site = Site(rules(f"{FROST}, if: not door.open, failsafe: on"), door={"open": True})
    site.set("air", 503)
    assert not site.changes
    site.set("door", open=False)
    assert (site.level("heater"), site.reasons()) == (
        100,
        ["unknown: air.temperature_c is unknown; its failsafe applies"],
    )


@pytest.mark.parametrize("boost", ["heater on for 2s", "'heater on, wait 2s, heater off'", "fan on for 2s"])
def test_a_hold_resumes_after_a_timed_command(boost):
    site = Site(
        rules(FROST, f"when: button.pressed, then: {boost}", head="interlocks: [[heater, fan]]"), air=COLD
    )
    site.click()
    if "fan" in boost:
        assert site.reasons()[0].endswith("; heater is interlocked with fan, which is on")
    assert site.levels("heater", 3, 100) == [100, 100]
    assert switched(site, "heater") == ([True, False, True] if "fan" in boost else [True])


def test_a_plain_on_returns_after_a_timed_command_and_does_not_remove_a_holds_limit():
    site = Site(
        rules(
            "when: button.pressed, then: lamp 30%",
            "when: pir.detected, then: lamp 90% for 5s",
            "while: door.open, then: lamp 60%",
        )
    )
    site.click()
    site.set("pir", detected=True)
    assert site.levels("lamp", 0, 6) == [90, 30]
    site.set("door", open=True)
    site.click()
    assert site.level("lamp") == 60
    site.freeze(61)
    assert site.level("lamp") == 0


def test_an_override_ends_with_an_idle_rules_output_off_and_lasts_through_a_restart():
    site = Site(rules(f"{FROST}, override: 1m"))
    assert "held_by" not in site.command("heater", on=True)
    site.run(30)
    site.start()
    assert site.levels("heater", 29, 2) == [100, 0]


def test_a_new_interlock_turns_one_of_two_members_off():
    site = Site(rules("when: button.pressed, then: [relay on, fan on]"))
    site.click()
    site.apply(rules(FROST, head="interlocks: [[relay, fan]]").replace("heater", "valve"))
    assert sorted([site.level("relay"), site.level("fan")]) == [0, 100]


def test_a_hold_whose_interlock_or_driver_fails_says_so_and_is_repeated():
    site = Site(rules(FROST))
    site.fakes["heater"].fault = ABI.errors["K32_ERR_TIMEOUT"]
    site.set("air", **COLD)
    assert site.reasons()[0].endswith("; heater has not confirmed the command")
    site.fakes["heater"].fault = 0
    assert site.levels("heater", 6) == [100]


@pytest.mark.parametrize("then", ["deleted", "restarted"])
def test_a_block_ends_with_its_rule(then):
    site = Site(rules("while: door.open, then: block valve"), door={"open": True})
    if then == "deleted":
        site.apply("rules: []")
    else:
        site.fakes["door"].readings["open"] = False
        site.start()
    assert site.command("valve", on=True)["ok"]


# Sensor faults


def test_a_sensor_that_is_starting_has_no_fault_until_its_time_is_up():
    text = rules(
        "when: not air.healthy, then: relay on",
        f"{FROST}, failsafe: on",
        "while: air.temperature_c > 30, then: block fan",
    )
    site = Site(text, start=False)
    site.fakes["air"].fault = STARTING
    site.start()
    site.run(40)
    assert (site.changes, site.command("fan", on=True)["ok"]) == ([], False)
    assert site.reasons()[1] == "unknown: air.temperature_c is unknown; a sensor is starting"
    site.run(7)
    assert (site.level("relay"), site.level("heater")) == (100, 100)


@pytest.mark.parametrize("absent", [FROZEN, ABI.errors["K32_ERR_NOENT"]])
def test_a_sensors_driver_that_is_replaced_is_no_fault_and_one_that_is_gone_is(absent):
    site = Site(rules("when: not air.healthy, then: relay on", FROST), air=COLD)
    for fault, seconds in ((absent, 10), (STARTING, 10), (0, 1)):
        site.set("air", fault)
        site.run(seconds)
    assert site.changes == [(0, "heater", True)]
    site.set("air", absent)
    site.run(21)
    assert (site.level("relay"), site.level("heater")) == (100, 0)


def test_each_press_fires_while_the_other_side_of_an_or_is_unknown():
    site = Site(rules("when: button.pressed or at 08:00, then: relay toggle"), None)
    for _ in range(3):
        site.click()
    assert switched(site, "relay") == [True, False, True]


def test_a_short_fault_restarts_no_time_limit_and_loses_no_hysteresis():
    wet = "when: air.humidity_pct > 70, until: air.humidity_pct < 50"
    text = rules(f"{wet}, then: valve on for 20s", f"{wet}, then: fan on", f"{wet}, for: 8s, then: relay on")
    site = Site(text, air={"humidity_pct": 80})
    site.run(25)
    site.set("air", 503)
    site.run(1)
    site.set("air", humidity_pct=60)
    assert [site.level(name) for name in ("valve", "fan", "relay")] == [0, 100, 0]
    assert site.reasons()[2] == "waiting: air.humidity_pct (60) >= 50; 8s to go"
    assert site.levels("relay", 7, 1) == [0, 100]


def test_the_end_of_another_timed_command_does_not_end_a_hold_that_waits_for_its_sensor():
    site = Site(rules(f"{FROST} for 1m", "when: button.pressed, then: heater on for 2s"), air=COLD)
    site.set("air", 503)
    site.click()
    site.run(5)
    site.set("air")
    assert site.level("heater") == 100


def test_a_live_total_outranks_the_saved_one():
    site = Site(rules("while: scale.weight_g >= 15, then: valve on"))
    site.set("scale", b'{"ok":true,"readings":{"weight_g":0},"live":{"weight_g":16}}')
    assert site.level("valve") == 100


def test_a_tag_that_is_null_is_neither_equal_nor_unequal():
    site = Site(rules('when: reader.tag != "04a1", then: relay on'))
    assert site.reasons() == ["idle: reader.tag is null, not reader.present"]
    site.set("reader", tag="05", present=True)
    assert site.level("relay") == 100


# Pauses


@pytest.mark.parametrize("clock", ["2026-06-01T12:00+02:00", None])
def test_a_press_while_the_pod_is_frozen_fires_nothing_and_a_long_pause_drops_a_sequence(clock):
    site = Site(
        rules("when: button.pressed, then: relay toggle", "when: door.open, then: [wait 1s, fan on]"), clock
    )
    site.set("door", open=True)
    site.fakes["button"].readings["presses"] += 1
    site.freeze(400)
    site.run(10)
    assert not site.changes
    site.click()
    assert site.level("relay") == 100


def test_a_pause_drops_a_blocked_command_but_not_a_state():
    text = rules(
        "when: button.pressed, then: fan toggle",
        "when: air.temperature_c > 20, then: valve on",
        "while: door.open, then: [block fan, block valve]",
    )
    site = Site(text, door={"open": True})
    site.click()
    site.fakes["door"].readings["open"] = False
    site.freeze(30)
    site.run(1)
    assert (site.level("fan"), site.level("valve")) == (0, 100)


@pytest.mark.parametrize("edited", ["[valve on, wait 11m, valve off]", "fan on"])
def test_an_edit_during_a_sequence_sends_its_off(edited):
    site = Site(rules("when: button.pressed, then: [valve on, wait 10m, valve off]"))
    site.click()
    site.start_driver("fan")
    site.apply(rules(f"when: button.pressed, then: {edited}"))
    assert switched(site, "valve") == [True, False]


def test_the_on_of_a_sequence_ends_in_time_without_the_rules():
    site = Site(rules("when: button.pressed, then: [valve on, wait 20s, valve off]"))
    site.click()
    site.freeze(20.2)
    assert switched(site, "valve") == [True, False]


def test_an_edit_of_for_starts_it_again_and_a_long_one_also_counts_from_the_start():
    text = rules("when: door.open, for: 20s, then: relay on for 1s")
    site = Site(text)
    site.set("door", open=True)
    site.run(15)
    site.apply(text.replace("20s", "10s"))
    assert site.levels("relay", 9.5, 0.5) == [0, 100]
    assert Site(text.replace("20s", "1m"), door={"open": True}).levels("relay", 60) == [100]


def test_a_driver_that_restarts_gets_its_state_and_its_block_again():
    site = Site(
        rules("when: air.temperature_c > 20, then: fan on", "while: not door.open, then: block valve")
    )
    site.run(5)
    for name in ("fan", "valve"):
        site.start_driver(name)
    site.run(0.5)
    assert (site.level("fan"), site.command("valve", on=True)["ok"]) == (100, False)


def test_a_restored_pod_runs_the_program_of_its_annotation():
    first, second = rules("while: door.open, then: valve on"), rules("while: not door.open, then: valve on")
    site = Site(first)
    site.apply(second)
    checkpoint = site.snapshot()
    site.apply(first)
    site.pause(20)
    site.restore(checkpoint)
    site.run(5)
    assert switched(site, "valve") == [True, False]


# Reasons


def test_an_idle_rule_says_why_it_has_not_fired():
    text = rules(
        "when: air.humidity_pct < 30, if: not door.open, then: valve on for 1m",
        "when: door.open, then: fan toggle",
        "when: at 13:00, then: fan toggle",
        "when: every 1h, then: fan toggle",
        "when: button.pressed, then: [wait 90s, fan on]",
    )
    site = Site(text, door={"open": True})
    site.set("air", humidity_pct=20)
    site.set("door", open=True)
    site.click()
    site.run(10)
    assert site.reasons() == [
        "idle: air.humidity_pct (20) < 30; it was skipped, because 'if' was not true when that became true",
        "idle: door.open; it was skipped, because that was already so at the start",
        "idle: it is 12:00",
        "waiting: 59m50s to go",
        "waiting: not button.pressed; the next action follows in 1m20s",
    ]
    site.run(100)
    assert site.request("GET /why")["rules"][4]["why"][3] == 110_000
