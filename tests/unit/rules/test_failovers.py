"""A pod that resumes from a periodic checkpoint does not repeat or revive what the lost pod has done since."""

import pytest
from tests.unit.rules.sequences import changes_of, rules, running, stop
from tests.unit.rules.site import Site

ZONES = "name: cycle, when: button.pressed, then: [valve on for 60s, wait 60s, fan on for 3s]"
PUMP = "while: cycle.running, then: pump on without limit"
LATCH = "when: button.pressed, until: back-bell.pressed, then: heater on"
CLOCKS = ["2026-06-01T12:00+02:00", None]


def clicked(*entries, clock=CLOCKS[0]):
    """Returns the site, and a checkpoint from a second after the press."""
    site = Site(rules(*entries), clock)
    site.click()
    site.run(1)
    return site, site.snapshot()


def fail_over(site, checkpoint, pause_s=20, name=b"rules-periodic-x7k2p"):
    """Returns the changes of outputs from the restore on."""
    site.freeze(pause_s)
    site.changes.clear()
    site.restore(checkpoint, name)
    site.run(120)
    return [(output, is_on) for _, output, is_on in site.changes]


@pytest.mark.parametrize("clock", CLOCKS)
@pytest.mark.parametrize("pause_s", [1, 20])
def test_a_stopped_sequence_stays_stopped(clock, pause_s):
    site, checkpoint = clicked(ZONES, PUMP, clock=clock)
    stop(site)
    assert fail_over(site, checkpoint, pause_s) == []
    assert running(site) == [False, None]


def test_so_it_does_if_a_hold_has_kept_its_output_on():
    site, checkpoint = clicked(ZONES, PUMP, "while: not door.open, then: valve on")
    stop(site)
    assert fail_over(site, checkpoint) == []


def test_a_wait_that_has_ended_does_not_act_again():
    site, checkpoint = clicked("when: button.pressed, then: [wait 3s, fan on for 1s]")
    site.run(5)
    assert len(changes_of(site, "fan")) == 2
    assert fail_over(site, checkpoint) == []


def test_a_running_step_ends_on_time_and_the_rest_is_dropped():
    site, checkpoint = clicked(ZONES, "while: cycle.running, then: heater on")
    assert fail_over(site, checkpoint) == [("valve", False), ("heater", False)]
    assert changes_of(site, "valve") == [(60, False)]
    assert "cycle: the rest is dropped" in site.log


@pytest.mark.parametrize("actions", ["on, wait 1h, relay off", "toggle, wait 1h, relay toggle"])
def test_what_a_sequence_would_turn_off_later_is_turned_off(actions):
    site, checkpoint = clicked(f"when: button.pressed, then: [relay {actions}]")
    assert fail_over(site, checkpoint) == [("relay", False)]


@pytest.mark.parametrize("name", [b"", b"rules-drain-x7k2p", b"a-periodic-rules-drain-x7k2p"])
def test_any_other_restore_continues_the_sequence(name):
    site, checkpoint = clicked(ZONES)
    assert fail_over(site, checkpoint, name=name) == [("valve", False), ("fan", True), ("fan", False)]


@pytest.mark.parametrize(("length", "count"), [("3s", 0), ("50s", 1)])
def test_a_for_resumes_only_if_it_cannot_have_ended(length, count):
    site = Site(rules(f"when: door.open, for: {length}, then: fan on for 1s"))
    site.set("door", open=True)
    checkpoint = site.snapshot()
    site.run(5)
    assert fail_over(site, checkpoint) == [("fan", True), ("fan", False)] * count


def test_a_for_that_sets_a_state_is_not_lost():
    site = Site(rules("when: door.open, for: 3s, then: heater off"))
    site.set("door", open=True)
    site.command("heater", on=True)
    assert fail_over(site, site.snapshot()) == [("heater", False)]


def test_every_does_not_fire_twice_in_a_period():
    site = Site(rules("when: every 100s, then: fan on for 1s"))
    site.run(98)
    checkpoint = site.snapshot()
    site.run(5)
    fail_over(site, checkpoint)
    assert changes_of(site, "fan") == [(223, True), (224, False)]


def test_a_hold_that_has_ended_stays_off():
    site, checkpoint = clicked(LATCH)
    site.click("back-bell")
    assert not site.is_on("heater")
    assert fail_over(site, checkpoint) == []


def test_a_hold_that_has_not_ended_stays_on():
    site, checkpoint = clicked(LATCH)
    assert fail_over(site, checkpoint) == [] and site.is_on("heater")


def test_a_hold_whose_condition_is_true_returns():
    site = Site(rules("when: air.temperature_c < 25, until: air.temperature_c > 26, then: heater on"))
    assert fail_over(site, site.snapshot(), 70) == [("heater", True)]
