"""A fault turns no output on, and is forgotten once it is over."""

import pytest
from tests.unit.rules.rig import compiled
from tests.unit.rules.sequences import changes_of
from tests.unit.rules.site import Site

from kube32.console.errors import UserError

COLD = {"temperature_c": 2}
FROST = "name: frost, while: air.temperature_c < 5, then: heater on"
SUMP = "while: pir.detected, then: relay on for 20s"
WET = {"detected": True}
HEAT = "when: air.temperature_c < 20, then: heater on"
ENOUGH = "when: air.temperature_c > 22, then: heater off"
SCHEDULE = "when: at 06:00, then: valve on", "when: at 06:30, then: valve off"
DEAD = 503


def rules(*entries, head=""):
    return f"timezone: Europe/Berlin\nflags: [holiday]\n{head}\nrules:\n" + "".join(
        f"- {{{entry}}}\n" for entry in entries
    )


# A hold and a rule's "off"


@pytest.mark.parametrize("action", ["heater off", "heater toggle", "[wait 1s, heater off]"])
def test_an_off_beside_a_hold_must_say_what_it_means(action):
    with pytest.raises(UserError, match=r"rules.yaml:6: the rule frost can keep heater on") as refusal:
        compiled(rules(FROST, f"when: holiday, then: {action}"))
    verb = "toggle" if "toggle" in action else "off"
    for form in ("then: block heater", "manual: true", f"heater {verb} unless held"):
        assert form in str(refusal.value)


@pytest.mark.parametrize(
    "other",
    [
        "when: button.pressed, then: heater toggle, manual: true",
        "when: button.pressed, then: [heater on, wait 1s, heater off]",
        "while: holiday, then: heater off",
        "when: holiday, then: fan off",
    ],
)
def test_these_need_not(other):
    assert len(compiled(rules(FROST, other)).rule_set.rules) == 2


@pytest.mark.parametrize("fault", [Site.start, lambda site: site.start_driver("heater"), Site.click])
def test_frost_protection_outlasts_an_older_off(fault):
    off = "when: holiday or button.pressed, then: heater off unless held"
    site = Site(rules(FROST, off, "when: button.pressed, then: heater toggle unless held"))
    site.command("holiday", on=True)
    site.set("air", **COLD)
    site.run(5)
    fault(site)
    assert site.levels("heater", 2, 100) == [100, 100]
    site.set("air", temperature_c=9)
    assert site.level("heater") == 0


def test_an_off_unless_held_ends_what_nothing_holds():
    site = Site(rules(FROST, "when: button.pressed, then: heater off unless held"))
    site.command("heater", on=True)
    site.click()
    assert site.level("heater") == 0


@pytest.mark.parametrize(
    ("rule", "problem"),
    [
        ("when: holiday, then: heater on unless held", "only 'off' and 'toggle' take 'unless held'"),
        ("when: holiday, then: heater off unless", "expected 'held'"),
        ("when: holiday, then: heater off unless held, manual: true", "a manual rule"),
        ("while: holiday, then: heater off unless held", "a rule with 'until' or 'while'"),
        ("when: holiday, then: pump on without limit", "needs 'until' or 'while'"),
        ("while: holiday, then: pump on for 5s without limit", "only an 'on' without 'for'"),
        ("while: holiday, then: pump on", "write 'pump on for 30s'.* or 'pump on without limit'"),
        (f"{HEAT}, failsafe: keep", "'failsafe' needs 'until' or 'while', or a rule that"),
    ],
)
def test_a_mistake_is_named(rule, problem):
    with pytest.raises(UserError, match=f"rules.yaml:5: .*{problem}"):
        compiled(rules(rule, FROST))


def test_a_hold_without_a_limit_outlasts_max_on_s():
    site = Site(rules("while: pir.detected, then: pump on without limit"), pir=WET)
    assert site.levels("pump", 100) == [100]
    assert changes_of(site, "pump") == [(0, True)]


# The time limit of a hold


def seconds_on(site, name):
    changes = changes_of(site, name)
    assert not changes[-1][1]
    return sum(end - start for (start, _), (end, _) in zip(changes[::2], changes[1::2], strict=True))


