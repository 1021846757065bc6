"""The pin history of a test in virtual time: its times, its comparison, its reasons and its files."""

from xml.etree import ElementTree
from zoneinfo import ZoneInfo

import pytest

from kube32.console.errors import UserError
from kube32.operations.board.pin_conditions import PinCondition
from kube32.testing.history import files, plot
from kube32.testing.history.comparison import first_difference
from kube32.testing.history.pins import TESTED, Pin, PinHistory
from kube32.testing.history.readings import ReadingHistory
from kube32.testing.history.reasons import Logged, last_changes
from kube32.testing.timing.meeting import Meeting
from kube32.testing.timing.timeline import FIRST_DATE_MS, Timeline

BOOTED_MS, FULL = 50_000, 65535
DEVICES = {"valve": {"spec": {"pins": {"pin": 15}}}, "lamp": {"spec": {"pins": {"pin": 4}}}}


def recorded(file, changes, end_ms=10_000, node="board"):
    """`changes` are the test's time, the pin and the duty."""
    timeline = Timeline()
    timeline.resume(BOOTED_MS)
    history = PinHistory(file, timeline)
    history.name_pins(node, DEVICES, {})
    history.step = "test.yaml:3 advance 10s"
    file.write_text("".join(f"{1000 * (BOOTED_MS + at)} {node} {pin} {duty}\n" for at, pin, duty in changes))
    history.update(BOOTED_MS + end_ms)
    return history


def test_the_tests_time_and_the_pods_date_stand_while_nodes_start():
    timeline = Timeline()
    timeline.resume(50_000)
    timeline.pause(52_300)
    assert timeline.test_ms(70_000) == 2300
    timeline.resume(90_000)
    assert [timeline.test_ms(at) for at in (0, 51_000, 60_000, 90_000, 90_500)] == [0, 1000, 2300, 3000, 3500]
    assert [timeline.is_paused(at) for at in (0, 52_299, 52_300, 90_000)] == [True, False, True, False]
    assert 90_500 + timeline.pod_offset_ms == FIRST_DATE_MS + 3500


def test_a_time_is_shown_as_the_pods_saw_it():
    timeline = Timeline()
    timeline.zone = ZoneInfo("Europe/Berlin")
    timeline.resume(0)
    timeline.shift_date(1000, 3_600_000)
    timeline.shift_date(2000, -FIRST_DATE_MS)
    labels = [timeline.label(at) for at in (999, 1000, 2500)]
    assert labels == ["2027-01-01 13:00:00.999", "2027-01-01 14:00:01.000", "2.500 s"]


def test_pins_are_open_from_a_stop_on_whatever_the_nodes_record_while_they_stop(tmp_path):
    history = recorded(tmp_path / "pins", [(1000, 15, FULL)], 2000)
    history.open_all(BOOTED_MS + 2000)
    history.timeline.pause(BOOTED_MS + 2000)
    with (tmp_path / "pins").open("a") as file:
        file.write(f"{1000 * (BOOTED_MS + 2000)} board 15 0\n")
    history.update(BOOTED_MS + 5000)
    assert [change[:2] for change in history.changes[Pin(TESTED, 15)]] == [(1000, FULL), (2000, None)]


@pytest.mark.parametrize(
    ("firmware", "expected"),
    [
        ([(1100, 15, FULL), (3000, 15, 0), (5000, 4, 100)], None),
        ([(1000, 15, FULL), (3000, 15, 0), (5000, 4, 100), (9950, 15, FULL)], None),
        ([(1101, 15, FULL), (3000, 15, 0), (5000, 4, 100)], ("valve (GPIO 15)", "01.000", "high at")),
        ([(1000, 15, FULL), (5000, 4, 101)], ("valve (GPIO 15)", "03.000", "no further change")),
        ([(1000, 15, FULL), (3000, 15, 0), (5000, 4, 200)], ("lamp (GPIO 4)", "05.000", "0.31% at")),
        ([(500, 7, 0), (1000, 15, FULL), (3000, 15, 0)], ("GPIO 7", "00.500", "low at")),
    ],
)
def test_the_first_difference_is_found(tmp_path, firmware, expected):
    simulator = recorded(tmp_path / "a", [(1000, 15, FULL), (3000, 15, 0), (5000, 4, 100)])
    lines = first_difference(simulator, recorded(tmp_path / "b", firmware, node="other"))
    if expected is None:
        assert lines == []
    else:
        title, seconds, state = expected
        assert lines[0] == f"{title} first differs at 2027-01-01 12:00:{seconds}"
        assert lines[2].startswith(f"firmware:  {state}")


