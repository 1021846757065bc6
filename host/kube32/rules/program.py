"""Compiles rules to the tables that the module runs. firmware/modules/rules/program.h describes them."""

import struct
from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import replace
from hashlib import sha256
from itertools import accumulate, pairwise
from operator import mul
from typing import Generic, NamedTuple, TypeVar

from kube32.formats.text_files import TextError
from kube32.model import outputs
from kube32.rules import format as fmt
from kube32.rules._sun import SunTerm, halves
from kube32.rules.catalog import Known
from kube32.rules.model import Action, Condition, Reading, Rule, RuleSet, Term
from kube32.rules.zones import table_of

T = TypeVar("T", bound=Hashable)
_HEADER = struct.Struct("<II6BbB")
_RULE = struct.Struct("<IIH6B")
_RECORD = struct.Struct("<4Bi")
_SMALL_BYTES = 3  # of a Device, a reading and a change of the offset
_RETRIGGER_BITS = {"restart": fmt.FIRST_RESTARTS, "ignore": fmt.FIRST_IGNORES}


class _FullError(Exception):
    pass


class _Table(Generic[T]):
    """Stores equal runs of entries once."""

    def __init__(self, what: str, most: int = fmt.NONE) -> None:
        self.entries: list[T] = []
        self._starts: dict[tuple[T, ...], int] = {}
        self._what, self._most = what, most

    def index(self, *run: T) -> int:
        if run not in self._starts:
            self._starts[run] = len(self.entries)
            self.entries += run
            if len(self.entries) > self._most:
                raise _FullError(f"{self._most} {self._what}")
        return self._starts[run]


def _key(value: object, size: int) -> int:
    return int.from_bytes(sha256(repr(value).encode()).digest()[:size], "little")


class _Encoder:
    def __init__(self, endpoints: str) -> None:
        self.texts = _Table[str]("names and texts")
        self.devices = _Table[str](endpoints, fmt.MAX_DEVICES_LARGE)
        self.readings = _Table[Reading]("readings", fmt.MAX_READINGS)
        self.terms = _Table[bytes]("comparisons")
        self.actions = _Table[bytes]("actions")

    def rule(self, rule: Rule) -> bytes:
        listed = [
            *rule.actions,
            *[Action(fmt.DO_OVERRIDE, "", "", 0, rule.override_ms)] * bool(rule.override_ms),
        ]
        marks = [0] * len(listed)
        marks[0] |= _RETRIGGER_BITS.get(rule.retrigger, 0)
        marks[-1] |= fmt.ACTION_LAST
        actions = [self._action(action, mark) for action, mark in zip(listed, marks, strict=True)]
        actions_key = _key((rule.actions, rule.flags & fmt.RULE_HOLDS), 2)
        conditions = map(self._condition, (rule.when, rule.until, rule.condition))
        name, first_action = self.texts.index(rule.name), self.actions.index(*actions)
        return _RULE.pack(
            _key(rule, 4), rule.for_ms, actions_key, name, rule.flags, *conditions, first_action
        )

    def reading_record(self, reading: Reading) -> bytes:
        name = self.texts.index(reading.name)
        if reading.kind == fmt.READING_RUNNING:
            return bytes([name, fmt.NONE, reading.kind])
        output = reading.device if reading.name == outputs.MAIN else f"{reading.device}.{reading.name}"
        is_level = reading.kind == fmt.READING_NUMBER and output in self.devices.entries
        kind = fmt.READING_LEVEL + self.devices.index(output) if is_level else reading.kind
        return bytes([name, self.devices.index(reading.device), kind])

    def _reading(self, reading: Reading | None) -> int:
        return fmt.NONE if reading is None else self.readings.index(reading)

    def _condition(self, condition: Condition) -> int:
        records = []
        for number, terms in enumerate(condition, 1):
            end = fmt.TERM_LAST if number == len(condition) else fmt.TERM_OR
            records += [self._term(term, end * (at == len(terms))) for at, term in enumerate(terms, 1)]
        return self.terms.index(*records) if records else fmt.NONE

    def _term(self, term: Term, end: int) -> bytes:
        value = self.texts.index(term.value) if isinstance(term.value, str) else term.value
        op = term.op | fmt.TERM_NOT * term.is_negated | fmt.TERM_EVENT * term.is_event | end
        if isinstance(term, SunTerm):
            op += fmt.OP_SUN_BETWEEN - fmt.OP_BETWEEN
            value = halves(term.start.minutes, term.end.minutes)
            return _RECORD.pack(op, term.anchors, fmt.NONE, term.days, value)
        return _RECORD.pack(op, self._reading(term.left), self._reading(term.right), term.days, value)

    def _action(self, action: Action, mark: int) -> bytes:
        argument = action.argument
        if not isinstance(argument, int):
            argument = self.texts.index(argument) if isinstance(argument, str) else self._reading(argument)
        device = self.devices.index(action.device) if action.device else fmt.NONE
        kind, texts = action.kind | mark, [action.text]
        if action.fade_ms is not None:
            kind |= fmt.ACTION_FADES
            texts.append(str(action.fade_ms / 1000).removesuffix(".0"))
        return _RECORD.pack(kind, device, argument, self.texts.index(*texts), action.value)


