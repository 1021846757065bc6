"""The sweep's rule and its allowed differences, on histories that are written by hand. Times are in seconds."""

from pathlib import Path

import pytest

from kube32.rules import compile_text
from kube32.testing.history.readings import Reported
from kube32.testing.sweep import intent
from kube32.testing.sweep.faults import Kind, Trial
from kube32.testing.sweep.judge import Breach, Comparison
from kube32.testing.sweep.moments import Moment, Schedule
from kube32.testing.sweep.outputs import Output, Period
from kube32.testing.sweep.replay import Outcome, Ran, Reason
from kube32.testing.sweep.scenario import Timed

END = 2000
DEVICES = [
    {"metadata": {"name": name}, "spec": {"driver": driver, "pins": pins}}
    for name, driver, pins in (
        ("air", "sht4x", {}),
        ("button", "button", {"pin": 4}),
        ("heater", "switch", {"pin": 15}),
        ("fan", "switch", {"pin": 16}),
    )
]
FROST = "{name: r, when: air.temperature_c < 5, until: air.temperature_c > 8, then: heater on%s}"
PAIR = (
    "{name: r, when: air.temperature_c < 5, then: heater on}, {when: air.temperature_c > 8, then: heater off}"
)
CUT, DEAD, OUTAGE, RESTART = Kind.POWER_CUT, Kind.DEAD_SENSOR, Kind.OUTAGE, Kind.RESTART


def judged(rules, usual, actual, kind=CUT, reason="held", celsius=2, fan=((), ()), inputs=(), **settings):
    """The fault begins at 100 s. It lasts for 6 s, or for 300 s if some outputs keep running."""
    has_program, interlocks = settings.pop("has_program", False), settings.pop("interlocks", "")
    over = 400 if kind in (DEAD, OUTAGE) else 106
    sets = (
        [compile_text(f"{interlocks}rules: [{rules}]", Path("rules.yaml"), DEVICES).rule_set] if rules else []
    )
    outputs = {
        "heater": Output("heater", "a", "heater", "on", **settings),
        "fan": Output("fan", "a", "fan", "on"),
    }
    timed = [Timed(1000 * at, step) for at, step in inputs]
    schedule = Schedule(Moment(100_000, 0, ""), timed, 400_000, 400_000, 1000 * END)
    stopped = {DEAD: frozenset(), OUTAGE: frozenset("b")}.get(kind)
    trial = Trial(
        kind, "", schedule, [Timed(100_000, {"restart": None}), *timed], 0, 0, stopped, sensor="air"
    )
    air = [Reported(0, {"temperature_c": celsius})]
    gap = [Reported(100_000, None), Reported(1000 * over, {"temperature_c": celsius})] * (kind == DEAD)
    ran = [Ran(each.at_ms, each.at_ms, False) for each in timed]

    def outcome(heater, fan, **fields):
        on = {"heater": heater, "fan": fan}
        periods = {name: [Period(1000 * a, 1000 * b) for a, b in each] for name, each in on.items()}
        return Outcome(outputs, periods, end_ms=1000 * END, **fields)

    reasons = {"heater": [Reason(0, reason, "r" * (reason in ("held", "rule")))]}
    reference = outcome(usual, fan[0], reasons=reasons, readings={"air": air}, steps=ran)
    faulty = outcome(
        actual, fan[1], readings={"air": air + gap}, steps=[Ran(100_000, 1000 * over, False), *ran]
    )
    intents = {name: intent.intent_of(name, sets) for name in outputs}
    leeway = intent.Leeway(20_000, 80_000, has_program)
    found = Comparison(trial, faulty, reference, intents, leeway).findings()
    return [each.breach for each in found if each.output.name == "heater"]


def test_a_hold_must_return_while_its_reading_asks_for_it():
    assert judged(FROST % "", [(0, END)], [(0, 100), (107, END)]) == []
    assert judged(FROST % "", [(0, END)], [(0, 100)]) == [Breach.STAYS_OFF]


def test_a_thermostat_between_its_thresholds_may_stay_off():
    assert judged(FROST % "", [(0, END)], [(0, 100)], celsius=6) == []


def test_a_for_may_begin_again_but_must_end():
    slow = FROST % ", for: 10m"
    assert judged(slow, [(0, END)], [(0, 100), (706, END)]) == []
    assert judged(slow, [(0, END)], [(0, 100), (900, END)]) == [Breach.STAYS_OFF]


def test_a_manual_on_returns_only_with_restore():
    assert judged("", [(0, END)], [(0, 100)], reason="manual") == []
    assert judged("", [(0, END)], [(0, 100)], reason="manual", restores=True) == [Breach.STAYS_OFF]


def test_only_initial_may_turn_an_output_on():
    assert judged("", [(0, 50)], [(0, 50), (106, END)], reason="manual") == [Breach.TURNS_ON]
    assert judged("", [(0, 50)], [(0, 50), (106, END)], reason="manual", starts_on=True) == []


def test_a_missed_off_must_be_made_up():
    assert judged(PAIR, [(0, 101)], [(0, 110)], kind=RESTART) == []
    assert judged(PAIR, [(0, 101)], [(0, END)], kind=RESTART) == [Breach.STAYS_ON]


def test_an_every_may_come_later_but_not_more_often():
    rule, usual = "{when: every 10m, then: heater on for 5s}", [(600, 605), (1200, 1205), (1800, 1805)]
    assert judged(rule, usual, [(706, 711), (1306, 1311), (1906, 1911)]) == []
    assert judged(rule, usual, [(106, 111), (706, 711), (1306, 1311)]) == [Breach.TURNS_ON]


