"""Converts the contract's schemas to OpenAPI schemas, in the form that kube-apiserver publishes and kubectl reads."""

from collections.abc import Iterable
from functools import cache
from typing import Any

from kube32.api.custom import openapi
from kube32.api.custom.resource import CustomResource
from kube32.api.schema import scalars, schemas
from kube32.contract import RESOURCES, Resource
from kube32.model.objects import Obj

_REF = "#/components/schemas/"
_META = "io.k8s.apimachinery.pkg.apis.meta.v1"
# Request bodies and responses that every group uses.
_COMMON = ("DeleteOptions", "Status")
# Keywords that Swagger 2.0 does not have.
_ONLY_V3 = ("oneOf", "anyOf", "not", "nullable")
# The component for the body of every patch.
PATCH = f"{_META}.Patch"


def reference(name: str) -> Obj:
    """Returns a reference to the component with this full name."""
    return {"$ref": f"{_REF}{name}"}


def list_name(resource: Resource) -> str:
    """The name of a kind's list component, for example "io.k8s.api.core.v1.PodList"."""
    return f"{resource.openapi}List"


def kind_reference(kind: str) -> Obj:
    """Returns a reference to a kind's component, or a plain string for kinds without a schema (proxy options)."""
    shape = schemas.shapes().find(kind)
    return {"type": "string"} if shape is None else reference(shape.full_name)


@cache
def _gvk_marks() -> dict[str, list[Obj]]:
    """Maps the full name of each schema to its group, version and kind."""
    marks: dict[str, list[Obj]] = {}
    for resource in RESOURCES:
        mark = {"group": resource.group, "version": resource.version, "kind": resource.kind}
        marks[resource.openapi] = [mark]
        for name in _COMMON:
            common = {"group": resource.group, "version": resource.version, "kind": name}
            entries = marks.setdefault(f"{_META}.{name}", [])
            if common not in entries:
                entries.append(common)
    marks["io.k8s.api.core.v1.Binding"] = [{"group": "", "version": "v1", "kind": "Binding"}]
    return marks


def components(resources: Iterable[Resource]) -> Obj:
    """Returns all components that these kinds and their paths refer to, by full name."""
    made: Obj = {}
    todo: list[str] = list(_COMMON)
    for resource in resources:
        if "list" in resource.verbs:
            made[list_name(resource)] = _list(resource)
        if isinstance(resource, CustomResource):
            made[resource.openapi] = openapi.component(resource)
            todo.append("ObjectMeta")
        else:
            todo.append(resource.schema_name)
        todo += [s.kind for s in resource.subresources.values() if s.kind]
    todo.append("ListMeta")
    made[PATCH] = {"type": "object", "description": "A JSON, merge, strategic merge or apply patch."}
    return dict(sorted(_add_shapes(todo, made).items()))


def shared_first(made: Obj) -> Obj:
    """Orders components so that documents begin alike. The firmware stores a common beginning once."""
    return {name: made[name] for name in _shared_names() if name in made} | made


@cache
def _shared_names() -> tuple[str, ...]:
    """The components of every group, then those of the groups that describe pods."""
    return (*components(()), *_add_shapes(["ObjectMeta"], {}), *sorted(_add_shapes(["PodSpec"], {})))


def _add_shapes(todo: list[str], made: Obj) -> Obj:
    """Adds these shapes, and all that they refer to."""
    while todo:
        shape = schemas.shapes().find(todo.pop())
        if shape is not None and shape.full_name not in made:
            made[shape.full_name] = _shape(shape, todo, made)
    return made


def _list(resource: Resource) -> Obj:
    known = schemas.shapes()
    return {
        "description": f"A list of {resource.kind} objects.",
        "type": "object",
        "required": ["items"],
        "properties": {
            "apiVersion": {"type": "string", "description": "Version of the object's schema."},
            "kind": {"type": "string", "description": resource.list_kind},
            "metadata": _described(reference(known["ListMeta"].full_name), known["ListMeta"].doc),
            "items": {
                "type": "array",
                "description": f"The {resource.kind} objects.",
                "items": {"allOf": [reference(resource.openapi)], "default": {}},
            },
        },
        "x-kubernetes-group-version-kind": [
            {"group": resource.group, "version": resource.version, "kind": resource.list_kind}
        ],
    }


