"""The counts of a project's lines and functions, as an LCOV tracefile and as a summary."""

import os
from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import groupby
from pathlib import Path

from kube32.console.errors import UserError
from kube32.console.output import aligned

_SHOWN_RANGES = 8


@dataclass(slots=True)
class FileCounts:
    """How often each line ran, and how often each function, given as its line and its symbol, was called."""

    lines: Counter[int] = field(default_factory=Counter)
    functions: Counter[tuple[int, str]] = field(default_factory=Counter)

    @property
    def hit_lines(self) -> int:
        """The number of lines that ran."""
        return sum(map(bool, self.lines.values()))


@dataclass(slots=True)
class Report:
    """The counts of each source file, by its absolute path."""

    files: dict[Path, FileCounts] = field(default_factory=dict)

    def of(self, file: Path) -> FileCounts:
        """Returns a file's counts, and adds the file if it is new."""
        return self.files.setdefault(file, FileCounts())

    def add(self, other: "Report") -> None:
        """Adds the counts of another run."""
        for file, counts in other.files.items():
            self.of(file).lines.update(counts.lines)
            self.of(file).functions.update(counts.functions)

    def write(self, target: Path) -> None:
        """Writes the tracefile, and creates its folder. Raises UserError."""
        records = (line for file, counts in sorted(self.files.items()) for line in _record(file, counts))
        try:
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_bytes(os.fsencode("".join(f"{line}\n" for line in records)))
        except OSError as error:
            raise UserError(f"cannot write the coverage to {target}: {error.strerror}") from None

    def summary(self) -> str:
        """Returns a table with a row for each file, and the total."""
        rows = [["COVERAGE", "LINES", "", "MISSED"]]
        for file, counts in sorted(self.files.items()):
            name = file.relative_to(Path.cwd()) if file.is_relative_to(Path.cwd()) else file
            rows.append([str(name), *_share(counts.hit_lines, len(counts.lines)), _missed(counts.lines)])
        hit = sum(counts.hit_lines for counts in self.files.values())
        total = sum(len(counts.lines) for counts in self.files.values())
        return "\n".join(aligned([*rows, ["total", *_share(hit, total), ""]]))


def clear(target: Path) -> None:
    """Empties the tracefile of an earlier run, and refuses any other file. Raises UserError."""
    with suppress(OSError):  # `write` reports it
        if target.is_file() and target.read_bytes()[:3] not in (b"", b"TN:", b"SF:"):
            raise UserError(
                f"{target} is not an LCOV file; name another file for the coverage, such as lcov.info"
            )
    Report().write(target)


def _record(file: Path, counts: FileCounts) -> Iterator[str]:
    yield "TN:"
    yield f"SF:{file}"
    if functions := sorted(counts.functions.items()):
        yield from (f"FN:{line},{name}" for (line, name), _ in functions)
        yield from (f"FNDA:{count},{name}" for (_, name), count in functions)
        yield f"FNF:{len(functions)}"
        yield f"FNH:{sum(map(bool, counts.functions.values()))}"
    yield from (f"DA:{line},{count}" for line, count in sorted(counts.lines.items()))
    yield f"LF:{len(counts.lines)}"
    yield f"LH:{counts.hit_lines}"
    yield "end_of_record"


def _share(hit: int, total: int) -> tuple[str, str]:
    """The percentage is rounded down, so that 100% means every line."""
    return f"{hit} of {total}", f"{100 * hit // total}%" if total else ""


def _missed(lines: Counter[int]) -> str:
    """Returns the first ranges of lines that did not run, such as "4, 9-12"."""
    groups = (
        list(group) for is_hit, group in groupby(sorted(lines), lambda line: bool(lines[line])) if not is_hit
    )
    ranges = [f"{group[0]}-{group[-1]}" if group[1:] else str(group[0]) for group in groups]
    return ", ".join(ranges[:_SHOWN_RANGES]) + (", ..." if ranges[_SHOWN_RANGES:] else "")
