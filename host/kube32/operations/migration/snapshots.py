"""The verb inspect: shows what a snapshot file holds."""

import sys
from pathlib import Path
from typing import Any

from rich.console import Console
from rich.table import Table
from rich.text import Text

from kube32.console.errors import UserError
from kube32.console.terminal import escaped, unescaped
from kube32.contract import LIMITS
from kube32.model.objects import Obj
from kube32.operations.migration.inspect import describe


def read(path: Path) -> Obj:
    """Returns facts about the file. "problem" says what is wrong with it; None if nothing is."""
    try:
        return describe(path, LIMITS)
    except OSError as error:
        raise UserError(str(error.strerror), file=path) from None


def show(facts: Obj) -> None:
    """Prints the facts as tables. A problem comes last, where it is seen."""
    console = Console(file=unescaped(sys.stdout), highlight=False, soft_wrap=True)
    console.print(escaped(f"{facts['file']}: {facts['sizeBytes']} bytes"), markup=False)
    if facts["header"]:
        _print(console, "header", ["field", "value"], [[k, _cell(v)] for k, v in facts["header"].items()])
    _rows(console, facts, "sections", ["name", "type", "offset", "length", "complete"])
    _rows(console, facts, "globals", ["index", "type", "value", "bits"])
    _rows(console, facts, "tables", ["index", "size", "entries"])
    _rows(console, facts, "channels", ["handle", "name"])
    _rows(console, facts, "events", ["topic", "payloadBytes"])
    _rows(console, facts, "files", ["path", "kind", "bytes"])
    _rows(console, facts, "log", ["run", "lines", "bytes"])
    _rows(console, facts, "config", ["name", "kind", "bytes"])
    if facts["trailer"]:
        _print(console, "trailer", ["field", "value"], [[k, _cell(v)] for k, v in facts["trailer"].items()])
    console.print(
        escaped(f"problem: {facts['problem']}") if facts["problem"] else "the snapshot is complete",
        markup=False,
    )


def _rows(console: Console, facts: Obj, part: str, columns: list[str]) -> None:
    rows = facts[part]
    present = [c for c in columns if any(c in row for row in rows)]
    if rows:
        _print(console, part, present, [[_cell(row.get(c)) for c in present] for row in rows])


def _cell(value: Any) -> str:
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, list):
        shown = ", ".join("null" if v is None else str(v) for v in value[:16])
        return f"{shown}, ... ({len(value)})" if len(value) > 16 else shown
    # Text from a file must not control the terminal.
    return "" if value is None else "".join(c if c.isprintable() else f"\\u{ord(c):04x}" for c in str(value))


def _print(console: Console, title: str, columns: list[str], rows: list[list[str]]) -> None:
    table = Table(
        title=title, title_justify="left", title_style="bold", box=None, pad_edge=False, padding=(0, 3, 0, 0)
    )
    for column in columns:
        table.add_column(column.upper(), overflow="fold")
    for row in rows:
        table.add_row(*(Text(escaped(cell)) for cell in row))
    console.print(table)
    console.print()
