"""Events have two forms with the same content: v1, in which they are stored, and events.k8s.io/v1."""

from kube32.model.objects import Obj

V1 = "events.k8s.io/v1"
# The same fields under other names: v1, then events.k8s.io/v1.
_NAMES = (
    ("involvedObject", "regarding"),
    ("message", "note"),
    ("reportingComponent", "reportingController"),
    ("source", "deprecatedSource"),
    ("firstTimestamp", "deprecatedFirstTimestamp"),
    ("lastTimestamp", "deprecatedLastTimestamp"),
    ("count", "deprecatedCount"),
)
NEW_NAMES = dict(_NAMES)
_TO_CORE = {new: core for core, new in _NAMES}


def to_new(event: Obj) -> Obj:
    """Returns a stored event as events.k8s.io/v1 shows it."""
    return {**{NEW_NAMES.get(key, key): value for key, value in event.items()}, "apiVersion": V1}


def to_core(event: Obj) -> Obj:
    """Returns an event of either form as it is stored."""
    if event.get("apiVersion") != V1:
        return event
    return {**{_TO_CORE.get(key, key): value for key, value in event.items()}, "apiVersion": "v1"}


def core_path(field: str) -> str:
    """Returns a field path of events.k8s.io/v1 as it is in a stored event."""
    first, dot, rest = field.partition(".")
    return f"{_TO_CORE.get(first, first)}{dot}{rest}"
