"""Reads the body of an apply patch, in YAML or JSON, and makes the checks that Kubernetes makes before it applies."""

from typing import Any

import orjson
import yaml

from kube32.api.admission.fields import duplicates
from kube32.api.apply import typed
from kube32.api.apply.nodes import Node
from kube32.api.call import Call
from kube32.api.schema import bodies
from kube32.api.status import ApiFailure, bad_request, too_large
from kube32.contract import Limits, text
from kube32.formats import text_files, yaml_io
from kube32.model.objects import Obj
from kube32.store import TooLarge

_YAML = "application/yaml"


def read(call: Call, data: bytes, kind: str, api_version: str) -> Obj:
    """Returns the applied object.

    Raises ApiFailure 400 or 422 for another kind or version, or if managedFields is set.
    """
    is_json = data.lstrip()[:1] == b"{" and _is_json(data)
    value = _parse(data, bodies.JSON if is_json else _YAML, call.limits)
    _check_kind(value, kind, api_version)
    bodies.check_metadata(value)
    if value["metadata"].get("managedFields") is not None:
        raise bad_request(text.requests.apply_managed_fields())
    _check_size(call, value)
    _check_twice(call, data, is_json)
    return value


def _is_json(data: bytes) -> bool:
    """Whether the body is valid JSON. Many clients send JSON, and the JSON parser is much faster than the YAML one."""
    try:
        orjson.loads(data)
    except orjson.JSONDecodeError:
        return False
    return True


def _parse(data: bytes, media: str, limits: Limits) -> Obj:
    try:
        value = bodies.parse(data, media, limits)
    except ValueError as error:
        raise bad_request(text.requests.apply_syntax(cause=error)) from None
    if not isinstance(value, dict):
        what = "nil" if value is None else bodies.type_name(value)
        raise bad_request(
            "error decoding YAML: error unmarshaling JSON: while decoding JSON: json: "
            f"cannot unmarshal {what} into Go value of type map[string]interface {{}}"
        )
    return value


def _check_kind(value: Obj, kind: str, api_version: str) -> None:
    if value.get("kind") != kind or value.get("apiVersion") != api_version:
        version = value.get("apiVersion")
        core = "" if isinstance(version, str) and "/" in version else "/"
        raise bad_request(f"invalid object type: {core}{_shown(version)}, Kind={_shown(value.get('kind'))}")


def _shown(value: object) -> str:
    """A string as it is, nothing for null, and any other value as JSON."""
    return "" if value is None else value if isinstance(value, str) else orjson.dumps(value).decode()


def _check_size(call: Call, value: Obj) -> None:
    """Refuses objects that are too large to store before the more expensive checks of every field."""
    size, limit = len(orjson.dumps(value)), call.limits.store_value_bytes
    if size > limit:
        said = str(TooLarge("", size, limit)).removeprefix(": ")
        raise too_large(
            limit,
            text.requests.object_too_large(plural=call.resource.plural, name=call.info.name, cause=said),
        )


def _check_twice(call: Call, data: bytes, is_json: bool) -> None:
    """Reports duplicate keys: an error with fieldValidation=Strict, nothing with Ignore, a warning otherwise."""
    mode = call.request.q("fieldValidation")
    if mode == "Ignore" or (is_json and not duplicates(data)):
        return
    found = _twice(data)
    if not found:
        return
    said = "error converting YAML to JSON: yaml: unmarshal errors:\n" + "\n".join(found)
    if mode == "Strict":
        raise bad_request(f"error strict decoding YAML: {said}")
    call.warnings.append(said)


def _twice(data: bytes) -> list[str]:
    found: list[str] = []
    try:
        _collect(yaml_io.compose(yaml_io.decode(data)), found)
    except text_files.TextError:
        return found
    return found


def _collect(node: Any, found: list[str]) -> None:
    if isinstance(node, yaml.MappingNode):
        seen: set[str] = set()
        for key, value in node.value:
            name = str(key.value)
            if name in seen:
                found.append(f'  line {key.start_mark.line + 1}: key "{name}" already set in map')
            seen.add(name)
            _collect(value, found)
    elif isinstance(node, yaml.SequenceNode):
        for value in node.value:
            _collect(value, found)


def check_typed(call: Call, config: Obj, node: Node) -> None:
    """Raises ApiFailure 400 for unknown fields and for lists with duplicate items."""
    found = typed.faults(config, node)
    if found:
        raise _untyped(call, found)


def _untyped(call: Call, found: list[str]) -> ApiFailure:
    resource, info = call.resource, call.info
    where = f"{info.namespace}/{info.name}; {resource.group}/{resource.version}, Kind={resource.kind}"
    said = found[0] if len(found) == 1 else "\n  ".join(["errors:", *found])
    return bad_request(text.requests.apply_untyped(where=where, errors=said))
