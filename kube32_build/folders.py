"""Folders in which PlatformIO can build. It rejects spaces, and ESP-IDF's tools read paths in the system's encoding."""

import locale
import re
import secrets
from contextlib import suppress
from pathlib import Path

from kube32 import caches
from kube32.console.errors import UserError
from kube32.system import files
from kube32.system.disk import write_atomic

_NAME = re.compile(rb"kube32-[0-9a-f]{8}")


def has_space(path: Path) -> bool:
    return " " in str(path.resolve())


def is_safe(path: Path) -> bool:
    is_utf8 = locale.getencoding().lower() in ("utf-8", "cp65001")
    return not has_space(path) and (is_utf8 or str(path.resolve()).isascii())


def safe_root() -> Path:
    """The user's cache if its path is safe, else a private folder outside the home folder. Raises UserError."""
    cache = caches.user_dir().parent
    if is_safe(cache):
        return cache
    try:
        return files.private_folder_outside_home(_folder_name(cache / "build-folder"))
    except OSError as error:
        raise UserError(
            f"cannot use {error.filename} for the build: {error.strerror}. Set KUBE32_BUILD_DIR and "
            "PLATFORMIO_CORE_DIR to folders without spaces or accents"
        ) from None


def _folder_name(record: Path) -> str:
    """A random name, so that no other user can create the folder first. Raises OSError."""
    with suppress(FileNotFoundError):
        if _NAME.fullmatch(recorded := record.read_bytes()):
            return recorded.decode()
    name = f"kube32-{secrets.token_hex(4)}"
    record.parent.mkdir(parents=True, exist_ok=True)
    write_atomic(record, name.encode())
    return name
