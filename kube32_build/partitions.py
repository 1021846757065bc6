"""The flash layout of the boards: partitions.csv, checked, and as the binary table that the bootloader reads.

The format is ESP-IDF's. What is wrong with a file is a PartitionError that names file, line and rule.
"""

import struct
from collections.abc import Iterator
from dataclasses import dataclass
from hashlib import md5
from itertools import pairwise
from pathlib import Path

from kube32.contract import limits_for, paths
from kube32_build.causes import cause_of

FILE = paths.PARTITIONS
TABLE_AT, TABLE_BYTES = 0x8000, 0xC00
SECTOR, APP_ALIGNMENT = 0x1000, 0x10000
_FIRST = TABLE_AT + SECTOR
_TYPES = {"app": 0, "data": 1}
_SUBTYPES = {
    0: {"factory": 0x00, "test": 0x20} | {f"ota_{slot}": 0x10 + slot for slot in range(16)},
    1: {
        "ota": 0x00, "phy": 0x01, "nvs": 0x02, "coredump": 0x03, "nvs_keys": 0x04, "efuse": 0x05, "undefined": 0x06,
        "esphttpd": 0x80, "fat": 0x81, "spiffs": 0x82, "littlefs": 0x83,
    },
}  # fmt: skip
_FLAGS = {"encrypted": 1, "readonly": 2}
_UNITS = {"k": 1 << 10, "m": 1 << 20}
_ENTRY = struct.Struct("<2sBBII16sI")
_MARK = b"\xaaP"
_CHECKSUM = b"\xeb\xeb" + b"\xff" * 14
# Where the public Kube32 has it too: whoever comes from there keeps the state of the cluster.
JOURNAL = ("data", 0x40, 0x6A0000)


class PartitionError(Exception):
    """The layout is wrong; str() is one line."""


@dataclass(frozen=True, slots=True)
class Partition:
    """One partition, and the line that describes it."""

    line: int
    name: str
    type: int
    subtype: int
    offset: int
    size: int
    flags: int = 0

    @property
    def end(self) -> int:
        """The first byte behind it."""
        return self.offset + self.size

    @property
    def kind(self) -> str:
        """Type and subtype, as the file has them."""
        types = {number: name for name, number in _TYPES.items()}
        names = {number: name for name, number in _SUBTYPES.get(self.type, {}).items()}
        return f"{types.get(self.type, hex(self.type))}, {names.get(self.subtype, hex(self.subtype))}"


def read(path: Path = FILE, flash_bytes: int = 8 << 20) -> list[Partition]:
    """The partitions of a file, in the order of their places in a flash of so many bytes. Raises PartitionError."""
    try:
        lines = path.read_text(encoding="utf-8").splitlines()
    except (OSError, UnicodeDecodeError) as error:
        raise PartitionError(f"{path}: cannot be read: {cause_of(error)}") from None
    found: list[Partition] = []
    for number, line in enumerate(lines, 1):
        if line.strip() and not line.lstrip().startswith("#"):
            try:
                found.append(_partition(number, line, found[-1].end if found else _FIRST))
            except ValueError as error:
                raise PartitionError(f"{path}:{number}: {error}") from None
    if not found:
        raise PartitionError(f"{path}: there are no partitions")
    for line_number, fault in _faults(found, flash_bytes):
        raise PartitionError(f"{path}:{line_number}: {fault}")
    return sorted(found, key=lambda partition: partition.offset)


def binary(partitions: list[Partition]) -> bytes:
    """The table as the bootloader reads it at 0x8000, with its checksum."""
    entries = b"".join(
        _ENTRY.pack(_MARK, one.type, one.subtype, one.offset, one.size, one.name.encode(), one.flags)
        for one in partitions
    )
    return (entries + _CHECKSUM + md5(entries, usedforsecurity=False).digest()).ljust(TABLE_BYTES, b"\xff")


def from_binary(table: bytes) -> list[Partition]:
    """The partitions of a board's own table, in the order of their places; empty if it has none."""
    found = []
    for number, at in enumerate(range(0, len(table) - _ENTRY.size + 1, _ENTRY.size), 1):
        mark, kind, subtype, offset, size, name, flags = _ENTRY.unpack_from(table, at)
        if mark != _MARK:
            break
        text = name.rstrip(b"\0").decode("ascii", "replace")
        found.append(Partition(number, text, kind, subtype, offset, size, flags))
    return sorted(found, key=lambda partition: partition.offset)


