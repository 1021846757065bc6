"""Node storage in a board's flash: which partition tables provide it, and how Nodes report it."""

import re
from collections.abc import Iterable
from pathlib import Path

from kube32.contract import CONSTANTS, NAMES
from kube32.formats.objects import Obj, annotation
from kube32.formats.text_files import TextError, read_text

_TABLE_BYTES = 1 << 18
_ROW = re.compile(r"^\s*storage\s*,\s*data\s*,[^,\n]*,([^,\n]*),([^,\n]*),?\s*$", re.MULTILINE)
_UNITS = {"k": 1 << 10, "m": 1 << 20}
_MMU_PAGE = 0x10000


def is_in_table(table: Path) -> bool:
    """Whether it has a `storage` partition that the firmware can use. A build reports an invalid table."""
    try:
        row = _ROW.search(read_text(table, _TABLE_BYTES).replace("\r", "\n"))
        offset, size = map(_number, row.groups()) if row else (0, 0)
    except (OSError, TextError, ValueError):
        return False
    return offset % _MMU_PAGE == 0 and size >= CONSTANTS.flash_storage_partition_bytes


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
