"""Parses conditions (docs/reference/rules.md). The functions raise UserError."""

import re
from dataclasses import replace

from kube32.console.errors import UserError
from kube32.formats.spelling import quoted, unknown
from kube32.rules import format as fmt
from kube32.rules import sequences
from kube32.rules._sun import Moment, SunTerm, moment_in
from kube32.rules.model import ALL_DAYS, Condition, Reading, Term
from kube32.rules.words import Words, in_range, is_number

DAY_MINUTES = 1440
_DAYS = ("monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday")
_DAY_NUMBERS = {name[:length]: day for length in (3, None) for day, name in enumerate(_DAYS)}
_DAY_GROUPS = {"weekdays": 0x1F, "weekends": 0x60}
_TIME = re.compile(r"([01]?[0-9]|2[0-3]):([0-5][0-9])")
# The operation, and whether it is negated.
_COMPARISONS = {
    "<": (fmt.OP_LESS, False),
    ">=": (fmt.OP_LESS, True),
    ">": (fmt.OP_MORE, False),
    "<=": (fmt.OP_MORE, True),
    "==": (fmt.OP_EQUAL, False),
    "!=": (fmt.OP_EQUAL, True),
}
_MIRRORED = {fmt.OP_LESS: fmt.OP_MORE, fmt.OP_MORE: fmt.OP_LESS, fmt.OP_EQUAL: fmt.OP_EQUAL}
_TEXT_UNITS = ("uid", "text", "string", "str")
_HEALTHY, _PRESENT = "healthy", "present"
NO_EXCLAMATION = "'!' does not negate; write 'not', as in 'not door.open'"


def parse_condition(words: Words) -> Condition:
    """Reads all the words. `and` binds more tightly than `or`, and `X changes` becomes `X or not X`."""
    alternatives = _alternative(words)
    while words.accept("or"):
        alternatives += _alternative(words)
    if words.next == "for":
        raise UserError("write the duration as a field of its own, such as 'for: 5m'")
    if words.next == ",":
        raise UserError("unexpected ','; join conditions with 'and' or 'or', and write decimals as in 21.5")
    if words.next in ("°", "%"):
        raise UserError("write the number without a unit")
    words.end("and", "or")
    return tuple(map(tuple, alternatives))


def _alternative(words: Words) -> list[list[Term]]:
    terms = [_term(words)]
    while words.accept("and"):
        terms.append(_term(words))
    if not words.accept("changes"):
        return [_with_presence(terms, words)]
    if len(terms) > 1 or words.next == "and":
        raise UserError("'changes' cannot be joined with 'and'; put other conditions in 'if'")
    if terms[0].op == fmt.OP_AT:
        raise UserError("'at' is only a moment; remove 'changes'")
    words.has_changes = True
    return [terms, [replace(terms[0], is_negated=not terms[0].is_negated)]]


def _with_presence(terms: list[Term], words: Words) -> list[Term]:
    """A reader keeps its last tag, so a comparison of that tag also requires it to be present, unless it says so."""
    readings = [term.left for term in terms if term.left]
    for device in dict.fromkeys(each.device for each in readings if each.kind == fmt.READING_TEXT):
        units = words.devices[device].readings or {}
        compares_tag = any(each.device == device and units.get(each.name) == "uid" for each in readings)
        present = Reading(device, _PRESENT)
        if compares_tag and _PRESENT in units and present not in readings:
            terms = [*terms, Term(fmt.OP_TRUE, present)]
    return terms


