"""How `wait`, `stays`, `never` and the early end of a step judge the record of a test."""

import tracemalloc
from xml.etree import ElementTree

import orjson
import pytest

from kube32.console.errors import UserError
from kube32.operations.board.pin_conditions import PinCondition
from kube32.system.virtual_time.protocol import Entry, Kind
from kube32.testing import plan
from kube32.testing.conditions import Expect
from kube32.testing.history import plot
from kube32.testing.history.files import Files
from kube32.testing.history.log import Search
from kube32.testing.history.pulses import Pulses
from kube32.testing.history.record import Record
from kube32.testing.history.signals import signal_of
from kube32.testing.history.spool import Spool
from kube32.testing.incidents import Later
from kube32.testing.rig.verdicts import Crashed, Verdicts
from kube32.testing.timing.real import RealTime

DUTIES = {"0": 0, "1": 65535, "z": "open"}
TRACEBACK = ("Traceback (most recent call last):", '  File "main.py", line 7, in <module>', "ValueError: bad")


class ManualTime(RealTime):
    is_virtual = True
    node_ms = 0

    def unix_us_at(self, node_ms):
        return 1000 * node_ms

    def label(self, unix_s):
        return self.timeline.label(self.test_ms_of(unix_s))


class Recorded:
    """A record with the Device `valve` at GPIO 15, to which a test adds what nodes would send."""

    def __init__(self, folder):
        self.folder, self.time = folder, ManualTime()
        self.time.timeline.resume(0)
        self.record = Record(folder / "pins.txt", self.time)
        self.record.pins.name_pins("board", {"valve": {"spec": {"pins": {"pin": 15}}}}, {})
        self.pulses = Pulses(self.record)

    def pin(self, levels, number=15, every_ms=10):
        with (self.folder / "pins.txt").open("a") as file:
            for level in levels:
                self.time.node_ms += every_ms
                file.write(f"{1000 * self.time.node_ms} board {number} {DUTIES[level]}\n")
        self.record.update()

    def send(self, kind, name, *payloads):
        entries = (Entry(self.time.node_ms, kind, f"default/{name}", each.encode()) for each in payloads)
        return self.record.take(b"".join(entry.packed() for entry in entries))

    def report(self, device, **readings):
        self.send(Kind.EVENT, device, orjson.dumps({"ok": True, "readings": readings}).decode())

    def signal(self, written):
        condition = Expect(*written.split()) if " " in written else PinCondition.parse(written)
        return signal_of(self.record, condition)

    def wait(self, written):
        """Whether the record alone satisfies the step."""
        awaited = self.pulses.follow(self.signal(written))
        is_found = awaited.is_found()
        self.pulses.accept(awaited)
        return is_found

    def stays(self, written):
        return self.pulses.unexpected(self.signal(written)) is None

    def verdicts(self, text, *, is_strict=True):
        file = self.folder / "test.yaml"
        file.write_text(text)
        read = plan.read(file)
        verdicts = Verdicts(self.record, read.never, lambda pod: pod == "app", is_strict=is_strict)
        verdicts.look_ahead(Later.of([step.action.expects for step in read.steps]))
        return verdicts


@pytest.fixture
def test(tmp_path):
    return Recorded(tmp_path)


@pytest.mark.parametrize(
    ("before", "during", "condition", "passes"),
    [
        ("0", "10", "15=low", False),
        ("0", "z010", "15=low", False),
        ("0", "z10", "15=low", False),
        ("1", "z101", "15=high", False),
        ("1", "0", "15=low", True),
        ("1", "z0", "15=low", True),
        ("1", "z01", "15=high", True),
        ("010", "", "15=low", True),
    ],
)
def test_stays_sees_a_pulse_during_the_last_action(test, before, during, condition, passes):
    test.pin(before)
    test.pulses.look_from_now()
    test.pin(during)
    assert test.stays(condition) is passes


def test_each_of_several_stays_looks_back_but_not_into_the_others(test):
    test.pin("010", 16)
    assert test.stays("15=low")
    test.pin("010", 17)
    assert (test.stays("16=low"), test.stays("17=low")) == (False, True)


@pytest.mark.parametrize(
    ("before", "during", "condition", "is_found"),
    [("0", "10", "15=high", True), ("1", "z01", "15=low", False), ("010", "", "15=high", False)],
)
def test_wait_finds_a_pulse_but_not_the_first_state_of_a_start(test, before, during, condition, is_found):
    test.pin(before)
    test.pulses.look_from_now()
    test.pin(during)
    assert test.wait(condition) is is_found


def test_a_pulse_satisfies_one_wait_and_only_a_wait_for_it_excuses_it(test):
    test.pin("0")
    test.pulses.look_from_now()
    test.pin("10")
    test.wait("15=low")
    assert not test.stays("15=low")
    test.pulses.look_from_now()
    test.pin("10")
    assert [test.wait("15=high"), test.wait("15=high"), test.stays("15=low")] == [True, False, True]


def test_waits_keep_their_order_across_pins(test):
    test.pin("010", 16)
    test.pin("010", 15)
    assert [test.wait("15=high"), test.wait("16=high")] == [True, False]


