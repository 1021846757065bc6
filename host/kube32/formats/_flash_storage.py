"""Node storage in a board's flash: which partition tables provide it, and how Nodes report it."""

import re
from collections.abc import Iterable
from pathlib import Path

from kube32.contract import CONSTANTS, NAMES
from kube32.formats.objects import Obj, annotation
from kube32.formats.text_files import TextError, read_text

_TABLE_BYTES = 1 << 18
_ROW = r"(?m)^\s*{}\s*,\s*data\s*,[^,\n]*,([^,\n]*),([^,\n]*),?\s*$"
_UNITS = {"k": 1 << 10, "m": 1 << 20}
_MMU_PAGE = 0x10000


def is_in_table(table: Path) -> bool:
    """Whether it has a `storage` partition that the firmware can use. A build reports an invalid table."""
    offset, size = _partition(table, "storage")
    return offset % _MMU_PAGE == 0 and size >= CONSTANTS.flash_storage_partition_bytes


def modules_partition_bytes(table: Path) -> int:
    """The size of the partition for modules and saved pods; 0 if the table does not tell."""
    return _partition(table, "modules")[1]


def _partition(table: Path, name: str) -> tuple[int, int]:
    """Its offset and size, or zeros."""
    try:
        row = re.search(_ROW.format(name), read_text(table, _TABLE_BYTES).replace("\r", "\n"))
        return (_number(row[1]), _number(row[2])) if row else (0, 0)
    except (OSError, TextError, ValueError):
        return 0, 0


def _number(field: str) -> int:
    text = field.strip().lower()
    unit = _UNITS.get(text[-1:])
    return int(text[:-1], 0) * unit if unit else int(text, 0)


def capacity_of(node: Obj) -> int:
    """The bytes for files if the node's storage is in flash, and otherwise 0."""
    size = annotation(node, NAMES.ann_flash_storage) or ""
    has_storage = annotation(node, NAMES.ann_storage) == "true"
    return int(size) if has_storage and re.fullmatch(r"[0-9]{1,18}", size) else 0


def is_foreign(node: Obj) -> bool:
    """Whether the node leaves its partition unused, because it holds data of other firmware."""
    return annotation(node, NAMES.ann_flash_storage) == NAMES.flash_storage_foreign


def bytes_needed(sizes: Iterable[int]) -> int:
    """How much of the capacity files of these sizes use. A directory counts as an empty file."""
    block = CONSTANTS.flash_storage_block_bytes
    return sum(size // block + 1 for size in sizes) * block
