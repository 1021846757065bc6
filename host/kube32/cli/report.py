"""Prints findings."""

import sys
from collections.abc import Iterable
from pathlib import Path

from kube32.console.findings import Finding, Place, Severity
from kube32.console.messages import CLI
from kube32.console.output import print_json


def show_one(finding: Finding) -> None:
    """On standard error, for a command that has other output."""
    CLI.say(f"{finding.severity}: {finding}")


def in_order(findings: Iterable[Finding], folder: Path) -> list[Finding]:
    """By file and line, each with a path that starts with `folder`. A warning that repeats an error is dropped."""
    placed = []
    for finding in findings:
        file = finding.file or folder
        file = file if file.is_relative_to(folder) else folder / file
        placed.append(Finding(finding.severity, finding.message, file, finding.line))
    placed.sort(key=lambda each: (str(each.file), each.line, each.severity, each.message))
    first: dict[tuple[Place, str], Finding] = {}
    for finding in placed:
        first.setdefault((finding.place, finding.message), finding)
    return list(first.values())


def printable(text: str) -> str:
    """With escapes in place of line breaks and other control characters."""
    return "".join(each if each.isprintable() else ascii(each)[1:-1] for each in text)


def show(findings: list[Finding], board: str, table: Iterable[str], *, as_json: bool) -> None:
    """Prints them as compilers do, so that editors and CI can link to their lines, and then the table and a summary.

    `board` is the one whose limits were checked, or "".
    """
    if as_json:
        items = [
            {"file": str(each.file), "line": each.line, "severity": each.severity, "message": each.message}
            for each in findings
        ]
        print_json({"board": board, "items": items})
        return
    for each in findings:
        print(printable(f"{each.place}: {each.severity}: {each.message}"), flush=True)
    for line in table:  # tools parse the lines of standard output
        print(line, file=sys.stderr)
    counts = []
    for severity in Severity:
        count = sum(each.severity is severity for each in findings)
        if count or severity is not Severity.NOTE:
            counts.append(f"{count} {severity}" if count == 1 else f"{count} {severity}s")
    scope = f" on the board {board}" if board else "; to check a board's pins and limits too, give --board"
    print(", ".join(counts) + scope)