def test_a_wait_for_a_reading_excuses_the_pulse_of_its_pin(test):
    test.pin("0")
    test.report("valve", on=False)
    test.pulses.look_from_now()
    for level in "10":
        test.pin(level)
        test.report("valve", on=level == "1")
    assert test.wait("valve on == true") and test.stays("15=low")


@pytest.mark.parametrize(
    ("never", "problem"),
    [
        ("pin: 15=high", "12:00:01.000: valve (GPIO 15) is high"),
        (
            "{pin: 15=high, for: 1999ms}",
            "12:00:02.999: valve (GPIO 15) is high since 2027-01-01 12:00:01.000",
        ),
        ("{pin: 15=high, for: 2s}", None),
        ("{pin: 16=high, for: 1s}", "12:00:04.000: GPIO 16 is high since"),
        ("pin: [15=high, 16=high]", None),
        ("{pin: 16=high, reading: air.c > 30}", "12:00:04.000: GPIO 16 is high and device air has c=31"),
        ("{pin: 15=high, reading: air.c > 30}", None),
        ("log: overheated", "12:00:04.000: log: air overheated"),
        ("log: of another pod", None),
    ],
)
def test_never_names_the_first_breach(test, never, problem):
    verdicts = test.verdicts(f"never: [{never}]\nsteps: [advance: 1s]")
    test.pin("1", every_ms=1000)
    test.pin("1", 16, every_ms=2000)
    test.pin("0", every_ms=0)
    test.time.node_ms += 1000
    test.report("air", c=31)
    test.send(Kind.LINE, "app", "air overheated")
    test.send(Kind.LINE, "other", "of another pod")
    test.time.node_ms += 1
    if problem is None:
        verdicts.check()
        return
    with pytest.raises(UserError) as failure:
        verdicts.check()
    assert str(failure.value).startswith("test.yaml:1 never ") and problem in str(failure.value)


@pytest.mark.parametrize(
    ("later", "is_strict", "ends"),
    [
        ("advance: 1s", True, True),
        ("advance: 1s", False, False),
        ("wait: {exception: KeyError}", True, True),
        ("wait: {exception: ValueError}", True, False),
        ("wait: {log: bad}", True, False),
        ("request: {status: 500, eventually: true}", True, False),
    ],
)
def test_an_exception_ends_a_step_unless_a_later_one_can_expect_it(test, later, is_strict, ends):
    verdicts = test.verdicts(f"steps: [advance: 1h, {{{later}}}]", is_strict=is_strict)
    assert test.send(Kind.LINE, "app", *TRACEBACK)
    if ends:
        with pytest.raises(Crashed):
            verdicts.check()
    else:
        verdicts.check()
        assert len(test.record.incidents.unexpected()) == 1


def test_an_expected_restart_does_not_excuse_a_crash_with_the_same_code(test):
    verdicts = test.verdicts("steps: [advance: 1h, wait: {exit: 1}]")
    test.send(Kind.LINE, "app", "start 1", *TRACEBACK)
    test.send(Kind.EXIT, "app", "1 it exited")
    verdicts.check()
    test.send(Kind.LINE, "app", "start 2")
    test.send(Kind.EXIT, "app", "1 it exited")
    with pytest.raises(Crashed):
        verdicts.check()
    (crash,) = verdicts.incidents()
    assert crash.describe("app", "noon").splitlines()[1:] == ["log: start 1", *TRACEBACK]


def test_a_traceback_is_found_in_a_burst_of_lines(test):
    test.send(Kind.LINE, "app", *["x"] * 139, *TRACEBACK, *["y"] * 1000)
    assert [one.lines[-1].text for one in test.record.incidents.unexpected()] == [TRACEBACK[-1]]


def test_a_search_finds_old_lines_but_none_from_before_a_restart(test):
    test.send(Kind.LINE, "app", "a", "b", *["x"] * 5000)
    assert [line.text for line in Search(test.record.log, "a\nb", bool).further_matches()] == ["a"]
    test.record.note_stop()
    assert not list(Search(test.record.log, "a", bool).further_matches())


def test_a_spool_is_a_list():
    spool, numbers = Spool(), list(range(2000))
    for number in numbers:
        spool.append(number)
        assert spool[-1] == number and spool[number // 2] == number // 2
    assert (len(spool), list(spool), list(spool.since(700))) == (2000, numbers, numbers[700:])


def test_the_memory_of_a_record_does_not_grow_with_its_length(test):
    def add_and_save(rounds):
        for _ in range(rounds):
            test.pin("01" * 250)
            test.send(Kind.LINE, "app", *[f"sample {number}" for number in range(250)])
            for number in range(50):
                test.report("air", c=number)
        Files(test.folder).save(test.record)
        return tracemalloc.get_traced_memory()[0]

    tracemalloc.start()
    try:
        early, late = add_and_save(11), add_and_save(20)
    finally:
        tracemalloc.stop()
    assert late - early < 300_000
    assert len((test.folder / "log.txt").read_text().splitlines()) == 31 * 250


def test_the_plot_shows_numbers_with_their_range_and_truth_values(test):
    for celsius in (18.5, 23):
        test.time.node_ms += 500
        test.report("air", c=celsius, wet=False, tag="a1")
    test.record.update()
    svg = ElementTree.fromstring(plot.svg(test.record.pins, test.record.readings))
    assert [each.text for each in svg if each.text][5:] == ["air.c", "23", "18.5", "air.wet"]
