"""Decodes request bodies in JSON, YAML and protobuf, safely for any input. Errors have Kubernetes' wording."""

import re
from dataclasses import replace
from typing import Any, cast

import orjson

from kube32.api.http import Request
from kube32.api.schema import protobuf
from kube32.api.status import ApiFailure, Cause, bad_request, invalid, unsupported_media
from kube32.contract import RESOURCES, Limits, Resource, text
from kube32.formats import text_files, yaml_io
from kube32.model.objects import Obj

JSON = "application/json"
_SUMMARY_BYTES = 30
_YAML_TYPES = ("application/yaml", "text/yaml", "application/x-yaml", "text/x-yaml")
_KINDS = {r.kind: r for r in RESOURCES if not r.form}
_NAMES = {dict: "object", list: "array", str: "string", bool: "bool", int: "number", float: "number"}
_REFUSED_NUMBER = re.compile(r"(?<=cannot unmarshal number )-?\d+[.e][-+.e\d]+(?= into )")
_STRING_OR_NUMBER = re.compile(rb'"(?:[^"\\]++|\\.)*+"?|(-?\d++(?:\.\d++)?(?:[eE][-+]?\d++)?)')
_STRINGS = (
    "name",
    "namespace",
    "generateName",
    "uid",
    "resourceVersion",
    "creationTimestamp",
    "deletionTimestamp",
)


def media_type(request: Request) -> str:
    """Returns the media type of the body in lower case and without parameters. The default is JSON."""
    value = request.headers.get("Content-Type")
    return value.partition(";")[0].strip().lower() if value else JSON


def parse(data: bytes, media: str, limits: Limits) -> Any:
    """Parses a body. Raises ValueError if it is malformed, ApiFailure 415 if the format is not supported."""
    if media == JSON:
        return parse_json(data)
    if media in _YAML_TYPES:
        return _parse_yaml(data, limits.api_yaml_bytes)
    if media == protobuf.MEDIA_TYPE:
        try:
            return protobuf.decode(data)
        except protobuf.UnknownKind as error:
            raise unsupported_media(str(error)) from None
    raise unsupported_media()


def parse_json(data: bytes) -> Any:
    """Parses JSON. Raises ValueError if it is malformed."""
    try:
        return orjson.loads(data)
    except orjson.JSONDecodeError as error:
        if not data.strip() or error.msg.startswith("unexpected end"):
            raise ValueError(text.admission.json_end()) from None
        raise ValueError(str(error)) from None


def _parse_yaml(data: bytes, limit: int) -> Any:
    """Parses YAML. Aliases are refused, because a small body could use them to expand to a huge one.

    Most clients send JSON under this name too: that is quick at any size.
    """
    if data.startswith(b"{"):
        try:
            return orjson.loads(data)
        except orjson.JSONDecodeError:
            pass
    if len(data) > limit:
        raise ValueError(f"yaml: the body has {len(data)} bytes, but the limit is {limit}; send JSON")
    try:
        return yaml_io.load(yaml_io.decode(data), aliases=False)
    except text_files.TextError as error:
        raise ValueError(f"yaml: {error}") from None


def decode(
    data: bytes, media: str, resource: Resource, limits: Limits, kind: str = "", api_version: str = ""
) -> Obj:
    """Decodes a body as an object of `resource`, or as `kind` for bodies such as Binding and DeleteOptions.

    Missing kind, apiVersion and metadata are filled in, but for the kind of custom objects. Raises ApiFailure
    400 for another kind or malformed data, 415 for an unsupported format, 422 for another kind than a custom one.
    """
    kind, api_version = kind or resource.kind, api_version or resource.api_version
    try:
        value = parse(data, media, limits)
    except ValueError as error:
        raise _unrecognized(kind, str(error), data) from None
    if not isinstance(value, dict):
        what = text.admission.not_an_object(found=type_name(value))
        raise _unrecognized(kind, what, data)
    obj = cast(Obj, value)
    found, version = obj.get("kind"), obj.get("apiVersion")
    for value, field in ((found, "kind"), (version, "apiVersion")):
        if value is not None and not isinstance(value, str):
            what = text.admission.not_a_string(found=type_name(value), field=field)
            raise _unrecognized(kind, what, data)
    is_custom = not resource.builtin and kind == resource.kind
    if not found and is_custom:
        # Clients that leave it out would fail with any other cluster.
        raise bad_request(f"Object 'Kind' is missing in '{_summary(data)}'")
    if found and found != kind and not is_custom:
        raise _other_kind(found, version or api_version, kind)
    if version and version != api_version:
        raise bad_request(text.admission.wrong_version(found=version, wanted=api_version))
    obj["kind"], obj["apiVersion"] = kind, api_version
    check_metadata(obj)
    if found and found != kind:
        cause = Cause("kind", "FieldValueInvalid", f'Invalid value: "{found}": must be {kind}')
        raise invalid(replace(resource, kind=found), obj["metadata"].get("name") or "", [cause])
    return obj


