"""The build cache that all clones and installations of a user share.

An entry is written atomically, and carries a checksum of its key and content. An entry that is missing, damaged or
unreadable is a miss, and a failed write is ignored, so the cache's state changes only how long a build takes.
"""

import hashlib
import os
from contextlib import suppress
from pathlib import Path

from kube32 import caches
from kube32.contract import paths
from kube32.system.disk import write_atomic

VARIABLE = "KUBE32_CACHE_DIR"
ENTRIES_LIMIT_BYTES = 10**9
_CHECKSUM_BYTES = hashlib.sha256().digest_size


def directory() -> Path:
    """The cache's folder: $KUBE32_CACHE_DIR, or else `shared` in the user's cache folder."""
    if chosen := os.environ.get(VARIABLE):
        return Path(chosen).expanduser().absolute()
    try:
        return caches.user_dir().with_name("shared")
    except RuntimeError:  # the user has no home folder
        return paths.build_dir() / "shared"


def load(key: str) -> bytes | None:
    """Returns the content that is stored under `key`, or None if there is no intact entry."""
    entry = _entry(key)
    try:
        stored = entry.read_bytes()
    except OSError:
        return None
    checksum, content = stored[:_CHECKSUM_BYTES], stored[_CHECKSUM_BYTES:]
    if checksum != _checksum(key, content):
        return None
    with suppress(OSError):
        os.utime(entry)  # `trim` reads this as the time of the last use
    return content


def store(key: str, content: bytes) -> None:
    """Stores `content` if the cache is writable. The key must cover every input of the content."""
    entry = _entry(key)
    with suppress(OSError):
        entry.parent.mkdir(parents=True, exist_ok=True)
        write_atomic(entry, _checksum(key, content) + content, mode=0o644, durable=False)


def trim() -> None:
    """Deletes the least recently used entries above the size limit. Call it after a series of `store` calls."""
    with suppress(OSError):  # another process may be trimming too
        entries = {entry: entry.stat() for entry in (directory() / "entries").iterdir()}
        total = 0
        for entry in sorted(entries, key=lambda entry: entries[entry].st_mtime_ns, reverse=True):
            total += entries[entry].st_size
            if total > ENTRIES_LIMIT_BYTES:
                entry.unlink()


def _entry(key: str) -> Path:
    return directory() / "entries" / hashlib.sha256(key.encode()).hexdigest()


def _checksum(key: str, content: bytes) -> bytes:
    digest = hashlib.sha256(key.encode())
    digest.update(content)
    return digest.digest()
