"""Fields that say no more than their absence: `readOnly: false`, `value: ""`, an empty list.

Clients with types of their own, such as operators in Go, leave them out when they send an object back. To Kubernetes
that is no change, so they stay here as they were: else a pod would refuse such an update, and a Deployment would roll
out.
"""

from copy import copy
from functools import cache
from typing import Any

from kube32.api.schema.protobuf import fields_of
from kube32.api.schema.schemas import Type
from kube32.model.objects import Obj

_APART = ("metadata", "status")


def keep_zeros(kind: str, old: Obj, new: Obj) -> None:
    """Puts such fields of `old` that `new` lacks into `new`, in place."""
    _keep(kind, {name: value for name, value in old.items() if name not in _APART}, new)


def _keep(shape: str, old: Obj, new: Obj) -> None:
    known = _fields(shape, shape)
    for name, before in old.items():
        if name not in known:
            continue
        kind, keeps_zero = known[name]
        if name in new:
            _within(kind, before, new[name])
        elif not before and not keeps_zero:
            new[name] = copy(before)


def _within(kind: Type, old: Any, new: Any) -> None:
    if kind.kind == "object" and isinstance(old, dict) and isinstance(new, dict):
        _keep(kind.name, old, new)
    elif kind.kind == "list" and kind.item is not None and isinstance(old, list) and isinstance(new, list):
        for before, after in zip(old, new, strict=False):
            _within(kind.item, before, after)


@cache
def _fields(message: str, shape: str) -> dict[str, tuple[Type, bool]]:
    """The fields of a type by name, and whether each tells zero from absence."""
    found: dict[str, tuple[Type, bool]] = {}
    for field in fields_of(message, shape).values():
        if field.type is None:
            found |= _fields(field.inline, shape)
        else:
            found[field.name] = field.type, field.keeps_zero
    return found
