"""Node storage in a board's flash: which partition tables provide it, and how Nodes report it."""

import re
from collections.abc import Iterable
from pathlib import Path

from kube32.boards import partition_table
from kube32.console.errors import UserError
from kube32.contract import CONSTANTS, NAMES
from kube32.model.objects import Obj, annotation


def is_in_table(table: Path) -> bool:
    """Whether it has a `storage` partition that the firmware can use. A build reports an invalid table."""
    storage = _partition(table, "storage")
    return storage is not None and not partition_table.storage_problem(storage)


def modules_partition_bytes(table: Path) -> int:
    """The size of the partition for modules and saved pods; 0 if the table does not tell."""
    modules = _partition(table, "modules")
    return modules.size if modules else 0


def _partition(table: Path, name: str) -> partition_table.Partition | None:
    try:
        return next((one for one in partition_table.rows(table) if one.name == name), None)
    except UserError:
        return None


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
