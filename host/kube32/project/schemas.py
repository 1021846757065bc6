"""JSON Schemas for a project's YAML files, generated from the contract."""

from functools import cache
from importlib.resources import files
from typing import Any

from kube32.contract import resource_of
from kube32.contract.data import load
from kube32.contract.devices import DESCRIPTIONS, DRIVERS, PIN_COUNT, RANGES
from kube32.model.objects import Obj

_DRAFT = "http://json-schema.org/draft-07/schema#"
_KINDS = ("Deployment", "Pod", "Job", "DaemonSet", "Device", "Service", "ConfigMap", "PersistentVolumeClaim")
_SCALARS: dict[str, Obj] = {
    "bool": {"type": "boolean"},
    "int32": {"type": "integer"},
    "int64": {"type": "integer"},
    "number": {"type": "number"},
    "quantity": {"type": ["string", "number"]},
    "int-or-string": {"type": ["integer", "string"]},
    "any": {},
}
_QUOTED_NUMBER = "^(-?[0-9.]+|(#|0x)[0-9a-fA-F]+)$"


def schemas() -> dict[str, Obj]:
    """By the stem of the file that each describes."""
    written = load("project_files.yaml")
    found = {name: _expanded(written[name]) for name in ("rules", "test", "secrets")}
    found |= {"devices": _devices(), "pod": _manifests()}
    return {name: {"$schema": _DRAFT, "title": f"Kube32 {name}.yaml", **each} for name, each in found.items()}


def _closed(properties: Obj) -> Obj:
    return {"type": "object", "properties": properties, "additionalProperties": False}


def _expanded(short: Any) -> Any:
    """Replaces the two abbreviations of project_files.yaml."""
    if isinstance(short, list):
        return [_expanded(item) for item in short]
    if not isinstance(short, dict):
        return short
    schema = {"description" if key == "doc" else key: _expanded(value) for key, value in short.items()}
    return _closed(schema.pop("fields")) | schema if "fields" in schema else schema


def _devices() -> Obj:
    definitions: Obj = {}
    fields = dict(load("project.yaml")["fields"])
    fields["devices"] = fields["devices"] | {"additionalProperties": _of_type("DeviceSpec", definitions)}
    return {
        "if": {"required": ["kind"]},
        "then": _of_kind("Device", definitions),
        "else": _closed(fields),
        "definitions": definitions,
    }


def _manifests() -> Obj:
    definitions: Obj = {}
    return {
        "required": ["apiVersion", "kind"],
        "properties": {"apiVersion": {"type": "string"}, "kind": {"type": "string", "examples": [*_KINDS]}},
        "allOf": [_of_kind(kind, definitions) for kind in _KINDS],
        "definitions": definitions,
    }


def _has(field: str, value: str) -> Obj:
    return {"required": [field], "properties": {field: {"const": value}}}


def _of_kind(kind: str, definitions: Obj) -> Obj:
    parts = [_has("apiVersion", resource_of(kind).api_version), _of_type(kind, definitions)]
    return {"if": _has("kind", kind), "then": {"allOf": parts}}


@cache
def _api_types() -> Obj:
    names = [entry.name for entry in files("kube32.contract").joinpath("schemas").iterdir()]
    loaded = [load(f"schemas/{name}") for name in names if name.endswith(".yaml")]
    return {name: row for each in loaded for name, row in each["types"].items()}


def _of_type(written: str, definitions: Obj) -> Obj:
    """Adds the object types that it needs. No field is required, because `deploy` completes the objects."""
    name = written.removesuffix("!")
    if name.startswith("["):
        return {"type": "array", "items": _of_type(name[1:-1], definitions)}
    if name.startswith("{"):
        return {"type": "object", "additionalProperties": _of_type(name[1:-1], definitions)}
    if name not in _api_types():
        return dict(_SCALARS.get(name, {"type": "string"}))
    if name not in definitions:
        definitions[name] = _closed({})
        row = _api_types()[name]
        inherited = _api_types()[row["extends"]]["fields"] if "extends" in row else {}
        for key, field in (inherited | (row.get("fields") or {})).items():
            definitions[name]["properties"][key] = {} if key == "status" else _of_field(field, definitions)
        if name == "DeviceSpec":
            _add_drivers(definitions[name])
    return {"$ref": f"#/definitions/{name}"}


def _of_field(field: str | Obj, definitions: Obj) -> Obj:
    if isinstance(field, str):
        return _of_type(field, definitions)
    notes = {key: field[key] for key in ("doc", "enum") if key in field}
    return {**_of_type(field["type"], definitions), **_expanded(notes)}


def _add_drivers(spec: Obj) -> None:
    """The driver's name selects the pins and settings, unless the Device has its own image."""
    for key in RANGES.keys() & spec["properties"].keys():
        spec["properties"][key] |= {"minimum": RANGES[key][0], "maximum": RANGES[key][1]}
    built_in = {"enum": [*DRIVERS], "enumDescriptions": [each["about"] for each in DESCRIPTIONS.values()]}
    spec["required"] = ["driver"]
    spec["if"] = {"required": ["image"]}
    spec["else"] = {
        "properties": {"driver": {"anyOf": [built_in, {"type": "string", "pattern": r"\.py$"}]}},
        "allOf": [{"if": _has("driver", name), "then": _of_driver(name)} for name in DRIVERS],
    }


def _of_driver(name: str) -> Obj:
    pins = DRIVERS[name].get("pins", [])
    least, most = DRIVERS[name].get("pin_range", (0, PIN_COUNT - 1))
    number = {"type": "integer", "minimum": least, "maximum": most, "description": "A GPIO number"}
    settings = {
        key: _of_setting(setting) | {"description": setting["doc"]}
        for key, setting in DESCRIPTIONS[name]["config"].items()
    }
    return {
        "required": ["pins"] if pins else [],
        "properties": {
            "pins": _closed(dict.fromkeys(pins, number)) | {"required": pins},
            "config": _closed(settings),
        },
    }


def _of_setting(setting: Obj) -> Obj:
    """A driver gets every value as text, so it may also be in quotes."""
    match setting["type"]:
        case "choice":
            return {"enum": [*setting["of"], *(int(each) for each in setting["of"] if each.isdigit())]}
        case "bool":
            return {"enum": [True, False, "on", "off", "yes", "no", "true", "false", 1, 0]}
        case "int" | "number" as kind:
            return {
                "type": ["integer" if kind == "int" else "number", "string"],
                "pattern": _QUOTED_NUMBER,
                "patternErrorMessage": "Write a number without a unit.",
                "minimum": setting.get("min", 0),
                "maximum": setting["max"],
            }
    return {"type": ["string", "number", "boolean"]}