@cache
def _described_by_fields() -> frozenset[str]:
    """Full names of the types whose words a field of the type has too: `kubectl explain` would print them twice."""
    known = schemas.shapes()
    found = {known["ListMeta"].full_name}  # see _list
    for field in (field for shape in known.all() for field in shape.fields.values()):
        kind = field.type
        while kind.kind == "list" and kind.item is not None:
            kind = kind.item
        inner = known[kind.name] if kind.kind == "object" else None
        if inner is not None and inner.doc == field.doc:
            found.add(inner.full_name)
    return frozenset(found)


def _shape(shape: schemas.Shape, todo: list[str], made: Obj) -> Obj:
    properties = {name: _field(field, todo, made) for name, field in shape.fields.items()}
    schema: Obj = {"type": "object", "properties": properties}
    if shape.doc and shape.full_name not in _described_by_fields():
        schema["description"] = shape.doc
    required = [f.name for f in shape.fields.values() if f.required]
    if required:
        schema["required"] = required
    if shape.atomic:
        schema["x-kubernetes-map-type"] = "atomic"
    marks = _gvk_marks().get(shape.full_name)
    if marks:
        schema["x-kubernetes-group-version-kind"] = marks
    return schema


def _field(field: schemas.Field, todo: list[str], made: Obj) -> Obj:
    schema = _described(_type(field.type, todo, made), field.doc)
    if field.enum:
        schema["enum"] = list(field.enum)
    if field.type.kind == "list":
        schema.update(_list_marks(field))
    elif field.retain_keys:
        schema["x-kubernetes-patch-strategy"] = "retainKeys"
    elif field.atomic:
        schema["x-kubernetes-map-type"] = "atomic"
    return schema


def _list_marks(field: schemas.Field) -> Obj:
    marks: Obj = {"x-kubernetes-list-type": "set" if field.set else "map" if field.map_keys else "atomic"}
    if field.map_keys:
        marks["x-kubernetes-list-map-keys"] = list(field.map_keys)
    if field.merge_key:
        marks["x-kubernetes-patch-merge-key"] = field.merge_key
        marks["x-kubernetes-patch-strategy"] = "merge,retainKeys" if field.retain_keys else "merge"
    elif field.set:
        marks["x-kubernetes-patch-strategy"] = "merge"
    return marks


def _described(schema: Obj, doc: str) -> Obj:
    """Adds a description. OpenAPI 3.0 ignores keywords next to a $ref, so the reference is wrapped in allOf."""
    if "$ref" in schema and doc:
        schema = {"allOf": [schema]}
    return {"description": doc, **schema} if doc else schema


def _type(kind: schemas.Type, todo: list[str], made: Obj) -> Obj:
    if kind.kind == "object":
        todo.append(kind.name)
        return reference(schemas.shapes()[kind.name].full_name)
    if kind.item is not None and kind.kind != "list" and kind.item.name == "any":
        return dict(scalars.OPENAPI["any"])  # as additionalProperties, kubectl would accept only objects
    if kind.item is not None:
        item = _type(kind.item, todo, made)
        if "$ref" in item:
            item = {"allOf": [item], "default": {}} if kind.item.kind == "object" else {"allOf": [item]}
        if kind.kind == "list":
            return {"type": "array", "items": item}
        return {"type": "object", "additionalProperties": item}
    if kind.name in scalars.OPENAPI:
        return dict(scalars.OPENAPI[kind.name])
    name, schema = scalars.OPENAPI_REFS[kind.name]
    made[name] = schema
    return reference(name)


def to_v2(value: Any, *, names: bool = False) -> Any:
    """Converts schemas to Swagger 2.0.

    Reference paths differ, a reference is not wrapped in allOf, and there are no alternatives. With `names`,
    the keys of `value` are field names, not schema keywords.
    """
    if isinstance(value, list):
        return [to_v2(item) for item in value]
    if not isinstance(value, dict):
        return value
    if names:
        return {key: to_v2(item) for key, item in value.items()}
    made = {key: to_v2(item, names=key == "properties") for key, item in value.items() if key not in _ONLY_V3}
    if isinstance(made.get("$ref"), str):
        made["$ref"] = made["$ref"].replace(_REF, "#/definitions/")
    wrapped = made.pop("allOf", None)
    if isinstance(wrapped, list) and len(wrapped) == 1 and "$ref" in wrapped[0]:
        made.pop("default", None)
        made.update(wrapped[0])
    if isinstance(value.get("oneOf"), list) and "type" not in made:
        made["type"] = "string"
    return made
