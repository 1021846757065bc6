"""What a project's files say about each output: which rules ask for it, and how late a fault may make it."""

import operator
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace

from kube32.model.devices import driver_of
from kube32.model.objects import Obj, spec_of
from kube32.rules import format as fmt
from kube32.rules.model import Action, Condition, Reading, Rule, RuleSet, Term
from kube32.testing.subject import Subject

type Readings = Callable[[str], Obj]
"""Returns the readings of a Device at one moment."""
type Truth = bool | None
"""None is unknown."""

_SWITCHING = (fmt.DO_ON, fmt.DO_OFF, fmt.DO_TOGGLE, fmt.DO_BLOCK)
_COMPARISONS = {fmt.OP_LESS: operator.lt, fmt.OP_MORE: operator.gt, fmt.OP_EQUAL: operator.eq}
_SETTLE_MS = 10_000
_LEASE_MS = 60_000
"""The time for which a hold or a verdict lasts, and the least for which a reading does."""
_NAME_BYTES = 40
_WITHOUT_SENSOR = ("switch", "light", "flag", "number")


@dataclass(frozen=True, slots=True)
class Intent:
    """The rules that switch or block one output, each with that action, and the other members of its interlocks."""

    uses: tuple[tuple[Rule, Action], ...] = ()
    partners: frozenset[str] = frozenset()

    @property
    def holds(self) -> list[Rule]:
        """The rules that hold the output on."""
        return [rule for rule, action in self.uses if _is_hold(rule) and action.kind == fmt.DO_ON]

    @property
    def blocks(self) -> list[Rule]:
        return [rule for rule, action in self.uses if action.kind == fmt.DO_BLOCK]

    @property
    def has_toggle(self) -> bool:
        return any(action.kind == fmt.DO_TOGGLE for _, action in self.uses)

    @property
    def has_override(self) -> bool:
        return any(rule.override_ms for rule, _ in self.uses)

    @property
    def has_limited_hold(self) -> bool:
        return any(_is_hold(rule) and action.value for rule, action in self.uses)

    @property
    def delay_ms(self) -> int:
        """How much later it may change, because a `for`, an `every`, a hold's limit or a fade begins again."""
        lengths = (
            rule.for_ms + action.value * _is_hold(rule) + (action.fade_ms or 0) for rule, action in self.uses
        )
        return max(lengths, default=0)

    @property
    def readings(self) -> set[Reading]:
        return {each for rule, _ in self.uses for each in _readings_of(rule)}

    @property
    def reads_faults(self) -> bool:
        """Whether a condition reads what a fault changes directly: a Device's health, or whether a sequence runs."""
        return any(each.kind in (fmt.READING_HEALTH, fmt.READING_RUNNING) for each in self.readings)

    def rule_that_asks(self, name: str, readings: Readings) -> Rule | None:
        """Returns the rule with this name if it wants the output on by the readings alone, without a memory.

        The name is that which the driver has given without the fault, so the rule's times are known to hold.
        """
        for rule, action in self.uses:
            is_state = bool(rule.flags & (fmt.RULE_HOLDS | fmt.RULE_SETS_STATE))
            is_named = bool(name) and rule.name.encode()[:_NAME_BYTES].decode(errors="ignore") == name
            if not (is_named and is_state and action.kind == fmt.DO_ON):
                continue
            has_no_latch = "while" in rule.source or not any(term.left for term in rule.terms)
            times = True if _is_hold(rule) and has_no_latch else None
            if _truth(rule.when, readings, times) and _truth(rule.condition or ((),), readings, True):
                return rule
        return None


@dataclass(frozen=True, slots=True)
class Leeway:
    """The times that a project needs. `settle_ms` is that for a reaction, and `notice_ms` for a missing reading."""

    settle_ms: int
    notice_ms: int
    has_program: bool


def is_unknown(rule: Rule, readings: Readings) -> bool:
    """Whether a rule with `until` or `while` is left to its failsafe."""
    has_ended = _truth(rule.until, readings, None) or _truth(rule.condition or ((),), readings, None) is False
    return not has_ended and _truth(rule.when, readings, False) is None


def reads(rule: Rule, device: str) -> bool:
    return any(each.device == device for each in _readings_of(rule))


def rule_sets_of(subject: Subject) -> list[RuleSet]:
    """Raises UserError."""
    devices = list(subject.devices.values())
    compiled = (project.compiled_rules(devices) for project in subject._projects)
    return [each.rule_set for each in compiled if each]


def intent_of(output: str, rule_sets: Sequence[RuleSet]) -> Intent:
    numbered = (row for each in rule_sets for row in enumerate(each.rules, 1))
    rules = [replace(rule, name=rule.name or f"rule {number}") for number, rule in numbered]
    uses = [
        (rule, action)
        for rule in rules
        for action in rule.actions
        if action.kind in _SWITCHING and action.device in (output, f"{output.partition('.')[0]}.all")
    ]
    groups = [group for each in rule_sets for group in each.interlocks if output in group]
    return Intent(tuple(uses), frozenset(name for group in groups for name in group) - {output})


def leeway_of(subject: Subject) -> Leeway:
    """A program's own period is unknown, and rules across boards must find each other again."""
    sensors = [each for each in subject.devices.values() if spec_of(each)["driver"] not in _WITHOUT_SENSOR]
    intervals = [spec_of(each).get("intervalMs") or driver_of(each)["interval_ms"] for each in sensors]
    interval_ms = max(intervals, default=0) // 1000 * 1000
    has_program = any(project.program for project in subject._projects)
    settle_ms = _SETTLE_MS + 2 * interval_ms + _LEASE_MS * (has_program or len(subject.board_names) > 1)
    return Leeway(settle_ms, settle_ms + max(_LEASE_MS, 5 * interval_ms), has_program)


def _is_hold(rule: Rule) -> bool:
    return bool(rule.flags & fmt.RULE_HOLDS)


def _readings_of(rule: Rule) -> list[Reading]:
    return [each for term in rule.terms for each in (term.left, term.right) if each]


def _truth(condition: Condition, readings: Readings, times: Truth) -> Truth:
    """`times` stands for each term with a time of day."""
    alternatives = (
        _joined((_truth_of(term, readings, times) for term in terms), False) for terms in condition
    )
    return _joined(alternatives, True)


def _joined(truths: Iterable[Truth], deciding: bool) -> Truth:
    found = set(truths)
    if deciding in found:
        return deciding
    return None if None in found else not deciding


def _truth_of(term: Term, readings: Readings, times: Truth) -> Truth:
    if term.is_event:
        return False
    if term.left is None:
        return times
    left = readings(term.left.device).get(term.left.name)
    right = readings(term.right.device).get(term.right.name) if term.right else 0
    if left is None or right is None:
        return None
    if term.op == fmt.OP_TRUE:
        holds = bool(left)
    elif isinstance(term.value, str):
        holds = left == term.value
    elif isinstance(left, int | float) and isinstance(right, int | float):
        holds = _COMPARISONS[term.op](round(1000 * left), round(1000 * right) + term.value)
    else:
        return None
    return holds != term.is_negated
