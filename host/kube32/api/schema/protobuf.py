"""Decodes request bodies in Kubernetes' protobuf format, which Go clients such as kubectl may send.

Responses are always JSON, which all these clients accept. Field numbers come from the contract, types from the
schemas. As in Go, zero values are left out.
"""

import base64
import struct
from collections.abc import Iterator
from functools import cache
from typing import Any, cast

import orjson

from kube32.api.schema import schemas
from kube32.contract import text
from kube32.contract.data import load
from kube32.formats.times import rfc3339, rfc3339_micro
from kube32.model import events

MEDIA_TYPE = "application/vnd.kubernetes.protobuf"
_MAGIC = b"k8s\x00"
_MAX_DEPTH = 32
# A time that is not set in Go, as Unix time: the beginning of year 1.
_GO_ZERO_S = -62_135_596_800
_VARINT, _FIXED64, _BYTES, _FIXED32 = 0, 1, 2, 5
Message = dict[int, list[Any]]


class UnknownKind(ValueError):
    """The contract has no field numbers for this kind."""


class _Field:
    """A field of a message: its JSON name and type.

    If `inline` is set, it is an embedded message whose fields belong to the message around it.
    """

    __slots__ = ("inline", "keeps_zero", "name", "type")

    def __init__(self, name: str, kind: schemas.Type | None, inline: str, keeps_zero: bool) -> None:
        self.name = name
        self.type = kind
        self.inline = inline
        self.keeps_zero = keeps_zero


def decode(data: bytes) -> dict[str, Any]:
    """Decodes the object in a body. Raises ValueError if it is malformed, UnknownKind if the kind is not supported."""
    if not data.startswith(_MAGIC):
        raise ValueError(text.admission.protobuf_magic())
    envelope = _message(data[len(_MAGIC) :])
    meta = _message(_last(envelope, 1, b""))
    api_version, kind = _text(_last(meta, 1, b"")), _text(_last(meta, 2, b""))
    if _last(envelope, 3, b""):
        raise ValueError(text.admission.protobuf_encoding())
    if not kind:
        raise ValueError(text.admission.protobuf_no_kind())
    shape = "NewEvent" if (api_version, kind) == (events.V1, "Event") else kind
    if shape not in _numbers():
        raise UnknownKind(text.admission.protobuf_kind(kind=kind))
    obj = _object(_last(envelope, 2, b""), shape, shape, 0)
    return {"kind": kind, "apiVersion": api_version, **obj}


@cache
def _numbers() -> dict[str, dict[str, str | int]]:
    return cast(dict[str, dict[str, str | int]], load("protobuf.yaml")["types"])


@cache
def fields_of(message: str, shape: str) -> dict[int, _Field]:
    """Returns the fields of a message by number. `shape` is the schema with their types."""
    known = schemas.shapes()[shape].fields
    made: dict[int, _Field] = {}
    for name, number in _numbers().get(message, {}).items():
        written = str(number)
        inline = name[1:] if name.startswith("+") else ""
        kind = None if inline else known[name].type
        made[int(written.rstrip("?"))] = _Field("" if inline else name, kind, inline, written.endswith("?"))
    return made


def _object(data: bytes, message: str, shape: str, depth: int) -> dict[str, Any]:
    if depth > _MAX_DEPTH:
        raise ValueError("protobuf: the message is nested too deeply")
    made: dict[str, Any] = {}
    fields = fields_of(message, shape)
    for number, values in _message(data).items():
        field = fields.get(number)
        if field is None:
            continue
        if field.type is None:
            for embedded in values:
                made.update(_object(_bytes(embedded), field.inline, shape, depth + 1))
            continue
        value = _field(field.type, values, depth + 1)
        if field.keeps_zero or value not in (None, "", 0, [], {}):
            made[field.name] = value
    return made


def _field(kind: schemas.Type, values: list[Any], depth: int) -> Any:
    item = kind.item
    if item is None:
        # The last occurrence counts, but all must be well-formed.
        return [_value(kind, value, depth) for value in values][-1]
    if kind.kind == "list":
        return [_value(item, value, depth) for value in _unpacked(item, values)]
    made: dict[str, Any] = {}
    for value in values:
        entry = _message(_bytes(value))
        made[_text(_last(entry, 1, b""))] = _value(item, _last(entry, 2, b""), depth)
    return made


