"""Reads a rules file and checks it against the Devices. Every error has a line."""

import json
import re
import zoneinfo
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from decimal import Decimal
from pathlib import Path

import yaml

from kube32.console.errors import UserError
from kube32.console.findings import FIRST_ERROR, Errors, Place
from kube32.formats.spelling import quoted, unknown
from kube32.formats.text_files import TextError
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.formats.yaml_io.scalars import NULL
from kube32.model.names import is_dns_label
from kube32.model.objects import Obj
from kube32.rules import _sun, ambiguities, contradictions, meaning, periods, sequences, traps, zone_database
from kube32.rules import format as fmt
from kube32.rules.actions import parse_actions
from kube32.rules.catalog import Known, _Catalog, known
from kube32.rules.conditions import NO_EXCLAMATION, parse_condition
from kube32.rules.model import Action, Condition, Rule, RuleSet
from kube32.rules.words import Words, duration

_FILE_FIELDS = ("name", "timezone", "location", "numbers", "flags", "interlocks", "rules")
_RULE_FIELDS = (
    "name",
    "when",
    "while",
    "for",
    "until",
    "if",
    "then",
    "failsafe",
    "override",
    "manual",
    "retrigger",
)
_FLAG_FIELDS = ("initial", "node")
_NUMBER_FIELDS = ("min", "max", "step", "initial", "unit", "node")
_FAILSAFES = {"off": 0, "on": fmt.RULE_FAILSAFE_ON, "keep": fmt.RULE_FAILSAFE_KEEP}
_RETRIGGERS = ("overlap", "restart", "ignore")
MAX_NAME, _MAX_TEXT, _MAX_ITEMS, _MAX_INTERLOCKS, _MAX_NUMBER = 40, 400, 32, 8, 1_000_000
_LEAST_LEASE_S, _LEAST_PERIOD_MS = 3, 200
_MAX_CHANGE_ALTERNATIVES = 8
_UNIT = re.compile(rb'[^"\\]{1,15}')  # as the driver requires
_NO_ELSE = (
    "a rule has no 'else'; to undo its action at the end, write 'while' instead of 'when', or add 'until'"
)
_HINTS = {"else": _NO_ELSE, "otherwise": _NO_ELSE}


@contextmanager
def _at(node: yaml.Node) -> Iterator[None]:
    """Gives an error the node's place, unless it has a line."""
    try:
        yield
    except UserError as error:
        raise error if error.line else error_at(node, error.message) from None


def _text(node: yaml.Node, what: str) -> str:
    """Without surrounding spaces, and short enough for the stored summary."""
    if len(text := fields.text(node, what)) > _MAX_TEXT:
        raise error_at(node, f"{what} exceeds {_MAX_TEXT} characters")
    if not text.strip():
        raise error_at(node, f"{what} is empty")
    return text.strip()


def _items(node: yaml.Node, what: str) -> list[yaml.Node]:
    """One text, or a list of them."""
    is_list = isinstance(node, yaml.SequenceNode) and node.value
    return fields.sequence(node, what, _MAX_ITEMS) if is_list else [node]


def read_zone(node: yaml.Node) -> zoneinfo.ZoneInfo:
    name = _text(node, "timezone")
    if zone := zone_database.zone_named(name):
        return zone
    raise error_at(node, str(unknown("time zone", name, zone_database.names(), compares_all=True)))


def _zone_or_stand_in(node: yaml.Node, errors: Errors) -> zoneinfo.ZoneInfo:
    with errors.tolerated():
        return read_zone(node)
    return zoneinfo.ZoneInfo("UTC")


def _flag(name: str, node: yaml.Node, errors: Errors) -> Obj:
    """The spec of its Device."""
    what = f"the flag {name}"
    given = {} if fields.is_null(node) else fields.mapping(node, what, _FLAG_FIELDS, errors=errors)
    is_on = "initial" in given and fields.boolean_in(given["initial"])
    if is_on is None:
        raise error_at(given["initial"], "initial must be on or off")
    placement = {"nodeName": _text(given["node"], "node")} if "node" in given else {}
    return {"driver": "flag", **placement, "config": {"initial": "on" if is_on else "off"}}


