"""Judges what can fail a test during any step: crashes, exceptions and the entries of `never`."""

from collections.abc import Callable, Sequence

from kube32.console.errors import UserError
from kube32.testing.history.breaches import LogGuard, SignalGuard
from kube32.testing.history.record import Record
from kube32.testing.incidents import Incident, Later
from kube32.testing.never import Never


class Crashed(UserError):
    """An incident that no later step can expect has ended the step. The report describes that incident."""

    def __init__(self) -> None:
        super().__init__("a pod has failed", 1)


class Verdicts:
    """With `is_strict`, an exception and a deliberate restart fail the test too.

    `has_own_log` tells whether `never` searches the log of a pod.
    """

    def __init__(
        self, record: Record, never: Sequence[Never], has_own_log: Callable[[str], bool], *, is_strict: bool
    ) -> None:
        self._record = record
        self._is_strict = is_strict
        self._guards = [
            (each, LogGuard(record, each, has_own_log) if each.log else SignalGuard(record, each))
            for each in never
        ]
        self._later = Later()
        self._judged_count = 0

    def look_ahead(self, later: Later) -> None:
        """`later` is what the present step and those after it expect, which may already have occurred."""
        self._later = later
        self._judged_count = 0

    def incidents(self) -> list[Incident]:
        """Returns those that neither an earlier nor a later step expects."""
        return self._record.incidents.unexpected(self._later)

    def is_failure(self, incident: Incident) -> bool:
        """Any other incident is a warning."""
        is_crash = incident.is_exit and not incident.is_deliberate
        return (self._is_strict or is_crash) and not incident.is_within(self._record.incidents.without_parts)

    def check(self) -> None:
        """Raises UserError if the record until now fails the test. Only virtual time ends a step early."""
        self.check_never()
        count = self._record.incidents.count
        if count == self._judged_count or self._later.is_next_any or not self._record.time.is_virtual:
            return
        self._judged_count = count
        if any(map(self.is_failure, self.incidents())):
            raise Crashed

    def check_never(self) -> None:
        """Raises UserError."""
        self._record.update()
        for never, guard in self._guards:
            if breach := guard.breach():
                raise UserError(f"{never.title}: at {breach.when}: {breach.problem}", 1)
