"""Turns `when: at ...` with `until: at ...` into the periods between those times, which a start can recognize."""

from collections import defaultdict
from collections.abc import Iterator

from kube32.console.errors import UserError
from kube32.rules import format as fmt
from kube32.rules._sun import Moment, start_of
from kube32.rules.conditions import DAY_MINUTES, between
from kube32.rules.model import Condition, Term

_WEEK = range(7)
# Only to put the times of a day in order.
_USUAL_MINUTE = {fmt.FROM_MIDNIGHT: 0, fmt.FROM_SUNRISE: 6 * 60, fmt.FROM_SUNSET: 18 * 60}


def has_only_times(condition: Condition) -> bool:
    """Whether it is one or more `at`, and nothing else."""
    return bool(condition) and all(term.op == fmt.OP_AT for terms in condition for term in terms)


def periods(when: Condition, until: Condition) -> Condition:
    """The condition that is true from each time of `when` to the next time of `until`. Raises UserError."""
    ends = list(_occurrences(until))
    days: dict[tuple[Moment, Moment], int] = defaultdict(int)
    for day, start in _occurrences(when):
        length, end = min(
            ((_minutes_between(day, start, end_day, end), end) for end_day, end in ends),
            key=lambda each: each[0],
        )
        if not length:
            raise UserError("'when' and 'until' have the same time, so the rule would not start then")
        for later, part in _parts(start, end, length):
            days[part] |= 1 << (day + later) % len(_WEEK)
    return tuple((_term(start, end, bits),) for (start, end), bits in days.items())


def _occurrences(condition: Condition) -> Iterator[tuple[int, Moment]]:
    for (term,) in condition:
        yield from ((day, start_of(term)) for day in _WEEK if term.days >> day & 1)


def _minute_of(moment: Moment) -> int:
    return _USUAL_MINUTE[moment.anchor] + moment.minutes


def _minutes_between(day: int, start: Moment, end_day: int, end: Moment) -> int:
    minutes = (end_day - day) * DAY_MINUTES + _minute_of(end) - _minute_of(start)
    if not minutes and start != end:  # as from sunrise to 06:00
        return 1
    return minutes % (len(_WEEK) * DAY_MINUTES)


def _parts(start: Moment, end: Moment, length: int) -> Iterator[tuple[int, tuple[Moment, Moment]]]:
    """A term lasts at most a day, so a longer period is cut at each midnight. Each part has its day."""
    if length < DAY_MINUTES:
        yield 0, (start, end)
        return
    midnight = Moment()
    last_day = (_minute_of(start) + length) // DAY_MINUTES
    yield 0, (start, midnight)
    yield from ((day, (midnight, midnight)) for day in range(1, last_day))
    if end != midnight:
        yield last_day, (midnight, end)


def _term(start: Moment, end: Moment, days: int) -> Term:
    if start == end:
        return Term(fmt.OP_BETWEEN, value=DAY_MINUTES, days=days)
    return between(start, end, days)
