"""The flash layout of the boards: partitions.csv, checked, and as the binary table that the bootloader reads.

The format and its rules are those of gen_esp32part.py in ESP-IDF 5.5; the table must also have the partitions that the
firmware opens. A UserError names file, line and rule.
"""

import struct
from collections.abc import Iterator
from hashlib import md5
from itertools import pairwise
from pathlib import Path

from kube32.boards import partition_table
from kube32.boards.catalog import Board, default_table
from kube32.boards.components import CONTROL_PLANE
from kube32.boards.partition_table import SECTOR, Partition
from kube32.console.errors import UserError
from kube32.contract import limits_for, paths
from kube32.formats.text_files import read_text
from kube32_build.generate import missing_rows

FILE = paths.PARTITIONS
TABLE_BYTES = 0xC00
_NAME_BYTES = 16
# These partitions stay mapped. After a write, ESP-IDF invalidates the cache for only one mapping of a page.
_MAPPED = ("modules", "journal")
_ENTRY = struct.Struct("<2sBBII16sI")
_MARK = b"\xaaP"
_CHECKSUM = b"\xeb\xeb" + b"\xff" * 14
# Where the public Kube32 has it too: whoever comes from there keeps the state of the cluster.
JOURNAL = ("data", 0x40, 0x6A0000)
# A worker's journal holds only small files and the index of the others.
_WORKER_JOURNAL_MIN_BYTES = 0x20000


def of_board(board: Board) -> list[Partition]:
    """The partitions of a board's table. Raises UserError."""
    worker_only = CONTROL_PLANE not in board.components
    return read(board.partition_table, board.flash_bytes, board.chip, worker_only=worker_only)


def read(
    path: Path = FILE, flash_bytes: int = 8 << 20, chip: str = "esp32s3", *, worker_only: bool = False
) -> list[Partition]:
    """The partitions of a file, for a flash of so many bytes. Raises UserError.

    With `worker_only`, the journal may be smaller and at any offset.
    """
    found = partition_table.rows(path, chip)
    for line_number, fault in _faults(found, flash_bytes):
        raise UserError(f"{path}:{line_number}: {fault}")
    if needs := list(_missing(found, worker_only)):
        problems = "; ".join(need for _, need in needs)
        raise UserError(f"{path}:{needs[0][0]}: {problems}{_remedy(found, flash_bytes, worker_only)}")
    return found


def _remedy(found: list[Partition], flash_bytes: int, worker_only: bool) -> str:
    """Further lines of an error, with the rows that make the table valid. Empty if no table suits this flash."""

    def is_valid(table: list[Partition]) -> bool:
        return not any(_faults(table, flash_bytes)) and not any(_missing(table, worker_only))

    shipped = partition_table.rows(default_table(flash_bytes))
    return missing_rows.advice(found, shipped, is_valid)


def for_esp_idf(path: Path) -> bytes:
    """A table that `read` has accepted, as UTF-8 without a byte order mark, however it was saved."""
    return read_text(path, partition_table.FILE_BYTES).encode()


def warnings(partitions: list[Partition]) -> list[tuple[int, str]]:
    """What ESP-IDF accepts but changes, or the firmware leaves unused, each with its line."""
    unused = [
        (one.line, f"the partition storage holds no files, because {problem}")
        for one in partitions
        if one.name == "storage" and (problem := partition_table.storage_problem(one))
    ]
    return unused + [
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


def _faults(partitions: list[Partition], flash_bytes: int) -> Iterator[tuple[int, str]]:
    """What is wrong with the partitions together, each with its line."""
    placed = sorted(partitions, key=lambda partition: partition.offset)
    listed = [one for one in partitions if one.kind not in partition_table.PRIMARY]
    for one in listed:
        if one.offset < partition_table.FIRST:
            yield (
                one.line,
                f"{one.name} begins at {one.offset:#x}, "
                f"before the end of the partition table at {partition_table.FIRST:#x}",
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
    for kind in (*partition_table.OTA_DATA, "app, ota_0", "app, ota_1"):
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
        if after.offset // partition_table.MMU_PAGE == (before.end - 1) // partition_table.MMU_PAGE:
            yield (
                after.line,
                f"{after.name} shares a 64 KiB flash page with {before.name}, so the firmware would read stale "
                f"data: move it to a multiple of {partition_table.MMU_PAGE:#x}",
            )


def _missing(partitions: list[Partition], worker_only: bool) -> Iterator[tuple[int, str]]:
    """What the firmware looks for and does not find."""
    by_name = {one.name: one for one in partitions}
    last = partitions[-1].line
    if "journal" in by_name:
        yield from _wrong_journal(by_name["journal"], worker_only)
    else:
        yield last, "the firmware needs a partition named journal"
    slots = [one for one in partitions if one.type == 0 and 0x10 <= one.subtype < 0x20]
    if not {"app, ota_0", "app, ota_1"} <= {slot.kind for slot in slots if slot.size}:
        yield last, "an OTA update needs two app partitions, ota_0 and ota_1"
    elif len({slot.size for slot in slots}) > 1:
        yield (
            slots[-1].line,
            f"every OTA slot must have the same size as {slots[0].name}, so that an update fits each",
        )
    if not any((one.type, one.subtype, one.size) == (1, 0, 2 * SECTOR) for one in partitions):
        yield last, 'the OTA slots need a "data, ota" partition of 0x2000 bytes, which selects the boot slot'
    if "nvs" not in by_name or by_name["nvs"].kind != "data, nvs":
        yield last, 'the firmware needs a "data, nvs" partition named nvs for its settings'
    if (
        "modules" not in by_name
        or by_name["modules"].type != partition_table.DATA
        or not by_name["modules"].size
    ):
        yield last, "the firmware needs a data partition named modules for its WebAssembly modules"


def _wrong_journal(journal: Partition, worker_only: bool) -> Iterator[tuple[int, str]]:
    type_name, subtype, offset = JOURNAL
    size = limits_for("board").journal_bytes
    if worker_only:
        least = _WORKER_JOURNAL_MIN_BYTES
        if (journal.type, journal.subtype) != (
            partition_table.TYPES[type_name],
            subtype,
        ) or journal.size < least:
            yield (
                journal.line,
                f"journal must have type {type_name}, subtype {subtype:#x} and a size of at least {least:#x} bytes",
            )
    elif (journal.type, journal.subtype, journal.offset, journal.size) != (
        partition_table.TYPES[type_name],
        subtype,
        offset,
        size,
    ):
        yield (
            journal.line,
            f"journal must have type {type_name}, subtype {subtype:#x}, offset {offset:#x} and size {size:#x}, "
            "as the firmware expects",
        )