def test_a_limited_hold_returns_after_its_driver_has_restarted():
    site = Site(rules(SUMP), pir=WET)
    site.run(5)
    site.start_driver("relay")
    assert site.levels("relay", 1, 13, 2, 100) == [100, 100, 0, 0]


@pytest.mark.parametrize(
    ("cause", "begin", "end"),
    [
        ("while: door.open, then: block relay", {"open": True}, {"open": False}),
        ("while: door.open, then: fan on", {"open": True}, {"open": False}),
    ],
    ids=["block", "interlock"],
)
@pytest.mark.parametrize("after_s", [0, 5])
def test_its_limit_counts_only_the_time_on(cause, begin, end, after_s):
    site = Site(rules(SUMP, cause, head="interlocks: [[relay, fan]]"), pir=WET)
    site.run(after_s)
    site.set("door", **begin)
    assert site.levels("relay", 100) == [0]
    site.freeze(30)
    site.run(1)
    site.set("door", **end)
    site.run(100)
    assert seconds_on(site, "relay") == pytest.approx(20, abs=0.5)


def test_it_returns_for_the_rest_of_its_time_after_its_sensors_fault():
    site = Site(rules(SUMP), pir=WET)
    site.run(5)
    site.set("pir", DEAD)
    site.run(60)
    site.set("pir")
    assert site.levels("relay", 14, 2) == [100, 0]
    site.set("pir", DEAD)
    site.run(5)
    site.set("pir")
    assert site.levels("relay", 1) == [0]


def test_a_restart_is_noticed_soon_after_the_drivers_first_start():
    site = Site(rules("when: pir.detected, then: relay off"), pir=WET)
    site.pause(2)
    site.start_driver("relay", initial="true")
    assert site.levels("relay", 6) == [0]


def test_it_takes_its_output_back_from_another_file_after_a_second():
    site = Site(rules(SUMP), pir=WET)
    site.run(5)
    site.command("relay", on=False, rule="other")
    site.run(60)
    assert [seconds for seconds, _ in changes_of(site, "relay")] == [0, 5, 6, 21]


def test_a_person_ends_its_run():
    site = Site(rules(SUMP), pir=WET)
    site.command("relay", on=False)
    site.run(5)
    site.start_driver("relay")
    assert site.levels("relay", 5) == [0]


# A plain "on" whose "off" needs a dead sensor


@pytest.mark.parametrize("has_restarted", [False, True])
@pytest.mark.parametrize(("afterwards", "level"), [(18, 100), (21, 0), (23, 0)])
def test_a_dead_sensor_ends_the_on(afterwards, level, has_restarted):
    site = Site(rules(HEAT, ENOUGH), air={"temperature_c": 18})
    site.set("air", temperature_c=21)
    if has_restarted:
        site.start()
    assert site.levels("heater", 5) == [100]
    site.set("air", DEAD)
    assert (site.levels("heater", 0, 60), site.log[-1]) == (
        [0, 0],
        "rule 1: failsafe: heater off",
    )
    site.set("air", temperature_c=afterwards)
    assert site.level("heater") == level


@pytest.mark.parametrize("other", ["", ", fan toggle"])
def test_it_returns_with_the_same_reading_after_its_for(other):
    site = Site(rules(f"when: air.temperature_c < 20, for: 10s, then: [heater on{other}]", ENOUGH))
    site.set("air", **COLD)
    site.run(10)
    site.set("air", DEAD)
    site.run(5)
    site.set("air")
    assert site.levels("heater", 9, 1) == [0, 100]


@pytest.mark.parametrize(("command", "before"), [(True, True), (True, False), (False, True), (False, False)])
def test_a_persons_command_stands(command, before):
    site = Site(rules(HEAT, ENOUGH), air=COLD)
    site.run(1)
    if not before:
        site.set("air", DEAD)
    site.command("heater", on=command)
    site.set("air", DEAD)
    assert site.levels("heater", 5) == [100 * command]
    site.set("air")
    assert site.levels("heater", 5) == [100 * command]


