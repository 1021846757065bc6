"""The schemas of all built-in kinds, from the contract's folder schemas/, and the decoding of objects.

Decoding works as in Kubernetes: it refuses wrong types, drops nulls, drops and reports unknown fields, and
normalizes quantities and times.
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache
from importlib.resources import files
from typing import Any

import orjson

from kube32.api.schema import scalars
from kube32.contract import Resource, text
from kube32.contract.data import load

_TYPE = re.compile(r"(?:\[(?P<list>.+)\]|\{(?P<map>.+)\}|(?P<name>[A-Za-z0-9-]+))(?P<required>!?)")


@dataclass(frozen=True, slots=True)
class Type:
    """The type of a field.

    `kind` is "list" or "map" (of `item`), "object" (`name` is the object type) or "scalar" (`name` is the
    scalar type).
    """

    kind: str
    name: str = ""
    item: "Type | None" = None

    @property
    def go(self) -> str:
        """The type in Go's syntax, for error messages."""
        if self.kind == "scalar":
            return scalars.GO_TYPES[self.name]
        if self.item is not None:
            return f"{'[]' if self.kind == 'list' else 'map[string]'}{self.item.go}"
        return f"v1.{self.name}"


@dataclass(frozen=True, slots=True)
class Field:
    """One field of an object type.

    A strategic merge patch merges the items of a list by `merge_key` (""; no key). `set` marks lists of unique
    scalars. `idle` says why a field has no effect here or, with `is_partial`, what its limited effect is.
    `idle_unless` has the JSON texts of the values that get no warning.
    """

    name: str
    type: Type
    required: bool = False
    merge_key: str = ""
    map_keys: tuple[str, ...] = ()
    set: bool = False
    retain_keys: bool = False
    atomic: bool = False
    enum: tuple[str, ...] = ()
    doc: str = ""
    idle: str = ""
    idle_unless: tuple[str, ...] = ()
    is_partial: bool = False


@dataclass(frozen=True, slots=True)
class Shape:
    """An object type: its short name, its full name in OpenAPI, and its fields."""

    name: str
    full_name: str
    doc: str
    fields: dict[str, Field]
    atomic: bool = False


class FieldTypeError(ValueError):
    """A value does not fit its field. str() has the wording of Go's decoder."""


class Shapes(dict[str, Shape]):
    """Object types by their short name. Each is made when it is first asked for: a start needs few of them."""

    def __init__(self, rows: dict[str, tuple[str, dict[str, Any]]]) -> None:
        super().__init__()
        self._rows = rows

    def __missing__(self, name: str) -> Shape:
        if name not in self._rows:
            raise KeyError(name)
        found = self[name] = _shape(name, self._rows)
        return found

    def find(self, name: str) -> Shape | None:
        """The type of this name, None if there is none."""
        return self[name] if name in self._rows else None

    def all(self) -> list[Shape]:
        """Every type."""
        return [self[name] for name in self._rows]


@cache
def shapes() -> Shapes:
    """Returns the object types by their short name."""
    rows: dict[str, tuple[str, dict[str, Any]]] = {}
    folder = files("kube32.contract").joinpath("schemas")
    for entry in sorted(folder.iterdir(), key=lambda e: e.name):
        if entry.name.endswith(".yaml"):
            data = load(f"schemas/{entry.name}")
            rows.update((name, (data["package"], row)) for name, row in data["types"].items())
    return Shapes(rows)


def _shape(name: str, rows: dict[str, tuple[str, dict[str, Any]]]) -> Shape:
    package, row = rows[name]
    fields: dict[str, Any] = dict(rows[row["extends"]][1]["fields"]) if "extends" in row else {}
    fields.update(row.get("fields") or {})
    return Shape(
        name,
        f"{package}.{row.get('named', name)}",
        row.get("doc", ""),
        {f: _field(f, fields[f], rows) for f in sorted(fields)},
        bool(row.get("atomic")),
    )


def _field(name: str, row: str | dict[str, Any], known: dict[str, Any]) -> Field:
    data: dict[str, Any] = {"type": row} if isinstance(row, str) else row
    parsed, required = _type(data["type"], known)
    key, idle = data.get("merge", ""), data.get("idle") or data.get("partly", "")
    effect = "a limited effect" if "partly" in data else "no effect"
    condition = f" without {data['idle_without']}" if "idle_without" in data else ""
    return Field(
        name,
        parsed,
        required,
        merge_key=key,
        map_keys=() if data.get("list") == "atomic" else tuple(data.get("keys", [key] if key else [])),
        set=data.get("list") == "set",
        retain_keys=data.get("retain", False),
        atomic=data.get("atomic", False),
        enum=tuple(data.get("enum", ())),
        doc=f"{data.get('doc', '')} This field has {effect}{condition}: {idle}.".lstrip()
        if idle
        else data.get("doc", ""),
        idle=idle,
        idle_unless=tuple(orjson.dumps(value).decode() for value in data.get("idle_unless", ())),
        is_partial="partly" in data,
    )


