"""Helpers for printers: read values from objects of any structure, and print missing ones."""

from collections.abc import Callable
from typing import Any

from kube32.formats import duration
from kube32.formats.times import unix_seconds, was_set
from kube32.model.objects import Obj

Cell = str | int
Printer = Callable[[Obj, float], Cell]
NONE = "<none>"
UNKNOWN = "<unknown>"


def since(stamp: Any, now: float) -> str:
    """Returns the age of an RFC 3339 timestamp, or "<unknown>" if the clock was not set then or is not set now."""
    then = seconds(stamp)
    if then is None or not was_set(now):
        return UNKNOWN
    return duration.human(now - then)


def seconds(stamp: Any) -> float | None:
    """Converts an RFC 3339 timestamp to seconds since 1970.

    Returns None if missing or from a clock that was not set.
    """
    found = unix_seconds(stamp)
    return found if found is not None and was_set(found) else None


def age(obj: Obj, now: float) -> str:
    """AGE, for objects of any kind."""
    return since(mapping(obj, "metadata").get("creationTimestamp"), now)


def mapping(obj: Obj, *keys: str) -> Obj:
    """Returns the object at a path of keys, or {} if missing."""
    value: Any = obj
    for key in keys:
        value = value.get(key)
        if not isinstance(value, dict):
            return {}
    return value  # type: ignore[no-any-return]


def maps(obj: Obj, key: str) -> list[Obj]:
    """Returns the objects in a list, or [] if missing."""
    value = obj.get(key)
    return [item for item in value if isinstance(item, dict)] if isinstance(value, list) else []


def strings(obj: Obj, key: str) -> list[str]:
    """Returns the strings in a list, or [] if missing."""
    value = obj.get(key)
    return [item for item in value if isinstance(item, str)] if isinstance(value, list) else []


def number(value: Any) -> int:
    """Returns the value if it is an integer, otherwise 0."""
    return value if isinstance(value, int) else 0


def string(value: Any, missing: str = "") -> str:
    """Returns the value if it is a non-empty string, otherwise `missing`."""
    return value if isinstance(value, str) and value else missing


def has_condition(status: Obj, kind: str) -> bool:
    """Whether the condition of this type is True."""
    return next(
        (c.get("status") == "True" for c in maps(status, "conditions") if c.get("type") == kind), False
    )


def with_more(shown: list[str], count: int, most: int, missing: str = "") -> str:
    """Formats a list that may be cut: "a,b,c + 2 more...". `shown` are the first `most` of `count` items."""
    written = ",".join(shown)
    return f"{written} + {count - most} more..." if count > most else written or missing
