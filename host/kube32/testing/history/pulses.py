"""Lets `wait` and `stays` see a pulse that was over before they began.

Both look back to the start of the last step that acted on the project. `advance` and `sleep` end that stretch, because
a test lets time pass without a claim about it. `stays` closes it, so only further `stays` steps look back into it.
"""

from kube32.testing.history.record import Record
from kube32.testing.history.signals import Key, Signal, State, lengths_in


class Pulses:
    """Remembers which changes no step has judged yet."""

    def __init__(self, record: Record) -> None:
        self._record = record
        self._starts: dict[Key, int] = {}
        self._ends: dict[Key, int] | None = None
        self._awaited_ms: dict[Key, int] = {}
        """The time of the last change that a wait has matched, by the owner of the signal."""

    def look_from_now(self) -> None:
        """Forgets all changes so far."""
        self._starts, self._ends = lengths_in(self._record), None
        self._awaited_ms = {}

    def unexpected(self, signal: Signal) -> int | None:
        """Returns the index of an earlier change that has broken the condition of a `stays` step after it held."""
        if self._ends is None:
            self._ends = lengths_in(self._record)
        start, end = self._starts.get(signal.key, 0), self._ends.get(signal.key, 0)
        self._starts[signal.key] = max(start, end)
        awaited_ms = self._awaited_ms.get(signal.owner, -1)
        first = signal.before(start)
        has_held = signal.holds_while_off if first.is_gap else first.holds
        for index, state in zip(range(start, end), signal.since(start), strict=False):
            if state.is_gap:
                has_held = signal.holds_while_off
            elif has_held and not state.holds and state.at_ms > awaited_ms:
                return index
            else:
                has_held = state.holds
        return None

    def follow(self, signal: Signal) -> Awaited:
        """Begins the search of a `wait` step."""
        if self._ends is not None:
            self.look_from_now()
        earliest_ms = max(self._awaited_ms.values(), default=0)
        return Awaited(signal, self._starts.get(signal.key, 0), earliest_ms)

    def accept(self, awaited: Awaited) -> None:
        """Ends a `wait` step that has passed. Later steps do not judge the changes that it has waited for."""
        awaited.is_found()
        if awaited.match and not awaited.held_already:
            index, state = awaited.match
            self._starts[awaited.signal.key] = index + 1
            self._awaited_ms[awaited.signal.owner] = state.at_ms


class Awaited:
    """Searches the changes of a signal from the index `start` and the time `earliest_ms` on.

    `match` is the first change that makes the condition true. `held_already` is whether the condition was true both at
    `start` and when the step began, so that the step waits for no change.
    """

    def __init__(self, signal: Signal, start: int, earliest_ms: int) -> None:
        self.signal = signal
        self.match: tuple[int, State] | None = None
        self._next = start
        self._own = len(signal)
        self._earliest_ms = earliest_ms
        self._previous = signal.before(start)
        self._is_found = False
        self.held_already = self._previous.holds and signal.before(self._own).holds

    def is_found(self) -> bool:
        """Whether the condition has become true.

        The first state of a driver counts only during the step, because a start passes through states that say nothing
        about the result of a restart.
        """
        for state in self.signal.since(self._next):
            if self._is_found:
                break
            if state.holds and not self._previous.holds and state.at_ms >= self._earliest_ms:
                self._is_found = self._next >= self._own or not (self._previous.is_gap or state.is_gap)
                self.match = self.match or (self._next, state)
            self._previous = state
            self._next += 1
        return self._is_found
