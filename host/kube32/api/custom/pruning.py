"""Removes unknown fields from custom objects (pruning) and sets missing fields to their defaults."""

from dataclasses import dataclass
from typing import Any

from kube32.api.custom.schema import NO_DEFAULT, ROOT_FIELDS, Node, copied
from kube32.api.custom.validation import Path, dotted
from kube32.api.schema import schemas
from kube32.model.objects import Obj


class TooMuchDefaulted(Exception):
    """The defaults would make the object larger than the allowed size."""


def prune(node: Node, obj: Obj) -> list[str]:
    """Removes unknown fields in place and returns their paths. The object's own metadata is not changed."""
    pruning = _Pruning([])
    pruning.fields(node, obj, None, ROOT_FIELDS)
    return pruning.gone


def prune_default(node: Node, value: Any) -> list[str]:
    """Removes unknown fields from a default value in place and returns the paths of those that make it invalid.

    Unknown fields in the metadata of embedded objects do not: Kubernetes drops them silently.
    """
    pruning = _Pruning([], names_metadata=False)
    pruning.value(node, value, None)
    return pruning.gone


@dataclass(slots=True)
class _Pruning:
    """One pruning. `gone` gets the paths of the removed fields."""

    gone: list[str]
    names_metadata: bool = True

    def value(self, node: Node, value: Any, path: Path | None) -> None:
        if isinstance(value, list) and node.items is not None:
            for index, item in enumerate(value):
                self.value(node.items, item, (path, index))
        elif isinstance(value, dict):
            if node.embedded:
                odd = [dotted((path, name)) for name in _drop_odd_metadata(value)]
                self.gone += odd if self.names_metadata else ()
            self.fields(node, value, path, ROOT_FIELDS if node.embedded else ())

    def fields(self, node: Node, obj: Obj, path: Path | None, known: tuple[str, ...]) -> None:
        """Prunes the fields of an object. Those in `known` need no schema, and are left as they are."""
        for key in [key for key in obj if key not in known]:
            inner = node.properties.get(key) or node.additional
            if inner is not None:
                self.value(inner, obj[key], (path, key))
            elif not (node.preserve or node.open):
                del obj[key]
                self.gone.append(dotted((path, key)))


def _drop_odd_metadata(obj: Obj) -> list[str]:
    """Removes unknown fields from an embedded object's metadata, and returns their paths."""
    metadata = obj.get("metadata")
    if not isinstance(metadata, dict):
        return []
    known = schemas.shape_of("ObjectMeta").fields
    odd = [key for key in metadata if key not in known]
    for key in odd:
        del metadata[key]
    return [f"metadata.{key}" for key in odd]


def fill(node: Node, obj: Obj, bytes_left: int) -> None:
    """Sets missing fields to their defaults and removes nulls that the schema forbids. Raises TooMuchDefaulted."""
    _fill_object(node, obj, [bytes_left], ROOT_FIELDS)


def _fill(node: Node, value: Any, left: list[int]) -> None:
    if isinstance(value, dict):
        _fill_object(node, value, left, ())
        if node.embedded:
            _drop_odd_metadata(value)  # which a default has brought
    elif isinstance(value, list) and node.items is not None:
        for index, item in enumerate(value):
            if item is None and _default_of(node.items) is not NO_DEFAULT:
                value[index] = _taken(node.items, left)
            _fill(node.items, value[index], left)


def _fill_object(node: Node, obj: Obj, left: list[int], own: tuple[str, ...]) -> None:
    """Fills the fields of an object, except for those in `own`."""
    for key in [k for k, v in obj.items() if v is None and k not in own]:
        inner = node.properties.get(key) or node.additional
        if inner is not None and not inner.nullable:
            if inner.default is NO_DEFAULT:
                del obj[key]
            else:
                obj[key] = _taken(inner, left)
    if node.defaults:
        for key, inner in node.properties.items():
            if inner.default is not NO_DEFAULT and key not in obj:
                obj[key] = _taken(inner, left)
    for key, value in obj.items():
        if isinstance(value, (dict, list)) and key not in own:
            inner = node.properties.get(key) or node.additional
            if inner is not None:
                _fill(inner, value, left)


def _default_of(node: Node) -> Any:
    return NO_DEFAULT if node.nullable else node.default


def _taken(node: Node, left: list[int]) -> Any:
    left[0] -= node.default_bytes
    if left[0] < 0:
        raise TooMuchDefaulted
    return copied(node.default)
