"""The logs that a test's steps search and that its failures show: those of the workload and the Python drivers."""

from collections.abc import Collection

from kube32.model.objects import controller_of
from kube32.operations.source_lines import SourceLines
from kube32.testing import logs
from kube32.testing.history.record import Record
from kube32.testing.incidents import Incident
from kube32.testing.monitor import Monitor

_SHOWN_LINES = 20


class OwnLogs:
    """`workload` is the name of the program, or else of the rules' pod. `drivers` and `rules` are names of pods."""

    def __init__(
        self,
        record: Record,
        monitor: Monitor,
        lines: SourceLines,
        workload: str,
        drivers: Collection[str],
        rules: Collection[str],
    ) -> None:
        self._record = record
        self._monitor = monitor
        self._lines = lines
        self._workload = workload
        self._drivers = drivers
        self._rules = rules

    def includes(self, pod: str) -> bool:
        is_program = self._owner_of(pod) == self._workload and pod not in self._record.built_in
        return pod == self._workload or pod in self._drivers or is_program

    def includes_or_is_rules(self, pod: str) -> bool:
        return self.includes(pod) or pod in self._rules

    def tail(self) -> list[str]:
        """Returns the last lines of these logs and of the other rules, for the report of a failure."""
        shown = []
        for pod in sorted(self._record.log.pods, key=lambda pod: (pod in self._drivers, pod)):
            if self.includes(pod):
                shown += [logs.PREFIX + text for text in self._last_lines(pod)]
        for pod in sorted({*self._rules} - {self._workload}):
            shown += [f"log of {pod}: {text}" for text in self._last_lines(pod)]
        return shown

    def describe(self, incident: Incident) -> str:
        """A pod with a generated name goes by its workload's, which is the same in every run."""
        time = self._record.time
        is_generated = incident.pod not in (*self._drivers, *self._record.built_in)
        name = self._owner_of(incident.pod) if is_generated else incident.pod
        message = incident.describe(name, time.label(incident.unix_s) if time.is_virtual else "")
        return self._lines.translate(message, self._monitor.pod(incident.pod))

    def _owner_of(self, pod: str) -> str:
        return str((controller_of(self._monitor.pod(pod)) or {}).get("name", pod))

    def _last_lines(self, pod: str) -> list[str]:
        lines = self._record.log.tail(pod)[-_SHOWN_LINES:]
        return [self._lines.translate(line.text, self._monitor.pod(pod)) for line in lines]
