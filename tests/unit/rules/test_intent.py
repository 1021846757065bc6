"""An output is on only for a reason that the rules' author would recognize."""

import pytest
from tests.unit.rules.rig import STARTING, Rig, compiled
from tests.unit.rules.sequences import CYCLE, changes_of, running, stop
from tests.unit.rules.site import Site

from kube32.console.errors import UserError

MONDAY = "2026-06-01T{}+02:00"
BLOCK = "while: door.open, then: block relay"


def rules(*entries):
    head = "timezone: Europe/Berlin\nlocation: [52.52, 13.40]\nflags: [holiday]\nrules:\n"
    return head + "".join(f"- {{{entry}}}\n" for entry in entries)


# A held "off"


@pytest.mark.parametrize("condition", ["while: door.open", "when: door.open, until: pir.detected"])
def test_a_held_off_is_refused_where_no_rule_turns_the_output_on(condition):
    with pytest.raises(
        UserError, match=r":5: .*write 'block heater', or invert the condition .* 'heater on'"
    ):
        compiled(rules(f"{condition}, then: heater off"))


def test_a_rule_cannot_hold_an_output_both_on_and_off():
    with pytest.raises(UserError, match="both blocks heater and turns it on"):
        compiled(rules("while: door.open, then: [heater on, heater off]"))


# An "on" during a block


@pytest.mark.parametrize(
    ("trigger", "happen"),
    [
        ("button.pressed", Site.click),
        ("not button.pressed", Site.click),
        ("pir.detected changes", lambda site: site.set("pir", detected=True)),
        ("at 12:01", lambda site: site.run(61)),
        ("every 1m", lambda site: site.run(61)),
        ("pir.detected", lambda site: [site.set("pir", detected=each) for each in (True, False)]),
        (
            "pir.detected, if: not holiday",
            lambda s: [s.set("pir", detected=True), s.command("holiday", on=True)],
        ),
        ("pir.detected", lambda site: [site.set("pir", detected=True), site.command("relay", on=False)]),
    ],
)
def test_an_on_that_nothing_wants_any_more_never_runs(trigger, happen):
    site = Site(rules(f"when: {trigger}, then: relay on", BLOCK), door={"open": True})
    happen(site)
    assert site.request("GET /")["rules"][0]["fired"] == 1
    site.set("door", open=False)
    site.run(5)
    assert changes_of(site, "relay") == []


def test_a_step_of_a_sequence_never_runs_after_a_block():
    site = Site(rules("when: pir.detected, then: [wait 1s, relay on]", BLOCK), door={"open": True})
    site.set("pir", detected=True)
    site.run(2)
    site.set("door", open=False)
    assert site.levels("relay", 5) == [0]


def test_a_state_that_still_holds_gets_its_on_after_the_block():
    site = Site(rules("when: pir.detected, then: relay on", BLOCK), door={"open": True})
    site.set("pir", detected=True)
    assert site.levels("relay", 30) == [0]
    site.set("door", open=False)
    assert site.level("relay") == 100


@pytest.mark.parametrize("later", ["button.pressed", "air.temperature_c > 25"])
def test_it_does_so_also_if_a_later_on_is_no_longer_wanted(later):
    other = f"when: {later}, then: relay on"
    site = Site(rules("when: pir.detected, then: relay on", other, BLOCK), door={"open": True})
    site.set("pir", detected=True)
    site.click()
    for temperature in (30, 20):
        site.set("air", temperature_c=temperature)
    site.set("door", open=False)
    assert site.level("relay") == 100


def test_an_on_from_before_the_block_returns():
    site = Site(rules("when: button.pressed, then: relay on", BLOCK))
    site.click()
    site.set("door", open=True)
    site.click()
    assert site.levels("relay", 5) == [0]
    site.set("door", open=False)
    assert site.level("relay") == 100


# An "off" and a sequence


@pytest.mark.parametrize("manual", ["false", "true"])
@pytest.mark.parametrize("actions", ["[valve off, fan off]", "fan off"])
def test_a_rules_off_stops_a_sequence_that_would_undo_it(actions, manual):
    site = Site(rules(CYCLE, f"name: leak, when: door.open, then: {actions}, manual: {manual}"))
    site.click()
    site.run(1)
    site.set("door", open=True)
    site.run(9)
    assert site.changes == [(0, "valve", True), (1, "valve", False)]
    assert "cycle: stopped by leak" in site.log


