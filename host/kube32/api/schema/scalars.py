"""The scalar types of the schemas: how to decode each one, its name in Go and its form in OpenAPI."""

import base64
import binascii
import re
from collections.abc import Callable
from typing import Any

from kube32.contract import text
from kube32.formats import quantity
from kube32.formats.times import rfc3339, rfc3339_micro, unix_ns

_LAYOUT = "2006-01-02T15:04:05Z07:00"
_MICRO_LAYOUT = "2006-01-02T15:04:05.000000Z07:00"
_SHOWN = 64


class WrongType(Exception):
    """The JSON value has a different type than the field."""


def json_kind(value: Any) -> str:
    """Returns the type of a JSON value, as Go's decoder names it."""
    if isinstance(value, bool):
        return "bool"
    if isinstance(value, (int, float)):
        return f"number {value}" if isinstance(value, float) or abs(value) >= 2**31 else "number"
    if isinstance(value, str):
        return "string"
    return "array" if isinstance(value, list) else "object"


def _string(value: Any) -> str:
    if type(value) is not str:
        raise WrongType
    return value


def _bool(value: Any) -> bool:
    if type(value) is not bool:
        raise WrongType
    return value


def _integer(bits: int) -> Callable[[Any], int]:
    limit = 1 << (bits - 1)

    def decode(value: Any) -> int:
        if type(value) is not int or not -limit <= value < limit:
            raise WrongType
        return value

    return decode


def _number(value: Any) -> int | float:
    if type(value) not in (int, float):
        raise WrongType
    return value  # type: ignore[no-any-return]


def _time(value: Any) -> str:
    if type(value) is not str:
        raise WrongType
    return rfc3339(_moment_ns(value, _LAYOUT) // 1_000_000_000)


def _microtime(value: Any) -> str:
    if type(value) is not str:
        raise WrongType
    return rfc3339_micro(_moment_ns(value, _MICRO_LAYOUT))


def _moment_ns(value: str, layout: str) -> int:
    found = unix_ns(value)
    if found is not None:
        return found
    raise ValueError(text.admission.time(value=value[:_SHOWN], layout=layout))


def _quantity(value: Any) -> str:
    if type(value) is str:
        return quantity.canonical(value)
    if type(value) in (int, float):
        return quantity.canonical(repr(value))
    raise WrongType


def _int_or_string(value: Any) -> int | str:
    return value if type(value) is str else _integer(32)(value)


def _bytes(value: Any) -> str:
    if type(value) is not str:
        raise WrongType
    digits = value.replace("\n", "").replace("\r", "")
    try:
        base64.b64decode(digits, validate=True)
    except binascii.Error, ValueError:
        raise ValueError(text.admission.base64(at=_first_illegal(digits))) from None
    return digits


def _first_illegal(text: str) -> int:
    match = re.match(r"[A-Za-z0-9+/]*", text)
    end = match.end() if match else 0
    return min(end, len(text))


def _any(value: Any) -> Any:
    return value


DECODERS: dict[str, Callable[[Any], Any]] = {
    "string": _string,
    "bool": _bool,
    "int32": _integer(32),
    "int64": _integer(64),
    "number": _number,
    "time": _time,
    "microtime": _microtime,
    "quantity": _quantity,
    "int-or-string": _int_or_string,
    "bytes": _bytes,
    "any": _any,
}
GO_TYPES: dict[str, str] = {
    "string": "string",
    "bool": "bool",
    "int32": "int32",
    "int64": "int64",
    "number": "float64",
    "time": "string",
    "microtime": "string",
    "quantity": "resource.Quantity",
    "int-or-string": "intstr.IntOrString",
    "bytes": "[]uint8",
    "any": "map[string]interface {}",
}
ZEROS: dict[str, Any] = {
    "string": "",
    "bool": False,
    "int32": 0,
    "int64": 0,
    "number": 0,
    "quantity": "0",
    "int-or-string": 0,
    "bytes": "",
}
# The scalars in OpenAPI. Types such as time and quantity are components of their own, as in Kubernetes.
OPENAPI: dict[str, dict[str, Any]] = {
    "string": {"type": "string"},
    "bool": {"type": "boolean"},
    "int32": {"type": "integer", "format": "int32"},
    "int64": {"type": "integer", "format": "int64"},
    "number": {"type": "number", "format": "double"},
    "bytes": {"type": "string", "format": "byte"},
    "any": {"type": "object", "x-kubernetes-preserve-unknown-fields": True},
}
OPENAPI_REFS: dict[str, tuple[str, dict[str, Any]]] = {
    "time": (
        "io.k8s.apimachinery.pkg.apis.meta.v1.Time",
        {
            "type": "string",
            "format": "date-time",
            "description": "A timestamp in RFC 3339 format, such as 2026-01-31T12:00:00Z.",
        },
    ),
    "microtime": (
        "io.k8s.apimachinery.pkg.apis.meta.v1.MicroTime",
        {
            "type": "string",
            "format": "date-time",
            "description": "A timestamp in RFC 3339 format, with microsecond precision.",
        },
    ),
    "quantity": (
        "io.k8s.apimachinery.pkg.api.resource.Quantity",
        {
            "oneOf": [{"type": "string"}, {"type": "number"}],
            "description": "A quantity with an optional suffix, such as 500m, 2, 1k, 32Ki or 16Mi.",
        },
    ),
    "int-or-string": (
        "io.k8s.apimachinery.pkg.util.intstr.IntOrString",
        {
            "oneOf": [{"type": "integer"}, {"type": "string"}],
            "format": "int-or-string",
            "description": "An integer or a string, such as a port number, a port name or a percentage.",
        },
    ),
}