def _term(words: Words) -> Term:
    is_negated = False
    while words.accept("not"):
        is_negated = not is_negated
    if words.next == "!":
        raise UserError(NO_EXCLAMATION)
    if words.next == "(":
        raise UserError("parentheses are not supported; 'and' binds more tightly than 'or'")
    if words.next == "every":
        raise UserError("'every' must be the whole of 'when'; put other conditions in 'if'")
    if words.accept("at"):
        if is_negated:
            raise UserError("'at' cannot be negated; use 'not between'")
        if (moment := _time(words)).is_of_sun:
            return SunTerm(fmt.OP_AT, days=_optional_days(words), start=moment)
        return Term(fmt.OP_AT, value=moment.minutes << 16, days=_optional_days(words))
    if words.accept("between"):
        term = _period(words)
    elif words.next in ("on", *_DAY_GROUPS):
        term = Term(fmt.OP_BETWEEN, value=DAY_MINUTES, days=_optional_days(words))
    else:
        term = _comparison(words)
    return replace(term, is_negated=term.is_negated != is_negated)


def _time(words: Words) -> Moment:
    word = words.take("a time such as 06:00")
    if moment := moment_in(word, words):
        return moment
    if not (time := _TIME.fullmatch(word)):
        raise UserError(f"{quoted(word)} is not a time from 00:00 to 23:59, sunrise or sunset")
    return Moment(int(time[1]) * 60 + int(time[2]))


def _period(words: Words) -> Term:
    start = _time(words)
    if not words.accept("and"):
        raise UserError("write a period as in 'between 22:00 and 06:00'")
    if (end := _time(words)) == start:
        raise UserError("the period starts and ends at the same time")
    return between(start, end, _optional_days(words))


def between(start: Moment, end: Moment, days: int) -> Term:
    """The period between two different times. `days` are those on which it starts."""
    if start.is_of_sun or end.is_of_sun:
        return SunTerm(fmt.OP_BETWEEN, days=days, start=start, end=end)
    length = (end.minutes - start.minutes) % DAY_MINUTES
    return Term(fmt.OP_BETWEEN, value=start.minutes << 16 | length, days=days)


def _optional_days(words: Words) -> int:
    if not words.accept("on") and words.next not in _DAY_GROUPS:
        return ALL_DAYS
    days = _days(words.take("days such as mon-fri"))
    while words.accept(","):
        days |= _days(words.take("a day"))
    return days


def _days(word: str) -> int:
    if word.lower() in _DAY_GROUPS:
        return _DAY_GROUPS[word.lower()]
    ends = word.lower().split("-", 1)
    for end in ends:
        if end not in _DAY_NUMBERS:
            raise unknown("day", end, [*_DAY_NUMBERS, *_DAY_GROUPS])
    first, last = _DAY_NUMBERS[ends[0]], _DAY_NUMBERS[ends[-1]]
    return sum(1 << (first + step) % 7 for step in range((last - first) % 7 + 1))


def _reading(words: Words) -> tuple[Reading, str | None]:
    """The reading with its unit, which is None if the driver is unknown."""
    word = words.take("a reading such as air.temperature_c")
    if "=" in word:
        raise UserError(f"{quoted(word)}: write '==' to compare")
    if running := sequences.running_reading(word, words):
        return running, "bool"
    name, _, key = word.partition(".")
    if (
        name not in words.devices
        and (minus := re.fullmatch(r"(.+)-([0-9.]+)", word))
        and minus[1] in words.devices
    ):
        raise UserError(f"put spaces around the minus sign: '{minus[1]} - {minus[2]}'")
    if name not in words.devices and name[:1].isdigit():
        raise UserError(f"{quoted(word)} is not a number such as 21.5; write it without a unit")
    if name in ("sunrise", "sunset") and name not in words.devices:
        raise UserError(f"write 'at {name}', or a period such as 'between sunset and sunrise'")
    device = words.device(name, "at", "between", "every", "not", *_DAY_GROUPS)
    readings = device.readings
    if not key and readings is not None and "value" in readings:
        key = "value"
    if not key and readings is not None and [*readings] == ["on"]:  # a flag or a switch
        key = "on"
    if not key:
        example = next(iter(readings or ()), _HEALTHY)
        raise UserError(f"name a reading of {name}, as in {quoted(f'{name}.{example}')}")
    if key == _HEALTHY and key not in (readings or ()):
        return Reading(name, key, fmt.READING_HEALTH), "bool"
    if readings is not None and key not in readings:
        raise unknown("reading", key, [*readings, _HEALTHY], name)
    kind = fmt.READING_PRESS if key == "pressed" else fmt.READING_NUMBER
    return Reading(name, key, kind), None if readings is None else str(readings[key])


