"""Chooses the moments of a test at which a fault matters, and gives each the time to show its effect."""

from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass
from itertools import zip_longest
from typing import NamedTuple

from kube32.testing.action import START, STOP
from kube32.testing.steps.board import START_BOARD, STOP_BOARD
from kube32.testing.sweep.intent import Leeway
from kube32.testing.sweep.replay import Outcome
from kube32.testing.sweep.scenario import Scenario, Timed
from kube32.testing.written import duration_text

BEFORE_MS = 500
CONTROL_PLANE = ""
"""It stands beside the names of boards."""
_WATCH_MS = 60_000
_HORIZON_MS = 15 * 60_000
_SAME_MOMENT_MS = 1000
_FAULTS = ("power-cut", "restart", "redeploy", "migrate", START, START_BOARD)
_QUESTIONS = ("request", "send")


class Moment(NamedTuple):
    """It comes after the first `earlier` inputs. `words` say when, as in "20s after `click door`"."""

    at_ms: int
    earlier: int
    words: str
    is_before_timer: bool = False


class _Edge(NamedTuple):
    at_ms: int
    output: str
    is_on: bool

    def __str__(self) -> str:
        return f"{self.output} turns {'on' if self.is_on else 'off'}"


@dataclass(frozen=True, slots=True)
class Schedule:
    """A test's inputs around a moment. They pause until `held_ms`, because the next input could hide a difference.

    They pause again around `revived_ms`, once they have changed an output, so that a dead sensor misses one change.
    """

    moment: Moment
    inputs: list[Timed]
    held_ms: int
    revived_ms: int
    end_ms: int

    @property
    def stopped(self) -> frozenset[str]:
        """The boards, or the control plane, that the test itself has stopped at the moment."""
        return _stopped_by(self.inputs[: self.moment.earlier])


def hold_ms(leeway: Leeway) -> int:
    """Returns the time for which the inputs pause."""
    return leeway.notice_ms + _WATCH_MS


def schedules_of(scenario: Scenario, base: Outcome, leeway: Leeway, delay_ms: int) -> list[Schedule]:
    """`base` is the undisturbed run. A moment that repeats an earlier situation is left out."""
    edges = _edges_of(base)
    found: dict[Hashable, Moment] = {}
    for cause, moment in sorted(_candidates(scenario, base, edges, leeway), key=lambda row: row[1]):
        on_ms = min(moment.at_ms, _next_input_ms(scenario.inputs, moment.earlier, base.end_ms - 1))
        outputs = frozenset(name for name in base.periods if base.is_on(name, on_ms))
        found.setdefault((cause, outputs, _stopped_by(scenario.inputs[: moment.earlier])), moment)
    return [_schedule(scenario, edges, moment, hold_ms(leeway), delay_ms) for moment in found.values()]


def _edges_of(base: Outcome) -> list[_Edge]:
    starts = [_Edge(each.start_ms, name, True) for name, periods in base.periods.items() for each in periods]
    ends = [_Edge(each.end_ms, name, False) for name, periods in base.periods.items() for each in periods]
    return sorted(edge for edge in (*starts, *ends) if edge.at_ms < base.end_ms)


def _candidates(
    scenario: Scenario, base: Outcome, edges: Sequence[_Edge], leeway: Leeway
) -> Iterator[tuple[Hashable, Moment]]:
    """Yields each moment with its cause: the deployment, an input, or a change that a timer or a model has made."""
    inputs, settle_ms = scenario.inputs, leeway.settle_ms
    later = duration_text(settle_ms)
    own = [-1, *(index for index, each in enumerate(inputs) if not each.is_of_model)]
    for index, following in zip_longest(own, own[1:]):
        cause = inputs[index] if index >= 0 else Timed(0, {"": None})
        ended_ms = base.steps[index].ended_ms if index >= 0 else base.deployed_ms
        words = f"`{cause.summary}`" if index >= 0 else "the deployment"
        end = Timed(base.end_ms, {"": None}) if following is None else inputs[following]
        between = [edge for edge in edges if _follows(edge, cause) and not _follows(edge, end)]
        soon = [edge for edge in between if edge.at_ms <= ended_ms + settle_ms]
        reactions = {edge.output: edge for edge in reversed(soon)}
        is_brief = following is not None and end.at_ms - ended_ms < _SAME_MOMENT_MS
        if cause.kind not in _FAULTS and (reactions or not (is_brief or cause.kind in _QUESTIONS)):
            at_ms = ended_ms + settle_ms
            yield words, Moment(at_ms, _count_until(inputs, at_ms, index), f"{later} after {words}")
        expected = soon if cause.kind in _FAULTS else () if cause.kind == "clock" else reactions.values()
        for edge in between:
            if edge not in expected:
                yield from _around(edge, inputs, index, edges, settle_ms)


