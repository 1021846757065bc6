"""A rules file after it has been read and checked."""

from dataclasses import dataclass, field
from zoneinfo import ZoneInfo

from kube32.console.findings import Finding
from kube32.model.objects import Obj
from kube32.model.outputs import MAIN
from kube32.rules import format as fmt

ALL_DAYS = 0x7F


@dataclass(frozen=True, slots=True)
class Reading:
    """A reading of a Device. With READING_RUNNING, `device` is empty and `name` is that of a sequence."""

    device: str
    name: str
    kind: int = fmt.READING_NUMBER


@dataclass(frozen=True, slots=True)
class Term:
    """`left OP right + value`, or a time. firmware/modules/rules/program.h has the units."""

    op: int
    left: Reading | None = None
    right: Reading | None = None
    value: int | str = 0
    days: int = 0
    is_negated: bool = False
    is_event: bool = field(default=False, kw_only=True, repr=False)
    """Its alternative counts only at the moment at which it becomes true, so not at a start or after a block."""


Condition = tuple[tuple[Term, ...], ...]
"""Alternatives, each of terms that must all hold. It is empty if the rule has no such field."""


@dataclass(frozen=True, slots=True)
class Action:
    """`argument` is a brightness, a body, a reading or a sequence. `text` is for the log, without the Device."""

    kind: int
    device: str
    text: str = field(compare=False, repr=False)
    argument: int | str | Reading = 0
    value: int = 0
    fade_ms: int | None = None
    """The time after `over`, for an on, off or toggle."""
    qualifier: str = field(default="", compare=False, repr=False)
    """The words that confirm the meaning of an action that would otherwise be refused as ambiguous."""


@dataclass(frozen=True, slots=True)
class Rule:
    """`source` has the line and the fields as they were written. The repr identifies the rule's behavior."""

    name: str = field(repr=False)
    source: Obj = field(repr=False)
    flags: int
    when: Condition
    until: Condition
    condition: Condition
    for_ms: int
    actions: tuple[Action, ...]
    override_ms: int = field(default=0, repr=False)
    retrigger: str = field(default="", repr=False)
    """What a start does while its sequence runs, or "" where that makes no difference."""

    @property
    def _has_trigger(self) -> bool:
        return bool(self.when or self.flags & fmt.RULE_REPEATS)

    @property
    def terms(self) -> list[Term]:
        """The terms of all its conditions."""
        return [term for terms in (*self.when, *self.until, *self.condition) for term in terms]

    @property
    def readings(self) -> list[Reading]:
        """What it needs to read from Devices."""
        found = [each for term in self.terms for each in (term.left, term.right)]
        used = (*found, *(action.argument for action in self.actions))
        return [each for each in used if isinstance(each, Reading) and each.device]


@dataclass(frozen=True, slots=True)
class RuleSet:
    """`numbers` has the spec of each number and flag that the file creates, with a nodeName only if it gives one.

    `warnings` has a warning or a note for each trap in the file.
    """

    name: str
    zone: ZoneInfo | None = None
    numbers: dict[str, Obj] = field(default_factory=dict)
    interlocks: tuple[tuple[str, ...], ...] = ()
    rules: tuple[Rule, ...] = ()
    warnings: tuple[Finding, ...] = ()
    location: tuple[float, float] | None = None

    @property
    def uses_clock(self) -> bool:
        """Whether a rule has times or days."""
        return any(term.op >= fmt.OP_BETWEEN for rule in self.rules for term in rule.terms)

    @property
    def outputs(self) -> list[str]:
        """The Devices that its actions operate."""
        return sorted(
            {action.device.partition(".")[0] for rule in self.rules for action in rule.actions} - {""}
        )

    @property
    def guards(self) -> list[tuple[str, ...]]:
        """Each output that a rule can block, and the members of each interlock, all as DEVICE.OUTPUT."""
        blocks = [each for rule in self.rules for each in rule.actions if each.kind == fmt.DO_BLOCK]
        groups = [*((action.device,) for action in blocks), *self.interlocks]
        named = [tuple(name if "." in name else f"{name}.{MAIN}" for name in group) for group in groups]
        return list(dict.fromkeys(named))

    @property
    def devices(self) -> list[str]:
        """The Devices that it uses. Those that it reads come first, led by the buttons."""
        return list(dict.fromkeys(name.partition(".")[0] for name in self._endpoints))

    @property
    def _endpoints(self) -> list[str]:
        """What the module calls: Devices, and outputs as DEVICE.OUTPUT."""
        readings = [reading for rule in self.rules for reading in rule.readings]
        names = [reading.device for reading in sorted(readings, key=lambda r: r.kind != fmt.READING_PRESS)]
        names += [name for group in self.interlocks for name in group]
        names += [action.device for rule in self.rules for action in rule.actions if action.device]
        return list(dict.fromkeys(names))