@pytest.mark.parametrize("pause_s", [0, 1, 30])
def test_so_does_a_persons_off(pause_s):
    site = Site(rules(CYCLE))
    site.click()
    site.run(1)
    site.drivers["fan"].send({"action": "set", "on": False})
    site.freeze(pause_s)
    site.run(9)
    assert (changes_of(site, "fan"), running(site)) == ([], [False])


def test_the_stop_does_not_undo_the_rest_of_the_rule_that_caused_it():
    sequence = "when: button.pressed, then: [wait 3s, valve on, wait 3s, valve off, fan off]"
    site = Site(rules(sequence, "when: door.open, then: [valve off, fan on]"))
    site.click()
    site.set("door", open=True)
    site.run(9)
    assert site.changes == [(0, "fan", True)]


@pytest.mark.parametrize(
    "other",
    [
        "when: door.open, then: valve off",
        "while: door.open, then: fan on",
        "when: door.open, then: fan on for 1s",
        "when: door.open, then: [fan on, wait 1s, fan off]",
        "when: door.open, then: [fan on, wait 1s, fan off], manual: true",
    ],
)
def test_another_outputs_off_and_the_end_of_a_hold_or_a_time_limit_do_not(other):
    site = Site(rules(CYCLE, other))
    site.click()
    for is_open in (True, False):
        site.set("door", open=is_open)
    assert site.levels("fan", 2, 2) == [0, 100]


def test_a_manual_sequence_does_not_stop_itself():
    site = Site(rules("when: button.pressed, then: [fan off, wait 1s, fan on for 1s], manual: true"))
    site.click()
    assert site.levels("fan", 1.5) == [100]


@pytest.mark.parametrize("interruption", ["none", "edit", "new pod"])
def test_a_final_fade_is_part_of_its_sequence(interruption):
    text = rules("name: cycle, when: button.pressed, then: [lamp 100%, wait 2s, lamp off over 30m]")
    site = Site(text)
    site.click()
    assert site.request("GET /")["rules"][0]["left_ms"] == 1_802_000
    site.run(4)
    if interruption == "edit":
        site.apply(text.replace("2s", "3s"))
    elif interruption == "new pod":
        site.start()
    assert (running(site), site.reasons()[0].endswith("lamp fades for 29m58s more")) == ([True], True)
    stop(site)
    assert (site.level("lamp"), running(site)) == (0, [False])


def test_a_sequence_ends_with_its_fade_and_a_stop_leaves_a_plain_on():
    site = Site(rules("name: cycle, when: button.pressed, then: [wait 1s, lamp 80% over 4s]"))
    site.click()
    assert [site.run(seconds) or running(site) for seconds in (4.5, 1)] == [[True], [False]]
    site.command("lamp", on=False)
    site.run(5)
    site.click()
    site.run(2)
    stop(site)
    assert (running(site), site.levels("lamp", 5)) == ([False], [80])


def test_a_pod_that_is_deleted_sends_the_remaining_offs():
    site = Site(rules("when: button.pressed, then: [wait 1h, fan off, valve on]"))
    site.command("fan", on=True)
    site.click()
    site.exports["k32_stop"](site.store)
    assert (site.level("fan"), site.level("valve")) == (0, 0)


# A second start


def test_a_second_start_closes_the_open_zone():
    site = Site(rules(CYCLE))
    site.click()
    site.run(4)
    site.click()
    assert site.changes[-2:] == [(4, "fan", False), (4, "valve", True)]


@pytest.mark.parametrize("manual", ["false", "true"])
@pytest.mark.parametrize(
    "actions",
    [
        "lamp on for 3s",
        "[lamp on, wait 3s, lamp off]",
        "[wait 3s, lamp off]",
        "[lamp on for 3s, wait 3s, fan off]",
    ],
)
def test_it_extends_a_timed_light_without_a_blink(actions, manual):
    site = Site(rules(f"when: button.pressed, then: {actions}, manual: {manual}"))
    site.command("lamp", on=True)
    site.click()
    site.run(2)
    site.click()
    site.run(9)
    assert changes_of(site, "lamp") == [(0, True), (5, False)]


@pytest.mark.parametrize("manual", ["false", "true"])
def test_it_still_toggles(manual):
    site = Site(
        rules(f"when: button.pressed, then: [lamp toggle for 9s, wait 5s, fan off], manual: {manual}")
    )
    assert [site.click() or site.levels("lamp", 1)[0] for _ in range(3)] == [100, 0, 100]


