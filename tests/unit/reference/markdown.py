"""Markdown helpers for the generated reference pages."""

import re
from collections.abc import Iterable, Sequence
from pathlib import Path

ROOT = Path(__file__).parents[3]


def prose(text: str) -> str:
    """One paragraph of plain text, escaped outside its code spans."""
    parts = " ".join(text.replace("\b", "").split()).split("`")
    return "`".join(part if at % 2 else re.sub(r"([*<$~])", r"\\\1", part) for at, part in enumerate(parts))


def table(header: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    lines = [header, ["---"] * len(header), *rows]
    return "\n".join("| " + " | ".join(cell.replace("|", "\\|") for cell in line) + " |" for line in lines)
