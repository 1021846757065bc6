"""A pod's engine is not compared: only some chips compile modules, and they finish at no fixed time."""

from collections.abc import Iterable
from typing import Any

from kube32.contract import NAMES


def common_conditions(conditions: Iterable[Any]) -> list[Any]:
    """All but the one that shows the engine."""
    return [row for row in conditions if not _shows_engine(row)]


def _shows_engine(row: Any) -> bool:
    return isinstance(row, dict) and row.get("type") == NAMES.condition_native_code
