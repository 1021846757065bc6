"""The fades of the drivers light and strip, at their pins."""

import pytest
from tests.unit.hardware.rig import Running

ON, OFF = {"action": "set", "on": True}, {"action": "set", "on": False}


class Saved:
    """The node's storage for outputs."""

    def __init__(self):
        self.value, self.writes = -2, 0

    def save(self, _pin, value):
        self.value, self.writes = value, self.writes + 1
        return 0

    def load(self, _pin):
        return self.value


def light(**options):
    rig = Running("light", curve="linear", **options)
    rig.run(0.03)  # between two ticks
    return rig


def level(rig):
    pin = rig.board.pins[1]
    pin.advance(rig.board.now_us)
    if pin.strip:
        return max(pin.strip.data) / 2.55
    return pin.pwm[1] / 655.35 if pin.pwm else 100 * pin.level


def levels(rig, *waits):
    return [rig.run(seconds) or level(rig) for seconds in waits]


@pytest.mark.parametrize("seconds", [0.2, 2, 39, 41, pytest.param(600, marks=pytest.mark.tier("slow"))])
def test_a_fade_follows_a_straight_line_in_small_steps(seconds):
    rig = light()
    report = rig.send(ON, over_s=seconds)
    assert (report["readings"], report["level_pct"]) == ({"on": True, "brightness_pct": 100}, 0)
    start = report["fade_end_at"] / 1000 - seconds
    assert 0 <= start - rig.now <= 0.1
    step_s = 0.01 if seconds < 40 else 0.1
    largest_step = 100 * step_s / seconds + 0.6 * (seconds < 1) + 0.02
    rig.events.clear()
    while rig.now < start + seconds + 0.1:
        rig.run(max(0.007, seconds / 300))
        wanted = min(100, max(0, 100 * (rig.now - start) / seconds))
        assert abs(level(rig) - wanted) <= largest_step
    assert level(rig) == 100
    assert len(rig.events) <= 1 + seconds / 5  # its interval
    assert rig.request("GET /")["fade_end_at"] == 0


def test_a_fade_of_hours_needs_no_early_ticks_and_is_finer_than_a_percent():
    rig = light()
    rig.send(ON, over_s=4 * 3600)
    seen = []
    for _ in range(10):
        rig.now += 10
        assert rig.exports["k32_tick"](rig.store, 0) == 0
        seen.append(level(rig))
    assert seen == sorted(set(seen)) and seen[-1] == pytest.approx(100 * 100 / 14400, abs=0.02)


def test_a_strip_fades_and_keeps_fading_through_a_change_of_color():
    rig = Running("strip", curve="linear", pixels=2)
    rig.send(ON, over_s=2)
    rig.run(1)
    rig.send({"action": "set", "color": "#ff0000"})
    assert levels(rig, 0.1, 1.1) == [pytest.approx(50, abs=3), pytest.approx(100)]


def test_a_later_command_takes_over_from_the_present_level():
    rig = light()
    rig.send(ON, over_s=10)
    rig.run(6.07)
    rig.send(ON, brightness_pct=20, over_s=2)
    assert levels(rig, 0, 1, 1.1) == pytest.approx([60, 40, 20], abs=0.6)
    rig.send(OFF, over_s=2)
    rig.run(1)
    assert rig.request("GET /")["readings"] == {"on": False, "brightness_pct": 20}
    rig.send({"action": "toggle"}, over_s=1)
    assert levels(rig, 0, 0.5, 0.6) == pytest.approx([10, 15, 20], abs=1)
    rig.send(ON, brightness_pct=90, over_s=0)
    assert level(rig) == pytest.approx(90, abs=0.01)


def test_the_renewal_of_a_hold_does_not_restart_its_fade():
    rig = light()
    hold = {"action": "hold", "on": True, "rule": "day", "for_s": 6, "over_s": 10}
    assert [rig.send(hold) and levels(rig, 2)[0] for _ in range(6)] == pytest.approx(
        [20, 40, 60, 80, 100, 100], abs=1
    )
    rig.send(OFF, rule="day")
    rig.send(hold)
    assert levels(rig, 0, 2) == pytest.approx([0, 20], abs=1)


@pytest.mark.parametrize("fade", [ON | {"brightness_pct": 10}, OFF])
@pytest.mark.parametrize(
    "command",
    [OFF, {"action": "block", "rule": "leak"}, OFF | {"over_s": "soon"}, OFF | {"over_s": 9, "x": 1}],
)
def test_an_off_and_a_block_act_at_once(fade, command):
    rig = light(initial="on")
    rig.send(fade, over_s=10)
    rig.run(1)
    rig.send(command)
    assert levels(rig, 0, 1, 20) == [0, 0, 0]


@pytest.mark.parametrize("hangs", [False, True])
@pytest.mark.parametrize("later", [[], [OFF], [OFF, OFF], [OFF | {"for_s": 99}]])
def test_a_time_limit_ends_a_fade(later, hangs):
    rig = light()
    rig.send(ON, over_s=1 if later else 10, for_s=3)
    for command in later:
        rig.run(1)
        rig.send(command, over_s=10)
    rig.run(2.9 - len(later))
    assert level(rig) > 20
    if hangs:
        rig.now += 0.2
    else:
        rig.run(0.12)
    assert level(rig) == 0


def test_the_node_ends_a_fade_to_off_if_the_driver_hangs():
    rig = light(initial="on")
    rig.send(OFF, over_s=2)
    rig.now += 2.2
    assert level(rig) == 0


def test_no_fade_outlasts_max_on_s():
    rig = light(max_on_s=3)
    rig.send(ON)
    rig.send(OFF, over_s=10, for_s=99, rule="day")
    assert levels(rig, 2.9, 0.2) == [pytest.approx(71, abs=1), 0]


def test_a_manual_fade_to_off_stays_manual():
    rig = light(initial="on")
    manual_at = rig.send(OFF, over_s=1)["manual_at"]
    rig.run(2)
    assert rig.request("GET /")["manual_at"] == manual_at > 0


@pytest.mark.parametrize(("command", "restored"), [(ON | {"brightness_pct": 30}, 30), (OFF, 0)])
def test_only_the_target_is_saved(command, restored):
    rig = light(initial="on", restore="on", saved=(saved := Saved()))
    rig.send(command, over_s=10)
    writes = saved.writes
    rig.run(2)
    assert level(light(restore="on", saved=saved)) == pytest.approx(restored, abs=0.01)
    rig.run(10)
    assert saved.writes == writes


@pytest.mark.parametrize("seconds", [-1, "soon", 604801, None, True])
def test_an_invalid_time_changes_nothing(seconds):
    rig = light()
    assert (rig.send(ON, over_s=seconds)["error"], level(rig)) == ("over_s must be from 0 to 604800", 0)
