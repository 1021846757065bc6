"""The constant data of the firmware's API server, rendered from the contract: kinds, schemas, columns, documents."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import cache
from typing import Any

from kube32.api.schema import protobuf, scalars
from kube32.api.schema.schemas import Field, Type, shapes
from kube32.boards.catalog import Board
from kube32.contract import ABI, limits_for
from kube32.contract.data import load
from kube32.formats.firmware_image import DATA_SLOT_OFFSET
from kube32.model.footprint import ANY_NODE, ceilings, profiles_by_pods
from kube32_build.generate import documents, image_data

HEADERS = (
    "kinds.hpp",
    "rbac.hpp",
    "resources.inc",
    "schemas.inc",
    "columns.inc",
    "served_documents.inc",
    "image_data.inc",
    "image_data_content.inc",
    "migration.hpp",
    "workloads.hpp",
)
# Request bodies that are neither a kind nor the kind of a subresource.
_OTHER_BODIES = ("DeleteOptions",)


class StringPool:
    """Strings with a NUL after each, stored once and addressed by their offset. Offset 0 is the empty string."""

    def __init__(self) -> None:
        self.offsets = {"": 0}
        self._size = 1

    def __call__(self, text: str) -> int:
        if text not in self.offsets:
            self.offsets[text] = self._size
            self._size += len(text.encode()) + 1
        return self.offsets[text]


@dataclass(frozen=True, slots=True)
class FieldRow:
    """A field as api/schema/schemas.hpp stores it. `details` is an index into the table of rare properties."""

    name: str
    type: str
    details: int
    flags: list[str]
    number: int
    embedded_in: int


def context(board: Board) -> dict[str, Any]:
    """The variables of the templates in HEADERS."""
    return {
        "kinds": [resource for resource in documents.catalog().resources if not resource.form],
        "forms": [resource for resource in documents.catalog().resources if resource.form],
        "field_selectors": load("resources.yaml")["field_selectors"],
        "documents": documents.embedded("esp-idf/xtensa" if board.is_esp else None),
        "document_base": documents.base(),
        "image_data": image_data.build(),
        "data_slot_offset": DATA_SLOT_OFFSET,
        "scalars": [_scalar(name) for name in scalars.GO_TYPES],
        "go_types": scalars.GO_TYPES.values(),
        "zeros": [scalars.ZEROS.get(name) for name in scalars.GO_TYPES],
        "protobuf_types": load("protobuf.yaml")["types"],
        "workload_conditions": load("messages.yaml")["workload_conditions"],
        "namespace_conditions": load("messages.yaml")["namespace_conditions"],
        "new_functions": {name: function.since for name, function in ABI.functions.items() if function.since},
        "grants": documents.grants_by_group(),
        "abi": ABI,
        "any_node": ANY_NODE,
        "small_board": limits_for("board"),
        "large_board": limits_for("board-psram"),
        "firmware_profiles": [
            {"pods": pods, "limits": ceilings(limits_for(name))} for pods, name in profiles_by_pods().items()
        ],
        "pool": StringPool(),
        "word_list": word_list,
        **_schemas(),
    }


def word_list(words: Iterable[str]) -> str:
    """The text of a C++ WordList. Raises ValueError if a word is empty or contains a space."""
    listed = list(words)
    if " ".join(listed).split() != listed:
        raise ValueError(f"a word is empty or contains a space: {listed}")
    return " ".join(listed)


@cache
def _schemas() -> dict[str, Any]:
    names = _reachable_shapes()
    details = {("", "", "", "", ""): 0}
    rows: dict[str, list[FieldRow]] = {name: [] for name in names}
    for name in names:
        numbers = dict(_protobuf_numbers(name, name))
        for field in shapes()[name].fields.values():
            number, embedded_in, keeps_zero = numbers.get(field.name, (0, 0, False))
            flags = {
                "required": field.required,
                "set": field.set,
                "retain_keys": field.retain_keys,
                "atomic": field.atomic,
                "keeps_zero": keeps_zero,
                "partial": field.is_partial,
            }
            index = details.setdefault(_details(field), len(details))
            set_flags = [flag for flag, is_set in flags.items() if is_set]
            rows[name].append(
                FieldRow(field.name, _type(field.type, names), index, set_flags, number, embedded_in)
            )
    return {"shapes": [shapes()[name] for name in names], "field_rows": rows, "details": list(details)}


def _details(field: Field) -> tuple[str, str, str, str, str]:
    return (
        field.merge_key,
        word_list(field.map_keys),
        word_list(sorted(field.enum)),
        field.idle,
        word_list(field.idle_unless),
    )


def _reachable_shapes() -> list[str]:
    """The object types in requests, sorted. The firmware recurses over them, so none may contain itself."""
    found: set[str] = set()

    def visit(name: str, above: tuple[str, ...]) -> None:
        if name in above:
            raise ValueError(f"schemas: {name} contains itself, which the firmware does not support")
        if name in found or (shape := shapes().find(name)) is None:
            return
        found.add(name)
        for field in shape.fields.values():
            kind = field.type
            while kind.item is not None:
                kind = kind.item
            visit(kind.name, (*above, name))

    for resource in documents.catalog().resources:
        for name in (resource.kind, *(sub.kind for sub in resource.subresources.values()), *_OTHER_BODIES):
            visit(name, ())
    return sorted(found)


def _protobuf_numbers(
    message: str, shape: str, outer: int = 0
) -> Iterator[tuple[str, tuple[int, int, bool]]]:
    """Each field's name with its number, the number of its embedded message, and whether it keeps a zero."""
    for number, field in protobuf.fields_of(message, shape).items():
        if field.inline:
            yield from _protobuf_numbers(field.inline, shape, number)
        else:
            yield field.name, (number, outer, field.keeps_zero)


def _scalar(name: str) -> str:
    return "boolean" if name == "bool" else name.replace("-", "_")


def _type(kind: Type, names: list[str]) -> str:
    """A C++ expression for a SchemaType."""
    if kind.item is None:
        return (
            f"object({names.index(kind.name)})"
            if kind.kind == "object"
            else f"scalar(Scalar::{_scalar(kind.name)})"
        )
    if kind.item.item is not None and (kind.kind, kind.item.kind) != ("map", "list"):
        raise ValueError(f"schemas: the firmware does not support the type {kind.go}")
    return f"{_type(kind.item, names)} | SchemaType::{kind.kind}_bit"
