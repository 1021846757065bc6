"""Table columns of custom kinds: additionalPrinterColumns, or the age if the definition has none."""

import time
from collections.abc import Callable
from typing import Any

import orjson

from kube32.api.custom.jsonpath import JsonPath
from kube32.api.printers import since
from kube32.contract import Column
from kube32.formats.times import unix_ns
from kube32.model.objects import Obj

Cell = str | int | float | bool | None
Printer = Callable[[Obj, float], Cell]
# How many values the JSON paths of one table may visit. Cells beyond that stay empty.
_VISITS = 1_000_000
_NAME = Column(
    "Name",
    "string",
    ".metadata.name",
    "name",
    description="Name must be unique within a namespace. Is required when creating resources.",
)
_AGE = {
    "name": "Age",
    "type": "date",
    "jsonPath": ".metadata.creationTimestamp",
    "description": "CreationTimestamp is a timestamp representing the server time when this object was created.",
}


_DESCRIBED = "Custom resource definition column (in JSONPath format): "


def columns_of(version: Obj) -> tuple[tuple[Column, ...], tuple[Printer, ...]]:
    """Returns the columns of a version, and the functions that compute their cells."""
    rows = version.get("additionalPrinterColumns") or [_AGE]
    columns = [_NAME]
    printers: list[Printer] = [_name]
    allowance = _Allowance()
    for row in rows:
        columns.append(
            Column(
                row["name"],
                row["type"],
                row["jsonPath"],
                row.get("format") or "",
                row.get("priority") or 0,
                row.get("description") or f"{_DESCRIBED}{row['jsonPath']}",
            )
        )
        printers.append(_printer(row["type"], JsonPath(row["jsonPath"]), allowance))
    return tuple(columns), tuple(printers)


class _Allowance:
    """Counts how many values the paths of one table may still visit. All cells of a table have the same `now`."""

    __slots__ = ("_at", "_left")

    def __init__(self) -> None:
        self._at = 0.0
        self._left = [0]

    def at(self, now: float) -> list[int]:
        """Returns the remaining budget of the table that is built at `now`."""
        if now != self._at:
            self._at, self._left = now, [_VISITS]
        return self._left


def _name(obj: Obj, _now: float) -> Cell:
    name = obj.get("metadata", {}).get("name")
    return name if isinstance(name, str) else ""


def _printer(kind: str, path: JsonPath, allowance: _Allowance) -> Printer:
    def cell(obj: Obj, now: float) -> Cell:
        return shown(kind, path.first(obj, allowance.at(now)), now)

    return cell


def shown(kind: str, value: Any, now: float | None = None) -> Cell:
    """Formats a value for a column of this type. Returns None if the value does not fit the type."""
    if value is None:
        return None
    if kind == "string":
        return _text(value)
    if kind == "date":
        return _age(value, time.time() if now is None else now)
    if kind == "boolean":
        return value if isinstance(value, bool) else None
    if isinstance(value, bool) or not isinstance(value, (int, float)):
        return None
    return int(value) if kind == "integer" else float(value)


def _text(value: Any) -> str:
    if isinstance(value, str):
        return value
    if isinstance(value, float) and value.is_integer() and abs(value) < 1e15:
        return str(int(value))
    return orjson.dumps(value, option=orjson.OPT_SORT_KEYS).decode()


def _age(value: Any, now: float) -> Cell:
    if not isinstance(value, str):
        return None
    return since(value, now) if unix_ns(value) is not None else "<invalid>"
