"""Time zones from the package tzdata. The system's own files are often years older, and Windows has none."""

import zoneinfo
from functools import cache


@cache
def names() -> tuple[str, ...]:
    """The names of all zones, sorted."""
    zoneinfo.reset_tzpath(())
    return tuple(sorted(zoneinfo.available_timezones()))


def zone_named(name: str) -> zoneinfo.ZoneInfo | None:
    """None if there is no such zone."""
    return zoneinfo.ZoneInfo(name) if name in names() else None
