"""The bearer token of a node's runtime, which the runtime and its agent share through a file."""

import secrets
from pathlib import Path

from kairon.kinds import files

FILE = "token"


def read(file: Path) -> str:
    """Raises OSError, or ValueError if the file holds no token."""
    try:
        token = file.read_text(encoding="utf-8-sig").strip()
    except UnicodeError:
        token = ""
    if not token or not token.isprintable():
        raise ValueError(f"{file} must contain a token, as one line of UTF-8 text")
    return token


def read_or_create(root: Path) -> str:
    """Returns the token in a runtime's directory. A new one is readable only by its owner."""
    file = root / FILE
    if not file.exists():
        files.write(file, f"{secrets.token_urlsafe(32)}\n".encode())
    return read(file)
