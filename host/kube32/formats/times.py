"""Times as Kubernetes writes them: RFC 3339, in UTC. Read and written here alone."""

import math
import re
import time
from datetime import datetime

from kube32.contract import CONSTANTS
from kube32.system.clocks import utc

_SECOND = 1_000_000_000
_WITHOUT_ZONE = len("2026-01-02T03:04:05")
# From the year 1 to 9999. A time in another zone may be outside of that in UTC, and could not be written.
_FIRST_S, _LAST_S = -62_135_596_800, 253_402_300_799
# What Go's time.Parse takes, which is less than ISO 8601 allows.
_FORM = re.compile(
    r"([0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2})(?:\.([0-9]{1,9}))?(Z|[+-][0-9]{2}:[0-9]{2})"
)


def _written(unix_ns: int, digits: int) -> str:
    seconds, rest = divmod(unix_ns, _SECOND)
    fraction = f".{rest:09d}"[: digits + 1] if digits else ""
    return f"{utc(seconds).isoformat()[:_WITHOUT_ZONE]}{fraction}Z"


def rfc3339(unix_s: float) -> str:
    """A Unix time as a Time of the API: "2026-01-02T03:04:05Z"."""
    return _written(math.floor(unix_s) * _SECOND, 0)


def rfc3339_micro(unix_ns: int) -> str:
    """A Unix time in ns as a MicroTime of the API, which Leases have."""
    return _written(unix_ns, 6)


def rfc3339_nano(unix_ns: int) -> str:
    """A Unix time in ns with all of its digits, as log lines have it."""
    return _written(unix_ns, 9)


def now_rfc3339() -> str:
    """The wall clock as a Time of the API."""
    return rfc3339(time.time())


def unix_ns(stamp: object) -> int | None:
    """The Unix time in ns of an RFC 3339 stamp; None if it is not one."""
    found = _FORM.fullmatch(stamp) if isinstance(stamp, str) else None
    if found is None:
        return None
    moment, fraction, zone = found.groups()
    try:
        seconds = int(datetime.fromisoformat(moment + zone).timestamp())
    except ValueError:
        return None
    if not _FIRST_S <= seconds <= _LAST_S:
        return None
    return seconds * _SECOND + (int(fraction.ljust(9, "0")) if fraction else 0)


def unix_seconds(stamp: object) -> float | None:
    """The Unix time in seconds of an RFC 3339 stamp; None if it is not one."""
    found = unix_ns(stamp)
    return None if found is None else found / _SECOND


def was_set(unix_s: float) -> bool:
    """Whether a clock that showed this Unix time had been set. A stamp of one that had not makes ages of decades."""
    return unix_s >= CONSTANTS.wall_clock_min_s


def clock_is_set() -> bool:
    """Whether the wall clock has been set, so that its time may be shown."""
    return was_set(time.time())


def seconds_since(stamp: object) -> float | None:
    """Seconds of wall clock since a stamp; None if it is not one, or if a clock was not set then or now."""
    then, now = unix_seconds(stamp), time.time()
    return now - then if then is not None and was_set(then) and was_set(now) else None
