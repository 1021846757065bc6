"""Prints findings as compilers do, so that editors and CI can link to their lines."""

import os
import re
import sys
from collections.abc import Iterable
from dataclasses import asdict, dataclass
from pathlib import Path

from kube32.console.findings import Finding, Note
from kube32.console.output import print_json

_END_OF_PLACE = re.compile(r"(?::([0-9]{1,9}):?|:) ")


@dataclass(frozen=True, slots=True, order=True)
class Row:
    """`line` is 0 if the finding is about the whole file, or the whole project."""

    file: str
    line: int
    severity: str
    message: str

    def __str__(self) -> str:
        place = f"{self.file}:{self.line}" if self.line else self.file
        text = f"{place}: {self.severity}: {self.message}"
        return "".join(each if each.isprintable() else ascii(each)[1:-1] for each in text)


def rows_of(findings: Iterable[Finding], folder: Path) -> list[Row]:
    """In the order of files and lines. A warning that repeats an error is dropped."""
    rows: dict[tuple[str, int, str], Row] = {}
    for row in sorted(_row(finding, folder) for finding in findings):
        rows.setdefault((row.file, row.line, row.message), row)
    return list(rows.values())


def _row(finding: Finding, folder: Path) -> Row:
    severity = "error" if finding.is_error else "note" if isinstance(finding.text, Note) else "warning"
    about_file = finding.text.replace(" is left out: ", ": it is left out: ", 1)
    for text in (finding.text, about_file, f"{finding.place}: {finding.text}"):
        for end in _END_OF_PLACE.finditer(text):
            if file := _file_named(text[: end.start()], folder):
                return Row(str(file), int(end[1] or 0), severity, text[end.end() :])
    return Row(str(folder), 0, severity, finding.text)


def _file_named(text: str, folder: Path) -> Path | None:
    path = Path(text) if Path(text).is_relative_to(folder) else folder / text
    is_place = bool(path.suffix) or text == str(folder)  # a Device may have the name of a subfolder
    return path if text and is_place and os.path.lexists(path) else None


def show(rows: list[Row], board: str, table: Iterable[str], *, as_json: bool) -> None:
    """Prints the rows, the lines of the table, and a summary. `board` is the one whose limits were checked, or ""."""
    if as_json:
        print_json({"board": board, "items": [asdict(row) for row in rows]})
        return
    for row in rows:
        print(row, flush=True)
    for line in table:  # tools parse the lines of standard output
        print(line, file=sys.stderr)
    counts = []
    for severity in ("error", "warning", "note"):
        count = sum(row.severity == severity for row in rows)
        if count or severity != "note":
            counts.append(f"{count} {severity}" if count == 1 else f"{count} {severity}s")
    scope = f" on the board {board}" if board else "; to check a board's pins and limits too, give --board"
    print(", ".join(counts) + scope)
