"""The functions of `time` for a project with a time zone."""

import _k32
from micropython import const

_USES_RTC = const(0)
_TABLE = ""  # deploy inserts the zone: see kube32/rules/zones.py
_known = [None, 0]  # a quarter hour, and its offset


def _offset(seconds: int) -> int:
    quarter = seconds // 900
    if quarter != _known[0]:
        at, since = 0, 1893408  # 2024-01-01T00:00Z
        while at + 2 < len(_TABLE):
            since += int(_TABLE[at + 2 : at + 6], 16)
            if since > quarter:
                break
            at += 6
        signed = (int(_TABLE[at : at + 2], 16) ^ 128) - 128
        _known[:] = [quarter, 900 * signed]
    return _known[1]


def localtime(seconds: int | None = None) -> tuple[int, ...]:
    from _calendar import to_fields

    if _USES_RTC:
        import time

        seconds = time.time() if seconds is None else seconds
    seconds = (_k32.unix_time_ms() or _k32.uptime_ms()) // 1000 if seconds is None else int(seconds)
    return to_fields(seconds + _offset(seconds))


def mktime(fields: tuple[int, ...]) -> int:
    """A time that a change of the clocks skips or repeats has the offset from before the change."""
    from _calendar import to_seconds

    local = to_seconds(*fields[:6])
    before = _offset(local - 86400)
    after = _offset(local - before)
    return local - (after if _offset(local - after) == after else before)


def strftime(format: str, fields: tuple[int, ...] | None = None) -> str:
    from _strftime import to_text

    return to_text(format, fields or localtime())