def own_devices(given: Mapping[str, yaml.Node], errors: Errors = FIRST_ERROR) -> dict[str, Obj]:
    """The specs of the file's numbers and flags. Flags may be a list of names."""
    found: dict[str, Obj] = {}
    for key, spec_of in (("numbers", _number), ("flags", _flag)):
        if (node := given.get(key)) is None:
            continue
        entries: list[tuple[str, yaml.Node]]
        if key == "flags" and isinstance(node, yaml.SequenceNode):
            entries = [
                (_text(item, "a flag"), yaml.ScalarNode(NULL, "", item.start_mark)) for item in node.value
            ]
        else:
            entries = [*fields.mapping(node, f"'{key}'", errors=errors).items()]
        for name, entry in entries:
            if not is_dns_label(name) or not name[0].isalpha():
                raise error_at(
                    entry, f"{quoted(name)} is not a valid name: use lowercase letters, digits and '-'"
                )
            if name in found:
                raise error_at(entry, f"{quoted(name)} is given twice")
            found[name] = {"driver": key.removesuffix("s")}  # lets the rules be checked after an error
            with errors.tolerated():
                found[name] = spec_of(name, entry, errors)
            if len(found) > fmt.MAX_DEVICES_LARGE:
                raise error_at(entry, f"there are more than {fmt.MAX_DEVICES_LARGE} numbers and flags")
    return found


def _number(name: str, node: yaml.Node, errors: Errors) -> Obj:
    """The spec of its Device."""
    given = fields.mapping(node, f"the number {name}", _NUMBER_FIELDS, errors=errors)
    config: Obj = {"min": 0, "max": 100}
    for key in [key for key in _NUMBER_FIELDS[:4] if key in given]:
        with _at(given[key]):
            number = fields.number_in(given[key])
            words = Words(_text(given[key], key) if number is None else f"{Decimal(str(number)):f}", {})
            value = words.number()
            words.end()
            if abs(value) > _MAX_NUMBER * 1000:
                raise UserError(f"{key} must be from -{_MAX_NUMBER} to {_MAX_NUMBER}")
        config[key] = value / 1000 if value % 1000 else value // 1000
    least, most = config["min"], config["max"]
    if least >= most:
        raise error_at(node, f"min ({least}) must be less than max ({most})")
    if not 0 < config.get("step", 1) <= round(most - least, 3):
        raise error_at(given.get("step", node), "step must be above 0, and at most max minus min")
    if not least <= config.get("initial", least) <= most:
        raise error_at(given["initial"], f"initial must be from {least} to {most}")
    if "unit" in given:
        config["unit"] = _text(given["unit"], "unit")
        if not config["unit"].isprintable() or not _UNIT.fullmatch(config["unit"].encode()):
            raise error_at(given["unit"], "a unit has up to 15 bytes, and no quote or backslash")
    placement = {"nodeName": _text(given["node"], "node")} if "node" in given else {}
    return {"driver": "number", **placement, "config": config}


def _interlock(node: yaml.Node, devices: Mapping[str, Known]) -> tuple[str, ...]:
    names: list[str] = []
    for item in fields.sequence(node, "an interlock", fmt.MAX_DEVICES_LARGE, "[lawn, beds]"):
        with _at(item):
            for output in Words("", devices)._outputs(_text(item, "a Device's name")):
                if output.name in names:
                    raise UserError(f"{output.name} is listed twice")
                names.append(output.name)
    if len(names) < 2 and not any(name.endswith(".all") for name in names):
        raise error_at(node, "an interlock needs at least two Devices")
    return tuple(names)


def _is_relative(action: Action) -> bool:
    """Whether repeating it gives another result."""
    return action.text.split()[0] in ("toggle", "add")


