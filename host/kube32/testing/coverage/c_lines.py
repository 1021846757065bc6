"""Adds a probe for each line of each basic block to the LLVM IR of C and C++, before the optimizer sees it.

A probe is a call with a side effect, so the optimizer must keep it on exactly the paths that reach its line. It touches
none of the program's memory, so the remaining code is optimized almost as usual.
"""

import os
import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path

from kube32.project.source import WORK
from kube32.sdk.rendering import C_HEADER, C_HELPERS
from kube32.testing.coverage.slots import Site, Slots
from kube32.wasm.coverage.exchange import PROBE

_DEFINITION = re.compile(r"^(define .*!dbg !(\d+).*\{)\n((?:.*\n)*?)\}$", re.MULTILINE)
_NODE = re.compile(
    r"^!(\d+) = (?:distinct )?!DI(?:Location|File|Subprogram|LexicalBlock\w*)\((.*)\)$", re.MULTILINE
)
_FIELD = re.compile(r'(\w+): (?:"([^"]*)"|!?([^,]*))')
_ESCAPE = re.compile(rb"\\([0-9A-F]{2}|\\)")
# A switch continues over several lines, and the last has its location.
_STATEMENT = re.compile(r"  switch .*\[\n(?:.*\n)*?  \].*\n|.*\n")
_LABEL = re.compile(r"[^\s;]")
_LOCATION = re.compile(r", !dbg !(\d+)")
_NO_CODE = re.compile(r" = (?:phi|alloca|bitcast|landingpad) |@llvm\.(?:dbg|lifetime)\.|^  unreachable")
_JUMP = "  br label "
_JUMP_KEYWORD = re.compile(rb"(?:break|continue|goto|return)\b")
_FUNCTION_ATTRIBUTES = "inaccessiblememonly nounwind willreturn"
_CALL_ATTRIBUTES = '"call-inline-cost"="0"'


class Instrumenter:
    """Implements `c_tree.Instrumenter` for the project in `folder`, and adds its sites to `slots`."""

    runtime = f"void {PROBE}(int slot) {{ (void)slot; }}\n"
    """The simulator redirects the calls of this placeholder."""

    def __init__(self, folder: Path, slots: Slots) -> None:
        self._folder = folder
        self._slots = slots

    def edited(self, ir: str, inputs: frozenset[Path]) -> str:
        """Returns the IR with probes in the code of `inputs`, except in the SDK's headers."""
        own = {(self._folder / path).resolve() for path in inputs if not _is_sdk(path)}
        unit = _Unit(ir, self._folder, own, self._slots)
        declaration = f"declare void @{PROBE}(i32) {_FUNCTION_ATTRIBUTES}\n"
        return _DEFINITION.sub(unit.with_probes, ir) + declaration


def _is_sdk(path: Path) -> bool:
    return path.is_relative_to(WORK) or path.name in (C_HEADER, C_HELPERS)


class _Unit:
    """The IR of one source file, with its debug information."""

    def __init__(self, ir: str, folder: Path, own: set[Path], slots: Slots) -> None:
        self._nodes: dict[str, str] = dict(_NODE.findall(ir))
        self._folder = folder
        self._own = own
        self._slots = slots
        self._own_file = cache(self._find_own_file)
        self._source = cache(lambda file: file.read_bytes().splitlines())

    def with_probes(self, definition: re.Match[str]) -> str:
        """Returns the edited text of a function."""
        header, subprogram, body = definition.groups()
        fields = self._fields(subprogram)
        if self._own_file(fields.get("file", "")) is None:
            return definition[0]
        copy = len(self._slots)
        return "".join([f"{header}\n", *self._statements(subprogram, body, copy), "}"])

    def _statements(self, subprogram: str, body: str, copy: int) -> Iterator[str]:
        """Yields the body with its probes. The first counts the calls of a function that the user has written."""
        fields = self._fields(subprogram)
        file = self._own_file(fields["file"])
        entry = None
        if file and "line" in fields and "DIFlagArtificial" not in fields.get("flags", ""):
            entry = Site(file, int(fields["line"]), copy, fields.get("linkageName") or fields["name"])
        counted: set[tuple[Path, int]] = set()
        for statement in _STATEMENT.findall(body):
            if _LABEL.match(statement):
                counted.clear()
            elif entry and " = alloca " not in statement:
                yield self._probe(entry)
                counted.add((entry.file, entry.line))
                entry = None
            location = self._location_of(statement)
            if location and location not in counted:
                counted.add(location)
                yield self._probe(Site(*location, copy))
            yield statement

    def _probe(self, site: Site) -> str:
        return f"  call void @{PROBE}(i32 {self._slots.add(site)}) {_CALL_ATTRIBUTES}\n"

    def _location_of(self, statement: str) -> tuple[Path, int] | None:
        """Returns None unless the statement is code that the user has written on a line of the project.

        The compiler also gives a line to the jumps between blocks, and to the cleanup at a closing brace.
        """
        found = _LOCATION.search(statement)
        if not found or _NO_CODE.search(statement):
            return None
        fields = self._fields(found[1])
        file = self._own_file(self._fields(fields["scope"]).get("file", ""))
        line, column = int(fields["line"]), int(fields.get("column", 1))
        if file is None or not 1 <= line <= len(self._source(file)):
            return None
        text = self._source(file)[line - 1][column - 1 :]
        if text.startswith(b"}") or (statement.startswith(_JUMP) and not _JUMP_KEYWORD.match(text)):
            return None
        return file, line

    def _fields(self, node: str) -> dict[str, str]:
        return {name: text or value for name, text, value in _FIELD.findall(self._nodes.get(node, ""))}

    def _find_own_file(self, node: str) -> Path | None:
        fields = self._fields(node)
        folder, name = (_unescaped(fields.get(key, "")) for key in ("directory", "filename"))
        candidates = ((self._folder / folder / name).resolve(), (self._folder / name).resolve())
        return next((file for file in candidates if file in self._own), None)


def _unescaped(text: str) -> str:
    raw = _ESCAPE.sub(
        lambda found: b"\\" if found[1] == b"\\" else bytes([int(found[1], 16)]), text.encode("latin-1")
    )
    return os.fsdecode(raw)
