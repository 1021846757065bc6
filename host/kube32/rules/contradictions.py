"""Finds rules that can never act, and settings that leave an output's state to chance."""

import json
import math
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from kube32.rules import format as fmt
from kube32.rules.catalog import Known
from kube32.rules.model import Action, Rule, Term

_COMPARISONS = (fmt.OP_LESS, fmt.OP_MORE, fmt.OP_EQUAL, fmt.OP_TRUE)


def in_rule(rule: Rule, devices: Mapping[str, Known]) -> Iterator[str]:
    """Yields the errors of one rule, as it was written."""
    trigger = "while" if "while" in rule.source else "when"
    for field, condition in ((trigger, rule.when), ("until", rule.until), ("if", rule.condition)):
        if not all(map(_can_hold, condition)):
            part = "a part of " * (len(condition) > 1)
            yield f"{part}'{field}' can never be true: its comparisons contradict each other; did you mean 'or'?"
            return
    together = [(*when, *also) for when in rule.when for also in rule.condition or ((),)]
    if together and not any(map(_can_hold, together)):
        yield f"'{trigger}' and 'if' are never true together, so the rule can never act"
    elif together and all(_implies(terms, rule.until) for terms in together):
        yield (
            "'until' is true whenever 'when' is, so the rule can never become active; "
            "for two thresholds, let 'when' and 'until' compare in opposite directions"
        )
    for action in rule.actions:
        if action.text.startswith("add "):
            yield from _in_addition(action, devices[action.device])


def in_interlock(members: Sequence[str], devices: Mapping[str, Known]) -> Iterator[str]:
    """Yields the error for members that would all turn on when their drivers start."""
    starting_on = [name for name in members if devices[name].is_set("initial")]
    if len(starting_on) > 1:
        yield (
            f"{' and '.join(starting_on)} have 'initial: true', so chance would decide which is on after a start; "
            "keep the setting for one of them"
        )


def _in_addition(action: Action, device: Known) -> Iterator[str]:
    amount = (
        action.value / 1000 if action.kind == fmt.DO_ADD else json.loads(str(action.argument)).get("value")
    )
    if device.is_setting and isinstance(amount, int | float):
        step = device.setting("step", 1)
        if round(amount * 1000) % max(1, round(step * 1000)):
            yield f"{amount:g} is not a multiple of the step of {device.name}, {step:g}; change one of them"


def _implies(terms: Sequence[Term], condition: Sequence[Sequence[Term]]) -> bool:
    """Whether one alternative of a condition is true whenever all the terms are."""
    return any(
        not any(_can_hold([*terms, replace(term, is_negated=not term.is_negated)]) for term in alternative)
        for alternative in condition
    )


def _can_hold(terms: Sequence[Term]) -> bool:
    """It compares only terms with the same readings. A press is an event, so it may be over when the rule fires."""
    groups: defaultdict[object, list[Term]] = defaultdict(list)
    for term in terms:
        if term.op in _COMPARISONS and term.left and term.left.kind != fmt.READING_PRESS:
            groups[term.left, term.right].append(term)
    return all(map(_has_value, groups.values()))


def _has_value(terms: Sequence[Term]) -> bool:
    """Whether one value of a reading satisfies all its terms. Numbers are whole thousandths."""
    if any(term.op == fmt.OP_TRUE for term in terms):
        return len({term.is_negated for term in terms if term.op == fmt.OP_TRUE}) == 1
    equal = {term.value for term in terms if term.op == fmt.OP_EQUAL and not term.is_negated}
    unequal = {term.value for term in terms if term.op == fmt.OP_EQUAL and term.is_negated}
    least, most = -math.inf, math.inf
    for term in (term for term in terms if term.op != fmt.OP_EQUAL):
        bound, margin = int(term.value), int(not term.is_negated)
        if (term.op == fmt.OP_MORE) != term.is_negated:
            least = max(least, bound + margin)
        else:
            most = min(most, bound - margin)
    if not equal:
        return least <= most
    value, *others = equal
    return not others and value not in unequal and (isinstance(value, str) or least <= value <= most)
