"""The differences between Linux, macOS and Windows. Other packages call these modules and do not test the platform."""

import sys

NAME = {"darwin": "darwin", "win32": "windows"}.get(sys.platform, "linux")
"""The operating system, as Kubernetes spells it."""


def needs_linux(what: str) -> str:
    """The line with which a Linux-only feature refuses to start, or "" on Linux."""
    return "" if sys.platform == "linux" else f"{what} needs Linux"


def needs_unix(what: str) -> str:
    """The line with which a feature refuses to start on Windows, or "" on other systems."""
    return f"{what} needs Linux or macOS" if sys.platform == "win32" else ""
