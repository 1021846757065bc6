"""The moments of a sweep, and the pauses of the inputs around them. Times are in seconds."""

from types import SimpleNamespace

from kube32.testing.sweep import moments
from kube32.testing.sweep.intent import Leeway
from kube32.testing.sweep.outputs import Period
from kube32.testing.sweep.replay import Outcome, Ran
from kube32.testing.sweep.scenario import Timed

LEEWAY = Leeway(20_000, 80_000, has_program=False)


def schedules(inputs, on, end):
    timed = [
        Timed(1000 * at, {words.split()[0]: words.partition(" ")[2]}, words, "model" in words)
        for at, words in inputs
    ]
    periods = {"valve": [Period(1000 * a, 1000 * b) for a, b in on]}
    steps = [Ran(each.at_ms, each.at_ms, False) for each in timed]
    base = Outcome(periods=periods, steps=steps, deployed_ms=2000, end_ms=1000 * end)
    return moments.schedules_of(SimpleNamespace(inputs=timed, end_ms=1000 * end), base, LEEWAY, 0)


def words(*arguments):
    return [each.moment.words for each in schedules(*arguments)]


def test_inputs_and_timers_have_moments():
    assert words([(10, "device valve on for 5m")], [(10, 310)], 400) == [
        "20s after the deployment",
        "20s after `device valve on for 5m`",
        "just before valve turns off",
        "20s after valve turns off",
    ]


def test_a_run_that_is_shorter_than_the_reaction_time_has_a_moment_inside():
    assert "just before valve turns off" in words([(10, "click open")], [(11, 12)], 100)


def test_a_repeated_situation_is_tried_once():
    hours = [(3600 * hour, 3600 * hour + 60) for hour in range(1, 25)]
    assert len(words([], hours, 100_000)) == 5


def test_a_models_inputs_have_no_moments_but_their_effects_do():
    inputs = [(at, "set model") for at in range(5, 1000, 5)]
    assert words(inputs, [(101, 301), (501, 701)], 1000) == [
        "20s after the deployment",
        "20s after valve turns on",
        "20s after valve turns off",
    ]


def test_inputs_at_one_instant_share_a_moment():
    assert words([(2, "set a"), (2, "set b")], [], 100) == ["20s after `set b`"]


def test_the_inputs_pause_after_the_moment_and_around_the_next_change():
    inputs = [(2, "set cold"), (7, "set warm"), (12, "set cold again")]
    first = schedules(inputs, [(7, 12)], 20)[0]
    pause = moments.hold_ms(LEEWAY)
    cold, warm, again = (each.at_ms for each in first.inputs)
    assert (cold, first.moment.at_ms, warm) == (2000, 22_000, 22_000 + pause)
    assert warm + pause <= first.revived_ms <= again - pause < first.end_ms