def _other_kind(found: str, version: str, kind: str) -> ApiFailure:
    known = _KINDS.get(found)
    if known is not None and known.api_version == version:
        why = text.admission.no_conversion(found=found, kind=kind)
    else:
        why = text.admission.not_registered(found=found, version=version)
    return bad_request(text.admission.cannot_handle(found=found, version=version, kind=kind, why=why))


def _unrecognized(kind: str, why: str, data: bytes) -> ApiFailure:
    """The 400 for an unreadable body. Like kube-apiserver, it shows the beginning of the body."""
    return bad_request(text.admission.unrecognized(kind=kind, why=why, summary=_summary(data)))


def _summary(data: bytes) -> str:
    if not data:
        return "<empty>"
    more = " ..." if len(data) > _SUMMARY_BYTES else ""
    begin = data[:_SUMMARY_BYTES]
    return (begin.decode("utf-8", "replace") if data[:1] == b"{" else begin.hex()) + more


def with_number_as_sent(message: str, body: bytes) -> str:
    """Replaces the float in a type error by its text in a JSON body, as Kubernetes and the firmware quote it.

    The parser turns exponents and integers beyond 64 bits into floats, and keeps no text.
    """
    if refused := _REFUSED_NUMBER.search(message):
        for token in _STRING_OR_NUMBER.finditer(body):
            is_float = token[1] and not (token[1].lstrip(b"-").isdigit() and abs(float(token[1])) < 2**63)
            if is_float and str(float(token[1])) == refused[0]:
                return message[: refused.start()] + token[1].decode() + message[refused.end() :]
    return message


def type_name(value: object) -> str:
    """Returns the JSON type of a value, as kube-apiserver names it."""
    return _NAMES.get(type(value), "null")


def check_metadata(obj: Obj) -> None:
    """Raises ApiFailure 400 unless the fields of metadata have the types that handlers rely on."""
    metadata = obj.get("metadata")
    if metadata is None:
        obj["metadata"] = {}
        return
    if not isinstance(metadata, dict):
        raise _wrong_type(obj, "metadata", metadata, "v1.ObjectMeta")
    for field in _STRINGS:
        _expect(obj, metadata, field, str, "string")
    for field in ("labels", "annotations"):
        _expect(obj, metadata, field, dict, "map[string]string")
        for key, value in (metadata.get(field) or {}).items():
            if value is None:  # a key without a value, which Kubernetes reads as an empty string
                metadata[field][key] = ""
            elif not isinstance(value, str):
                raise _wrong_type(obj, f"metadata.{field}.{key}", value, "string")
    _expect(obj, metadata, "finalizers", list, "[]string")
    for value in metadata.get("finalizers") or ():
        if not isinstance(value, str):
            raise _wrong_type(obj, "metadata.finalizers", value, "string")
    for field in ("generation", "deletionGracePeriodSeconds"):
        _expect(obj, metadata, field, int, "int64")


def _expect(obj: Obj, metadata: Obj, field: str, kind: type, said: str) -> None:
    value = metadata.get(field)
    if value is not None and (not isinstance(value, kind) or isinstance(value, bool)):
        raise _wrong_type(obj, f"metadata.{field}", value, said)


def _wrong_type(obj: Obj, field: str, value: object, wanted: str) -> ApiFailure:
    kind, version = obj["kind"], obj["apiVersion"].rpartition("/")[2]
    is_too_large = wanted == "int64" and isinstance(value, float) and value >= 2**63
    found = f"number {value}" if is_too_large else type_name(value)
    why = text.admission.wrong_type(found=found, shape="ObjectMeta", path=field, wanted=wanted)
    return bad_request(text.admission.cannot_handle(found=kind, version=version, kind=kind, why=why))
