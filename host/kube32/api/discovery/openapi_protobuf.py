"""Encodes a Swagger 2.0 document as protobuf, the only form in which many Go clients read /openapi/v2.

The messages are those of gnostic's OpenAPIv2.proto. Keys that begin with "x-" travel as vendor extensions; other keys
that are not listed here are left out.
"""

import struct
from collections.abc import Callable, Mapping
from typing import Any

import orjson

from kube32.formats import leb128
from kube32.model.objects import Obj

MEDIA_TYPE = "application/com.github.proto-openapi.spec.v2.v1.0+protobuf"
MEDIA_TYPES = (MEDIA_TYPE, "application/com.github.proto-openapi.spec.v2@v1.0+protobuf")

Encode = Callable[[Any], bytes]
"""Returns the content of a message."""
Field = Callable[[int, Any], bytes]
"""Returns the field with a number."""


def encode(document: Obj) -> bytes:
    """Returns a document, or a part of one: parts may be joined, and readers merge their paths and definitions."""
    return _DOCUMENT(document)


def _bytes(number: int, data: bytes) -> bytes:
    return leb128.encode(number << 3 | 2) + leb128.encode(len(data)) + data


def _text(number: int, value: str) -> bytes:
    return _bytes(number, value.encode())


def _int(number: int, value: int) -> bytes:
    """Also for booleans."""
    return leb128.encode(number << 3) + leb128.encode(value)


def _double(number: int, value: float) -> bytes:
    return leb128.encode(number << 3 | 1) + struct.pack("<d", value)


def _any(number: int, value: Any) -> bytes:
    """Any value, as YAML, which JSON is."""
    return _bytes(number, _bytes(2, orjson.dumps(value)))


def _each(field: Field) -> Field:
    return lambda number, values: b"".join(field(number, value) for value in values)


def _message(encode: Encode, *inside: int) -> Field:
    """A message; with `inside`, in as many others that have nothing but this field with that number."""

    def field(number: int, value: Any) -> bytes:
        data = encode(value)
        for outer in reversed(inside):
            data = _bytes(outer, data)
        return _bytes(number, data)

    return field


def _map(value: Field, entry: int = 1) -> Encode:
    """A message that holds a map: a message with name and value for each entry."""

    def encoded(items: Mapping[str, Any]) -> bytes:
        return b"".join(_bytes(entry, _text(1, name) + value(2, item)) for name, item in items.items())

    return encoded


def _struct(fields: dict[str, tuple[int, Field]], extensions: int = 0) -> Encode:
    """A message by the JSON names of its fields. `extensions` is the field of the keys that begin with "x-"."""
    extension = _map(_any, extensions)

    def encoded(value: Mapping[str, Any]) -> bytes:
        made: list[bytes] = []
        for key, item in value.items():
            if key in fields:
                number, field = fields[key]
                made.append(field(number, item))
            elif extensions and key.startswith("x-"):
                made.append(extension({key: item}))
        return b"".join(made)

    return encoded


def _schema(value: Any) -> bytes:
    return _SCHEMA(value)


def _types(value: str | list[str]) -> bytes:
    return _each(_text)(1, [value] if isinstance(value, str) else value)


def _additional(value: Any) -> bytes:
    return _int(2, value) if isinstance(value, bool) else _bytes(1, _schema(value))


_SCHEMA = _struct(
    {
        "$ref": (1, _text),
        "format": (2, _text),
        "title": (3, _text),
        "description": (4, _text),
        "default": (5, _any),
        "multipleOf": (6, _double),
        "maximum": (7, _double),
        "exclusiveMaximum": (8, _int),
        "minimum": (9, _double),
        "exclusiveMinimum": (10, _int),
        "maxLength": (11, _int),
        "minLength": (12, _int),
        "pattern": (13, _text),
        "maxItems": (14, _int),
        "minItems": (15, _int),
        "uniqueItems": (16, _int),
        "maxProperties": (17, _int),
        "minProperties": (18, _int),
        "required": (19, _each(_text)),
        "enum": (20, _each(_any)),
        "additionalProperties": (21, _message(_additional)),
        "type": (22, _message(_types)),
        "items": (23, _message(_schema, 1)),
        "allOf": (24, _each(_message(_schema))),
        "properties": (25, _message(_map(_message(_schema)))),
        "example": (30, _any),
    },
    31,
)


def _parameter_in(place: int, kind: int) -> Field:
    """A header, query or path parameter: the number of its message, and of the field `type`, which `format` follows."""
    fields: dict[str, tuple[int, Field]] = {
        "required": (1, _int),
        "in": (2, _text),
        "description": (3, _text),
        "name": (4, _text),
        "type": (kind, _text),
        "format": (kind + 1, _text),
    }
    return _message(_struct(fields), 1, 2, place)


_BODY: dict[str, tuple[int, Field]] = {
    "description": (1, _text),
    "name": (2, _text),
    "in": (3, _text),
    "required": (4, _int),
    "schema": (5, _message(_schema)),
}
_PARAMETERS = {
    "body": _message(_struct(_BODY), 1, 1),
    "header": _parameter_in(1, 5),
    "query": _parameter_in(3, 6),
    "path": _parameter_in(4, 5),
}


def _parameter(number: int, value: Any) -> bytes:
    return _PARAMETERS[value["in"]](number, value)


_RESPONSE = _struct({"description": (1, _text), "schema": (2, _message(_schema, 1))}, 5)
_OPERATION = _struct(
    {
        "tags": (1, _each(_text)),
        "summary": (2, _text),
        "description": (3, _text),
        "operationId": (5, _text),
        "produces": (6, _each(_text)),
        "consumes": (7, _each(_text)),
        "parameters": (8, _each(_parameter)),
        "responses": (9, _message(_map(_message(_RESPONSE, 1)))),
        "deprecated": (11, _int),
    },
    13,
)
_METHODS = {"get": 2, "put": 3, "post": 4, "delete": 5, "options": 6, "head": 7, "patch": 8}
_PATH = _struct(
    {
        **{method: (number, _message(_OPERATION)) for method, number in _METHODS.items()},
        "parameters": (9, _each(_parameter)),
    },
    10,
)
_DOCUMENT = _struct(
    {
        "swagger": (1, _text),
        "info": (2, _message(_struct({"title": (1, _text), "version": (2, _text)}))),
        "paths": (8, _message(_map(_message(_PATH), 2))),
        "definitions": (9, _message(_map(_message(_schema)))),
        "security": (12, _each(_message(_map(_message(_types))))),
        "securityDefinitions": (
            13,
            _message(_map(_message(_struct({"type": (1, _text), "name": (2, _text), "in": (3, _text)}), 2))),
        ),
    }
)
