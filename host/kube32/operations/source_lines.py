"""Translates the byte offsets in trap messages to source lines, for the builds that a command has made itself."""

from kube32.formats.wasm_module import digest
from kube32.model.objects import Obj
from kube32.sdk import debug_info

_KEPT_BUILDS = 4  # pods of earlier builds may still be running


class SourceLines:
    """The line tables of recent builds. Unlike the cache of `debug_info`, they need no writable folder."""

    def __init__(self) -> None:
        self._builds: dict[str, debug_info.Lookup] = {}

    def add(self, stripped: bytes, debug: bytes) -> None:
        """Remembers a build: the module that is deployed, and the same code with debug information."""
        key = digest(stripped)
        self._builds.pop(key, None)
        self._builds[key] = debug_info.lookup_in(stripped, debug)
        if len(self._builds) > _KEPT_BUILDS:
            del self._builds[next(iter(self._builds))]

    def translate(self, message: str, pod: Obj) -> str:
        """Replaces each "module byte 0x..." with its file and line, if the pod runs a known build."""
        if not debug_info.OFFSET.search(message):
            return message
        lookup = self._builds.get(debug_info.digest_of(pod))
        return debug_info.with_lines(message, lookup) if lookup else debug_info.translate(message, pod)
