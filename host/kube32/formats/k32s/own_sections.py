"""The sections that only this Kube32 writes and reads: their entries, with the fields that k32s.yaml lists."""

import struct
from collections.abc import Iterable, Iterator
from typing import Any, BinaryIO

from kube32.contract import K32S, Limits, text
from kube32.formats.k32s.records import Buffer, SnapshotRefused, section_too_large
from kube32.formats.k32s.walk import Walk

_NUMBERS = {
    "u8": struct.Struct("<B"),
    "u16": struct.Struct("<H"),
    "u32": struct.Struct("<I"),
    "u64": struct.Struct("<Q"),
}
Entry = tuple[Any, ...]
"""The fields of an entry: an int for the kind, then ints, str and bytes as the contract has them."""


def check_length(name: str, length: int, limits: Limits) -> None:
    """Refuses a section that is longer than a node takes it."""
    known = {
        "FILES": limits.k32s_files_bytes,
        "CONFIG": limits.k32s_config_bytes,
        "POD": limits.api_body_bytes,
    }
    limit = known.get(name, limits.k32s_small_section_bytes)
    if length > limit:
        raise section_too_large(name=name, found=length, unit="bytes", limit=limit)


def pack(name: str, entries: Iterable[Entry]) -> bytes:
    """The content of a section. Raises struct.error for what does not fit into its field."""
    fields = K32S.own_entries[name].fields
    parts: list[bytes] = []
    for entry in entries:
        for form, value in zip(fields, entry, strict=True):
            kind, _, size = form.partition(":")
            if not size:
                parts.append(_NUMBERS[kind].pack(value))
                continue
            raw = value.encode() if kind == "text" else value
            parts += _NUMBERS[size].pack(len(raw)), raw
    return b"".join(parts)


def unpack(name: str, content: Buffer) -> Iterator[Entry]:
    """The entries of a section; bytes are views of `content`. Raises SnapshotRefused."""
    form = K32S.own_entries[name]
    kinds, walk = set(form.kinds.values()), Walk(name, content)
    while walk.more():
        entry = tuple(_value(walk, field) for field in form.fields)
        if entry[0] not in kinds:
            raise SnapshotRefused(text.refusals.entry_kind(name=name, kind=entry[0]))
        yield entry


def entry_sizes(name: str, file: BinaryIO, length: int) -> Iterator[Entry]:
    """The entries of a section that begins where `file` stands, with the kind's name first, and lengths in place of
    contents, which are passed over. Raises SnapshotRefused.
    """
    form = K32S.own_entries[name]
    kinds = {number: kind for kind, number in form.kinds.items()}
    end = file.tell() + length

    def within(size: int) -> int:
        if file.tell() + size > end:
            raise SnapshotRefused(text.refusals.section_length(name=name, length=length))
        return size

    while file.tell() < end:
        entry: list[Any] = []
        for field in form.fields:
            kind, _, size = field.partition(":")
            number_form = _NUMBERS[size or kind]
            (number,) = number_form.unpack(file.read(within(number_form.size)))
            if kind == "data":
                file.seek(within(number), 1)
            entry.append(file.read(within(number)).decode("utf-8", "replace") if kind == "text" else number)
        yield kinds.get(entry[0], str(entry[0])), *entry[1:]


def _value(walk: Walk, form: str) -> int | str | memoryview:
    kind, _, size = form.partition(":")
    if not size:
        return walk.number(_NUMBERS[kind])
    raw = walk.sized(_NUMBERS[size])
    return walk.text(raw) if kind == "text" else raw
