"""Finds the first moment at which a test's record breaks an entry of `never`."""

import heapq
from collections.abc import Callable, Iterator
from typing import NamedTuple

from kube32.testing.history.log import Search
from kube32.testing.history.record import Record
from kube32.testing.history.signals import signal_of
from kube32.testing.never import Never


class Breach(NamedTuple):
    """`when` is the pods' date and time."""

    when: str
    problem: str


class _Change(NamedTuple):
    at_ms: int
    signal: int
    number: int
    holds: bool


class LogGuard:
    """Follows the logs of the pods that `is_searched` accepts."""

    def __init__(self, record: Record, never: Never, is_searched: Callable[[str], bool]) -> None:
        self._time = record.time
        self._search = Search(record.log, never.log, is_searched)

    def breach(self) -> Breach | None:
        line = next(self._search.further_matches(), None)
        return Breach(self._time.label(line.unix_us / 1e6), f"log: {line.text}") if line else None


class SignalGuard:
    """Follows pins and readings.

    Several conditions must hold together for at least a millisecond, because the changes of one instant have no order.
    """

    def __init__(self, record: Record, never: Never) -> None:
        self._time = record.time
        self._for_ms = never.for_ms
        self._signals = [signal_of(record, condition) for condition in never.conditions]
        self._counts = [0] * len(self._signals)
        self._holding = [False] * len(self._signals)
        self._since_ms: int | None = None
        self._is_at_once = len(self._signals) == 1 and not never.for_ms

    def breach(self) -> Breach | None:
        for change in heapq.merge(*map(self._new_changes, range(len(self._signals)))):
            if found := self._breach_before(change.at_ms):
                return found
            self._counts[change.signal] = change.number + 1
            self._holding[change.signal] = change.holds
            if not all(self._holding):
                self._since_ms = None
            elif self._since_ms is None:
                self._since_ms = change.at_ms
        return self._breach_before(self._time.test_ms)

    def _new_changes(self, signal: int) -> Iterator[_Change]:
        start = self._counts[signal]
        for number, state in enumerate(self._signals[signal].since(start), start):
            yield _Change(state.at_ms, signal, number, state.holds)

    def _breach_before(self, at_ms: int) -> Breach | None:
        if self._since_ms is None or not (self._is_at_once or at_ms - self._since_ms > self._for_ms):
            return None
        label = self._time.timeline.label
        states = (
            signal.describe(count - 1) for signal, count in zip(self._signals, self._counts, strict=True)
        )
        problem = " and ".join(states)
        if self._for_ms:
            problem += f" since {label(self._since_ms)}"
        return Breach(label(self._since_ms + self._for_ms), problem)
