"""Generates docs/reference/fields.md from the schemas that the API server validates against."""

import re
from collections.abc import Iterable, Iterator
from typing import Any

from tests.unit.reference.markdown import prose, table

from kairon.kinds.tables import definitions
from kube32.contract import RESOURCES
from kube32.contract.data import load

HEADER = ("Field", "Type", "Description")
Row = tuple[str, str, str]
BOILERPLATE = {
    ("`spec`", "object", "Required. Desired state."),
    ("`status`", "object", "Observed state."),
    ("`metadata`", "ObjectMeta", "Standard object metadata."),
}
UNUSED = ("Not supported", "Defined for compatibility", "Accepted for upstream")
"""Fields whose descriptions begin like this share a row for each description."""
CELL_WORDS = 50
"""A description of this length that explains each value has them in a list below the table."""
_VALUE = re.compile(r"(?:^|(?<=\.) )([A-Z]\w+): ")


def _row(path: str, kind: str, required: bool, text: str, field: dict[str, Any]) -> Row:
    notes = ["Required." if required else "", prose(text)]
    if "enum" in field:
        notes.append(f"Values: {', '.join(f'`{value}`' for value in field['enum'])}.")
    if field.get("default"):
        notes.append(f"Default: `{field['default']}`.")
    return f"`{path}`", kind, " ".join(filter(None, notes))


def _contract_rows(types: dict[str, Any], name: str, prefix: str = "") -> Iterator[Row]:
    for key, field in types[name]["fields"].items():
        if prefix + key in ("apiVersion", "kind"):
            continue
        declared = field["type"]
        item = declared.strip("[]{}!")
        kind = {"[": "list of ", "{": "map of "}.get(declared[0], "") + ("object" if item in types else item)
        yield _row(prefix + key, kind, declared.endswith("!"), field["doc"], field)
        if item in types:
            yield from _contract_rows(types, item, prefix + key + ("[]." if declared[0] == "[" else "."))


def _crd_rows(schema: dict[str, Any], prefix: str = "", seen: dict[str, str] | None = None) -> Iterator[Row]:
    """`seen` has the first path of each set of fields, to which later objects with the same fields refer."""
    seen = {} if seen is None else seen
    for key, field in schema.get("properties", {}).items():
        if prefix + key in ("apiVersion", "kind", "metadata"):
            continue
        item = field.get("items") or field.get("additionalProperties") or field
        kind = ("" if item is field else "list of " if "items" in field else "map of ") + (
            "integer or string" if item.get("x-kubernetes-int-or-string") else item["type"]
        )
        path, text = prefix + key, field.get("description", "")
        first = seen.setdefault(repr(list(_crd_rows(item))), path) if "properties" in item else path
        if first != path:
            text += f" Same fields as `{first}`."
        yield _row(path, kind, key in schema.get("required", ()), text, field)
        if first == path and not text.startswith(UNUSED):
            yield from _crd_rows(item, path + ("[]." if "items" in field else "."), seen)


def _fields(kind: str, rows: Iterable[Row], described: dict[Row, str]) -> Iterator[str]:
    """A table, and links for optional fields that earlier kinds describe.

    `described` maps each field to its first kind.
    """
    inherited: dict[str, list[str]] = {}
    used: list[Row] = []
    lists: list[str] = []
    unused: dict[str, list[Row]] = {}
    for row in rows:
        path, type_name, text = row
        if row in BOILERPLATE:
            continue
        if text.startswith(UNUSED):
            unused.setdefault(text.partition(" Values: ")[0], []).append(row)
        elif len(text.split()) >= CELL_WORDS and " Values: " in text:
            summary, *parts = _VALUE.split(text.partition(" Values: ")[0])
            used.append((path, type_name, f"{summary} Its values are listed below.".strip()))
            values = zip(parts[::2], parts[1::2], strict=True)
            lists += [f"The values of {path}:", "\n".join(f"- `{value}`: {means}" for value, means in values)]
        elif text.startswith("Required."):
            used.append(row)
        elif (first := described.setdefault((path.rpartition(".")[2], type_name, text), kind)) != kind:
            inherited.setdefault(first, []).append(path)
        else:
            used.append(row)
    merged = [(", ".join(row[0] for row in same), "", text) for text, same in unused.items()]
    yield table(HEADER, [*used, *merged])
    yield from lists
    for first, paths in inherited.items():
        yield f"As in [{first}](#{first.lower()}): {', '.join(paths)}."


def blocks() -> Iterator[str]:
    yield "# API field reference"
    yield (
        "The resources that Kube32 and Kairon add to Kubernetes. `kubectl explain` shows the same schemas.\n"
        "Kairon's resources all require `spec`. "
        "Fields that exist only for upstream's manifests are at the end of each table.\n"
        "See also the [standard resources](kubernetes.md) and [pod annotations](pods.md#annotations)."
    )
    types = load("schemas/kube32.yaml")["types"]
    for resource in RESOURCES:
        if resource.group == "kube32.io":
            yield f"## {resource.kind}"
            yield f"`{resource.group}/{resource.version}`. {prose(types[resource.kind]['doc'])}"
            yield from _fields(resource.kind, _contract_rows(types, resource.kind), {})
    described: dict[Row, str] = {}
    for spec in sorted((crd["spec"] for crd in definitions()), key=lambda spec: spec["names"]["kind"]):
        (version,) = spec["versions"]
        schema = version["schema"]["openAPIV3Schema"]
        yield f"## {spec['names']['kind']}"
        yield f"`{spec['group']}/{version['name']}`. {prose(schema['description'])}"
        yield from _fields(spec["names"]["kind"], _crd_rows(schema), described)
