"""Handles unknown and duplicate fields of a request body, as the query parameter fieldValidation asks."""

import json
from typing import Any

from kube32.api.schema import schemas
from kube32.api.status import Cause, bad_request, invalid
from kube32.contract import Resource, text

_MODES = ("", "Ignore", "Strict", "Warn")


def check_fields(
    resource: Resource | str,
    obj: dict[str, Any],
    mode: str,
    raw: bytes | None = None,
) -> list[str]:
    """Decodes a body in place against its schema, drops unknown fields and returns the warnings.

    `resource` is the kind, or the name of a body that is not stored ("Binding"). `mode` is the query parameter
    fieldValidation; "" means Warn. `raw` is the JSON text, needed to find duplicate fields. Raises ApiFailure
    400 for a wrong type, and in mode Strict for unknown and duplicate fields; 422 for an unknown mode.
    """
    if mode not in _MODES:
        raise unknown_mode(mode)
    name = resource if isinstance(resource, str) else resource.kind
    version = "v1" if isinstance(resource, str) else resource.version
    try:
        unknown = schemas.decode(resource, obj)
    except schemas.FieldTypeError as e:
        raise refused(name, version, str(e)) from None
    if mode == "Ignore":
        return []
    found = [text.admission.unknown_field(path=path) for path in unknown]
    if raw is not None:
        found += [text.admission.duplicate_field(path=path) for path in duplicates(raw)]
    if found and mode == "Strict":
        raise refused(name, version, text.admission.strict(found=", ".join(found)))
    return found


def refused(kind: str, version: str, why: str) -> Exception:
    """The 400 for a body that cannot be decoded as its kind."""
    return bad_request(text.admission.cannot_handle(found=kind, version=version, kind=kind, why=why))


def unknown_mode(mode: str) -> Exception:
    """The 422 for an unknown value of fieldValidation."""
    supported = ", ".join(f'"{m}"' for m in _MODES[1:])
    message = text.admission.unsupported(value=json.dumps(mode), supported=supported)
    return invalid("PatchOptions", "", [Cause("fieldValidation", "FieldValueNotSupported", message)])


def duplicates(raw: bytes) -> list[str]:
    """Returns the paths of duplicate fields in a JSON text that has already been parsed once."""
    found: list[str] = []
    try:
        _collect(json.loads(raw, object_pairs_hook=tuple), "", found)
    except ValueError, RecursionError:
        return []
    return found


def _collect(value: Any, path: str, found: list[str]) -> None:
    """Adds duplicates in the order of the text, as Kubernetes does. An object is a tuple of its members."""
    if isinstance(value, tuple):
        seen: set[str] = set()
        for key, item in value:
            inner = f"{path}.{key}" if path else key
            if key in seen:
                found.append(inner)
            seen.add(key)
            _collect(item, inner, found)
    elif isinstance(value, list):
        for index, item in enumerate(value):
            _collect(item, f"{path}[{index}]", found)


def fill(target: dict[str, Any], **values: Any) -> None:
    """Sets fields that are missing. An empty string counts as missing."""
    for key, value in values.items():
        if target.get(key) in (None, ""):
            target[key] = value
