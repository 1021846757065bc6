"""Finds valid rules that are unlikely to do what their author means, and names the better form."""

import json
from collections.abc import Iterator, Mapping, Sequence

from kube32.console.findings import Finding, Place
from kube32.model.entities import Description
from kube32.model.objects import Obj
from kube32.rules import format as fmt
from kube32.rules.catalog import Known
from kube32.rules.meaning import time_until_off
from kube32.rules.model import Action, Condition, Rule, RuleSet

# A sequence that is shorter is meant to finish, whatever becomes of its `if`.
_LONG_SEQUENCE_MS = 60_000

_warning, _note = Place().warning, Place().note  # the reader adds the rule's place


def in_rule(rule: Rule, rules: Sequence[Rule], devices: Mapping[str, Known]) -> Iterator[Finding]:
    """The warnings for one of `rules`, as they were written."""
    yield from _in_conditions(rule, rules)
    for at, action in enumerate(rule.actions):
        if not action.device:
            continue
        device, holds = devices[action.device], bool(rule.flags & fmt.RULE_HOLDS)
        yield from _in_held(action, device) if holds else _in_sent(action, device)
        is_block = holds and action.kind != fmt.DO_ON
        if action.fade_ms is not None and not is_block and not device._can_fade:
            yield _note(_no_fade(device))
        if rule.override_ms and device.is_set("restore"):
            yield _warning(
                f"a power cut ends the override, although {device.name} has 'restore'; a flag in 'if' would last"
            )
        is_promised = not action.value and (holds or time_until_off(rule.actions, at))
        if action.kind == fmt.DO_ON and is_promised and not device.has_time_limit:
            yield _warning(
                f"the driver of {device.name} has no time limit, so it stays on if the rules stop; "
                + device.upgrade_advice
            )


def _no_fade(device: Known) -> str:
    is_old_light = device.is_built_in and device.takes("set", "brightness_pct")
    advice = device.upgrade_advice if is_old_light else "only the drivers light and strip can"
    return f"the driver of {device.name} cannot fade, so it switches at once; {advice}"


def _latches(rule: Rule, rule_set: RuleSet, devices: Mapping[str, Known]) -> Iterator[Finding]:
    """The warnings for the outputs that a threshold turns on for good. A flag may be meant to stay on."""
    if rule.flags & fmt.RULE_HOLDS or not (_has(rule.when, fmt.OP_LESS) or _has(rule.when, fmt.OP_MORE)):
        return
    ended = {*rule_set.numbers, *(name for group in rule_set.interlocks for name in group)}
    for other in rule_set.rules:
        holds = other.flags & fmt.RULE_HOLDS
        ended.update(each.device for each in other.actions if holds or each.value or each.kind != fmt.DO_ON)
    for name in [action.device for action in rule.actions if action.kind == fmt.DO_ON]:
        device = name.partition(".")[0]
        if ended.isdisjoint((name, device, f"{device}.all")) and "max-on-s" not in devices[name].config:
            yield _warning(f"no rule turns {name} off again; write 'while' instead of 'when', or add 'until'")


def _has(condition: Condition, op: int) -> bool:
    return any(term.op == op for terms in condition for term in terms)


def _in_conditions(rule: Rule, rules: Sequence[Rule]) -> Iterator[Finding]:
    holds, kinds = rule.flags & fmt.RULE_HOLDS, [action.kind for action in rule.actions]
    if not holds and "for" in rule.source and _has(rule.condition, fmt.OP_BETWEEN):
        yield _warning("'if' is checked only once, when 'for' ends; join the period to 'when' with 'and'")
    waits_ms = sum(action.value for action in rule.actions if action.kind == fmt.DO_WAIT)
    if rule.condition and waits_ms >= _LONG_SEQUENCE_MS:
        later = [each.device for each in rule.actions[kinds.index(fmt.DO_WAIT) :] if each.kind == fmt.DO_ON]
        blocked = {each.device for other in rules for each in other.actions if each.kind == fmt.DO_BLOCK}
        stopped = {each.argument for other in rules for each in other.actions if each.kind == fmt.DO_STOP}
        if rule.name not in stopped and not blocked.issuperset(later):
            yield _note(
                "'if' does not stop a sequence that has begun; to end it early, add a rule with 'stop NAME'"
            )


def _in_members(body: Obj, device: Known) -> Iterator[Finding]:
    kinds = (device.actions or {}).get(body.get("action", ""), {})
    for key, value in body.items():
        limits = Description({"entities": device.entities}).declared(key) if body["action"] == "set" else {}
        refusal = f"the driver of {device.name} will refuse {key}={json.dumps(value)}"
        is_number = type(value) in (int, float)
        if kinds.get(key) == "bool" and not isinstance(value, bool):
            yield _warning(f"{refusal}; write on or off")
        elif kinds.get(key) == "number" and not is_number:
            yield _warning(f"{refusal}; write a number")
        elif is_number and not limits.get("min", value) <= value <= limits.get("max", value):
            yield _warning(f"{refusal}, which is outside its limits")
        elif body["action"] == "set" and key in device.outputs and isinstance(value, bool):
            yield _warning(
                f"'set {key}' counts as a manual command, and is not repeated if it is lost; "
                f"write '{device.name}.{key} {'on' if value else 'off'}'"
            )


def _in_held(action: Action, device: Known) -> Iterator[Finding]:
    name, blocks = device.name, action.kind != fmt.DO_ON
    if blocks and action.fade_ms is not None:
        yield _note(f"this 'off' is a block, which acts at once; write 'block {name}'")
    if blocks and not device.has_control:
        yield _warning(
            f"the driver of {name} cannot refuse commands, so the block turns it off a moment after each; "
            + device.upgrade_advice
        )


def _in_sent(action: Action, device: Known) -> Iterator[Finding]:
    body = json.loads(action.argument) if isinstance(action.argument, str) else {}
    yield from _in_members(body, device)