def _partition(number: int, line: str, free_from: int) -> Partition:
    """The partition of a line; one without an offset begins at the next place that will do."""
    columns = [column.strip() for column in line.split(",")]
    if not 5 <= len(columns) <= 6:
        raise ValueError(
            f"{len(columns)} columns; there are 5, or 6: name, type, subtype, offset, size, flags"
        )
    name, type_text, subtype_text, offset_text, size_text, *flags = columns
    if not name or not name.isascii() or len(name) > 15:
        raise ValueError(f'the name "{name}" is not 1 to 15 ASCII characters')
    type_number = _number(type_text, "type", _TYPES, 0xFE)
    subtype = _number(subtype_text, "subtype", _SUBTYPES.get(type_number, {}), 0xFE)
    alignment = APP_ALIGNMENT if type_number == 0 else SECTOR
    offset = -(-free_from // alignment) * alignment
    if offset_text:
        offset = _number(offset_text, "offset", {}, 0xFFFFFFFF)
    if offset % alignment:
        raise ValueError(f"{name} begins at {offset:#x}, which is no multiple of {alignment:#x}")
    size = _number(size_text, "size", {}, 0xFFFFFFFF)
    if size == 0 or size % SECTOR:
        raise ValueError(f"{name} has {size:#x} bytes, which is no multiple of {SECTOR:#x}")
    bits = 0
    for flag in filter(None, flags[0].split(":") if flags else ()):
        if flag not in _FLAGS:
            raise ValueError(f'unknown flag "{flag}"; the flags are {", ".join(_FLAGS)}')
        bits |= _FLAGS[flag]
    return Partition(number, name, type_number, subtype, offset, size, bits)


def _number(text: str, what: str, names: dict[str, int], most: int) -> int:
    """A number as ESP-IDF writes them (0x9000, 24K, 1M), or one of the names."""
    if text in names:
        return names[text]
    unit = _UNITS.get(text[-1:].lower(), 1)
    try:
        value = int(text if unit == 1 else text[:-1], 0) * unit
    except ValueError:
        known = f"; there are {', '.join(names)}, or a number" if names else ""
        raise ValueError(f'the {what} "{text}" is no number{known}') from None
    if not 0 <= value <= most:
        raise ValueError(f"the {what} {text} is not between 0 and {most:#x}")
    return value


def _faults(partitions: list[Partition], flash_bytes: int) -> Iterator[tuple[int, str]]:
    """What is wrong with the partitions together, each with its line."""
    names: dict[str, int] = {}
    for one in partitions:
        if one.name in names:
            yield one.line, f"{one.name} stands in line {names[one.name]} too"
        names[one.name] = one.line
    placed = sorted(partitions, key=lambda partition: partition.offset)
    if placed[0].offset < _FIRST:
        yield (
            placed[0].line,
            f"{placed[0].name} begins at {placed[0].offset:#x}, before the end of this table, {_FIRST:#x}",
        )
    for before, after in pairwise(placed):
        if after.offset < before.end:
            yield (
                after.line,
                f"{after.name} begins at {after.offset:#x}, within {before.name}, which ends at {before.end:#x}",
            )
    if placed[-1].end > flash_bytes:
        yield (
            placed[-1].line,
            f"{placed[-1].name} ends at {placed[-1].end:#x}, behind the flash, {flash_bytes:#x}",
        )
    if (len(partitions) + 1) * _ENTRY.size > TABLE_BYTES:
        yield partitions[-1].line, f"{len(partitions)} partitions are more than the table holds"
    yield from _missing(partitions)


def _missing(partitions: list[Partition]) -> Iterator[tuple[int, str]]:
    """What the firmware looks for and does not find."""
    by_name = {one.name: one for one in partitions}
    last = partitions[-1].line
    if "journal" not in by_name:
        yield last, "there is no partition named journal"
        return
    journal, (type_name, subtype, offset) = by_name["journal"], JOURNAL
    size = limits_for("board").journal_bytes
    if (journal.type, journal.subtype, journal.offset, journal.size) != (
        _TYPES[type_name],
        subtype,
        offset,
        size,
    ):
        yield (
            journal.line,
            f"journal is not {type_name}, {subtype:#x}, at {offset:#x}, of {size:#x} bytes, where boards look for it",
        )
    slots = [one for one in partitions if one.type == 0 and 0x10 <= one.subtype < 0x20]
    if len(slots) < 2:
        yield last, "an update over the network needs two app partitions, ota_0 and ota_1"
    elif len({slot.size for slot in slots}) > 1:
        yield (
            slots[-1].line,
            f"{slots[-1].name} is not as large as {slots[0].name}: an update fits both or none",
        )
    elif not any((one.type, one.subtype, one.size) == (1, 0, 2 * SECTOR) for one in partitions):
        yield last, "the slots need a partition data, ota of 0x2000 bytes, which says which one starts"
