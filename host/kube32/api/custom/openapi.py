"""Publishes the schema of a custom kind as an OpenAPI component, in the form that kube-apiserver uses."""

from typing import Any

from kube32.api.custom.resource import CustomResource
from kube32.model.objects import Obj

_META = "#/components/schemas/io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"
_FIELDS: dict[str, Obj] = {
    "apiVersion": {
        "type": "string",
        "description": "APIVersion defines the API group and version of the object's schema.",
    },
    "kind": {"type": "string", "description": "The kind of the object, in CamelCase. Cannot be updated."},
    "metadata": {"allOf": [{"$ref": _META}], "description": "Standard object's metadata."},
}
_OPEN, _EMBEDDED = "x-kubernetes-preserve-unknown-fields", "x-kubernetes-embedded-resource"


def component(resource: CustomResource) -> Obj:
    """Returns the version's schema, extended by apiVersion, kind and metadata."""
    return _marked(resource, _with_fields(_with_embedded(resource.schema or {})))


def component_v2(resource: CustomResource) -> Obj:
    """Returns the same for Swagger 2.0, whose clients refuse every field that is not listed.

    So whatever keeps unknown fields lists none. They also cannot read lists without `items`.
    """
    schema = resource.schema or {}
    if schema.get(_OPEN):
        return _marked(resource, {"type": "object"})
    return _marked(resource, _with_fields(_with_embedded(_simple(schema))))


def _marked(resource: CustomResource, schema: Obj) -> Obj:
    mark = {"group": resource.group, "version": resource.version, "kind": resource.kind}
    return {"type": "object", **schema, "x-kubernetes-group-version-kind": [mark]}


def _with_fields(schema: Obj) -> Obj:
    return {**schema, "properties": {**(schema.get("properties") or {}), **_FIELDS}}


def _below(schema: Obj, convert: Any) -> Obj:
    """Returns the schema with `convert` applied to the schemas of its fields, items and values."""
    made = dict(schema)
    if isinstance(made.get("properties"), dict):
        made["properties"] = {name: convert(inner) for name, inner in made["properties"].items()}
    for word in ("items", "additionalProperties"):
        if isinstance(made.get(word), dict):
            made[word] = convert(made[word])
    return made


def _with_embedded(schema: Obj) -> Obj:
    """Lists apiVersion, kind and metadata where whole objects are embedded."""
    made = _below(schema, _with_embedded)
    if made.get(_EMBEDDED) and (made.get("type") or not made.get(_OPEN)):
        made = _with_fields(made)
        made["required"] = list(dict.fromkeys([*(made.get("required") or ()), "kind", "apiVersion"]))
    return made


def _simple(schema: Obj) -> Obj:
    """Leaves out what clients of Swagger 2.0 misread: fields and types of values that may be null or anything."""
    made = dict(schema)
    if made.get("nullable") or made.get(_OPEN):
        for word in ("items", "properties"):
            made.pop(word, None)
    if made.get("nullable") or (made.get("type") == "object" and made.get(_OPEN)):
        made.pop("type", None)
    if made.get("type") == "array" and not made.get("items"):
        del made["type"]
    fields = made.get("properties") or {}
    required = [name for name in made.get("required") or () if not (fields.get(name) or {}).get("nullable")]
    if required:
        made["required"] = required
    else:
        made.pop("required", None)
    return _below(made, _simple)
