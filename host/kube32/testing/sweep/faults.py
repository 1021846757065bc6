"""The faults that can happen at a moment, each as a trial with its steps."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path

from kube32.client.simulated_parts import parts_of
from kube32.contract.hardware import PARTS
from kube32.model.devices import i2c_of
from kube32.model.objects import spec_of
from kube32.operations.board.actions import PART_FILES
from kube32.rules.model import RuleSet
from kube32.testing.action import START, STOP
from kube32.testing.rig.restarts import BOOT_MS
from kube32.testing.steps.board import START_BOARD, STOP_BOARD
from kube32.testing.steps.redeploy import PROGRAM, RULES
from kube32.testing.sweep.moments import CONTROL_PLANE, Schedule
from kube32.testing.sweep.replay import Outcome
from kube32.testing.sweep.scenario import Scenario, Timed
from kube32.testing.written import Data

type _Step = dict[str, Data]

_CUT = "5s"
_PLACES = {"i2c": "address", "spi": "cs", "uart": "port"}


class Kind(StrEnum):
    """A budget runs the trials in this order."""

    POWER_CUT = "power cut"
    DEAD_SENSOR = "dead sensor"
    OUTAGE = "outage"
    REDEPLOYMENT = "redeployment"
    RESTART = "restart"


@dataclass(frozen=True, slots=True)
class Trial:
    """The fault begins with the step at the index `first`, and ends with that at `last`. `words` name it.

    `stopped` has the boards that the fault stops, or is None for all. `replaced` has the Devices whose drivers it
    replaces. `sensor` is the one that is dead.
    """

    kind: Kind
    words: str
    schedule: Schedule
    steps: list[Timed]
    first: int
    last: int
    stopped: frozenset[str] | None = frozenset()
    replaced: frozenset[str] = frozenset()
    sensor: str = ""

    @property
    def lasts(self) -> bool:
        """Whether some outputs keep running while the fault lasts."""
        return self.kind in (Kind.DEAD_SENSOR, Kind.OUTAGE)


def trials_at(
    schedule: Schedule, scenario: Scenario, base: Outcome, rule_sets: Sequence[RuleSet]
) -> Iterator[Trial]:
    """A fault that needs a node is left out while the test itself has stopped that."""
    moment, subject, stopped = schedule.moment, scenario.subject, schedule.stopped
    is_online = CONTROL_PLANE not in stopped and (scenario.has_own_control_plane or not stopped)
    outputs = [each for each in base.outputs.values() if each.device and each.board not in stopped]
    if not stopped:
        yield _brief(Kind.POWER_CUT, "a power cut", schedule, {"power-cut": _CUT}, stopped=None)
    if is_online and (devices := list(dict.fromkeys(each.device for each in outputs))):
        words = f"a redeployment of {' and '.join(devices) if len(devices) < 3 else 'the outputs'}"
        yield _brief(Kind.REDEPLOYMENT, words, schedule, {"redeploy": devices}, replaced=frozenset(devices))
    if not (stopped or moment.is_before_timer):
        yield _brief(Kind.RESTART, "a restart", schedule, {"restart": None}, stopped=None)
        if logic := [PROGRAM] * subject.has_code + [RULES] * bool(rule_sets):
            words = f"a redeployment of the {' and the '.join(logic)}"
            yield _brief(Kind.REDEPLOYMENT, words, schedule, {"redeploy": logic})
    if not moment.is_before_timer:
        yield from _dead_sensors(schedule, scenario, base, rule_sets)
    if is_online and len(subject.board_names) > 1:
        yield from _outages(schedule, scenario)


def _brief(
    kind: Kind,
    words: str,
    schedule: Schedule,
    step: _Step,
    stopped: frozenset[str] | None = frozenset(),
    replaced: frozenset[str] = frozenset(),
) -> Trial:
    count = schedule.moment.earlier
    steps = [*schedule.inputs[:count], Timed(schedule.moment.at_ms, step), *schedule.inputs[count:]]
    return Trial(kind, words, schedule, steps, count, count, stopped, replaced)


def _lasting(
    schedule: Schedule,
    begin: Sequence[_Step],
    end: Sequence[_Step],
    end_ms: int,
    during: Sequence[Timed] = (),
) -> tuple[list[Timed], int, int]:
    """Returns the steps, and the indexes of the fault's first and last. `during` replaces the inputs between them."""
    count, begin_ms = schedule.moment.earlier, schedule.moment.at_ms
    fault = [*(Timed(begin_ms, step) for step in begin), *during, *(Timed(end_ms, step) for step in end)]
    later = [each for each in schedule.inputs[count:] if each.at_ms > end_ms]
    return [*schedule.inputs[:count], *fault, *later], count, count + len(fault) - 1