def _encode(rule_set: RuleSet, devices: Mapping[str, Known]) -> bytes:
    tables = _Encoder("Devices" if rule_set._endpoints == rule_set.devices else "Devices and named outputs")
    tables.texts.index("")
    for name in rule_set._endpoints:
        tables.devices.index(name)
    if rule_set.location:
        location = halves(*(round(100 * degrees) for degrees in rule_set.location))
        tables.terms.index(_RECORD.pack(fmt.OP_AT | fmt.TERM_LAST, fmt.NONE, fmt.NONE, 0, location))
    rules = [tables.rule(rule) for rule in rule_set.rules]
    uses_clock = rule_set.uses_clock
    offset, changes = table_of(rule_set.zone) if rule_set.zone and uses_clock else (0, [])
    sections: Sequence[Sequence[bytes]] = (
        rules,
        tables.terms.entries,
        tables.actions.entries,
        [
            bytes([tables.texts.index(name), _groups(rule_set, name), devices[name].lease_s])
            for name in tables.devices.entries
        ],
        [tables.reading_record(each) for each in tables.readings.entries],
        [struct.pack("<Hb", *change) for change in changes],
    )
    body = b"".join(record for section in sections for record in section)
    body += b"".join(text.encode() + b"\0" for text in tables.texts.entries)
    if _HEADER.size + len(body) > fmt.MAX_PROGRAM_BYTES:
        raise _FullError(f"{fmt.MAX_PROGRAM_BYTES} bytes when compiled")
    counts = [len(section) for section in sections]
    magic = fmt.MAGIC_3 if rule_set.rules or rule_set.interlocks else fmt.MAGIC
    return _HEADER.pack(magic, _key((counts, offset, body), 4), *counts, offset, uses_clock) + body


def _groups(rule_set: RuleSet, name: str) -> int:
    return sum(1 << number for number, group in enumerate(rule_set.interlocks) if name in group)


def encode(rule_set: RuleSet, devices: Mapping[str, Known]) -> bytes:
    """Raises TextError, with the line of the first rule that exceeds a limit."""
    try:
        return _encode(rule_set, devices)
    except _FullError as error:
        limit, line = error, 0
    for count in reversed(range(len(rule_set.rules))):
        line = rule_set.rules[count].source["line"]
        try:
            _encode(replace(rule_set, rules=rule_set.rules[:count]), devices)
            break
        except _FullError as error:
            limit = error
    raise TextError(f"the rules exceed {limit}; move some to another file", line)


class StoredAction(NamedTuple):
    """An action of a compiled program that operates a Device. `flags` are those of its rule."""

    flags: int
    kind: int
    output: str
    argument: int


def actions_in(program: bytes) -> list[StoredAction]:
    """Reads the program of any release. A damaged one, which no pod runs, has no actions."""
    try:
        return list(_stored_actions(program))
    except struct.error, IndexError:
        return []


def _stored_actions(program: bytes) -> Iterator[StoredAction]:
    counts = _HEADER.unpack_from(program)[2:8]
    sizes = (_RULE.size, _RECORD.size, _RECORD.size, _SMALL_BYTES, _SMALL_BYTES, _SMALL_BYTES)
    starts = list(accumulate(map(mul, counts, sizes), initial=_HEADER.size))
    rules, _, actions, devices, _, _ = (program[start:end] for start, end in pairwise(starts))
    texts = program[starts[-1] :].decode(errors="replace").split("\0")
    for *_, flags, _, _, _, first in _RULE.iter_unpack(rules):
        for kind, device, argument, _, _ in _RECORD.iter_unpack(actions[first * _RECORD.size :]):
            if device != fmt.NONE:
                yield StoredAction(
                    flags, kind & fmt.ACTION_KIND, texts[devices[device * _SMALL_BYTES]], argument
                )
            if kind & fmt.ACTION_LAST:
                break


def id_of(program: bytes) -> int:
    """What the module reports while it runs this program."""
    return int(_HEADER.unpack_from(program)[1])
