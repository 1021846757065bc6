"""Rewrites the actions whose meaning depends on other actions, rules or settings (docs/internals/rules.md)."""

import math
from collections.abc import Mapping, Sequence
from dataclasses import replace

from kube32.rules import format as fmt
from kube32.rules.catalog import Known
from kube32.rules.model import Action, Rule
from kube32.rules.words import WEEK_MS

# Each wait can end a tick late, and so can a fade begin.
_FADE_MARGIN_MS = 2000


def is_turned_on_by_another(device: str, rule: Rule, rules: Sequence[Rule]) -> bool:
    """Whether a held `off` of this rule means `block`. Otherwise it is undone by `on`."""
    actions = (action for other in rules if other is not rule for action in other.actions)
    return any(each.device == device and each.kind in (fmt.DO_ON, fmt.DO_TOGGLE) for each in actions)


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


def resolved(rule: Rule, rules: Sequence[Rule], devices: Mapping[str, Known]) -> Rule:
    """The rule as the module runs it."""
    if rule.flags & fmt.RULE_HOLDS:
        actions = [
            replace(action, kind=fmt.DO_BLOCK)
            if action.kind == fmt.DO_OFF and is_turned_on_by_another(action.device, rule, rules)
            else action
            for action in rule.actions
        ]
    else:
        actions = [_in_sequence(rule.actions, at, devices) for at in range(len(rule.actions))]
    return replace(rule, actions=tuple(actions))


def _in_sequence(actions: Sequence[Action], at: int, devices: Mapping[str, Known]) -> Action:
    action = actions[at]
    if action.kind == fmt.DO_OFF:
        ends_own = any(each.device == action.device and each.kind == fmt.DO_ON for each in actions[:at])
        return replace(action, argument=fmt.OFF_ENDS_OWN * ends_own)
    if action.kind not in (fmt.DO_ON, fmt.DO_TOGGLE) or not devices[action.device].has_time_limit:
        return action
    limits = [action.value, time_until_off(actions, at), devices[action.device].setting("max-on-s", 0) * 1000]
    limit_ms = min(filter(None, limits), default=math.inf)
    return replace(action, value=round(limit_ms)) if 1 <= limit_ms <= WEEK_MS else action
