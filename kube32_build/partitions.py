"""The flash layout of the boards: partitions.csv, checked, and as the binary table that the bootloader reads.

The format and its rules are those of gen_esp32part.py in ESP-IDF 5.5; the table must also have the partitions that the
firmware opens. A PartitionError names file, line and rule.
"""

import os
import re
import struct
from collections.abc import Iterator
from dataclasses import dataclass
from hashlib import md5
from itertools import pairwise
from pathlib import Path

from kube32.contract import limits_for, paths
from kube32.formats.boards import Board
from kube32.formats.components import CONTROL_PLANE
from kube32.formats.text_files import TextError, read_text
from kube32_build.causes import cause_of

FILE = paths.PARTITIONS
TABLE_AT, TABLE_BYTES = 0x8000, 0xC00
SECTOR, APP_ALIGNMENT = 0x1000, 0x10000
_FIRST = TABLE_AT + SECTOR
_FILE_BYTES = 1 << 18
_NAME_BYTES = 16
# These partitions stay mapped. After a write, ESP-IDF invalidates the cache for only one mapping of a page.
_MAPPED, _MMU_PAGE = ("modules", "journal"), 0x10000
_NVS_MIN_BYTES = 0x3000
_BOOTLOADER_AT = {"esp32": 0x1000}  # 0 on other chips
_APP, _DATA, _BOOTLOADER, _TABLE = range(4)
_TYPES = {"app": _APP, "data": _DATA, "bootloader": _BOOTLOADER, "partition_table": _TABLE}
_SUBTYPES = {
    _APP: {"factory": 0x00, "test": 0x20, "tee_0": 0x30, "tee_1": 0x31}
    | {f"ota_{slot}": 0x10 + slot for slot in range(16)},
    _DATA: {
        "ota": 0x00, "phy": 0x01, "nvs": 0x02, "coredump": 0x03, "nvs_keys": 0x04, "efuse": 0x05, "undefined": 0x06,
        "esphttpd": 0x80, "fat": 0x81, "spiffs": 0x82, "littlefs": 0x83, "tee_ota": 0x90,
    },
    _BOOTLOADER: {"primary": 0, "ota": 1, "recovery": 2},
    _TABLE: {"primary": 0, "ota": 1},
}  # fmt: skip
# Valid, but of no use to Kube32, so error messages do not suggest them.
_UNSUGGESTED = ("bootloader", "partition_table", "tee_0", "tee_1", "tee_ota")
# These entries describe what lies before the first partition.
_PRIMARY = ("bootloader, primary", "partition_table, primary")
_OTA_DATA = ("data, ota", "data, tee_ota")
# The firmware opens these by name, and writes to them.
_OPENED = ("nvs", "modules", "journal")
_FLAGS = {"encrypted": 1, "readonly": 2}
_UNITS = {"k": 1 << 10, "m": 1 << 20}
_ENTRY = struct.Struct("<2sBBII16sI")
_MARK = b"\xaaP"
_CHECKSUM = b"\xeb\xeb" + b"\xff" * 14
# Where the public Kube32 has it too: whoever comes from there keeps the state of the cluster.
JOURNAL = ("data", 0x40, 0x6A0000)
# A worker's journal holds only small files and the index of the others.
_WORKER_JOURNAL_MIN_BYTES = 0x20000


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


def of_board(board: Board) -> list[Partition]:
    """The partitions of a board's table. Raises PartitionError."""
    worker_only = CONTROL_PLANE not in board.components
    return read(board.partition_table, board.flash_bytes, board.chip, worker_only=worker_only)


def read(
    path: Path = FILE, flash_bytes: int = 8 << 20, chip: str = "esp32s3", *, worker_only: bool = False
) -> list[Partition]:
    """The partitions of a file, for a flash of so many bytes. Raises PartitionError.

    With `worker_only`, the journal may be smaller and at any offset.
    """
    try:
        lines = read_text(path, _FILE_BYTES).splitlines()
    except (OSError, TextError) as error:
        raise PartitionError(f"{path}: cannot be read: {cause_of(error)}") from None
    found: list[Partition] = []
    lines_by_name: dict[str, int] = {}
    free_from = _FIRST
    for number, line in enumerate(map(os.path.expandvars, lines), 1):
        if line.strip() and not line.lstrip().startswith("#"):
            try:
                found.append(_partition(number, line, free_from, _BOOTLOADER_AT.get(chip, 0)))
                _check(found[-1], lines_by_name)
            except ValueError as error:
                raise PartitionError(f"{path}:{number}: {error}") from None
            lines_by_name[found[-1].name] = number
            if found[-1].kind not in _PRIMARY:
                free_from = found[-1].end
    if not found:
        raise PartitionError(f"{path}: there are no partitions")
    for line_number, fault in _faults(found, flash_bytes, worker_only):
        raise PartitionError(f"{path}:{line_number}: {fault}")
    return found


