"""What a test and its nodes exchange through a folder: the plan of what to count, and each instance's counts.

The test gives every counted place a number, its *slot*. A file of counts has a 64-bit integer for each slot.
"""

import mmap
import os
import tempfile
from array import array
from dataclasses import dataclass, field
from pathlib import Path

import orjson

VARIABLE = "KUBE32_COVERAGE"
"""The environment variable that names the folder."""
PROBE = "__kube32_count"
"""The function that an instrumented build calls with a slot."""
UNCOUNTED = 0
"""The slot for everything that is not the project's code."""
COUNT_BYTES = 8
_PLAN, _BUILD, _COUNTS = "plan.json", "instrumented.wasm", ".counts"


@dataclass(frozen=True, slots=True)
class Plan:
    """What the nodes count."""

    slots: int
    digest: str = ""
    """The digest of the deployed module that the instrumented build replaces, or ""."""
    python: dict[str, dict[str, list[tuple[int, int]]]] = field(default_factory=dict)
    """Pairs of a line and its slot, by workload (as "deployments/NAME") and by the file's name in tracebacks."""

    def write(self, folder: Path, instrumented: bytes) -> None:
        """Saves the plan and the instrumented build, which is empty for Python."""
        (folder / _PLAN).write_bytes(orjson.dumps(self))
        (folder / _BUILD).write_bytes(instrumented)


def read_plan(folder: Path) -> tuple[Plan, bytes]:
    """Returns what `Plan.write` has saved."""
    return Plan(**orjson.loads((folder / _PLAN).read_bytes())), (folder / _BUILD).read_bytes()


def new_counts(folder: Path, slots: int) -> mmap.mmap:
    """Maps a new file of counts. What is written to it survives a kill of the process."""
    descriptor, _ = tempfile.mkstemp(_COUNTS, dir=folder)
    try:
        os.ftruncate(descriptor, slots * COUNT_BYTES)
        return mmap.mmap(descriptor, 0)
    finally:
        os.close(descriptor)


def total_counts(folder: Path, slots: int) -> list[int]:
    """Returns the sum of all instances' counts for each slot."""
    totals = [0] * slots
    for file in folder.glob(f"*{_COUNTS}"):
        for slot, count in enumerate(array("Q", file.read_bytes())):
            totals[slot] += count
    return totals
