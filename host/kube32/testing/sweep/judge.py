"""Compares a trial with the same inputs without the fault.

A fault may turn an output off, but never on. Once it is over, whatever a present reading or `restore` asks for is on
again. docs/reference/faults.md lists the differences that are allowed.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from enum import StrEnum
from functools import cached_property, partial

from kube32.rules import format as fmt
from kube32.rules.model import Rule
from kube32.testing.sweep import intent as sweep_intent
from kube32.testing.sweep.faults import Kind, Trial
from kube32.testing.sweep.intent import Intent, Leeway
from kube32.testing.sweep.outputs import Output, Period
from kube32.testing.sweep.replay import Outcome

PROGRAM_LEAD_MS = 15 * 60_000
"""A program that has started again may read a sensor this much earlier than it would have."""
_LEAST_OFF_MS = 10_000
_SAME_MS = 2000
_FAILSAFES = fmt.RULE_FAILSAFE_ON | fmt.RULE_FAILSAFE_KEEP
_SENSOR_STEPS = ("set", "pin", "plug", "i2c", "spi", "uart")


class Breach(StrEnum):
    TURNS_ON = "turns on"
    STAYS_ON = "stays on"
    STAYS_OFF = "stays off"
    IGNORES_FAILSAFE = "ignores its failsafe"


@dataclass(frozen=True, slots=True)
class Finding:
    """The output is wrong during `period`. `asker` is what wants it on, as in "the rule frost"."""

    output: Output
    breach: Breach
    period: Period
    asker: str = ""

    @property
    def should_be_on(self) -> bool:
        return self.breach in (Breach.STAYS_OFF, Breach.IGNORES_FAILSAFE)


@dataclass(frozen=True)
class Comparison:
    """`faulty` is the outcome of the trial, which has got past the fault. `intents` has each output by its name."""

    trial: Trial
    faulty: Outcome
    reference: Outcome
    intents: Mapping[str, Intent]
    leeway: Leeway

    def findings(self) -> Iterator[Finding]:
        """Yields at most one for each output."""
        for name, output in self.faulty.outputs.items():
            judge = _OutputJudge(self, output, self.intents.get(name, Intent()))
            found = (*judge.wrongly_on(), *judge.ignored_failsafes(), *judge.wrongly_off())
            yield from sorted(found, key=lambda finding: finding.period)[:1]

    @cached_property
    def fault(self) -> Period:
        return Period(
            self.faulty.steps[self.trial.first].begun_ms, self.faulty.steps[self.trial.last].ended_ms
        )

    @cached_property
    def end_ms(self) -> int:
        """The runs are comparable until an input comes late, or is accepted only after the fault."""
        planned = {
            id(each): ran for each, ran in zip(self.trial.schedule.inputs, self.reference.steps, strict=False)
        }
        for each, ran in zip(self.trial.steps, self.faulty.steps, strict=False):
            usual = planned.get(id(each), ran)
            if ran.begun_ms > usual.begun_ms + _SAME_MS or (usual.has_failed and not ran.has_failed):
                return usual.begun_ms
        return min(self.faulty.end_ms, self.reference.end_ms)

    def differs(self, output: str, period: Period) -> bool:
        """Whether the fault has changed an output at the start, the middle or the end of a period."""
        times = (period.start_ms, sum(period) // 2, period.end_ms - 1)
        return any(self.faulty.is_on(output, at_ms) != self.reference.is_on(output, at_ms) for at_ms in times)


class _OutputJudge:
    def __init__(self, comparison: Comparison, output: Output, intent: Intent) -> None:
        self._comparison = comparison
        self._output = output
        self._intent = intent
        self._trial, self._fault, self._leeway = comparison.trial, comparison.fault, comparison.leeway
        self._faulty, self._reference = comparison.faulty, comparison.reference
        self._usual = self._reference.periods.get(output.name, [])
        self._actual = self._faulty.periods[output.name]
        stopped = self._trial.stopped
        self._is_stopped = stopped is None or output.board in stopped
        self._is_restarted = self._is_stopped or output.device in self._trial.replaced
        self._reason = self._reference.reason_of(output.name, self._fault.start_ms)
        self._end_ms = min(comparison.end_ms, self._first_opposite_toggle_ms())

    def wrongly_on(self) -> Iterator[Finding]:
        """Each period of the trial needs one of the reference, so a period may come later, but not more often."""
        if self._loses_override():
            return
        unused = [each for each in self._usual if each.end_ms > self._fault.start_ms]
        last: Period | None = None
        for period in self._actual:
            if period.end_ms <= self._fault.start_ms or period.start_ms >= self._end_ms:
                continue
            if last is None or not self._continues(last, period):
                unused = [each for each in unused if self._latest_start_ms(each) >= period.start_ms]
                last = unused.pop(0) if unused and self._may_start(period, unused[0]) else None
            if last is None:
                yield from self._unless_allowed(Breach.TURNS_ON, period)
            else:
                yield from self._late_ends(period, last)

    def wrongly_off(self) -> Iterator[Finding]:
        settled_ms = self._fault.end_ms + self._leeway.settle_ms
        for usual in self._usual:
            start_ms = max(settled_ms, usual.start_ms + self._leeway.settle_ms)
            for gap in _gaps(Period(start_ms, min(usual.end_ms, self._end_ms)), self._actual):
                if not self._follows_others(gap):
                    yield from self._unanswered(usual, gap)

    def ignored_failsafes(self) -> Iterator[Finding]:
        """It judges the first pause of the inputs, when nothing but the fault can change the output."""
        if not self._trial.lasts or self._is_stopped:
            return
        end_ms = min(self._fault.end_ms, self._trial.schedule.held_ms, self._end_ms)
        period = Period(self._fault.start_ms + self._leeway.notice_ms, end_ms)
        if (rule := self._promising_rule(period)) and not self._follows_others(period):
            for gap in _gaps(period, self._actual):
                yield Finding(self._output, Breach.IGNORES_FAILSAFE, gap, f"the failsafe of {_title(rule)}")

    def _promising_rule(self, period: Period) -> Rule | None:
        """Returns a rule whose failsafe promises that the output is on during the fault."""
        intent, sensor = self._intent, self._trial.sensor
        was_on = any(
            each.start_ms < self._fault.start_ms and each.end_ms >= period.end_ms for each in self._usual
        )
        if self._trial.kind == Kind.OUTAGE:  # a hold ends when its rules stop
            affected = [] if self._reason.code == "held" else intent.blocks
        else:
            plain = [rule for rule, _ in intent.uses if rule.flags & _FAILSAFES]
            affected = [
                rule for rule in (*intent.holds, *intent.blocks, *plain) if sweep_intent.reads(rule, sensor)
            ]
        if not affected or not all(rule.flags & _FAILSAFES for rule in affected):
            return None
        if was_on:
            return affected[0]
        if intent.blocks or intent.partners or intent.has_limited_hold or self._reason.code == "manual":
            return None
        readings = partial(self._faulty.readings_of, at_ms=period.start_ms)
        turning_on = (rule for rule in affected if rule.flags & fmt.RULE_FAILSAFE_ON)
        return next((rule for rule in turning_on if sweep_intent.is_unknown(rule, readings)), None)

    def _continues(self, usual: Period, period: Period) -> bool:
        """Whether a period is the rest of one that has been interrupted."""
        is_cut_short = usual.start_ms <= self._fault.start_ms < usual.end_ms
        has_returned = period.start_ms <= self._fault.end_ms + self._leeway.settle_ms + self._delay_ms(usual)
        is_first = not any(self._fault.start_ms < each.start_ms < period.start_ms for each in self._actual)
        may_return = self._intent.has_limited_hold or self._leeway.has_program
        return period.start_ms < usual.end_ms or (is_cut_short and may_return and has_returned and is_first)

    def _may_start(self, period: Period, usual: Period) -> bool:
        lead_ms = usual.start_ms - period.start_ms
        merges = self._leeway.has_program and period.end_ms >= min(usual.start_ms, self._faulty.end_ms)
        return lead_ms <= (PROGRAM_LEAD_MS if merges else self._leeway.settle_ms)

    def _latest_start_ms(self, usual: Period) -> int:
        """A program's timers are unknown, so its periods may come at any later time."""
        if self._leeway.has_program:
            return self._end_ms
        late_ms = self._intent.delay_ms and self._intent.delay_ms + self._fault.end_ms - self._fault.start_ms
        return max(usual.end_ms, usual.start_ms + late_ms + self._leeway.settle_ms)

    def _delay_ms(self, usual: Period) -> int:
        """A program's timer may have the length of the period."""
        is_timer_lost = self._leeway.has_program and self._trial.kind != Kind.DEAD_SENSOR
        return max(self._intent.delay_ms, (usual.end_ms - usual.start_ms) * is_timer_lost)

    def _late_ends(self, period: Period, usual: Period) -> Iterator[Finding]:
        fault, leeway = self._fault, self._leeway
        if self._trial.kind == Kind.DEAD_SENSOR and not self._may_outlast_its_end():
            start_ms = max(
                usual.end_ms + leeway.settle_ms, fault.start_ms + leeway.notice_ms, period.start_ms
            )
            yield from self._unless_allowed(
                Breach.STAYS_ON, Period(start_ms, min(period.end_ms, fault.end_ms))
            )
        delay_ms = self._delay_ms(usual)
        due_ms = max(usual.end_ms, fault.end_ms) + delay_ms + (fault.end_ms - fault.start_ms) * bool(delay_ms)
        if leeway.has_program:
            due_ms = max(due_ms, period.start_ms + usual.end_ms - usual.start_ms)
        yield from self._unless_allowed(Breach.STAYS_ON, Period(due_ms + leeway.settle_ms, period.end_ms))

    def _may_outlast_its_end(self) -> bool:
        """A person's "on" stays while the sensor that would end it is dead, and so does one with a failsafe."""
        samples = self._reference.reasons.get(self._output.name, [])
        during = [each for each in samples if self._fault.start_ms <= each.at_ms <= self._fault.end_ms]
        is_manual = any(each.code == "manual" for each in (self._reason, *during))
        if self._leeway.has_program:  # a driver takes the program's commands for a person's
            commands = (str(each.step.get("device")).split()[0] for each in self._trial.steps)
            is_manual &= self._output.name in commands
        return is_manual or any(rule.flags & _FAILSAFES for rule, _ in self._intent.uses)

    def _unless_allowed(self, breach: Breach, period: Period) -> Iterator[Finding]:
        """Yields the first part of a period in which the output is off without the fault."""
        gap = next(
            _gaps(Period(period.start_ms, min(period.end_ms, self._end_ms)), self._usual, least_ms=1), None
        )
        if gap and not (self._is_asked_by_file(period, breach) or self._follows_others(gap)):
            yield Finding(self._output, breach, gap)

    def _is_asked_by_file(self, period: Period, breach: Breach) -> bool:
        """`initial` turns an output on at a start, and a failsafe may while a fault lasts."""
        settled_ms = self._fault.end_ms + self._leeway.settle_ms
        if self._output.starts_on and self._is_restarted:
            return any(each.start_ms <= settled_ms and each.end_ms >= period.end_ms for each in self._actual)
        rules = (rule for rule, _ in self._intent.uses)
        is_failsafe = self._trial.lasts and any(rule.flags & fmt.RULE_FAILSAFE_ON for rule in rules)
        return (
            is_failsafe and breach == Breach.TURNS_ON and period.end_ms <= settled_ms + self._intent.delay_ms
        )

    def _follows_others(self, period: Period) -> bool:
        """Whether the output depends on something that the fault has changed."""
        intent = self._intent
        names = {
            each.device if each.name == "on" else f"{each.device}.{each.name}" for each in intent.readings
        }
        around = Period(period.start_ms - _SAME_MS, period.end_ms)
        if intent.reads_faults or any(
            self._comparison.differs(name, around) for name in names - {self._output.name}
        ):
            return True
        is_on = self._faulty.is_on(self._output.name, period.start_ms)
        rivals = [name for name in intent.partners if self._comparison.differs(name, around)]
        if is_on:  # no member has turned it off, or its hold has returned because that member is off
            was_on = self._faulty.is_on(self._output.name, self._fault.start_ms - 1)
            return bool(rivals) and (bool(intent.holds) or (was_on and not self._is_restarted))
        return any(self._faulty.is_on(name, period.start_ms) for name in rivals)

    def _loses_override(self) -> bool:
        is_cut = self._is_stopped and self._trial.kind != Kind.RESTART
        return (
            is_cut
            and self._reason.code == "manual"
            and self._intent.has_override
            and not self._output.restores
        )

    def _first_opposite_toggle_ms(self) -> int:
        """A toggle starts from the state that the fault has left, so the runs are not comparable afterwards."""
        is_toggled = any("toggle" in str(each.step.get("device", "")) for each in self._trial.steps)
        starts = [each.start_ms for each in self._actual if each.start_ms > self._fault.start_ms]
        opposite = (
            start_ms - _SAME_MS
            for start_ms in starts
            if any(abs(each.end_ms - start_ms) < _SAME_MS for each in self._usual)
        )
        is_possible = is_toggled or self._intent.has_toggle or self._leeway.has_program
        has_input = partial(self._has_input_before, within_ms=2 * _SAME_MS, kinds=None)
        toggles = (at_ms for at_ms in opposite if is_possible and has_input(at_ms + 2 * _SAME_MS))
        return next(toggles, self._faulty.end_ms)

    def _has_input_before(self, at_ms: int, within_ms: int, kinds: tuple[str, ...] | None) -> bool:
        inputs = self._trial.schedule.inputs
        return any(
            0 <= at_ms - each.at_ms <= within_ms and (not kinds or each.kind in kinds) for each in inputs
        )

    def _unanswered(self, usual: Period, gap: Period) -> Iterator[Finding]:
        """Yields the first part of a gap during which something asks for the output without a pause."""
        asker, since_ms, wait_ms = "", gap.start_ms, 0
        for at_ms in (*range(gap.start_ms, gap.end_ms, _LEAST_OFF_MS // 2), gap.end_ms - 1):
            found, delay_ms = self._asker(usual, at_ms)
            if found != asker:
                asker, since_ms, wait_ms = found, at_ms, delay_ms
            if asker and at_ms - since_ms >= wait_ms + _LEAST_OFF_MS:
                yield Finding(self._output, Breach.STAYS_OFF, Period(since_ms + wait_ms, at_ms), asker)
                return

    def _asker(self, usual: Period, at_ms: int) -> tuple[str, int]:
        """Returns what asks for the output at a time, or "", and the time that it may need."""
        output, leeway = self._output, self._leeway
        reason = self._reference.reason_of(output.name, at_ms)
        readings = partial(self._faulty.readings_of, at_ms=at_ms - leeway.settle_ms // 2)
        rule = self._intent.rule_that_asks(reason.rule, readings)
        if rule and rule is self._intent.rule_that_asks(
            reason.rule, partial(self._faulty.readings_of, at_ms=at_ms)
        ):
            return _title(rule), rule.for_ms
        is_lasting = reason.code in ("manual", "rule", "restored", "start") and not reason.is_timed
        was_on = usual.start_ms < self._fault.start_ms and self._faulty.is_on(
            output.name, self._fault.start_ms - 1
        )
        if output.restores and is_lasting and was_on and self._trial.kind != Kind.DEAD_SENSOR:
            return "`restore`", 0
        if (
            leeway.has_program
            and not reason.rule
            and not reason.is_timed
            and self._answers_inputs(usual, at_ms)
        ):
            return "the present input", 0
        return "", 0

    def _answers_inputs(self, usual: Period, at_ms: int) -> bool:
        """Whether a program has turned the output on for inputs that still stand, and no timer turns it off."""
        settle_ms = self._leeway.settle_ms
        earlier = [each for each in self._trial.schedule.inputs if each.at_ms <= at_ms]
        cause_ms = earlier[-1].at_ms if earlier else self._reference.deployed_ms
        is_cause = not earlier or earlier[-1].kind in _SENSOR_STEPS
        has_answered = (not earlier or cause_ms <= usual.start_ms) and usual.start_ms <= cause_ms + settle_ms
        is_untimed = usual.end_ms >= self._reference.end_ms or self._has_input_before(
            usual.end_ms, settle_ms, None
        )
        return is_cause and has_answered and is_untimed


def _title(rule: Rule) -> str:
    return rule.name if rule.name.startswith("rule ") else f"the rule {rule.name}"


def _gaps(period: Period, on: list[Period], least_ms: int = _LEAST_OFF_MS) -> Iterator[Period]:
    """Yields the parts of a period that lie outside all of `on`, and that last for at least `least_ms`."""
    start_ms = period.start_ms
    for each in (*on, Period(period.end_ms, period.end_ms)):
        end_ms = min(each.start_ms, period.end_ms)
        if end_ms - start_ms >= least_ms:
            yield Period(start_ms, end_ms)
        start_ms = max(start_ms, each.end_ms)
