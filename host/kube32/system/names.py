"""How the file names of pods, manifests, snapshots and backups are stored, so that they mean the same on every node.

Linux stores them as they are. Windows and macOS fold case, macOS normalizes Unicode, and Windows gives `\\`, `:`, `nul`
and others a meaning. There, `A` is stored as `^a`, and any other unsafe byte as `%xx`. If that is too long for a file
name, each such byte is stored as one character from U+F000 on.
"""

import os
import re
import sys
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

ESCAPES = sys.platform != "linux"
"""Whether this system stores names in their escaped form."""

_LONGEST = 255
_DENSE = 0xF000
_EMPTY = "%"
# `~` would reach another file by its 8.3 name, and `..namedfork` a resource fork.
_UNSAFE = re.compile(
    rb"[^a-z0-9 !#$&'()+,.;=@\[\]_`{}-]|[. ]\Z|\A\.(?=\.)"
    rb"|\A(?=(?:con|conin\$|conout\$|prn|aux|nul|com[0-9]|lpt[0-9]) *(?:\.|\Z))."
)
_ESCAPED = re.compile("%([0-9a-f]{2})|\\^([a-z])|([\uf000-\uf0ff])")


def escape(name: str) -> str:
    """A file name that is valid on every system, and differs from that of any other name in more than case."""
    raw = name.encode("utf-8", "surrogatepass")
    readable = _UNSAFE.sub(lambda m: b"^" + m[0].lower() if m[0].isupper() else b"%%%02x" % m[0][0], raw)
    if len(readable) <= _LONGEST:
        return readable.decode() or _EMPTY
    return _UNSAFE.sub(lambda m: chr(_DENSE + m[0][0]).encode(), raw).decode()


def unescape(stored: str) -> str:
    """The reverse of `escape`. A name that it cannot have made, such as that of a copied file, is its own."""

    def byte(found: re.Match[str]) -> str:
        return (
            chr(int(found[1], 16))
            if found[1]
            else found[2].upper()
            if found[2]
            else chr(ord(found[3]) - _DENSE)
        )

    with suppress(UnicodeError):
        name = _ESCAPED.sub(byte, stored).encode("latin-1").decode("utf-8", "surrogatepass")
        if escape(name) == stored and not _is_path(name):
            return name
    return stored


def _is_path(name: str) -> bool:
    return name in ("", ".", "..") or "/" in name or "\0" in name


def shown(stored: str) -> str:
    """The name that a directory entry stands for on this system."""
    return unescape(stored) if ESCAPES else stored


def child(folder: Path, name: str) -> Path:
    """The path of `name` directly in `folder`, whatever characters it has."""
    if not ESCAPES and not _is_path(name):
        return folder / name
    stored = escape(name)
    if stored != name and not _is_path(name) and not os.path.lexists(folder / stored):
        with suppress(OSError):  # a file that a person copied there
            if unescape(name) == name and name in os.listdir(folder):  # noqa: PTH208
                return folder / name
    return folder / stored


def join(root: Path, names: Iterable[str]) -> Path:
    """The path of `names` below `root`. It cannot leave `root`, except through a link that is there."""
    path = long_path(root)
    for name in names:
        path = child(path, name)
    return path


def long_path(path: Path) -> Path:
    """The same path without Windows' limit of 260 characters."""
    if sys.platform == "win32":
        full = os.path.abspath(path)  # noqa: PTH100
        if not full.startswith(("\\\\?\\", "\\\\.\\")):
            return Path(f"\\\\?\\UNC{full[1:]}" if full.startswith("\\\\") else f"\\\\?\\{full}")
    return path