def for_esp_idf(path: Path) -> bytes:
    """A table that `read` has accepted, as UTF-8 without a byte order mark, however it was saved."""
    return read_text(path, _FILE_BYTES).encode()


def warnings(partitions: list[Partition]) -> list[tuple[int, str]]:
    """What ESP-IDF accepts but changes, each with its line."""
    return [
        (one.line, f'the name "{one.name}" is truncated to {_NAME_BYTES} bytes in the table')
        for one in partitions
        if len(one.name.encode()) > _NAME_BYTES
    ]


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
        text = name.rstrip(b"\0").decode("utf-8", "replace")
        found.append(Partition(number, text, kind, subtype, offset, size, flags))
    return sorted(found, key=lambda partition: partition.offset)


def _partition(number: int, line: str, free_from: int, bootloader_at: int) -> Partition:
    """The partition of a line; one without an offset begins at the next place that will do."""
    columns = [column.strip() for column in line.split(",")]
    if variable := re.match(r"\$[A-Za-z_]\w*", line):
        raise ValueError(f"the environment variable {variable[0]} is not set")
    if len(columns) == 1:
        raise ValueError("expected columns separated by commas, or a comment that starts with #")
    if not any(columns):  # not skipped, because ESP-IDF reads the same file and rejects such a row
        raise ValueError("the row is empty: delete its commas")
    name, type_text, subtype_text, offset_text, size_text, flags = (columns + [""] * 4)[:6]
    if not name:
        raise ValueError("the name is missing in the first column")
    type_number = _number(type_text, "type", _TYPES, 0xFF)
    subtype = _SUBTYPES[_DATA]["undefined"]
    if subtype_text or type_number == _APP:
        subtype = _number(subtype_text, "subtype", _SUBTYPES.get(type_number, {}), 0xFF)
    if type_number in (_BOOTLOADER, _TABLE):  # their size, and the offset of the primary one, are fixed
        start, end = (bootloader_at, TABLE_AT) if type_number == _BOOTLOADER else (TABLE_AT, _FIRST)
        offset_text, size_text = offset_text if subtype else str(start), str(end - start)
    elif len(columns) < 5:
        raise ValueError(f"{len(columns)} columns; expected 5 or 6: name, type, subtype, offset, size, flags")
    alignment = APP_ALIGNMENT if type_number == _APP else SECTOR
    offset = -(-free_from // alignment) * alignment
    if offset_text:
        offset = _number(offset_text, "offset", {}, 0xFFFFFFFF)
    if offset % alignment:
        raise ValueError(f"{name} begins at {offset:#x}, which is not a multiple of {alignment:#x}")
    size = _number(size_text.removeprefix("-"), "size", {}, 0xFFFFFFFF)
    if size and size_text.startswith("-"):  # a negative size is the end address
        if size < offset:
            raise ValueError(f"{name} ends at {size:#x}, before its offset {offset:#x}")
        size -= offset
    bits = 0
    for flag in filter(None, flags.split(":")):
        if flag not in _FLAGS:
            raise ValueError(f'unknown flag "{flag}"; the flags are {", ".join(_FLAGS)}')
        bits |= _FLAGS[flag]
    return Partition(number, name, type_number, subtype, offset, size, bits)


def _check(one: Partition, lines_by_name: dict[str, int]) -> None:
    """Raises ValueError if the name is taken, or if the size or flags do not suit the partition's type."""
    if one.name in lines_by_name:
        raise ValueError(f"{one.name} is also defined in line {lines_by_name[one.name]}")
    readonly = one.flags & _FLAGS["readonly"]
    opened = one.name in _OPENED
    if (one.type == _APP or opened) and one.size % SECTOR:
        raise ValueError(f"{one.name} has {one.size:#x} bytes, which is not a multiple of {SECTOR:#x}")
    if readonly and (opened or one.kind in ("data, ota", "data, coredump")):
        raise ValueError(f"{one.name} is written at run time and cannot be readonly")
    if one.kind == "data, nvs" and one.size < _NVS_MIN_BYTES and not readonly:
        raise ValueError(
            f"{one.name} has {one.size:#x} bytes; writable NVS needs at least {_NVS_MIN_BYTES:#x}"
        )
    if one.kind in _OTA_DATA and one.size != 2 * SECTOR:
        raise ValueError(f"{one.name} has {one.size:#x} bytes; OTA data must have {2 * SECTOR:#x}")
    if one.kind == "bootloader, recovery":
        raise ValueError("the ESP32 and ESP32-S3 do not support a recovery bootloader")


def _number(text: str, what: str, names: dict[str, int], most: int) -> int:
    """A number as ESP-IDF writes them (0x9000, 24K, 1M), or one of the names."""
    if text.lower() in names:
        return names[text.lower()]
    unit = _UNITS.get(text[-1:].lower(), 1)
    try:
        value = int(text if unit == 1 else text[:-1], 0) * unit
    except ValueError:
        suggested = ", ".join(name for name in names if name not in _UNSUGGESTED)
        known = f"; use {suggested}, or a number" if names else ""
        problem = f'"{text}" is not a number' if text else "is missing"
        raise ValueError(f"the {what} {problem}{known}") from None
    if not 0 <= value <= most:
        raise ValueError(f"the {what} {text} is not between 0 and {most:#x}")
    return value


def _faults(partitions: list[Partition], flash_bytes: int, worker_only: bool) -> Iterator[tuple[int, str]]:
    """What is wrong with the partitions together, each with its line."""
    placed = sorted(partitions, key=lambda partition: partition.offset)
    listed = [one for one in partitions if one.kind not in _PRIMARY]
    for one in listed:
        if one.offset < _FIRST:
            yield (
                one.line,
                f"{one.name} begins at {one.offset:#x}, before the end of the partition table at {_FIRST:#x}",
            )
    for before, after in pairwise(placed):
        if after.offset < before.end:
            yield (
                after.line,
                f"{after.name} begins at {after.offset:#x}, within {before.name}, which ends at {before.end:#x}",
            )
    for before, after in pairwise(listed):
        if after.offset < before.end:
            yield (
                after.line,
                f"{after.name} must come before {before.name}: list partitions in order of offset",
            )
    for kind in (*_OTA_DATA, "app, ota_0", "app, ota_1"):
        for first, second in pairwise(one for one in partitions if one.kind == kind):
            yield second.line, f'{first.name} and {second.name} are both "{kind}"; only one is allowed'
    if placed[-1].end > flash_bytes:
        yield (
            placed[-1].line,
            f"{placed[-1].name} ends at {placed[-1].end:#x}, beyond the end of the flash at {flash_bytes:#x}",
        )
    if (len(partitions) + 1) * _ENTRY.size >= TABLE_BYTES:
        yield (
            partitions[-1].line,
            f"{len(partitions)} partitions exceed the partition table's limit of {TABLE_BYTES // _ENTRY.size - 2}",
        )
    for before, after in pairwise(one for one in placed if one.name in _MAPPED):
        if after.offset // _MMU_PAGE == (before.end - 1) // _MMU_PAGE:
            yield (
                after.line,
                f"{after.name} shares a 64 KiB flash page with {before.name}, so the firmware would read stale "
                f"data: move it to a multiple of {_MMU_PAGE:#x}",
            )
    yield from _missing(partitions, worker_only)


def _missing(partitions: list[Partition], worker_only: bool) -> Iterator[tuple[int, str]]:
    """What the firmware looks for and does not find."""
    by_name = {one.name: one for one in partitions}
    last = partitions[-1].line
    if "journal" not in by_name:
        yield last, "the firmware needs a partition named journal"
        return
    journal, (type_name, subtype, offset) = by_name["journal"], JOURNAL
    size = limits_for("board").journal_bytes
    if worker_only:
        least = _WORKER_JOURNAL_MIN_BYTES
        if (journal.type, journal.subtype) != (_TYPES[type_name], subtype) or journal.size < least:
            yield (
                journal.line,
                f"journal must have type {type_name}, subtype {subtype:#x} and a size of at least {least:#x} bytes",
            )
    elif (journal.type, journal.subtype, journal.offset, journal.size) != (
        _TYPES[type_name],
        subtype,
        offset,
        size,
    ):
        yield (
            journal.line,
            f"journal must have type {type_name}, subtype {subtype:#x}, offset {offset:#x} and size {size:#x}, "
            "as the firmware expects",
        )
    slots = [one for one in partitions if one.type == 0 and 0x10 <= one.subtype < 0x20]
    if not {"app, ota_0", "app, ota_1"} <= {slot.kind for slot in slots if slot.size}:
        yield last, "an OTA update needs two app partitions, ota_0 and ota_1"
    elif len({slot.size for slot in slots}) > 1:
        yield (
            slots[-1].line,
            f"every OTA slot must have the same size as {slots[0].name}, so that an update fits each",
        )
    elif not any((one.type, one.subtype, one.size) == (1, 0, 2 * SECTOR) for one in partitions):
        yield last, 'the OTA slots need a "data, ota" partition of 0x2000 bytes, which selects the boot slot'
    if "nvs" not in by_name or by_name["nvs"].kind != "data, nvs":
        yield last, 'the firmware needs a "data, nvs" partition named nvs for its settings'
    if "modules" not in by_name or by_name["modules"].type != _DATA or not by_name["modules"].size:
        yield last, "the firmware needs a data partition named modules for its WebAssembly modules"