def _type(text: str, known: dict[str, Any]) -> tuple[Type, bool]:
    match = _TYPE.fullmatch(text)
    if match is None:
        raise ValueError(f"schemas: {text!r} is not a type")
    required = bool(match["required"])
    for kind in ("list", "map"):
        if match[kind]:
            return Type(kind, item=_type(match[kind], known)[0]), required
    name = match["name"]
    if name in scalars.GO_TYPES:
        return Type("scalar", name), required
    if name not in known:
        raise ValueError(f"schemas: unknown type {name!r}")
    return Type("object", name), required


def shape_of(resource: Resource | str) -> Shape:
    """Returns the object type of a kind, or of a kind that is only a request body ("Binding")."""
    return shapes()[resource if isinstance(resource, str) else resource.schema_name]


def field_at(resource: Resource | str, path: Sequence[str]) -> Field | None:
    """Returns the field at a path of field names, or None if the schema has none. List indexes are left out."""
    shape: Shape | None = shape_of(resource)
    found: Field | None = None
    for name in path:
        if shape is None:
            return None
        found = shape.fields.get(name)
        if found is None:
            return None
        inner = found.type
        while inner.item is not None and inner.kind == "list":
            inner = inner.item
        shape = shapes()[inner.name] if inner.kind == "object" else None
    return found


def merge_key(resource: Resource | str, path: Sequence[str]) -> str | None:
    """Returns how a strategic merge patch merges the list at `path`.

    This is the key that identifies the items, "" for a set of scalars, or None if the list is replaced.
    """
    field = field_at(resource, path)
    if field is None or field.type.kind != "list":
        return None
    return field.merge_key or ("" if field.set else None)


def retain_keys(resource: Resource | str, path: Sequence[str]) -> bool:
    """Whether items of the list at `path` support $retainKeys (volumes do)."""
    field = field_at(resource, path)
    return field is not None and field.retain_keys


# A path is a linked list, (parent, name or index). It is only formatted if an error occurs.
_Path = tuple[Any, str | int] | None


def dotted(path: _Path) -> str:
    """Formats a path, for example "spec.containers[0].image"."""
    parts: list[str | int] = []
    while path is not None:
        path, last = path
        parts.append(last)
    text = ""
    for part in reversed(parts):
        text += f"[{part}]" if isinstance(part, int) else f".{part}" if text else part
    return text


def decode(resource: Resource | str, obj: dict[str, Any]) -> list[str]:
    """Decodes an object in place, removes unknown fields and returns their paths. Raises FieldTypeError."""
    unknown: list[str] = []
    _object(obj, shape_of(resource), None, unknown)
    return unknown


def _object(obj: dict[str, Any], shape: Shape, path: _Path, unknown: list[str]) -> None:
    fields = shape.fields
    for key in list(obj):
        field = fields.get(key)
        value = obj[key]
        if field is None:
            unknown.append(dotted((path, key)))
            del obj[key]
        elif value is None:
            del obj[key]
        elif type(value) is not str or field.type.name != "string":
            obj[key] = _value(value, field.type, shape, (path, key), unknown)


def _value(value: Any, kind: Type, shape: Shape, path: _Path, unknown: list[str]) -> Any:
    item = kind.item
    if item is None:
        if kind.kind == "object":
            if type(value) is not dict:
                raise _mismatch(value, kind, shape, path)
            _object(value, shapes()[kind.name], path, unknown)
            return value
        decoder = scalars.DECODERS[kind.name]
        try:
            return decoder(value)
        except scalars.WrongType:
            raise _mismatch(value, kind, shape, path) from None
        except ValueError as e:
            raise FieldTypeError(str(e)) from None
    if kind.kind == "list":
        if type(value) is not list:
            raise _mismatch(value, kind, shape, path)
        for index, element in enumerate(value):
            value[index] = _element(element, item, shape, (path, index), unknown)
        return value
    if type(value) is not dict:
        raise _mismatch(value, kind, shape, path)
    for key, element in value.items():
        value[key] = _element(element, item, shape, path, unknown)
    return value


def _element(value: Any, kind: Type, shape: Shape, path: _Path, unknown: list[str]) -> Any:
    if value is None:
        return _zero(kind)
    return _value(value, kind, shape, path, unknown)


def _zero(kind: Type) -> Any:
    """Returns the value that Go uses for a null in a list or map."""
    if kind.kind == "scalar":
        return scalars.ZEROS.get(kind.name)
    return [] if kind.kind == "list" else {}


def _mismatch(value: Any, kind: Type, shape: Shape, path: _Path) -> FieldTypeError:
    names = re.sub(r"\[[0-9]+\]", "", dotted(path))
    return FieldTypeError(
        text.admission.wrong_type(
            found=scalars.json_kind(value), shape=shape.name, path=names, wanted=kind.go
        )
    )
