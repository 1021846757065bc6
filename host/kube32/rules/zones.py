"""The changes of a time zone's UTC offset, as the module's table. Boards have no time zone database."""

from bisect import bisect_left
from datetime import datetime, timedelta
from functools import cache
from zoneinfo import ZoneInfo

from kube32.rules.format import ZONE_START_MINUTE

# Times are in quarter hours since ZONE_START_MINUTE. The fixed range keeps rendered manifests stable.
_QUARTER = timedelta(minutes=15)
_WEEK = 7 * 96
_END = 36 * 365 * 96 + 9 * 96  # 2060
_LONGEST_GAP = 0xFFFF


def _offset(zone: ZoneInfo, quarter: int) -> int:
    moment = datetime.fromtimestamp((ZONE_START_MINUTE + 15 * quarter) * 60, zone)
    return (moment.utcoffset() or timedelta()) // _QUARTER


@cache
def table_of(zone: ZoneInfo) -> tuple[int, list[tuple[int, int]]]:
    """The first offset, and for each change the time since the previous one and the new offset."""
    first = offset = _offset(zone, 0)
    changes, previous = [], 0
    for week in range(0, _END, _WEEK):
        if _offset(zone, week + _WEEK) == offset:
            continue
        at = week + bisect_left(range(week, week + _WEEK), True, key=lambda q: _offset(zone, q) != offset)
        while at - previous > _LONGEST_GAP:
            changes.append((_LONGEST_GAP, offset))
            previous += _LONGEST_GAP
        offset = _offset(zone, at)
        changes.append((at - previous, offset))
        previous = at
    return first, changes


def hex_table_of(zone: ZoneInfo) -> str:
    """The same table for displays and Python: two digits for an offset, and four for a time."""
    first, changes = table_of(zone)
    return f"{first & 0xFF:02x}" + "".join(f"{gap:04x}{offset & 0xFF:02x}" for gap, offset in changes)


def names_of(zone: ZoneInfo) -> dict[int, str]:
    """The latest abbreviation of each offset in the table, by its minutes."""
    first, changes = table_of(zone)
    names, quarter = {}, 0
    for gap, offset in [(0, first), *changes]:
        quarter += gap
        moment = datetime.fromtimestamp((ZONE_START_MINUTE + 15 * quarter) * 60, zone)
        names[15 * offset] = moment.tzname() or ""
    return names
