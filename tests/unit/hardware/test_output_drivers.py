"""The drivers switch, light, button and rfid on a fake clock: time limits, saved state and refused events."""

import pytest
from tests.unit.hardware.rig import Rig, Running

from kube32.hardware.saved_outputs import SavedOutputs

ON, OFF, TOGGLE = {"action": "set", "on": True}, {"action": "set", "on": False}, {"action": "toggle"}
outputs = pytest.mark.parametrize("driver", ["switch", "light", "strip"])


@pytest.fixture
def saved(tmp_path):
    return SavedOutputs(tmp_path / "outputs", "holder")


@outputs
@pytest.mark.parametrize("env", [{}, {"DEVICE_TICK_MS": ""}], ids=["built-in", "spec.image"])
def test_for_s_applies_to_one_command(driver, env):
    rig = Running(driver, env=env)
    for seconds in (0.15, 0.5, 3):
        assert rig.send(ON, for_s=seconds)["readings"]["on"] is True
        rig.stays_on_for(seconds)
    for later in ([ON], [OFF, TOGGLE]):
        for action in (ON | {"for_s": 1}, *later):
            rig.send(action)
        rig.run(2)
        assert rig.is_high


@outputs
def test_a_pulse_can_be_shorter_than_a_tick(driver):
    rig, seen = Running(driver), []
    rig.on_call = lambda: seen.append((rig.now, rig.is_high))
    assert rig.send(ON, for_s=0.02)["readings"]["on"] is False
    began, before = seen[0]
    ended, during = [each for each in seen if each[1]][-1]
    assert (before, during, rig.is_high, ended - began) == (
        False,
        True,
        False,
        pytest.approx(0.02, abs=0.002),
    )


@outputs
def test_max_on_s_counts_from_the_last_on(driver):
    rig = Running(driver, max_on_s=2.5)
    rig.send(ON)
    rig.run(2)
    rig.send(ON)
    rig.stays_on_for(2.5)
    rig.send(TOGGLE)
    rig.run(1)
    rig.send({"action": "set", "brightness_pct": 50})
    assert rig.send(ON, for_s=3)["error"] == "for_s exceeds max-on-s"
    rig.stays_on_for(1.5)
    rig.send(ON, for_s=1)
    rig.stays_on_for(1)


@outputs
def test_an_invalid_time_is_refused(driver):
    rig = Running(driver)
    for action in (ON | {"for_s": s} for s in (0, -1, "5", None, 604801)):
        assert rig.send(action)["error"].startswith("for_s must be")
    assert not rig.send(TOGGLE, for_s=1)["ok"]
    assert (rig.status, rig.is_high) == (400, False)
    assert "initial false" in Rig(driver, max_on_s=5, initial="true").log[0]


@outputs
def test_a_restart_never_extends_a_limited_time(driver, saved):
    def start(**config):
        return Running(driver, saved=saved, restore="true", **config)

    start().send(ON)
    assert start().is_high
    start().send(ON, for_s=60)
    assert not start(initial="true").is_high
    start(max_on_s=60).send(ON)
    assert not start().is_high
    start().send(ON)
    assert not start(max_on_s=60).is_high
    assert not start().is_high


@pytest.mark.parametrize(
    ("driver", "number", "readings"),
    [
        ("switch", 0, {"on": False}),
        ("switch", 1, {"on": True}),
        ("light", 60 << 1, {"on": False, "brightness_pct": 60}),
        ("light", 100 << 1 | 1, {"on": True, "brightness_pct": 100}),
        ("light", 1, {"on": False, "brightness_pct": 100}),  # it was on at 0 %, and so dark
        ("switch", 60 << 1, {"on": False}),  # saved by a light
        ("switch", 60 << 1 | 1, {"on": False}),
    ],
)
@pytest.mark.parametrize("initial", ["false", "true"])
def test_the_numbers_that_releases_have_saved(driver, number, readings, initial, saved):
    saved.save(1, number)
    rig = Running(driver, saved=saved, restore="true", initial=initial)
    assert (rig.request("GET /")["readings"], rig.is_high) == (readings, readings["on"])


@outputs
@pytest.mark.parametrize("between", ["switch", "light"])
def test_an_outdated_state_is_not_restored(driver, between, saved):
    for config in ({}, {"restore": "true"})[: 1 if between == driver.replace("strip", "light") else 2]:
        Running(driver, saved=saved, restore="true").send(ON)
        assert not Running(between, saved=saved, **config).is_high
        assert not Running(driver, saved=saved, restore="true").is_high


@outputs
def test_without_restore_nothing_is_written(driver, saved):
    Running(driver, saved=saved).send(ON)
    assert not saved.folder.exists()


@outputs
def test_a_failed_save_is_repeated(driver, saved):
    saved.folder.touch()
    rig = Running(driver, saved=saved, restore="true")
    rig.send(ON)
    rig.run(6)
    assert (rig.request("GET /")["error"], rig.is_high) == ("the state cannot be saved", True)
    saved.folder.unlink()
    rig.run(1.1)
    assert rig.events[-1]["readings"]["on"] is True
    assert Running(driver, saved=saved, restore="true").is_high


def test_a_light_at_0_percent_is_off_and_keeps_its_brightness():
    rig = Running("light", brightness_pct=40, initial="true")
    for action in ({"action": "set"}, ON):
        readings = rig.send(action, brightness_pct=0)["readings"]
        assert (readings, rig.is_high) == ({"on": False, "brightness_pct": 40}, False)
        rig.send(TOGGLE)
        assert rig.is_high
    rig = Running("light", brightness_pct=0, initial="true")
    assert (rig.events[-1]["readings"]["on"], rig.is_high) == (False, False)
    rig.send(ON)
    assert rig.is_high


@outputs
def test_an_output_publishes_once_in_each_interval(driver):
    rig = Running(driver)
    rig.run(12)
    assert len(rig.events) == 3


@pytest.mark.parametrize("driver", ["switch", "light", "button", "rfid"])
def test_a_refused_event_is_repeated_until_it_is_accepted(driver):
    rig = Running(driver)
    rig.events.clear()
    rig.may_publish = False
    if driver == "button":
        rig.board.pins[1].outside = False
    elif driver == "rfid":
        rig.set(tag="1a2b3c4d")
    else:
        rig.send(ON)
    rig.run(1)
    rig.may_publish = True
    rig.run(0.25)
    (event,) = rig.events
    assert any(value is True for value in event["readings"].values())
    rig.run(1)
    assert rig.events == [event]


def test_a_contact_that_is_closed_at_the_start_is_no_press():
    rig = Rig("button")
    rig.apply(False)
    assert rig.tick() == {"pressed": True, "presses": 0}
    for level, presses in ((True, 0), (False, 1)):
        rig.apply(level)
        assert rig.tick() == {"pressed": not level, "presses": presses}


def test_a_dim_strip_keeps_its_color():
    rig = Running("strip", color="#ff800a", pixels=1, order="rgb")
    for percent, pixel in ((100, "ff800a"), (10, "030200"), (1, "010100")):
        rig.send(ON, brightness_pct=percent)
        assert bytes(rig.board.pins[1].strip.data).hex() == pixel
