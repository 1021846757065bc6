"""Firmware images of several versions, for OTA updates of k32node."""

from pathlib import Path

from kube32 import __version__

_MAJOR, _MINOR, _PATCH = __version__.split(".")
# All three have one length, and are in each other's version window.
NOW = f"v{__version__}"
NEXT = f"v{_MAJOR}.{_MINOR}.{int(_PATCH) + 1}"
OLD = f"v{_MAJOR}.{int(_MINOR) - 1:0{len(_MINOR)}}.{_PATCH}"


def image(folder: Path, content: bytes, version: str = NEXT) -> Path:
    """The firmware with another version in it."""
    assert len(version) == len(NOW)
    file = folder / f"k32node-{version}"
    file.write_bytes(content.replace(NOW.encode(), version.encode()))
    return file