# Starts


def test_a_start_is_no_release():
    site = Site(rules("when: not button.pressed, then: lamp on", "when: not door.open, then: fan on"))
    site.run(1)
    site.start_driver("lamp")
    site.fakes["button"].readings["pressed"] = True
    site.set("button")
    site.fakes["button"].readings["pressed"] = False
    site.freeze(30)
    site.run(5)
    assert site.changes == [(0, "fan", True)]
    site.click()
    assert site.level("lamp") == 100


@pytest.mark.parametrize("has_clock", [True, False])
@pytest.mark.parametrize(
    "rule",
    [
        "while: between 06:00 and 08:00",
        "while: between 06:00 and 08:00 and not holiday",
        "while: between 06:00 and 08:00, if: not door.open",
        "while: between 06:00 and 08:00 or door.open",
        "when: at 06:00, until: at 08:00",
        "when: between 05:59 and 08:00, for: 1m",
    ],
)
def test_a_start_does_not_repeat_a_run_that_a_time_began(rule, has_clock):
    site = Site(rules(f"{rule}, then: valve on for 25s"), MONDAY.format("05:58:55"))
    site.tick_ms = 5000
    site.run(120)
    assert changes_of(site, "valve") == [(65, True), (90, False)]
    site.set_clock(has_clock and MONDAY.format("06:01"))
    site.start()
    site.run(10)
    site.set_clock(MONDAY.format("06:01:10"))
    site.run(90)
    assert len(changes_of(site, "valve")) == 2
    site.set_clock("2026-06-02T05:58:50+02:00")
    site.run(120)
    assert len(changes_of(site, "valve")) == 4


@pytest.mark.parametrize(
    "rule",
    [
        "while: door.open, then: valve on for 25s",
        "while: door.open and between 06:00 and 22:00, then: valve on for 25s",
        "while: door.open or between 06:00 and 22:00, then: valve on for 25s",
        "while: between 06:00 and 22:00, then: valve on",
        "when: between 06:00 and 22:00, then: valve on",
        "when: at 06:00, until: at 22:00, then: valve on",
        "when: door.open, then: valve on",
    ],
)
def test_what_must_run_starts_once_the_sensor_of_its_block_has(rule):
    site = Site(
        rules(rule, "while: air.temperature_c > 30, then: block valve"), start=False, door={"open": True}
    )
    site.fakes["air"].fault = STARTING
    site.start()
    assert site.levels("valve", 30) == [0]
    site.set("air")
    assert site.levels("valve", 0, 24) == [100, 100]


@pytest.mark.parametrize(
    ("when", "until", "inside", "outside"),
    [
        ("at 22:00", "at 06:00", ["1T22:00", "2T05:59"], ["1T21:59", "2T06:00"]),
        ("at 22:00 on mon", "at 06:00", ["1T23:00", "2T05:00"], ["1T05:00", "2T23:00"]),
        ("at 18:00 on fri", "at 07:00 on mon", ["5T18:00", "6T12:00", "8T06:59"], ["5T17:59", "8T07:00"]),
        ("at 08:00 on tue", "at 08:00 on wed", ["2T08:00", "3T07:59"], ["2T07:59", "3T08:00"]),
        ("at 06:00 or at 18:00", "at 08:00 or at 23:00", ["1T07:00", "1T19:00"], ["1T09:00", "1T23:30"]),
        ("at sunset", "at sunrise", ["1T23:00", "2T03:00"], ["1T20:00", "2T06:00"]),
        ("at sunset on sat", "at sunrise on mon", ["6T23:00", "7T12:00", "8T03:00"], ["6T20:00", "8T06:00"]),
    ],
)
def test_at_with_until_at_is_a_period(when, until, inside, outside):
    text = rules(f"when: '{when}', until: '{until}', then: relay on")
    is_on = [Rig(text, f"2026-06-0{time}+02:00").is_on("relay") for time in (*inside, *outside)]
    assert is_on == [True] * len(inside) + [False] * len(outside)


def test_a_period_that_never_begins_is_refused():
    with pytest.raises(UserError, match=":5: 'when' and 'until' have the same time"):
        compiled(rules("when: at 06:00, until: at 06:00, then: relay on"))
