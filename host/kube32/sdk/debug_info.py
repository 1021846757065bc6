"""Keeps the debug information of builds on this computer, and turns the byte offsets of traps into source lines.

Nodes get a module without lines, and report offsets in it. A build is found by that module's digest.
"""

import base64
import binascii
import os
import re
from collections.abc import Callable
from contextlib import suppress
from functools import cache, lru_cache, partial
from pathlib import Path

from kube32 import caches
from kube32.contract import NAMES, limits_for, paths, text
from kube32.formats.wasm_module import ModuleInfo, ModuleRefused, digest, parse_module
from kube32.model.objects import Obj, annotation, status_of
from kube32.sdk.names import without_lines
from kube32.system import disk, files
from kube32.wasm.code import CODE_SECTION

Lookup = Callable[[int], str | None]
"""Gives "main.c:12" for an offset in a deployed module."""

OFFSET = re.compile(text.traps.byte(offset="(0x[0-9a-f]{1,8})"))
_DIGEST = re.compile("[0-9a-f]{64}")
_LINE_TABLE = b".debug_line"
_CACHE_BYTES = 256 << 20


def folder() -> Path:
    """All releases share an installation's folder, because a deployed module outlives an update of the tools."""
    is_shared = caches.INSTALLED and not os.environ.get(paths.BUILD_VARIABLE)
    return (paths.build_dir().parent if is_shared else paths.build_dir()) / "symbols"


def remember(module: bytes, debug: bytes) -> None:
    """`debug` is the module itself, or what `without_lines` has made it from. An unwritable cache is no error."""
    if _LINE_TABLE not in debug:
        return
    with suppress(OSError, RuntimeError):  # RuntimeError: the user has no home folder
        kept = folder()
        kept.mkdir(parents=True, exist_ok=True)
        disk.write_atomic(kept / f"{digest(module)}.wasm", debug, durable=False)
        _drop_oldest(kept)


def _drop_oldest(kept: Path) -> None:
    builds = [(path.stat(), path) for path in kept.glob("*.wasm")]
    total = 0
    for facts, path in sorted(builds, key=lambda build: build[0].st_mtime_ns, reverse=True):
        total += facts.st_size
        if total > _CACHE_BYTES:
            files.remove(path)


def translate(message: str, pod: Obj) -> str:
    """Replaces each "module byte 0x..." with its file and line, if this computer has built the pod's module."""
    lookup = _remembered(digest_of(pod)) if OFFSET.search(message) else None
    return with_lines(message, lookup) if lookup else message


def with_lines(message: str, lookup: Lookup) -> str:
    """An offset that has no line stays."""
    return OFFSET.sub(lambda found: lookup(int(found[1], 16)) or found[0], message)


def lookup_in(module: bytes, debug: bytes) -> Lookup:
    """The arguments are those of `remember`."""
    return cache(partial(_line, module, debug))


def digest_of(pod: Obj) -> str:
    """That of the module which a pod runs, or "" if it is unknown or the pod has several."""
    for kind in ("containerStatuses", "initContainerStatuses"):
        images = {each.get("imageID") for each in status_of(pod).get(kind) or ()}
        if running := {image.rpartition(":")[2] for image in images if image}:
            return str(running.pop()) if len(running) == 1 else ""
    if pinned := annotation(pod, NAMES.ann_wasm_sha256):
        return pinned
    with suppress(binascii.Error):
        return digest(base64.b64decode(annotation(pod, NAMES.ann_wasm_base64) or ""))
    return ""


def _remembered(wanted: str) -> Lookup | None:
    if not _DIGEST.fullmatch(wanted):
        return None
    with suppress(OSError, RuntimeError):
        path = folder() / f"{wanted}.wasm"
        return _loaded(path, path.stat().st_mtime_ns)
    return None


@lru_cache(maxsize=4)
def _loaded(path: Path, _written_ns: int) -> Lookup | None:
    """The time is part of the key, because a new comment moves the lines of the same code."""
    debug = path.read_bytes()
    with suppress(IndexError, ValueError):  # the file is damaged
        module = debug if digest(debug) == path.stem else without_lines(debug)
        if digest(module) == path.stem:
            return lookup_in(module, debug)
    return None


def _line(module: bytes, debug: bytes, offset: int) -> str | None:
    from kube32.wasm.places import source_line  # slow to import

    with suppress(ModuleRefused, StopIteration):
        code = next(section for section in _parse(module).sections if section.id == CODE_SECTION)
        return source_line(debug, _parse(debug), offset - code.payload_offset)
    return None


def _parse(wasm: bytes) -> ModuleInfo:
    """No node gets the debug information, so no size limit applies to it."""
    return parse_module(wasm, limits_for("laptop").replace(module_bytes=len(wasm)))