@pytest.mark.parametrize(
    ("failsafe", "temperature", "levels"),
    [("keep", 18, [100, 100]), ("keep", 21, [0, 0]), ("on", 18, [100, 100]), ("on", 21, [100, 0])],
)
def test_a_plain_rule_takes_a_failsafe(failsafe, temperature, levels):
    site = Site(rules(f"{HEAT}, failsafe: {failsafe}", ENOUGH), air={"temperature_c": temperature})
    found = [site.set("air", fault) or site.levels("heater", 5)[0] for fault in (DEAD, 0)]
    assert found == levels


def test_no_other_part_of_its_condition_turns_it_on_meanwhile():
    site = Site(rules("when: button.pressed or air.temperature_c < 20, then: heater on", ENOUGH))
    site.set("air", DEAD)
    site.click()
    site.set("air")
    assert site.changes == []


@pytest.mark.parametrize(
    ("others", "levels"), [((), [0, 100]), (["when: not holiday, then: heater off"], [100, 100])]
)
def test_an_on_from_another_input_ends_if_its_only_off_needs_the_sensor(others, levels):
    site = Site(rules("when: holiday, then: heater on", ENOUGH, *others))
    site.command("holiday", on=True)
    assert [site.set("air", fault) or site.levels("heater", 5)[0] for fault in (DEAD, 0)] == levels


def test_an_on_that_something_else_ends_stays():
    site = Site(rules(HEAT, "when: button.pressed, then: heater off", *SCHEDULE), air=COLD)
    site.set_clock("2026-06-02T05:59:59+02:00")
    site.run(5)
    site.set("air", DEAD)
    site.set_clock(None)
    assert site.levels("heater", 60) + site.levels("valve", 0) == [100, 100]


# A missed "off"


def watering(*entries):
    site = Site(rules(*entries or SCHEDULE), "2026-06-01T05:59:58+02:00")
    assert site.levels("valve", 5) == [100]
    return site


@pytest.mark.parametrize(("minutes", "level"), [(29, 100), (30, 0), (60, 0), (24 * 60 + 10, 0)])
def test_an_off_that_a_pause_has_skipped_is_made_up(minutes, level):
    site = watering(SCHEDULE[0], SCHEDULE[1].replace("06:30", "06:30 on mon"))
    site.freeze(60 * minutes)
    assert site.levels("valve", 1) == [level]


@pytest.mark.parametrize(("seconds", "level"), [(29 * 60 + 50, 0), (30 * 60 + 5, 100)])
def test_but_not_after_a_later_manual_on(seconds, level):
    site = watering()
    site.freeze(seconds)
    site.drivers["valve"].send({"action": "set", "on": True})
    site.freeze(950)
    assert site.levels("valve", 1) == [level]


def test_nor_for_a_step_of_the_clock():
    site = watering()
    site.set_clock("2026-06-01T09:00+02:00")
    assert site.levels("valve", 5) == [100]


def test_an_off_reaches_the_driver_that_replaces_its_own():
    site = watering()
    site.set_clock("2026-06-01T06:29:58+02:00")
    site.run(1)
    site.set("valve", -2)
    site.run(2)
    site.start_driver("valve", initial="true")
    site.set("valve")
    assert site.levels("valve", 2) == [0]


# The hour that spring skips


@pytest.mark.parametrize(
    ("rule", "changes"),
    [
        ("when: at 02:10, until: at 02:20, then: relay on", [60, 660]),
        ("while: between 02:50 and 03:00, then: relay on", [60, 660]),
        ("when: between 02:00 and 02:20, then: relay on for 1m", [60, 120]),
        ("while: between 02:10 and 03:05, then: relay on", [60, 360]),
        ("while: between 01:40 and 01:50, then: relay on", []),
    ],
)
def test_a_period_within_it_runs_from_the_change(rule, changes):
    site = Site(rules(rule), "2027-03-28T01:59+01:00")
    site.tick_ms = 10_000
    site.run(4000)
    assert [seconds for seconds, _ in changes_of(site, "relay")] == changes