class _RuleReader:
    def __init__(
        self, node: yaml.Node, devices: Mapping[str, Known], rule_set: RuleSet, text: str, errors: Errors
    ) -> None:
        self._node, self._devices, self._set, self._file = node, devices, rule_set, text
        self._errors = errors
        self._fields = fields.mapping(node, "a rule", _RULE_FIELDS, _HINTS, errors=errors)
        self._holds = "until" in self._fields or "while" in self._fields
        self._has_changes = False

    def read(self) -> Rule:
        given = self._fields
        self._check_fields()
        trigger = "when" if "when" in given else "while"
        period_ms = self._period()
        when = () if period_ms else self._condition(trigger)
        actions = self._actions()
        failsafe = self._failsafe()
        flags = fmt.RULE_HOLDS * self._holds | fmt.RULE_REPEATS * bool(period_ms)
        for_ms = period_ms or self._delay(when)
        if self._has_changes:
            flags |= fmt.RULE_ON_CHANGE
        if self._is_manual(actions):
            flags |= fmt.RULE_MANUAL
        if not flags and all(map(self._is_repeatable, actions)):
            flags |= fmt.RULE_SETS_STATE
        flags |= failsafe
        is_delayed = for_ms >= meaning.SAFE_DELAY_MS and not any(map(_is_relative, actions))
        if is_delayed or flags & (fmt.RULE_HOLDS | fmt.RULE_REPEATS | fmt.RULE_SETS_STATE):
            flags |= fmt.RULE_FIRES_AT_START
        source: Obj = {"line": self._node.start_mark.line + 1}
        for key, node in given.items():
            joint = ", " if key == "then" else " and "
            source[key] = " ".join(joint.join(_text(item, key) for item in _items(node, key)).split())
        until, condition = self._condition("until"), self._condition("if")
        if periods.has_only_times(when) and periods.has_only_times(until):
            with _at(given["until"]):
                when, until = periods.periods(when, until), ()
        name, override_ms, retrigger = self._name(), self._override(actions), self._retrigger()
        return Rule(name, source, flags, when, until, condition, for_ms, actions, override_ms, retrigger)

    def report_all(self) -> None:
        """After `read` has failed, reports the mistakes in each of the other fields."""
        for key in ("when", "while", "until", "if"):
            with self._errors.tolerated():
                if key != "when" or not self._period():
                    self._condition(key)
        for check in (self._name, self._failsafe, self._retrigger, lambda: self._delay(())):
            with self._errors.tolerated():
                check()
        if "then" in self._fields:
            for item in _items(self._fields["then"], "'then'"):
                with self._errors.tolerated(), _at(item):
                    list(parse_actions(Words(_text(item, "'then'"), self._devices)))
            self._actions()

    def _check_fields(self) -> None:
        given = self._fields
        for key in ("when", "while", "until", "if"):  # YAML takes a leading '!' for a tag, and drops it
            if key in given and self._file.startswith("!", given[key].start_mark.index):
                raise error_at(given[key], NO_EXCLAMATION)
        may_lack_trigger = "name" in given and not given.keys() & {"until", "for"}
        if "then" not in given or not (given.keys() & {"when", "while"} or may_lack_trigger):
            raise error_at(self._node, sequences.NO_TRIGGER)
        if "while" in given and (other := given.get("when") or given.get("until")):
            raise error_at(other, "'while' replaces both 'when' and 'until'")

    def _name(self) -> str:
        if (node := self._fields.get("name")) is None:
            return ""
        name = _text(node, "name")
        if hidden := [character for character in name if not character.isprintable()]:
            raise error_at(node, f"a rule's name cannot have the invisible character U+{ord(hidden[0]):04X}")
        if len(name) > MAX_NAME:
            raise error_at(node, f"a rule's name has up to {MAX_NAME} characters")
        return name

    def _retrigger(self) -> str:
        if (node := self._fields.get("retrigger")) is None:
            return ""
        if (word := _text(node, "retrigger")) not in _RETRIGGERS:
            raise error_at(node, str(unknown("retrigger", word, _RETRIGGERS)))
        return word

    def _override(self, actions: tuple[Action, ...]) -> int:
        if (node := self._fields.get("override")) is None:
            return 0
        with _at(node):
            self._check_control("override", actions)
            return duration(_text(node, "'override'"))

    def _is_manual(self, actions: tuple[Action, ...]) -> bool:
        if (node := self._fields.get("manual")) is None or not fields.flag(node, "manual", False):
            return False
        with _at(node):
            if self._holds or "override" in self._fields:
                raise UserError(
                    "a manual rule takes no 'until', 'while' or 'override'; give the other rules the 'override'"
                )
            self._check_control("manual", actions)
        return True

    def _check_control(self, key: str, actions: tuple[Action, ...]) -> None:
        """A driver that is not running yet is checked when it is."""
        outputs = [self._devices[action.device] for action in actions if action.kind <= fmt.DO_TOGGLE]
        if not outputs:
            raise UserError(f"'{key}' needs an action on, off or toggle; nothing overrides a block")
        for output in outputs:
            if not output.has_control and output.actions is not None:
                raise UserError(
                    f"the driver of {output.name} cannot tell manual commands from those of rules; "
                    + output.upgrade_advice
                )

    def _period(self) -> int:
        """That of `when: every ...`, or 0."""
        if (node := self._fields.get("when")) is None:
            return 0
        with _at(node):
            words = Words(_text(node, "when"), self._devices)
            if not words.accept("every"):
                return 0
            period_ms = words.duration()
            if words.next or self._holds or "for" in self._fields:
                raise UserError(
                    "'every' takes only a duration, and no 'for' or 'until'; put conditions in 'if'"
                )
            if period_ms < _LEAST_PERIOD_MS:
                raise UserError(f"the period must be at least {_LEAST_PERIOD_MS}ms")
            return period_ms

    def _condition(self, key: str) -> Condition:
        if (node := self._fields.get(key)) is None:
            return ()
        with _at(node):
            words = Words(_text(node, f"'{key}'"), self._devices)
            condition = parse_condition(words)
            self._has_changes |= words.has_changes
            if words.has_changes and (key != "when" or self._holds or "for" in self._fields):
                raise UserError("'changes' is only a moment; use it in 'when', without 'for' or 'until'")
            if words.has_changes and len(condition) > _MAX_CHANGE_ALTERNATIVES:
                raise UserError(
                    f"a rule can follow {_MAX_CHANGE_ALTERNATIVES // 2} changes; add another rule"
                )
            ops = {term.op for terms in condition for term in terms}
            if fmt.OP_AT in ops and key in ("if", "while"):
                raise UserError(f"'at' is only a moment; in '{key}', write 'between 06:00 and 07:00'")
            self._check_zone_and_location(node, condition)
            if any(sum(term.op == fmt.OP_AT for term in terms) > 1 for terms in condition):
                raise UserError("two times are never reached at once; join them with 'or'")
            return condition

    def _check_zone_and_location(self, node: yaml.Node, condition: Condition) -> None:
        terms, problems = [term for terms in condition for term in terms], []
        if self._set.zone is None and any(term.op in (fmt.OP_AT, fmt.OP_BETWEEN) for term in terms):
            problems.append("times and days need a time zone: add a line such as 'timezone: Europe/Berlin'")
        if self._set.location is None and any(isinstance(term, _sun.SunTerm) for term in terms):
            problems.append(_sun.NO_LOCATION)
        for problem in problems[:-1]:
            self._errors.report(error_at(node, problem))
        if problems:
            raise UserError(problems[-1])

    def _delay(self, when: Condition) -> int:
        if (node := self._fields.get("for")) is None:
            return 0
        with _at(node):
            if any(term.op == fmt.OP_AT for terms in when for term in terms):
                raise UserError(
                    "'for' is how long 'when' must hold; to limit an action, write 'valve on for 5m'"
                )
            return duration(_text(node, "'for'"))

    def _failsafe(self) -> int:
        if (node := self._fields.get("failsafe")) is None:
            return 0
        word = {True: "on", False: "off", None: _text(node, "failsafe")}[fields.boolean_in(node)]
        if word not in _FAILSAFES:
            raise error_at(node, str(unknown("failsafe", word, _FAILSAFES)))
        return _FAILSAFES[word]

    def _actions(self) -> tuple[Action, ...]:
        actions: list[Action] = []
        for item in _items(self._fields["then"], "'then'"):
            with _at(item):
                for action in parse_actions(Words(_text(item, "'then'"), self._devices)):
                    if self._holds:
                        self._check_held(action, actions)
                    elif action.kind == fmt.DO_BLOCK:
                        raise UserError("a block lasts as long as a condition; use 'while', or add 'until'")
                    self._check_interlocks(action, actions)
                    actions.append(action)
                    if len(actions) >= fmt.NONE:
                        raise UserError(f"the rule exceeds {fmt.MAX_PROGRAM_BYTES} bytes when compiled")
        if actions[-1].kind == fmt.DO_WAIT and not self._fields.keys() & {"name", "retrigger"}:
            raise error_at(item, sequences.useless_wait(""))
        return tuple(actions)

    def _check_held(self, action: Action, earlier: list[Action]) -> None:
        kinds = {each.kind for each in (*earlier, action) if each.device == action.device}
        if fmt.DO_ON in kinds and kinds & {fmt.DO_BLOCK, fmt.DO_OFF}:
            raise UserError(f"the rule both blocks {action.device} and turns it on")
        if action.kind == fmt.DO_BLOCK:
            return
        if action.kind == fmt.DO_STOP:
            raise UserError("'stop' is only a moment; use it in a rule with 'when' and without 'until'")
        if action.kind not in (fmt.DO_ON, fmt.DO_OFF):
            text = quoted(f"{action.device} {action.text}".strip())
            raise UserError(
                f"{text} cannot be undone; with 'until' or 'while', use on, off, block or a brightness"
            )
        is_renewed = action.kind == fmt.DO_ON and not action.value
        if is_renewed and self._devices[action.device].setting("max-on-s", 60) < _LEAST_LEASE_S:
            raise UserError(f"{action.device} cannot be held on: its max-on-s is below {_LEAST_LEASE_S}")

    def _check_interlocks(self, action: Action, earlier: list[Action]) -> None:
        for other in reversed(earlier):
            if other.kind == fmt.DO_WAIT or action.kind != fmt.DO_ON:
                return
            pair = {action.device, other.device}
            if other.kind == fmt.DO_ON and len(pair) == 2 and any(pair <= {*g} for g in self._set.interlocks):
                raise UserError(
                    f"{other.device} and {action.device} are interlocked; put a 'wait' between them"
                )

    def _is_repeatable(self, action: Action) -> bool:
        """Whether it only sets a state, so that repeating it after a restart does no harm."""
        if action.kind == fmt.DO_ON:
            return not action.value and "max-on-s" not in self._devices[action.device].config
        if action.kind == fmt.DO_SEND and action.text == "set":
            device, body = self._devices[action.device], json.loads(str(action.argument))
            turned_on = [device._output(key) for key, value in body.items() if value is True]
            return "for_s" not in body and not any("max-on-s" in each.config for each in turned_on)
        sets_number = action.kind == fmt.DO_SEND and action.text.startswith("set ")
        return sets_number or action.kind in (fmt.DO_OFF, fmt.DO_STOP)