def _follows(edge: _Edge, timed: Timed) -> bool:
    """At one instant, a command comes before the change of its output, and a wait's change before the next input."""
    is_commanded = str(timed.step.get("device")).split()[0] == edge.output
    return edge.at_ms > timed.at_ms or (edge.at_ms == timed.at_ms and (is_commanded or timed.kind in _FAULTS))


def _around(
    edge: _Edge, inputs: Sequence[Timed], index: int, edges: Sequence[_Edge], settle_ms: int
) -> Iterator[tuple[Hashable, Moment]]:
    """Changes that come together share their moments. Only a timer's change has one just before it."""
    together = [each for each in edges if abs(each.at_ms - edge.at_ms) < BEFORE_MS]
    if together[0] is not edge:
        return
    count = _count_until(inputs, edge.at_ms - 1, index)
    follows_model = (
        count > 0 and inputs[count - 1].is_of_model and edge.at_ms - inputs[count - 1].at_ms < settle_ms
    )
    before_ms = edge.at_ms - BEFORE_MS
    if not follows_model and before_ms > (inputs[count - 1].at_ms if count else 0):
        yield ("before", str(edge)), Moment(before_ms, count, f"just before {edge}", is_before_timer=True)
    yield "after", Moment(edge.at_ms + settle_ms, count, f"{duration_text(settle_ms)} after {edge}")


def _count_until(inputs: Sequence[Timed], at_ms: int, index: int) -> int:
    """Returns the number of the inputs up to that at `index`, and of a model's inputs that follow it until a time."""
    count = index + 1
    while count < len(inputs) and inputs[count].is_of_model and inputs[count].at_ms <= at_ms:
        count += 1
    return count


def _next_input_ms(inputs: Sequence[Timed], count: int, otherwise: int) -> int:
    return inputs[count].at_ms if count < len(inputs) else otherwise


def _stopped_by(earlier: Sequence[Timed]) -> frozenset[str]:
    stopped: set[str] = set()
    for each in earlier:
        if each.kind in (STOP, START, STOP_BOARD, START_BOARD):
            stopped ^= {each.step[each.kind] or CONTROL_PLANE}
    return frozenset(stopped)


def _schedule(
    scenario: Scenario, edges: Sequence[_Edge], moment: Moment, pause_ms: int, delay_ms: int
) -> Schedule:
    earlier, later = scenario.inputs[: moment.earlier], scenario.inputs[moment.earlier :]
    held_ms = revived_ms = moment.at_ms + pause_ms
    later = [each for each in later if each.at_ms <= moment.at_ms + _HORIZON_MS]
    first_ms = later[0].at_ms if later else moment.at_ms + _HORIZON_MS
    shift_ms = max(0, held_ms - first_ms)
    change_ms = next(
        (edge.at_ms for edge in edges if first_ms <= edge.at_ms <= moment.at_ms + _HORIZON_MS), None
    )
    causes = [each for each in later if change_ms is not None and each.at_ms < max(change_ms, first_ms + 1)]
    rest = later[len(causes) :]
    inputs = [*earlier, *_shifted(causes, shift_ms)]
    if causes and change_ms is not None:
        revived_ms = change_ms + shift_ms + pause_ms
        shift_ms = max(shift_ms, revived_ms + pause_ms - rest[0].at_ms) if rest else shift_ms
    inputs += _shifted(rest, shift_ms)
    last_ms = max(revived_ms, min(scenario.end_ms, moment.at_ms + _HORIZON_MS) + shift_ms)
    return Schedule(moment, inputs, held_ms, revived_ms, last_ms + pause_ms + delay_ms)


def _shifted(inputs: Sequence[Timed], shift_ms: int) -> list[Timed]:
    return [each._replace(at_ms=each.at_ms + shift_ms) for each in inputs]
