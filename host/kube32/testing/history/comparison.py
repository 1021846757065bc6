"""Finds the first difference between the pin histories of the simulator and the firmware."""

from itertools import zip_longest
from typing import NamedTuple

from kube32.operations.board.pin_conditions import duty_text
from kube32.testing.history.pins import Change, Pin, PinHistory

TOLERANCE_MS = 100
"""The two kinds of node model the time of a transfer on a bus differently."""


class _Difference(NamedTuple):
    at_ms: int
    pin: Pin
    changes: tuple[Change | None, Change | None]


def first_difference(simulator: PinHistory, firmware: PinHistory) -> list[str]:
    """The lines that describe it, or none. It compares the time that both tests have reached."""
    end_ms = min(simulator.end_ms, firmware.end_ms)
    found = []
    for pin in sorted(simulator.changes.keys() | firmware.changes.keys()):
        for pair in zip_longest(simulator.changes.get(pin, ()), firmware.changes.get(pin, ())):
            if difference := _differ(pin, pair, end_ms):
                found.append(difference)
                break
    if not found:
        return []
    first = min(found, key=lambda difference: difference.at_ms)
    label = simulator.timeline.label
    ours, theirs = (
        f"{duty_text(change.duty)} at {label(change.at_ms)}" if change else "no further change"
        for change in first.changes
    )
    return [
        f"{simulator.title(first.pin)} first differs at {label(first.at_ms)}",
        f"simulator: {ours}",
        f"firmware:  {theirs}",
    ]


def _differ(pin: Pin, pair: tuple[Change | None, Change | None], end_ms: int) -> _Difference | None:
    ours, theirs = pair
    at_ms = min(change.at_ms for change in pair if change)
    if at_ms > end_ms:
        return None
    if ours and theirs:
        is_same = ours.duty == theirs.duty and abs(ours.at_ms - theirs.at_ms) <= TOLERANCE_MS
    else:
        is_same = at_ms + TOLERANCE_MS > end_ms  # the other may have been about to follow
    return None if is_same else _Difference(at_ms, pin, pair)
