"""Loads a time zone from the newer of two databases: the system's, and that of the package tzdata."""

import re
import zoneinfo
from collections.abc import Callable
from contextlib import suppress
from functools import cache
from importlib import resources
from pathlib import Path

_RELEASE = re.compile(r"(?:# version )?([0-9]{4}[a-z]+)")
_VERSION_FILES = ("tzdata.zi", "+VERSION")  # macOS has only the second


class _PackagedZone(zoneinfo.ZoneInfo):
    """A zone from a file, which otherwise could not be copied or pickled."""

    def __reduce__(self) -> tuple[Callable[[str], zoneinfo.ZoneInfo], tuple[str]]:
        return _packaged_zone, (self.key,)


def newest_zone(name: str) -> zoneinfo.ZoneInfo:
    """As ZoneInfo(name), with the same errors. ZoneInfo itself prefers the system's files, however old they are."""
    zone = zoneinfo.ZoneInfo(name)
    if _packaged_release() > _system_release():
        with suppress(OSError, ValueError):  # only the system has this name
            return _packaged_zone(name)
    return zone


@cache
def _packaged_zone(name: str) -> zoneinfo.ZoneInfo:
    with resources.files("tzdata").joinpath("zoneinfo", *name.split("/")).open("rb") as file:
        return _PackagedZone.from_file(file, key=name)


@cache
def _packaged_release() -> str:
    """Such as 2026f, or "" without the package."""
    try:
        with resources.as_file(resources.files("tzdata") / "zoneinfo") as folder:
            return _release_in(folder)
    except ImportError:
        return ""


def _system_release() -> str:
    """It is "" if the system does not record it, and its files then count as older."""
    folders = [Path(folder) for folder in zoneinfo.TZPATH if Path(folder).is_dir()]
    return _release_in(folders[0]) if folders else ""


def _release_in(folder: Path) -> str:
    for name in _VERSION_FILES:
        with suppress(OSError), (folder / name).open(encoding="ascii", errors="replace") as file:
            if found := _RELEASE.match(file.readline(80)):
                return found[1]
    return ""
