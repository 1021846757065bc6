"""Numbers the places that the nodes count, and turns their counts into a report."""

from collections import defaultdict
from collections.abc import Hashable, Sequence
from dataclasses import dataclass
from pathlib import Path

from kube32.testing.coverage.report import Report
from kube32.wasm.coverage.exchange import UNCOUNTED


@dataclass(frozen=True, slots=True)
class Site:
    """A place in a source file that has a counter."""

    file: Path
    line: int
    copy: Hashable = None
    """Identifies the compiled function. A line of a template or of a header can be part of several."""
    entry_of: str = ""
    """The symbol of the function that starts here, or ""."""


class Slots:
    """The sites of one project."""

    def __init__(self) -> None:
        self._sites: dict[int, Site] = {}

    def __len__(self) -> int:
        return UNCOUNTED + 1 + len(self._sites)

    def add(self, site: Site) -> int:
        """Returns the slot of a new site."""
        slot = len(self)
        self._sites[slot] = site
        return slot

    def report(self, counts: Sequence[int]) -> Report:
        """A line counts as often as its most executed part, and the copies of its function add up."""
        report = Report()
        most: defaultdict[tuple[Path, int, Hashable], int] = defaultdict(int)
        for slot, site in self._sites.items():
            key = site.file, site.line, site.copy
            most[key] = max(most[key], counts[slot])
            if site.entry_of:
                report.of(site.file).functions[site.line, site.entry_of] += counts[slot]
        for (file, line, _), count in most.items():
            report.of(file).lines[line] += count
        return report
