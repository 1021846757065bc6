"""The rows to paste into a partition table that lacks the firmware's partitions."""

from collections.abc import Callable
from dataclasses import replace

from kube32.boards.partition_table import APP, FLAGS, MMU_PAGE, PRIMARY, Partition

_Check = Callable[[list[Partition]], bool]
_NEEDED = ("nvs", "otadata", "ota_0", "ota_1", "modules", "journal")
# The firmware finds these by their type, and the others by their name.
_BY_KIND = ("data, ota", "app, ota_0", "app, ota_1")


def advice(found: list[Partition], shipped: list[Partition], is_valid: _Check) -> str:
    """Lines that continue an error message: rows to append if that suffices, or else a whole table.

    `shipped` is the default table for this flash. The result is empty if not even that one is valid.
    """
    missing = [one for one in shipped if one.name in _NEEDED and not _has(found, one)]
    extended = found
    for one in missing:
        extended = [*extended, _placed_after(extended, one)]
    if is_valid(extended):
        return _lines("Append these rows:", extended[len(found) :])
    if not is_valid(shipped):
        return ""
    table, left_out = _shipped_with_own_data(found, shipped, is_valid)
    omits = f", which omits {', '.join(left_out)}" if left_out else ""
    return _lines(f"Appending rows is not enough. Replace all rows with this table{omits}:", table)


def _has(table: list[Partition], wanted: Partition) -> bool:
    if wanted.kind in _BY_KIND:
        return any(one.kind == wanted.kind for one in table)
    return any(one.name == wanted.name for one in table)


def _placed_after(table: list[Partition], one: Partition) -> Partition:
    """The partition at its own offset if that is after the table's end, or else at the next flash page."""
    end = max(each.end for each in table)
    next_page = -(-end // MMU_PAGE) * MMU_PAGE
    return one if one.offset >= end else replace(one, offset=next_page)


def _shipped_with_own_data(
    found: list[Partition], shipped: list[Partition], is_valid: _Check
) -> tuple[list[Partition], list[str]]:
    """The shipped table with the user's other data partitions that fit after it, and the names of the rest."""
    table, left_out = shipped, []
    for one in found:
        if _has(shipped, one) or one.kind in PRIMARY:
            continue
        longer = [*table, _placed_after(table, one)]
        if one.type != APP and is_valid(longer):
            table = longer
        else:
            left_out.append(one.name)
    return table, left_out


def _lines(heading: str, table: list[Partition]) -> str:
    return "".join(f"\n{line}" for line in (heading, *map(_row, table)))


def _row(one: Partition) -> str:
    flags = ":".join(name for name, bit in FLAGS.items() if one.flags & bit)
    row = f"{one.name + ',':<10} {one.kind + ',':<15} {one.offset:#x}, {one.size:#x}"
    return f"{row}, {flags}" if flags else row