def _outages(schedule: Schedule, scenario: Scenario) -> Iterator[Trial]:
    """Each ends before the inputs resume."""
    end_ms = schedule.held_ms - BOOT_MS - 10_000
    for name in scenario.subject.board_names:
        if name not in schedule.stopped:
            steps = _lasting(schedule, [{STOP_BOARD: name}], [{START_BOARD: name}], end_ms)
            yield Trial(Kind.OUTAGE, f"an outage of the board {name}", schedule, *steps, frozenset([name]))
    if scenario.has_own_control_plane and not schedule.stopped:
        steps = _lasting(schedule, [{STOP: None}], [{START: None}], end_ms)
        yield Trial(Kind.OUTAGE, "an outage of the control plane", schedule, *steps)


def _dead_sensors(
    schedule: Schedule, scenario: Scenario, base: Outcome, rule_sets: Sequence[RuleSet]
) -> Iterator[Trial]:
    """A script can hide the part of a Device, so then both must fail."""
    count, revived_ms = len(scenario.stage.setup) + schedule.moment.earlier, schedule.revived_ms
    during = [each for each in schedule.inputs[schedule.moment.earlier :] if each.at_ms <= revived_ms]
    steps = [*scenario.stage.setup, *(each.step for each in schedule.inputs if each.at_ms <= revived_ms)]
    is_offline = bool(schedule.stopped) or any(each.kind in (STOP, STOP_BOARD) for each in during)
    scripts = {_place_of(step): step for step in steps[:count]}
    places = {place for place, step in scripts.items() if place and _fields_of(step)["replies"]}
    names = _pluggable(scenario, base, rule_sets, is_offline)
    sensors = [
        (name, _place_of_device(scenario, name)) for name in names if _stays_plugged(name, steps, count)
    ]
    sensors += [("", place) for place in sorted(places - {place for _, place in sensors})]
    for name, place in sensors:
        begin: list[_Step] = [{"unplug": name}] if name else []
        end: list[_Step] = [{"plug": name}] if name else []
        others = during
        if place in places:
            begin.append({next(iter(scripts[place])): _fields_of(scripts[place]) | {"replies": {}}})
            end.append(next(each for each in reversed(steps) if _place_of(each) == place))
            others = [each for each in during if _place_of(each.step) != place]
        words = f"a failure of {Path(name).stem or f'the part at {place}'}"
        fault = _lasting(schedule, begin, end, revived_ms, others)
        yield Trial(Kind.DEAD_SENSOR, words, schedule, *fault, sensor=name)


def _pluggable(
    scenario: Scenario, base: Outcome, rule_sets: Sequence[RuleSet], is_offline: bool
) -> Iterator[str]:
    """Yields the Devices whose readings something may use, and the parts that the setup plugs in for a program."""
    subject = scenario.subject
    outputs = {each.device for each in base.outputs.values()}
    read = {each.device for rules in rule_sets for rule in rules.rules for each in rule.readings}
    is_any_read = subject.has_code or any("inputs" in spec_of(each) for each in subject.devices.values())
    for name, device in subject.devices.items():
        is_python = "python" in spec_of(device)
        is_in_reach = not (is_offline and (is_python or name in subject._homes))
        is_sensor = (is_python or bool(parts_of(device))) and name not in outputs
        if is_sensor and is_in_reach and (is_any_read or name in read):
            yield name
    drivers = {spec_of(each)["driver"] for each in subject.devices.values()}
    for part in (step["plug"] for step in scenario.stage.setup if "plug" in step and subject.has_code):
        if part in PARTS.keys() - drivers or part.endswith(PART_FILES):
            yield part


def _stays_plugged(name: str, steps: Sequence[_Step], count: int) -> bool:
    """Whether the test's own steps have a part connected after `count` of them, and then leave it so."""
    states = [
        (index, "plug" in step or step.get("set", {}).get(name, {}).get("state") == "ok")
        for index, step in enumerate(steps)
        if name in (step.get("plug"), step.get("unplug")) or "state" in step.get("set", {}).get(name, {})
    ]
    return not states or (states[-1][0] < count and states[-1][1])


def _fields_of(step: _Step) -> Data:
    return next(iter(step.values()))


def _place_of(step: _Step) -> str:
    """Returns where a step scripts a part's replies, as in "I2C address 0x55", or ""."""
    ((kind, fields),) = step.items()
    if kind not in _PLACES or "replies" not in fields:
        return ""
    return _place(kind, int(str(fields.get(_PLACES[kind], 1)), 0))


def _place_of_device(scenario: Scenario, name: str) -> str:
    """Only the tested board has scripted parts."""
    subject = scenario.subject
    i2c = i2c_of(subject.devices[name]) if name in subject.devices.keys() - subject._homes.keys() else {}
    return _place("i2c", int(str(i2c["address"]), 0)) if i2c.get("address") else ""


def _place(bus: str, number: int) -> str:
    return f"{bus.upper()} {_PLACES[bus]} {number:{'#04x' if bus == 'i2c' else 'd'}}"
