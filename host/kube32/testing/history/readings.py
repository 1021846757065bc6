"""The changes of each Device's readings, from the events that its driver publishes."""

from collections import defaultdict
from collections.abc import Collection
from typing import NamedTuple

from kube32.model.devices import parse_report, problem_of, readings_of
from kube32.model.objects import Obj
from kube32.testing.history.spool import Spool

_TOO_LARGE = "its readings are too many for an event, so a test cannot follow them"
_STOPPED = "its node has stopped"


class Reported(NamedTuple):
    """`at_ms` is the test's time. With a `problem`, `readings` has only the levels of outputs, or is None."""

    at_ms: int
    readings: Obj | None
    problem: str = ""


class ReadingHistory:
    """`changes` has the reports of each Device that differ from the report before them."""

    def __init__(self) -> None:
        self.changes: defaultdict[str, Spool[Reported]] = defaultdict(Spool)
        self._whole_at_ms: dict[str, int] = {}

    def add(self, device: str, at_ms: int, event: bytes) -> None:
        """A Python driver offers a large report whole, and then says at the same instant that it has more."""
        report = parse_report(event)
        levels = report["output"] if isinstance(report.get("output"), dict) else None
        if report.get("more"):
            if self._whole_at_ms.get(device) != at_ms:
                self._add(device, Reported(at_ms, levels, _TOO_LARGE))
        elif report:
            self._whole_at_ms[device] = at_ms
            readings = readings_of(report) if report["ok"] else levels
            self._add(device, Reported(at_ms, readings, "" if report["ok"] else problem_of(report)))

    def end_all(self, at_ms: int, devices: Collection[str] | None = None) -> None:
        """Records that all Devices, or some, are about to stop."""
        for device, changes in self.changes.items():
            if changes and (devices is None or device in devices):
                self._add(device, Reported(at_ms, None, _STOPPED))

    def _add(self, device: str, reported: Reported) -> None:
        changes = self.changes[device]
        if not changes or changes[-1][1:] != reported[1:]:
            changes.append(reported)
