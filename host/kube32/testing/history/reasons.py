"""Lists the last pin changes of a failed test, each with what is known of its cause."""

import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import islice
from typing import NamedTuple

from kube32.operations.board.pin_conditions import FULL_DUTY, duty_text
from kube32.testing.history.pins import Change, Pin, PinHistory
from kube32.testing.history.spool import Spool

_SHOWN = 10
_FADE_STEP_MS = 60_000


class Logged(NamedTuple):
    """A line of the rules' log, at a time of the test."""

    at_ms: int
    text: str


class _Row(NamedTuple):
    """One change, or all steps of a fade."""

    first: Change
    last: Change
    pin: Pin
    is_start: bool
    """Whether a driver that starts has set the pin low."""


def last_changes(history: PinHistory, rules_log: Sequence[Logged], reasons: Mapping[str, str]) -> list[str]:
    """`reasons` is what the driver of each Device reports now."""
    newest = [list(islice(_rows(pin, changes), _SHOWN)) for pin, changes in history.changes.items()]
    rows = sorted((row for of_pin in newest for row in reversed(of_pin)), key=lambda row: row.first.at_ms)
    final = {(row.pin, row.first.at_ms): row for row in rows}
    label, lines = history.timeline.label, []
    for row in rows[-_SHOWN:]:
        device = history.device_of(row.pin)
        is_newest = row.last == history.changes[row.pin][-1]
        log = (
            rules_log if final[row.pin, row.first.at_ms] is row else ()
        )  # a rule has the last word of its instant
        reason = _reason(row.first, device, log, reasons.get(device, "") * is_newest)
        if row.is_start:
            reason = f"during {row.first.step}"
        state = duty_text(row.last.duty)
        if row.first != row.last:
            state = f"fades, and has reached {state} at {label(row.last.at_ms)}"
        lines.append(f"pin: {label(row.first.at_ms)} {history.title(row.pin)} {state}: {reason}")
    return lines


def _rows(pin: Pin, changes: Spool[Change]) -> Iterator[_Row]:
    """The newest first."""
    last = len(changes) - 1
    while last >= 0:
        first = last
        while first > 0 and _continues_fade(changes, first):
            first -= 1
        was_open = first == 0 or changes[first - 1].duty is None
        yield _Row(changes[first], changes[last], pin, was_open and changes[first].duty == 0)
        last = first - 1


def _continues_fade(changes: Spool[Change], index: int) -> bool:
    """Whether a change is a small step from the duty before it, which was itself one."""
    window = [changes[each] for each in range(max(0, index - 2), index + 1)]
    duties = [change.duty for change in window if change.duty is not None]
    if len(duties) < 3 or window[2].at_ms - window[1].at_ms > _FADE_STEP_MS:
        return False
    earlier, later = duties[1] - duties[0], duties[2] - duties[1]
    return earlier * later > 0 and max(abs(earlier), abs(later)) < FULL_DUTY // 4


def _reason(change: Change, device: str, rules_log: Sequence[Logged], reported: str) -> str:
    """A rule of the same instant is best, then the driver's reason, and then the last rule that named the Device."""
    name = re.compile(rf"(?<![\w.-]){re.escape(device)}(?![\w.-])")
    naming = [line for line in rules_log if device and line.at_ms <= change.at_ms and name.search(line.text)]
    last = max(reversed(naming), key=lambda line: line.at_ms, default=None)
    if change.duty is None:
        return f"during {change.step}"
    if last and last.at_ms == change.at_ms:
        return last.text
    if reported:
        return reported
    if last and not name.search(change.step):
        return f"{(change.at_ms - last.at_ms) / 1000:g} s after {last.text}"
    return f"during {change.step}"
