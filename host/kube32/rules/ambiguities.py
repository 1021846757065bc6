"""Finds actions that have several meanings beside a hold or a setting, and names a complete form for each."""

from collections.abc import Iterator, Mapping, Sequence

from kube32.rules import format as fmt
from kube32.rules.actions import UNLESS_HELD, WITHOUT_LIMIT
from kube32.rules.catalog import Known
from kube32.rules.model import Action, Condition, Rule


def in_rule(rule: Rule, rules: Sequence[Rule], devices: Mapping[str, Known]) -> Iterator[str]:
    """Yields the errors of one of `rules`, all of which are resolved."""
    for action in rule.actions:
        if problem := _misplaced_qualifier(rule, action):
            yield problem
        elif action.qualifier:
            continue
        elif is_hold(rule.flags, action.kind) and not action.value:
            yield from _unlimited_hold(action.device, devices[action.device])
        elif is_off(rule.flags, action.kind, action.argument):
            yield from _off_beside_hold(action, rules)
    if "failsafe" in rule.source and not (rule.flags & fmt.RULE_HOLDS or _can_lack_its_off(rule, rules)):
        yield (
            "'failsafe' needs 'until' or 'while', or a rule that reads a sensor and turns off "
            "what this one turns on without a time limit"
        )


def is_hold(flags: int, kind: int) -> bool:
    """Whether an action of a rule with these flags holds its output on."""
    return bool(flags & fmt.RULE_HOLDS) and kind == fmt.DO_ON


def is_off(flags: int, kind: int, argument: object) -> bool:
    """Whether an action can be a rule's "off" that is more than the end of its own "on"."""
    turns_off = kind == fmt.DO_TOGGLE or (kind == fmt.DO_OFF and argument != fmt.OFF_ENDS_OWN)
    return turns_off and not flags & (fmt.RULE_HOLDS | fmt.RULE_MANUAL)


def forms_for(output: str, hold: str, last_form: str) -> str:
    """Returns the advice for an "off" of an output that `hold` can keep on."""
    return (
        "Write what you mean:\n"
        f"  for a cut-off: {{while: CONDITION, then: block {output}}}\n"
        f"  for a person's button: add 'manual: true' to the rule, and 'override: 1h' to {hold}\n"
        f"  to turn off only what no rule holds: {last_form}"
    )


def _misplaced_qualifier(rule: Rule, action: Action) -> str:
    holds = rule.flags & fmt.RULE_HOLDS
    if action.qualifier == WITHOUT_LIMIT and not holds:
        return f"'{WITHOUT_LIMIT}' needs 'until' or 'while', because max-on-s limits every other command"
    if action.qualifier == UNLESS_HELD and holds:
        return f"the 'off' of a rule with 'until' or 'while' is a block, which takes no '{UNLESS_HELD}'"
    if action.qualifier == UNLESS_HELD and rule.flags & fmt.RULE_MANUAL:
        return f"a manual rule takes no '{UNLESS_HELD}'; the 'override' of each hold decides that"
    return ""


def _unlimited_hold(name: str, device: Known) -> Iterator[str]:
    if longest_s := device.setting("max-on-s", 0):
        yield (
            f"the max-on-s of {name} does not limit a hold, which renews its command; write "
            f"'{name} on for {longest_s:g}s' to end each run then, or '{name} on {WITHOUT_LIMIT}'"
        )


def _off_beside_hold(action: Action, rules: Sequence[Rule]) -> Iterator[str]:
    name = action.device
    for number, other in enumerate(rules, 1):
        if any(is_hold(other.flags, each.kind) and each.device == name for each in other.actions):
            hold, written = (
                f"the rule {other.name}" if other.name else f"rule {number}",
                f"{name} {action.text}",
            )
            forms = forms_for(name, hold, f"{written} {UNLESS_HELD}")
            yield f"{hold} can keep {name} on, so '{written}' is ambiguous. {forms}"
            return


def _sensors_in(*conditions: Condition) -> set[str]:
    """Returns the Devices whose fault can make one of the conditions unknown."""
    terms = (term for condition in conditions for terms in condition for term in terms)
    readings = (each for term in terms for each in (term.left, term.right) if each)
    return {each.device for each in readings if each.kind not in (fmt.READING_HEALTH, fmt.READING_RUNNING)}


def _can_lack_its_off(rule: Rule, rules: Sequence[Rule]) -> bool:
    """As lacks_its_off in firmware/modules/rules/failsafes.h."""
    for action in rule.actions:
        if action.kind != fmt.DO_ON or action.value or rule.flags & fmt.RULE_MANUAL:
            continue
        offs = [_sensors_in(other.when, other.condition) for other in rules if _ends(other, action.device)]
        if offs and (all(offs) or any(sensors & _sensors_in(rule.when) for sensors in offs)):
            return True
    return False


def _ends(rule: Rule, output: str) -> bool:
    return any(each.kind in (fmt.DO_OFF, fmt.DO_TOGGLE) and each.device == output for each in rule.actions)
