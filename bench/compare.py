"""Two commits side by side: `python -m bench compare REVISION [NAME ...]`, api and move without names.

REVISION is checked out into a temporary folder. It and this working tree, uncommitted changes included, run the same
benches in turns, nine times, each run a process of its own with its own tree's code. The medians are compared.
"""

import json
import os
import re
import shutil
import statistics
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from rich.console import Console
from rich.table import Table

from bench.harness import OUTPUT, ROOT, machine_load, number, sized
from bench.programs import BenchFailed, output

ROUNDS = sized(9, 1)
BEARABLE = 1.1
"""How many times worse a figure may be before it is marked."""

# How much one run does, in the constants of each bench; {} is as much as `python -m bench NAME`.
AMOUNTS: dict[str, dict[str, float]] = {
    "api": {"STARTS": 1, "ROUNDS": 1, "ROUND_S": 1, "OBJECTS": 300, "WATCHED": 100, "SETTLE_S": 0.5},
    "move": {"MOVES": 20},
    "snapshot": {},
    "virtual-time": {"DAY_S": 3 * 3600},
}
# These benches use only the commands of a tree, so both trees are measured by this tree's method.
_SHARED_FILES = ("virtual_time.py",)
USUAL = ("api", "move")
# Counts such as "1,000 pods" differ from run to run; "64 KiB" and "SHA-256" are part of a figure's name.
_COUNT = re.compile(r"(?<![\w-])\d[\d,]{2,}")
# The longest of some moves says more about the machine than about the code.
_UNSTEADY = ", max"


@dataclass(slots=True)
class Figure:
    """One figure of a bench in both trees, a value for each round."""

    what: str
    unit: str
    more_is_better: bool
    old: list[float] = field(default_factory=list)
    new: list[float] = field(default_factory=list)

    @property
    def ratio(self) -> float:
        """The median of the new tree to that of the old one."""
        return statistics.median(self.new) / statistics.median(self.old)

    @property
    def worse(self) -> bool:
        """Whether the new tree is worse by more than it may be."""
        return self._times_worse(statistics.median(self.old), statistics.median(self.new)) > BEARABLE

    @property
    def rounds_worse(self) -> int:
        """In how many rounds the new tree was worse at all: about half of them when it is no different."""
        return sum(self._times_worse(old, new) > 1 for old, new in zip(self.old, self.new, strict=True))

    def _times_worse(self, old: float, new: float) -> float:
        return old / new if self.more_is_better else new / old


class Comparison:
    """The figures of one bench, round by round."""

    def __init__(self) -> None:
        self.figures: dict[str, Figure] = {}

    def add(self, old: dict[str, Any], new: dict[str, Any]) -> None:
        """Takes the JSON documents of a round; figures that only one of them has are left out."""
        theirs = {_COUNT.sub("N", result["what"]): result for result in old["results"]}
        for result in new["results"]:
            what = _COUNT.sub("N", result["what"])
            if what not in theirs or what.endswith(_UNSTEADY):
                continue
            more_is_better = result["more_is_better"] or result["unit"].endswith("/s")
            figure = self.figures.setdefault(what, Figure(result["what"], result["unit"], more_is_better))
            figure.old.append(theirs[what]["value"])
            figure.new.append(result["value"])


def run(arguments: Sequence[str]) -> Path:
    """Compares, prints the table, returns the JSON's path."""
    revision, *names = arguments or [""]
    if not revision:
        raise BenchFailed(
            "with which commit? make compare REV=..., or python -m bench compare REVISION [NAME ...]"
        )
    unknown = [name for name in names if name not in AMOUNTS]
    if unknown:
        raise BenchFailed(f"{', '.join(unknown)} cannot be compared; {', '.join(AMOUNTS)} can")
    found = {name: Comparison() for name in names or USUAL}
    with tempfile.TemporaryDirectory(prefix="kube32-compare-") as folder, _checked_out(revision) as other:
        loads = []
        for turn in range(ROUNDS):
            begun = time.monotonic()
            for name, comparison in found.items():
                # Who comes first changes, so that neither always meets the machine as the other has left it.
                trees = (other, ROOT) if turn % 2 == 0 else (ROOT, other)
                documents = {tree: _measure(tree, name, Path(folder)) for tree in trees}
                comparison.add(documents[other], documents[ROOT])
            loads.append(os.getloadavg()[0])
            taken = f"{time.monotonic() - begun:.0f} s"
            print(f"round {turn + 1} of {ROUNDS}: {taken}, {machine_load()}", flush=True)
    for name, comparison in found.items():
        Console(width=None if sys.stdout.isatty() else 120).print(_table(name, revision, comparison))
    if statistics.median(loads) > (os.cpu_count() or 1) + 1:
        print(
            "The machine was busy with other work: repeat this on a quiet one before you believe a difference."
        )
    OUTPUT.mkdir(parents=True, exist_ok=True)
    path = OUTPUT / "compare.json"
    path.write_text(json.dumps(_document(revision, found), indent=2) + "\n", encoding="utf-8")
    return path


@contextmanager
def _checked_out(revision: str) -> Iterator[Path]:
    """A tree of the revision, which is gone at the end."""
    git = ("git", "-C", ROOT)
    with tempfile.TemporaryDirectory(prefix="kube32-revision-") as folder:
        tree = Path(folder).resolve() / "tree"
        output([*git, "worktree", "add", "--detach", tree, revision])
        try:
            for file in _SHARED_FILES:
                shutil.copy(Path(__file__).with_name(file), tree / "bench")
            yield tree
        finally:
            output([*git, "worktree", "remove", "--force", tree])


def _measure(tree: Path, name: str, folder: Path) -> dict[str, Any]:
    """One run of a bench with nothing but the tree's own code, in its subprocesses too."""
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join((str(tree), str(tree / "host")))}
    amounts = [f"{constant}={amount}" for constant, amount in AMOUNTS[name].items()]
    program = Path(__file__).with_name("one_run.py")
    output(
        [sys.executable, "-P", program, tree, name, folder, *amounts],
        timeout_s=None,
        folder=tree,
        environment=environment,
    )
    document: dict[str, Any] = json.loads((folder / f"{name}.json").read_text(encoding="utf-8"))
    return document


def _table(name: str, revision: str, comparison: Comparison) -> Table:
    title = f"{name}: {revision} and this tree, medians of {ROUNDS} rounds in turns"
    table = Table(title=title, caption=f"WORSE: by more than {BEARABLE - 1:.0%}", title_justify="left")
    table.add_column("what")
    table.add_column("unit")
    for column in (revision, "this tree", "ratio", "rounds worse"):
        table.add_column(column, justify="right")
    table.add_column("")
    for figure in comparison.figures.values():
        medians = (number(statistics.median(side)) for side in (figure.old, figure.new))
        rounds = f"{figure.rounds_worse} of {len(figure.new)}"
        mark, style = ("WORSE", "red") if figure.worse else ("", None)
        table.add_row(figure.what, figure.unit, *medians, f"{figure.ratio:.2f}", rounds, mark, style=style)
    return table


def _document(revision: str, found: dict[str, Comparison]) -> dict[str, Any]:
    """Every value of every round."""
    return {
        "revision": revision,
        "rounds": ROUNDS,
        "results": [
            {
                "bench": name,
                "what": figure.what,
                "unit": figure.unit,
                "old": figure.old,
                "new": figure.new,
                "ratio": figure.ratio,
                "worse": figure.worse,
            }
            for name, comparison in found.items()
            for figure in comparison.figures.values()
        ],
    }
