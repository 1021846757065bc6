"""Rewrites the actions whose meaning depends on other actions, rules or settings (docs/internals/rules.md)."""

import json
import math
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from kube32.rules import format as fmt
from kube32.rules.catalog import Known
from kube32.rules.model import Action, Rule, Term
from kube32.rules.sequences import is_sequence
from kube32.rules.words import WEEK_MS

SAFE_DELAY_MS = 60_000
"""A rule with this long a `for` also fires for a condition that is true at the start, unless it toggles or adds."""
# Each wait can end a tick late, and so can a fade begin.
_FADE_MARGIN_MS = 2000


def lone_offs(rule: Rule, rules: Sequence[Rule]) -> Iterator[str]:
    """The error for each held `off` whose output no rule turns on. Its author may expect "on" at other times."""
    if not rule.flags & fmt.RULE_HOLDS:
        return
    actions = [action for other in rules for action in other.actions]
    turned_on = {action.device for action in actions if action.kind in (fmt.DO_ON, fmt.DO_TOGGLE)}
    for action in rule.actions:
        if action.kind == fmt.DO_OFF and (name := action.device) not in turned_on:
            yield (
                f"no rule turns {name} on, and neither does the end of '{name} off'; to keep it off meanwhile, "
                f"write 'block {name}', or invert the condition and write '{name} on'"
            )


def time_until_off(actions: Sequence[Action], at: int) -> int:
    """The waits between an action of a sequence and the next `off` of its Device, in milliseconds, or 0.

    If that `off` fades, the time includes the fade, which a time limit would otherwise cut short.
    """
    total = 0
    for action in actions[at + 1 :]:
        if action.kind == fmt.DO_OFF and action.device == actions[at].device:
            if total and action.fade_ms is not None:
                return total + action.fade_ms + _FADE_MARGIN_MS
            return total
        total += action.value * (action.kind == fmt.DO_WAIT)
    return 0


def resolved(rule: Rule, devices: Mapping[str, Known]) -> Rule:
    """The rule as the module runs it."""
    if rule.flags & fmt.RULE_HOLDS:
        actions = [_held(action) for action in rule.actions]
    else:
        actions = [_in_sequence(rule.actions, at, devices) for at in range(len(rule.actions))]
    rule = replace(rule, actions=tuple(actions))
    when = tuple(
        tuple(replace(term, is_event=_is_event(terms, rule, devices)) for term in terms)
        for terms in rule.when
    )
    # Without a wait, a second start repeats each action anyway.
    has_wait = any(action.kind == fmt.DO_WAIT for action in actions)
    return replace(rule, when=when, retrigger=rule.retrigger or ("restart" if has_wait else ""))


def _is_event(terms: Sequence[Term], rule: Rule, devices: Mapping[str, Known]) -> bool:
    """Whether an alternative of `when` is a button's release, or the time of day that begins a limited run."""
    holds = rule.flags & fmt.RULE_HOLDS
    if all(term.left and term.left.kind == fmt.READING_PRESS and term.is_negated for term in terms):
        return not holds and rule.for_ms < SAFE_DELAY_MS
    is_limited = any(action.value for action in rule.actions) if holds else is_sequence(rule)
    readings = [each for term in terms for each in (term.left, term.right) if each]
    reads_sensor = not all(each.device and devices[each.device].is_setting for each in readings)
    return is_limited and not reads_sensor and any(term.op == fmt.OP_BETWEEN for term in terms)


def _held(action: Action) -> Action:
    if action.kind != fmt.DO_OFF:
        return action
    return Action(fmt.DO_BLOCK, action.device, "block", qualifier=action.qualifier)


def _members(action: Action) -> set[str]:
    return set(json.loads(str(action.argument))) - {"action"}


def _ends_first_step(actions: Sequence[Action], off: Action) -> bool:
    """Whether the first step sets again all that a driver's own action turns off."""
    unset = _members(off)
    for action in actions:
        if action.kind == fmt.DO_WAIT:
            break
        if action.kind == fmt.DO_SEND and action.device == off.device:
            unset -= _members(action)
    return bool(_members(off)) and not unset


def _in_sequence(actions: Sequence[Action], at: int, devices: Mapping[str, Known]) -> Action:
    action = actions[at]
    if action.kind == fmt.DO_SEND and action.value and _ends_first_step(actions[:at], action):
        return replace(action, value=fmt.SEND_ENDS_FIRST_STEP)
    if action.kind == fmt.DO_OFF:
        ends_own = any(each.device == action.device and each.kind == fmt.DO_ON for each in actions[:at])
        return replace(action, argument=fmt.OFF_ENDS_OWN * ends_own)
    if action.kind not in (fmt.DO_ON, fmt.DO_TOGGLE) or not devices[action.device].has_time_limit:
        return action
    limits = [action.value, time_until_off(actions, at), devices[action.device].setting("max-on-s", 0) * 1000]
    limit_ms = min(filter(None, limits), default=math.inf)
    return replace(action, value=round(limit_ms)) if 1 <= limit_ms <= WEEK_MS else action
