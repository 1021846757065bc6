"""Prints a command's results: as a table, or for `-o json`."""

import json
import sys
from collections.abc import Sequence
from typing import Any


def print_json(obj: Any) -> None:
    """Prints an object for `-o json`."""
    json.dump(obj, sys.stdout, indent=2)
    print()


def column_widths(rows: Sequence[Sequence[str]]) -> list[int]:
    """The length of the longest cell in each column."""
    return [max(map(len, column)) for column in zip(*rows, strict=True)]


def aligned(rows: Sequence[Sequence[str]], gap: int = 3, widths: Sequence[int] = ()) -> list[str]:
    """The lines of a table, with `gap` spaces between its columns. By default, each column fits its cells."""
    widths = widths or column_widths(rows)
    return [(" " * gap).join(map(str.ljust, row, widths)).rstrip() for row in rows]


def print_table(rows: Sequence[Sequence[str]]) -> None:
    """Prints rows in columns, as kubectl does."""
    for line in aligned(rows):
        print(line)