def _rule_names(nodes: list[yaml.Node]) -> tuple[str, ...]:
    """A rule may name a later one. Mistakes are reported when each rule is read."""
    names = [fields.child(node, "name") for node in nodes]
    written = (name.value.strip() for name in names if isinstance(name, yaml.ScalarNode))
    return tuple(dict.fromkeys(filter(None, written)))


def _rules(
    nodes: list[yaml.Node], devices: Mapping[str, Known], rule_set: RuleSet, text: str, errors: Errors
) -> list[Rule]:
    found = []
    for node in nodes:
        with errors.tolerated():
            reader = _RuleReader(node, devices, rule_set, text, errors)
            try:
                found.append(reader.read())
            except TextError as error:
                errors.report(error)
                reader.report_all()
    return found


def _fields_and_name(text: str, file: Path, errors: Errors, default: str) -> tuple[dict[str, yaml.Node], str]:
    if (root := fields.only(fields.documents(text, file))) is None:
        raise TextError("the file is empty; it needs a list 'rules'")
    given = fields.mapping(root, file.name, _FILE_FIELDS, errors=errors)
    if not given.keys() & {"rules", "interlocks", "numbers", "flags"}:
        raise error_at(root, "the file needs a list 'rules'")
    stem = "".join(c if c.isascii() and c.isalnum() else "-" for c in file.stem.lower()).strip("-")
    name = _text(given["name"], "name") if "name" in given else default or stem
    if not is_dns_label(name) or len(name) > MAX_NAME:
        raise error_at(
            given.get("name", root),
            f"{quoted(name)} is not a valid name: set 'name' to at most {MAX_NAME} lowercase letters, digits and '-'",
        )
    return given, name