def test_the_last_changes_have_their_reasons_and_a_fade_is_one_line(tmp_path):
    fade = [(5000 + 10 * step, 4, 100 * step) for step in range(1, 200)]
    changes = [(0, 15, 0), (0, 4, 0), (1000, 15, FULL), (3000, 15, 0), (4000, 15, FULL), (4500, 15, 0), *fade]
    log = [
        Logged(1000, "cycle: valve on for 2s"),
        Logged(3000, "other: valve-2 on"),
        Logged(5000, "dawn: lamp 50%"),
    ]
    lines = last_changes(recorded(tmp_path / "pins", changes), log, {"valve": "blocked by rain"})
    assert [line.removeprefix("pin: 2027-01-01 12:00:") for line in lines] == [
        "00.000 valve (GPIO 15) low: during test.yaml:3 advance 10s",
        "00.000 lamp (GPIO 4) low: during test.yaml:3 advance 10s",
        "01.000 valve (GPIO 15) high: cycle: valve on for 2s",
        "03.000 valve (GPIO 15) low: 2 s after cycle: valve on for 2s",
        "04.000 valve (GPIO 15) high: 3 s after cycle: valve on for 2s",
        "04.500 valve (GPIO 15) low: blocked by rain",
        "05.010 lamp (GPIO 4) fades, and has reached 30.37% at 2027-01-01 12:00:06.990: 0.01 s after dawn: lamp 50%",
    ]


def test_changes_of_one_instant_keep_their_order(tmp_path):
    history = recorded(tmp_path / "pins", [(1000, 15, 0), (1000, 15, FULL)])
    lines = last_changes(history, [Logged(1000, "heat: valve on")], {})
    assert [line.partition("(GPIO 15) ")[2] for line in lines] == [
        "low: during test.yaml:3 advance 10s",
        "high: heat: valve on",
    ]


def test_the_vcd_file_has_bits_vectors_and_open_pins(tmp_path):
    history = recorded(tmp_path / "pins", [(1000, 15, FULL), (1000, 4, 5), (2000, 15, "open")])
    assert list(files.vcd_lines(history))[1:] == [
        *("$timescale 1 ms $end", "$scope module pins $end"),
        *("$var wire 16 p0 lamp_GPIO_4 $end", "$var wire 1 p1 valve_GPIO_15 $end"),
        *("$upscope $end", "$enddefinitions $end"),
        *("#0", "bz p0", "zp1", "#1000", "b101 p0", "1p1", "#2000", "zp1", "#10000"),
    ]


def test_the_plot_of_a_day_shows_a_pulse_of_a_millisecond(tmp_path):
    changes = [(0, 15, 0), (43_200_000, 15, FULL), (43_200_001, 15, 0)]
    svg = ElementTree.fromstring(plot.svg(recorded(tmp_path / "pins", changes, 86_400_000), ReadingHistory()))
    assert svg[-1].get("d").endswith("H720V16.0V44.0V44.0H1220")


def test_the_plot_has_a_scale_for_each_pin_with_a_duty(tmp_path):
    changes = [(0, 4, FULL // 2), (0, 15, FULL)]
    svg = ElementTree.fromstring(plot.svg(recorded(tmp_path / "pins", changes, 1000), ReadingHistory()))
    scale = [(each.text, each.get("y")) for each in svg if (each.text or "").endswith("%")]
    assert scale == [("100%", "20"), ("0%", "48")]


@pytest.mark.parametrize(
    ("written", "state", "holds"),
    [
        ("4=27%", {"mode": "pwm", "duty": 17700}, True),
        ("4=27.0%", {"mode": "pwm", "duty": 17760}, False),
        ("4=low", {"mode": "pwm", "duty": 0}, True),
        ("4=high", {"mode": "pwm", "duty": 65534}, False),
        ("4=100%", {"mode": "output", "level": 1}, True),
        ("4=1", {"mode": "pull-up", "level": 1}, True),
        ("4=0%", {"mode": "input", "level": 0}, False),
        ("4=open", {"mode": "input", "level": 0}, True),
    ],
)
def test_a_condition_on_a_pin(written, state, holds):
    assert PinCondition.parse(written).holds_in({"pins": [{"pin": 4, **state}]}) is holds


def test_the_least_duty_does_not_look_like_low():
    assert PinCondition.parse("4=low").found_in({"pins": [{"pin": 4, "mode": "pwm", "duty": 1}]}) == "0.002%"


def test_a_pin_that_the_board_lacks_is_named():
    with pytest.raises(UserError, match="a GPIO of this board: 4"):
        PinCondition.parse("5=27%").holds_in({"pins": [{"pin": 4}]})


def test_the_sides_meet_at_the_later_time_and_none_waits_for_one_that_has_left():
    meeting = Meeting(2)
    first = meeting.arrive(300)
    assert not first.done()
    assert meeting.arrive(200).result(0) == first.result(0) == 300
    alone = meeting.arrive(400)
    meeting.leave()
    assert (alone.result(0), meeting.arrive(500).result(0)) == (400, 500)
