"""Which lines of the measured parts have been executed."""

import json
import subprocess
from collections.abc import Iterable, Iterator
from dataclasses import asdict, dataclass
from difflib import SequenceMatcher
from itertools import groupby
from pathlib import Path

from kube32.system.disk import write_atomic
from measure.build import Build
from measure.parts import PARTS
from measure.sites import Site


@dataclass(slots=True)
class File:
    """`lines` are those with code. `outcomes` are the values that its sites had, as 2 * site + value."""

    text: str
    lines: list[int]
    executed: list[int]
    outcomes: list[int]

    def add(self, earlier: "File") -> None:
        """Adds an earlier result. Lines that were edited since then do not count."""
        ours, theirs = self.text.splitlines(), earlier.text.splitlines()
        moved = {
            old + offset + 1: new + offset + 1
            for old, new, size in SequenceMatcher(None, theirs, ours).get_matching_blocks()
            for offset in range(size)
        }
        kept = {moved[line] for line in earlier.executed if line in moved}.intersection(self.lines)
        self.executed = sorted(kept.union(self.executed))
        self.outcomes = sorted({*self.outcomes, *earlier.outcomes})


def from_profiles(build: Build, folder: Path, outcomes: set[int]) -> dict[str, File]:
    """Reads the raw profiles in a folder. Raises CalledProcessError."""
    merged = folder / "merged.profdata"
    merge = ["llvm-profdata", "merge", "--sparse", "--failure-mode=all", "-o", merged]
    subprocess.run([*merge, *folder.glob("*.profraw")], check=True)
    export = ["llvm-cov", "export", "--format=lcov", "--skip-functions", f"--instr-profile={merged}"]
    output = subprocess.run([*export, build.program], check=True, stdout=subprocess.PIPE, text=True).stdout
    files = {}
    for record in output.split("SF:")[1:]:
        source, *rows = record.splitlines()
        if (path := source.rpartition("/firmware/src/")[2]) in build.texts:
            counts = dict(map(int, row[3:].split(",")) for row in rows if row.startswith("DA:"))
            own = {2 * site.number + value for site in build.sites if site.path == path for value in (0, 1)}
            executed = [line for line, count in counts.items() if count]
            files[path] = File(build.texts[path], list(counts), executed, sorted(own & outcomes))
    return files


def load(path: Path) -> dict[str, File]:
    return {name: File(**fields) for name, fields in json.loads(path.read_bytes()).items()}


def save(path: Path, files: dict[str, File]) -> None:
    content = json.dumps({name: asdict(file) for name, file in files.items()})
    write_atomic(path, content.encode(), mode=0o644, durable=False)


def totals(files: dict[str, File]) -> dict[str, tuple[int, int]]:
    """The executed lines and all lines of each part."""
    members = {
        part: [file for path, file in files.items() if path.startswith(prefixes)]
        for part, prefixes in PARTS.items()
    }
    return {
        part: (sum(len(file.executed) for file in own), sum(len(file.lines) for file in own))
        for part, own in members.items()
    }


def _ranges(numbers: Iterable[int]) -> str:
    runs = ([n for _, n in run] for _, run in groupby(enumerate(numbers), lambda pair: pair[1] - pair[0]))
    return " ".join(f"{run[0]}-{run[-1]}" if run[1:] else str(run[0]) for run in runs)


def summary(files: dict[str, File]) -> Iterator[str]:
    """The numbers of the lines that were not executed, with the largest gap first."""
    for path, file in sorted(files.items(), key=lambda item: len(item[1].executed) - len(item[1].lines)):
        if missed := sorted(set(file.lines).difference(file.executed)):
            yield f"{path}: {len(missed)} of {len(file.lines)}: {_ranges(missed)}"


def listing(path: str, file: File, sites: Iterable[Site]) -> Iterator[str]:
    """A file's lines that were not executed (-), and its conditions that were always true (T) or false (F)."""
    marks = dict.fromkeys(set(file.lines).difference(file.executed), "-")
    for site in (one for one in sites if one.path == path):
        was_false, was_true = (2 * site.number + value in file.outcomes for value in (0, 1))
        if was_false != was_true:
            marks.setdefault(site.line, "T" if was_true else "F")
    if marks:
        yield f"== {path}"
    text = file.text.splitlines()
    for line, mark in sorted(marks.items()):
        if text[line - 1].strip() not in ("", "}"):
            yield f"{mark}{line} {text[line - 1].strip()}"
