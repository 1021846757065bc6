"""Reads the contents of the small sections. Each lie is a SnapshotRefused; counts are checked before use."""

import struct
import sys
from array import array

from kube32.contract import K32S, Limits, text
from kube32.formats.k32s.records import (
    Buffer,
    Channel,
    Expectation,
    Global,
    HeldEvent,
    SnapshotRefused,
    Table,
    section_too_large,
)
from kube32.formats.k32s.walk import Walk

_WHY = text.refusals
_U16 = struct.Struct("<H")
_U32 = struct.Struct("<I")
_NARROW = ("i32", "f32", "funcref")
_HANDLE_MAX = 0x7FFFFFFF


def largest(name: str, limits: Limits) -> int:
    """The most bytes that section `name` can have within the contract's limits."""
    bound = limits.k32s_small_section_bytes
    if name == "TABLE":
        return min(bound, K32S.table_header.size + 4 * limits.pod_table_elements)
    if name == "CHANNELS":
        return min(bound, limits.pod_channels * (_U32.size + _U16.size + limits.pod_channel_name_bytes))
    if name == "EVENTS":
        event = _U16.size + limits.pod_topic_bytes + _U32.size + limits.pod_payload_bytes
        return min(bound, limits.pod_held_events * event)
    return bound


def check_length(name: str, length: int, limits: Limits, expect: Expectation | None) -> None:
    """Refuses a section by its announced length alone."""
    if name == "GLOBALS" and expect is not None and length % K32S.global_entry.size == 0:
        found, wanted = length // K32S.global_entry.size, len(expect.mutable_globals)
        if found != wanted:
            raise SnapshotRefused(_WHY.globals_count(found=found, expected=wanted))
    limit = largest(name, limits)
    if length > limit:
        raise section_too_large(name=name, found=length, unit="bytes", limit=limit)
    if name == "GLOBALS" and length % K32S.global_entry.size:
        raise SnapshotRefused(_WHY.section_length(name=name, length=length))
    if name == "TABLE" and (length < K32S.table_header.size or length % 4):
        raise SnapshotRefused(_WHY.section_length(name=name, length=length))


def read_globals(content: Buffer, expect: Expectation | None) -> list[Global]:
    """GLOBALS: ascending by index; with an Expectation exactly the module's mutable globals."""
    found: list[Global] = []
    previous = -1
    for place, (index, code, bits) in enumerate(K32S.global_entry.iter_unpack(content)):
        type_name = K32S.value_type_names.get(code)
        shown = type_name or f"0x{code:02X}"
        if type_name is None or (expect is not None and expect.mutable_globals[place] != (index, type_name)):
            raise SnapshotRefused(_WHY.global_mismatch(index=index, found=shown))
        if index <= previous:
            raise SnapshotRefused(_WHY.global_order(index=index))
        if type_name in _NARROW and bits > 0xFFFFFFFF:
            raise SnapshotRefused(_WHY.global_bits(index=index, type=type_name, bits=f"0x{bits:016X}"))
        if type_name == "funcref" and not _restorable(bits, expect):
            raise SnapshotRefused(_WHY.global_function(index=index, function=bits))
        found.append(Global(index, type_name, bits))
        previous = index
    return found


def read_table(content: Buffer, limits: Limits, expect: Expectation | None) -> Table:
    """TABLE: index, size and exactly that many entries; with an Expectation a table of the module."""
    index, size = K32S.table_header.unpack_from(content)
    if K32S.table_header.size + 4 * size != len(content):
        raise SnapshotRefused(_WHY.section_length(name="TABLE", length=len(content)))
    if size > limits.pod_table_elements:
        raise section_too_large(name="TABLE", found=size, unit="entries", limit=limits.pod_table_elements)
    if expect is not None:
        declared = expect.tables[index] if index < len(expect.tables) else None
        if (
            declared is None
            or size < declared.minimum
            or (declared.maximum is not None and size > declared.maximum)
        ):
            raise SnapshotRefused(_WHY.table_mismatch(index=index, found=size))
    entries = array("I", bytes(content[K32S.table_header.size :]))
    if sys.byteorder == "big":
        entries.byteswap()
    if expect is not None:
        bad = {function for function in set(entries) if not _restorable(function, expect)}
        if bad:
            entry = next(place for place, function in enumerate(entries) if function in bad)
            raise SnapshotRefused(_WHY.table_entry(index=index, entry=entry, function=entries[entry]))
    return Table(index, entries)


def read_channels(content: Buffer, limits: Limits) -> list[Channel]:
    """CHANNELS: positive handles, none twice, and names: a pod may have one open several times."""
    found: list[Channel] = []
    handles: set[int] = set()
    walk = Walk("CHANNELS", content)
    while walk.more():
        _room("CHANNELS", len(found), limits.pod_channels, "entries")
        handle, raw = walk.number(_U32), walk.sized(_U16)
        name = walk.text(raw, limits.pod_channel_name_bytes)
        if handle == 0 or handle in handles:
            raise SnapshotRefused(_WHY.channel_handle(handle=handle))
        if handle > _HANDLE_MAX:
            raise SnapshotRefused(_WHY.channel_range(handle=handle))
        handles.add(handle)
        found.append(Channel(handle, name))
    return found


def read_events(content: Buffer, limits: Limits) -> list[HeldEvent]:
    """EVENTS: no more than a frozen pod holds."""
    found: list[HeldEvent] = []
    walk = Walk("EVENTS", content)
    while walk.more():
        _room("EVENTS", len(found), limits.pod_held_events, "entries")
        topic = walk.text(walk.sized(_U16), limits.pod_topic_bytes)
        payload = walk.sized(_U32)
        if len(payload) > limits.pod_payload_bytes:
            raise walk.too_long(len(payload), "payload bytes", limits.pod_payload_bytes)
        found.append(HeldEvent(topic, bytes(payload)))
    return found


def _room(name: str, taken: int, limit: int, unit: str) -> None:
    """Refuses one entry more than the limit."""
    if taken >= limit:
        raise section_too_large(name=name, found=f"more than {limit}", unit=unit, limit=limit)


def _restorable(function: int, expect: Expectation | None) -> bool:
    return function == K32S.null_funcref or expect is None or expect.has_function(function)
