"""Validates one version of a CustomResourceDefinition: schema, defaults, columns, scale and selectable fields."""

from typing import Any

from kube32.api.admission.problems import Problems
from kube32.api.custom import pruning
from kube32.api.custom.embedded import check_embedded
from kube32.api.custom.jsonpath import JsonPath, PathError
from kube32.api.custom.schema import NO_DEFAULT, ROOT_FIELDS, Node, compile_schema, copied, field_at
from kube32.api.custom.structural import check_structural
from kube32.api.custom.validation import Check
from kube32.contract import text
from kube32.model.objects import Obj

_COLUMN_TYPES = ("boolean", "date", "integer", "number", "string")
_COLUMN_FORMATS = ("", "byte", "date", "date-time", "double", "float", "int32", "int64", "password")
_SELECTABLE_TYPES = ("string", "boolean", "integer")
_SELECTABLE = 8


def check_version(version: Obj, path: str, problems: Problems) -> None:
    """Adds a problem for everything that is wrong in a version. Raises TooMuchWork."""
    schema, at = version["schema"]["openAPIV3Schema"], f"{path}.schema.openAPIV3Schema"
    before = len(problems.causes)
    check_structural(schema, at, problems)
    _check_columns(
        version.get("additionalPrinterColumns") or [], f"{path}.additionalPrinterColumns", problems
    )
    scale = (version.get("subresources") or {}).get("scale")
    if scale is not None:
        _check_scale(scale, f"{path}.subresources.scale", problems)
    if len(problems.causes) == before:
        node = compile_schema(schema)
        _check_defaults(node, at, problems, [problems.limits.custom_validation_steps])
        fields = version.get("selectableFields") or []
        _check_selectable(fields, node, f"{path}.selectableFields", problems)


def _check_columns(columns: list[Obj], path: str, problems: Problems) -> None:
    if len(columns) > problems.limits.custom_columns:
        problems.forbidden(
            path, text.custom.columns_many(count=len(columns), limit=problems.limits.custom_columns)
        )
        return
    for index, column in enumerate(columns):
        at = f"{path}[{index}]"
        if column.get("type") and column["type"] not in _COLUMN_TYPES:
            problems.invalid(f"{at}.type", column["type"], text.custom.column_type())
        if (column.get("format") or "") not in _COLUMN_FORMATS:
            problems.invalid(f"{at}.format", column["format"], text.custom.column_format())
        if column.get("jsonPath"):
            _check_path(column["jsonPath"], f"{at}.jsonPath", problems)


def _check_path(value: str, path: str, problems: Problems) -> bool:
    if not value.startswith("."):
        problems.invalid(path, value, text.custom.path_dot())
        return False
    try:
        JsonPath(value)
    except PathError as error:
        problems.invalid(path, value, text.custom.path_unreadable(cause=error))
        return False
    return True


def _check_scale(scale: Obj, path: str, problems: Problems) -> None:
    for field, roots, message in (
        ("specReplicasPath", (".spec.",), text.custom.path_spec()),
        ("statusReplicasPath", (".status.",), text.custom.path_status()),
        ("labelSelectorPath", (".spec.", ".status."), text.custom.path_either()),
    ):
        value = scale.get(field)
        if value and _check_path(value, f"{path}.{field}", problems) and not value.startswith(roots):
            problems.invalid(f"{path}.{field}", value, message)


def _check_selectable(fields: list[Obj], node: Node, path: str, problems: Problems) -> None:
    if len(fields) > _SELECTABLE:
        problems.forbidden(path, text.custom.selectable_many(limit=_SELECTABLE))
        return
    seen: set[str] = set()
    for index, field in enumerate(fields):
        at, value = f"{path}[{index}].jsonPath", field.get("jsonPath") or ""
        if not value:
            continue
        if value in seen:
            problems.duplicate(at, value)
        seen.add(value)
        if value.startswith(".metadata"):
            problems.invalid(at, value, text.custom.metadata_selectable())
            continue
        found = field_at(node, tuple(value.split(".")[1:])) if value.startswith(".") else None
        if found is None or found.type not in _SELECTABLE_TYPES:
            problems.invalid(at, value, text.custom.selectable_type())


def _check_defaults(
    node: Node, path: str, problems: Problems, budget: list[int], own: tuple[str, ...] | None = ()
) -> None:
    """Checks the default values: they must match the schema and have no unknown fields.

    `own` leads from the object, or from the embedded object around, to a field that Kubernetes itself defines: its
    apiVersion, its kind or one in its metadata. It is empty for the object, and None in all its other fields.
    """
    if not node.defaults:
        return
    if node.embedded:
        own = ()
    if node.default is not NO_DEFAULT:
        _check_default(node, f"{path}.default", problems, budget, own)
    for name, inner in node.properties.items():
        below = None if own is None or (not own and name not in ROOT_FIELDS) else (*own, name)
        _check_defaults(inner, f"{path}.properties[{name}]", problems, budget, below)
    for inner_node, word in ((node.items, "items"), (node.additional, "additionalProperties")):
        if inner_node is not None:
            _check_defaults(inner_node, f"{path}.{word}", problems, budget, None)


def _check_default(
    node: Node, path: str, problems: Problems, budget: list[int], own: tuple[str, ...] | None
) -> None:
    value = copied(node.default)
    if own:
        broken = _broken_metadata(own, value)
        if broken:
            problems.invalid(path, node.default, text.custom.default_metadata(cause=broken))
            return
    else:
        gone = pruning.prune_default(node, value)
        if gone:
            problems.invalid(path, node.default, text.custom.default_pruned(fields=", ".join(gone)))
            return
    check = Check(budget)
    check.value(node, value, (None, "default"))
    for fault in check.faults:
        cause = fault.cause()
        where = path + cause.field.removeprefix("<nil>").removeprefix("default")
        problems.add(where, cause.type.removeprefix("FieldValue"), cause.message)


def _broken_metadata(own: tuple[str, ...], value: Any) -> str:
    """Returns what would be wrong with an object that has this value at this path, or ""."""
    for name in reversed(own):
        value = {name: value}
    found = check_embedded({"apiVersion": "validation/v1", "kind": "Validation", **value})
    return ", ".join(f"{field}: {message}" for field, _, message in found)
