"""Finds the name of this computer's time zone, which the standard library does not provide."""

import os
from contextlib import suppress
from pathlib import Path

_LINK, _FILE = Path("/etc/localtime"), Path("/etc/timezone")


def local_name() -> str:
    """Returns a name such as America/Denver, or "" if the system has none, as on Windows.

    The caller must validate it, because TZ can also hold a rule such as CET-1CEST.
    """
    if (variable := os.environ.get("TZ")) is not None:
        return _name_in(variable.removeprefix(":") or "UTC")
    if _LINK.is_symlink():
        return _name_in(str(_LINK))
    with suppress(OSError, UnicodeError):
        return _FILE.read_text(encoding="utf-8").strip()
    return ""


def _name_in(zone: str) -> str:
    """`zone` is a name, a file of the zone database, or a link to one."""
    if zone.startswith("/"):
        with suppress(OSError):
            zone = str(Path(zone).readlink())
    return zone.rpartition("zoneinfo/")[2].removeprefix("posix/")
