"""The one way to write a file for good: whoever reads it later finds the old text or the new one, never a part."""

import json
from pathlib import Path
from typing import Any

from kube32.system.disk import sync_directory, write_atomic


def write(path: Path, data: bytes, mode: int = 0o600) -> None:
    """Writes `data` and returns once it would outlast a power cut. Raises OSError; then the old file stands."""
    write_atomic(path, data, mode=mode)


def write_json(path: Path, content: Any, mode: int = 0o600) -> None:
    """The same for what JSON can hold, laid out for people."""
    write(path, json.dumps(content, indent=2, ensure_ascii=False).encode() + b"\n", mode)


def remove(path: Path) -> None:
    """Removes a file for good; it may be gone already."""
    path.unlink(missing_ok=True)
    sync_folder(path.parent)


def sync_folder(folder: Path) -> None:
    """Makes the names in a folder durable."""
    sync_directory(folder)


def why(error: Exception) -> str:
    """What went wrong, in words for people: also of a file, and of errors that say nothing themselves."""
    if isinstance(error, OSError) and error.strerror:
        return ": ".join(str(part) for part in (error.strerror, error.filename) if part)
    return str(error) or type(error).__name__
