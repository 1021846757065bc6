"""The directives %z and %Z of time.strftime."""

import time

from _calendar import to_seconds

_NAMES = {0: "UTC"}  # deploy inserts the zone's abbreviations, by their offsets in minutes


def zone_text(code: str, fields: tuple[int, ...]) -> str:
    """The fields count as local time. In an hour that repeats, they have the current offset."""
    local = to_seconds(*fields[:6])
    now = time.time()
    offset = to_seconds(*time.localtime(now)[:6]) - now
    if to_seconds(*time.localtime(local - offset)[:6]) != local:
        offset = local - time.mktime(fields)
    minutes = offset // 60
    number = "%s%02d%02d" % ("-" if minutes < 0 else "+", abs(minutes) // 60, abs(minutes) % 60)
    return number if code == "z" else _NAMES.get(minutes, number)
