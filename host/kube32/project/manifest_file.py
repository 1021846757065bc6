"""Reads the objects of a manifest, and checks the structure of the fields that `deploy` reads or edits.

The API server validates the rest.
"""

from pathlib import Path
from typing import Any

from kube32.console.errors import UserError, about_file
from kube32.formats import yaml_io
from kube32.formats.user_files import file_at
from kube32.model.objects import Obj

# A shape is an example value: a mapping of the checked fields, a list with the shape of its items, or a string.
_METADATA = {"name": "", "namespace": "", "labels": {}, "annotations": {}}
_CONTAINER = {
    "env": [{"name": ""}],
    "resources": {"limits": {}, "requests": {}},
    "securityContext": {"capabilities": {"add": [""]}},
}
_POD = {"metadata": _METADATA, "spec": {"containers": [_CONTAINER], "volumes": [{}]}}
_OBJECT = {"apiVersion": "", "kind": "", "metadata": _METADATA, "spec": {"template": _POD}}
_KINDS = {"Pod": _POD, "Service": {"spec": {"ports": [{}]}}}
_EXPECTED: dict[type, str] = {
    dict: "a mapping of keys to values",
    list: 'a list: start each item with "- "',
    str: "a string: put it in quotes",
}


def read(file: Path) -> list[Obj]:
    """Returns the objects, with a List replaced by its items, or [] if there is no file. Raises UserError."""
    with about_file(file):
        if not file.exists():
            return []
        documents = yaml_io.load_all(file_at(file).read_yaml(yaml_io.FILE_BYTES))
    objects = [obj for document in documents for obj in _items(document)]
    with about_file(file):
        for number, obj in enumerate(objects, 1):
            _check(obj, f"object {number}")
    return objects


def _check(obj: Any, where: str) -> None:
    meta = obj.get("metadata") if isinstance(obj, dict) else None
    named = isinstance(meta, dict) and meta.get("name") not in (None, "")
    if not (named and obj.get("kind") and obj.get("apiVersion")):
        raise UserError(f"{where} needs apiVersion, kind and metadata.name")
    _conform(obj, _OBJECT, where)
    _conform(obj, _KINDS.get(obj["kind"], {}), where)
    if obj["kind"] == "Pod" and not obj.get("spec", {}).get("containers"):
        raise UserError(f"{where} needs spec.containers")


def _items(document: Any) -> list[Any]:
    items = document.get("items") if isinstance(document, dict) and document.get("kind") == "List" else None
    return items if isinstance(items, list) else [document]


def _conform(value: Any, shape: Any, where: str, path: str = "") -> None:
    """Raises UserError unless `value` has the shape. Removes empty keys, which Kubernetes treats as absent."""
    if not isinstance(value, type(shape)):
        raise UserError(f"{where}: {path.lstrip('.')} must be {_EXPECTED[type(shape)]}")
    if isinstance(shape, list):
        for index, item in enumerate(value):
            _conform(item, shape[0], where, f"{path}[{index}]")
    elif isinstance(shape, dict):
        for key, inner in shape.items():
            if value.get(key) is None:
                value.pop(key, None)
            else:
                _conform(value[key], inner, where, f"{path}.{key}")