def test_a_limited_hold_returns_only_if_it_was_cut_short():
    rule = "{name: r, while: air.temperature_c < 5, then: heater on for 2m}"
    assert judged(rule, [(0, 102)], [(0, 100), (107, 227)]) == []
    assert judged(rule, [(0, 90)], [(0, 90), (107, 227)]) == [Breach.TURNS_ON]


def test_a_timed_command_does_not_return():
    rule = "{name: r, when: air.temperature_c < 5, then: heater on for 5m}"
    assert judged(rule, [(0, 300)], [(0, 100)], reason="rule") == []
    assert judged(rule, [(0, 300)], [(0, 100), (107, 407)], reason="rule") == [Breach.STAYS_ON]


@pytest.mark.parametrize(
    ("rules", "reason", "found"),
    [(PAIR, "rule", [Breach.STAYS_ON]), (PAIR, "manual", []), (FROST % ", failsafe: keep", "held", [])],
)
def test_an_on_outlives_its_dead_sensor_only_by_choice(rules, reason, found):
    assert judged(rules, [(0, 250)], [(0, 405)], kind=DEAD, reason=reason) == found


def test_a_programs_on_is_not_a_persons():
    histories, fault = ([(0, 250)], [(0, 405)]), {"kind": DEAD, "reason": "manual", "has_program": True}
    assert judged("", *histories, **fault) == [Breach.STAYS_ON]
    assert judged("", *histories, inputs=[(0, {"device": "heater on"})], **fault) == []


def test_a_failsafe_is_held_to_its_word():
    keep, on = FROST % ", failsafe: keep", FROST % ", failsafe: on"
    assert judged(FROST % "", [(0, END)], [(0, 103), (405, END)], kind=DEAD) == []
    assert judged(keep, [(0, END)], [(0, 103), (405, END)], kind=DEAD) == [Breach.IGNORES_FAILSAFE]
    assert judged(on, [], [(103, 405)], kind=DEAD, celsius=20) == []
    assert judged(on, [], [], kind=DEAD, celsius=20) == [Breach.IGNORES_FAILSAFE]


def test_a_block_that_keeps_must_not_turn_off_during_an_outage():
    block = "{while: button.pressed, then: block heater%s}"
    histories = [(0, END)], [(0, 160), (405, END)]
    assert judged(block % "", *histories, kind=OUTAGE, reason="start") == []
    assert judged(block % ", failsafe: keep", *histories, kind=OUTAGE, reason="start") == [
        Breach.IGNORES_FAILSAFE
    ]


def test_an_override_ends_only_at_a_power_cut_without_restore():
    arguments = FROST % ", override: 8h", [(0, 50)], [(0, 50), (107, END)]
    assert judged(*arguments, reason="manual") == []
    assert judged(*arguments, reason="manual", restores=True) == [Breach.TURNS_ON]
    assert judged(*arguments, reason="manual", kind=RESTART) == [Breach.TURNS_ON]


def test_an_output_may_follow_another_that_the_fault_has_changed():
    rule = "{name: r, while: not fan.on, then: heater on}"
    assert judged(rule, [], [(107, END)], fan=([(0, END)], [(0, 100)])) == []
    assert judged(rule, [], [(107, END)], fan=([(0, END)], [(0, 100), (101, END)])) == [Breach.TURNS_ON]


def test_either_member_of_an_interlock_may_win():
    group = {"interlocks": "interlocks: [[heater, fan]]\n"}
    assert judged(FROST % "", [(0, END)], [(0, 100)], fan=([], [(107, END)]), **group) == []
    assert judged(FROST % "", [(0, END)], [(0, 100)], **group) == [Breach.STAYS_OFF]


def test_an_output_may_stay_on_if_the_fault_has_skipped_the_start_of_its_rival():
    rule, fan = "{when: button.pressed, then: heater on}", ([(101, END)], [])
    arguments = {"kind": Kind.OUTAGE, "reason": "rule", "fan": fan}
    assert judged(rule, [(0, 101)], [(0, END)], interlocks="interlocks: [[heater, fan]]\n", **arguments) == []
    assert judged(rule, [(0, 101)], [(0, END)], **arguments) == [Breach.STAYS_ON]


def test_a_toggle_starts_from_the_state_that_the_fault_has_left():
    histories, click = ([(0, 500)], [(0, 100), (500, END)]), [(500, {"click": "button"})]
    toggle, off = (f"{{when: button.pressed, then: heater {verb}}}" for verb in ("toggle", "off"))
    assert judged(toggle, *histories, reason="rule", inputs=click) == []
    assert judged(off, *histories, reason="rule", inputs=click) != []


def test_a_program_may_dose_later_but_not_at_each_start():
    usual = [(0, 1), (900, 901), (1800, 1801)]
    assert judged("", usual, [(0, 1), (1006, 1007), (1906, 1907)], reason="", has_program=True) == []
    assert judged("", usual, [(0, 1), (106, 107), (1006, 1007)], reason="", has_program=True) == [
        Breach.TURNS_ON
    ]


def test_a_program_must_answer_the_input_that_still_stands():
    cold = {"inputs": [(10, {"set": {}})], "reason": "", "has_program": True}
    assert judged("", [(15, END)], [(15, 100)], **cold) == [Breach.STAYS_OFF]
    assert judged("", [(15, 615)], [(15, 100)], **cold) == []
