"""Translates the byte offsets in trap messages to source lines, with debug information that stays on this computer."""

import base64
import binascii
import re
from collections.abc import Callable
from functools import cache, partial

from kube32.contract import LIMITS, NAMES, text
from kube32.formats.wasm_module import ModuleInfo, ModuleRefused, digest, parse_module
from kube32.model.objects import Obj, annotation
from kube32.wasm.code import CODE_SECTION
from kube32.wasm.places import source_line

_OFFSET = re.compile(text.traps.byte(offset="(0x[0-9a-f]{1,8})"))
_KEPT_BUILDS = 4  # pods of earlier builds may still be running


class SourceLines:
    """The line tables of recent builds, by the digest of the stripped module."""

    def __init__(self) -> None:
        self._builds: dict[str, Callable[[int], str | None]] = {}

    def add(self, stripped: bytes, debug: bytes) -> None:
        """Remembers a build: the module that is deployed, and the same code with debug information."""
        key = digest(stripped)
        self._builds.pop(key, None)
        self._builds[key] = cache(partial(_line, stripped, debug))
        if len(self._builds) > _KEPT_BUILDS:
            del self._builds[next(iter(self._builds))]

    def translate(self, message: str, pod: Obj) -> str:
        """Replaces each "module byte 0x..." with its file and line, if the pod runs a known build."""
        lookup = self._builds.get(_digest_of(pod)) if _OFFSET.search(message) else None
        if lookup is None:
            return message
        return _OFFSET.sub(lambda found: lookup(int(found[1], 16)) or found[0], message)


def _digest_of(pod: Obj) -> str:
    if pinned := annotation(pod, NAMES.ann_wasm_sha256):
        return pinned
    try:
        return digest(base64.b64decode(annotation(pod, NAMES.ann_wasm_base64) or ""))
    except binascii.Error:
        return ""


def _line(stripped: bytes, debug: bytes, offset: int) -> str | None:
    try:
        code = next(section for section in _parse(stripped).sections if section.id == CODE_SECTION)
        return source_line(debug, _parse(debug), offset - code.payload_offset)
    except ModuleRefused:
        return None


def _parse(wasm: bytes) -> ModuleInfo:
    """No node gets the debug information, so no size limit applies to it."""
    return parse_module(wasm, LIMITS.replace(module_bytes=len(wasm)))