def name_of(text: str, file: Path, default: str = "") -> str:
    """The name of a file's rules. `default` replaces the one that comes from the file's name. Raises TextError."""
    return _fields_and_name(text, file, FIRST_ERROR, default)[1]


def read(
    text: str,
    file: Path,
    devices: Mapping[str, Known],
    zone: zoneinfo.ZoneInfo | None = None,
    errors: Errors = FIRST_ERROR,
    default_name: str = "",
) -> tuple[RuleSet, dict[str, Known]]:
    """Returns the rules, and the Devices with the file's own. `zone` is the default. Raises TextError."""
    given, name = _fields_and_name(text, file, errors, default_name)
    zone = _zone_or_stand_in(given["timezone"], errors) if "timezone" in given else zone
    location = _sun.location_in(given["location"]) if "location" in given else None
    rule_set, devices = RuleSet(name, zone, location=location), _Catalog(devices)
    for key, spec in own_devices(given, errors).items():
        rule_set.numbers[key] = spec
        devices[key] = known({"metadata": {"name": key}, "spec": spec})
    groups = (
        fields.sequence(given["interlocks"], "'interlocks'", _MAX_INTERLOCKS) if "interlocks" in given else []
    )
    earlier_errors, interlocks = errors.error_count, []
    for group in groups:
        with errors.tolerated():
            interlocks.append(_interlock(group, devices))
            for mistake in contradictions.in_interlock(interlocks[-1], devices):
                raise error_at(group, mistake)
    rule_set = replace(rule_set, interlocks=tuple(interlocks))
    nodes = fields.sequence(given["rules"], "'rules'", fmt.MAX_RULES) if "rules" in given else []
    devices.rule_names = _rule_names(nodes)
    written = _rules(nodes, devices, rule_set, text, errors)
    if errors.error_count == earlier_errors:  # a faulty rule may turn an output on
        for rule in written:
            for mistake in meaning.lone_offs(rule, written):
                errors.report(TextError(mistake, rule.source["line"]))
    for rule in written:
        for mistake in contradictions.in_rule(rule, devices):
            errors.report(TextError(mistake, rule.source["line"]))
    warnings = [
        replace(each, line=rule.source["line"])
        for rule in written
        for each in traps.in_rule(rule, written, devices)
    ]
    if mismatch := _sun.mismatch(zone, location):
        warnings.append(Place(line=given["location"].start_mark.line + 1).warning(mismatch))
    rules = tuple(meaning.resolved(rule, devices) for rule in written)
    for rule in rules:
        if rule.override_ms and all(action.kind == fmt.DO_BLOCK for action in rule.actions):
            raise TextError("this 'off' acts as a block, and nothing overrides a block", rule.source["line"])
        for mistake in sequences.mistakes_in(rule, rules):
            errors.report(TextError(mistake, rule.source["line"]))
    rule_set = replace(rule_set, rules=rules)
    if errors.error_count == earlier_errors:  # a faulty rule may turn an output off
        for rule in rules:
            for mistake in ambiguities.in_rule(rule, rules, devices):
                errors.report(TextError(mistake, rule.source["line"]))
        warnings += [
            replace(each, line=rule.source["line"])
            for rule in rules
            for each in traps._latches(rule, rule_set, devices)
        ]
    warnings.sort(key=lambda each: (each.line, each.message))
    return replace(rule_set, warnings=tuple(dict.fromkeys(warnings))), devices