def _sum(words: Words) -> tuple[list[tuple[int, Reading, str | None]], int]:
    """The readings with their signs and units, and the constant."""
    readings, constant = [], 0
    sign = words.accept("-", "+") or "+"
    while sign:
        factor = -1 if sign == "-" else 1
        if is_number(words.next):
            constant += factor * words.number()
        else:
            readings.append((factor, *_reading(words)))
        sign = words.accept("-", "+")
    return readings, constant


def _comparison(words: Words) -> Term:
    left, left_constant = _sum(words)
    is_alone = len(left) == 1 and left[0][0] == 1 and not left_constant
    if not (sign := words.accept(*_COMPARISONS)):
        if words.next == "=":
            raise UserError("unknown comparison '='; did you mean '=='?")
        if words.next not in ("", "and", "or", "for", ",", "changes") and not (
            is_alone and left[0][2] == "bool"
        ):
            raise unknown("comparison", words.next, _COMPARISONS)
        if not is_alone or left[0][2] not in ("bool", None):
            raise UserError("expected a comparison, as in 'air.temperature_c > 28'")
        return Term(fmt.OP_TRUE, left[0][1])
    op, is_negated = _COMPARISONS[sign]
    if is_alone and op == fmt.OP_EQUAL and (term := _equality(words, *left[0][1:], is_negated=is_negated)):
        return term
    right, right_constant = _sum(words)
    readings = left + [(-factor, reading, unit) for factor, reading, unit in right]
    for _, reading, unit in readings:
        if unit == "bool" or unit in _TEXT_UNITS:
            name = f"{reading.device}.{reading.name}" if reading.device else f"{reading.name}.running"
            usage = f"'{name}' or 'not {name}'" if unit == "bool" else f'{name} == "TEXT"'
            raise UserError(f"{name} is not a number; write {usage}")
    plus, minus = ([each[1] for each in readings if each[0] == factor] for factor in (1, -1))
    if len(plus) > 1 or len(minus) > 1 or not readings:
        raise UserError("compare one reading with a number, or with another reading plus or minus a number")
    constant = in_range(right_constant - left_constant)
    if not plus:
        return Term(_MIRRORED[op], minus[0], None, -constant, is_negated=is_negated)
    return Term(op, plus[0], minus[0] if minus else None, constant, is_negated=is_negated)


def _equality(words: Words, reading: Reading, unit: str | None, *, is_negated: bool) -> Term | None:
    """A comparison with true, false or a text. None if another operand follows."""
    if unit in ("bool", None) and (word := words.accept("true", "false")):
        return Term(fmt.OP_TRUE, reading, is_negated=is_negated != (word == "false"))
    if len(words.next) < 2 or words.next[0] not in "\"'" or unit == "bool":
        return None
    options = words.devices[reading.device].options(reading.name)
    if unit not in (*_TEXT_UNITS, None) and not options:
        name = f"{reading.device}.{reading.name}"
        raise UserError(
            f"{name} has the unit {quoted(str(unit))}; only one with the unit 'text' equals a text"
        )
    text = words.take("")[1:-1]
    if not text.isprintable() or {*text} & {"\\", '"'}:
        raise UserError("a text cannot have control characters, backslashes or double quotes")
    if options and text not in options:
        raise unknown("option", text, options, f"{reading.device}.{reading.name}")
    text = text.lower() if unit == "uid" else text
    return Term(fmt.OP_EQUAL, replace(reading, kind=fmt.READING_TEXT), value=text, is_negated=is_negated)