def _unpacked(item: schemas.Type, values: list[Any]) -> Iterator[Any]:
    """Yields the elements of a list. Numbers may be packed into a single value."""
    for value in values:
        if isinstance(value, bytes) and item.name in ("int32", "int64", "bool"):
            at = 0
            while at < len(value):
                number, at = _varint(value, at)
                yield number
        else:
            yield value


def _value(kind: schemas.Type, value: Any, depth: int) -> Any:
    if kind.item is not None:
        # A list inside a map is wrapped in its own message (ExtraValue).
        return _field(kind, _message(_bytes(value)).get(1, []), depth + 1)
    if kind.kind == "object":
        return _object(_bytes(value), kind.name, kind.name, depth)
    name = kind.name
    if name == "string":
        return _text(value)
    if name in ("int32", "int64"):
        return _signed(value)
    if name == "bool":
        return bool(_signed(value))
    if name == "bytes":
        return base64.b64encode(_bytes(value)).decode()
    if name == "quantity":
        return _text(_last(_message(_bytes(value)), 1, b""))
    if name in ("time", "microtime"):
        return _time(_message(_bytes(value)), name == "microtime")
    if name == "int-or-string":
        parts = _message(_bytes(value))
        return _text(_last(parts, 3, b"")) if _last(parts, 1, 0) else _signed(_last(parts, 2, 0))
    if name == "number":
        return struct.unpack("<d", value)[0] if isinstance(value, bytes) and len(value) == 8 else 0
    raw = _last(_message(_bytes(value)), 1, b"")
    return orjson.loads(raw) if raw else None


def _time(parts: Message, micro: bool) -> str | None:
    seconds = _signed(_last(parts, 1, 0))
    if seconds in (0, _GO_ZERO_S):
        return None
    try:
        if micro:
            return rfc3339_micro(seconds * 1_000_000_000 + _signed(_last(parts, 2, 0)) % 1_000_000_000)
        return rfc3339(seconds)
    except ValueError, OverflowError, OSError:
        raise ValueError(text.admission.protobuf_time()) from None


# --- wire format ---


def _message(data: bytes) -> Message:
    """Splits a message into its fields by number. Numbers become int, everything else stays bytes."""
    found: Message = {}
    at = 0
    while at < len(data):
        tag, at = _varint(data, at)
        wire = tag & 7
        if wire == _VARINT:
            value, at = _varint(data, at)
            found.setdefault(tag >> 3, []).append(value)
            continue
        if wire == _BYTES:
            size, at = _varint(data, at)
        elif wire == _FIXED64:
            size = 8
        elif wire == _FIXED32:
            size = 4
        else:
            raise ValueError(text.admission.protobuf_wire(wire=wire))
        if at + size > len(data):
            raise ValueError(text.admission.protobuf_end())
        found.setdefault(tag >> 3, []).append(data[at : at + size])
        at += size
    return found


def _varint(data: bytes, at: int) -> tuple[int, int]:
    value = 0
    for shift in range(0, 70, 7):
        if at >= len(data):
            raise ValueError(text.admission.protobuf_end())
        byte = data[at]
        at += 1
        value |= (byte & 0x7F) << shift
        if byte < 0x80:
            return value & 0xFFFFFFFFFFFFFFFF, at
    raise ValueError(text.admission.protobuf_long())


def _last(message: Message, number: int, missing: Any) -> Any:
    values = message.get(number)
    return values[-1] if values else missing


def _bytes(value: Any) -> bytes:
    if not isinstance(value, bytes):
        raise ValueError(text.admission.protobuf_number())
    return value


def _text(value: Any) -> str:
    try:
        return _bytes(value).decode("utf-8")
    except UnicodeDecodeError:
        raise ValueError(text.admission.protobuf_utf8()) from None


def _signed(value: Any) -> int:
    if not isinstance(value, int):
        raise ValueError(text.admission.protobuf_bytes())
    return value - (1 << 64) if value >> 63 else value
