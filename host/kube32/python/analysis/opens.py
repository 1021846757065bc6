"""Describes a program's calls of `open`, and of the functions of `os` that need storage."""

import ast
import posixpath
import re
from dataclasses import dataclass

from kube32.console.findings import Place
from kube32.python.analysis.values import Call

FUNCTIONS = ("builtins.open", "io.open", "uio.open", "os.mkdir", "uos.mkdir")


@dataclass(frozen=True, slots=True)
class Open:
    """Unless `is_known`, `path` is only the start of a computed path, and may be empty."""

    place: Place
    text: str
    path: str
    is_known: bool
    only_reads: bool

    @property
    def name(self) -> str:
        """The path of the data file that it may mean."""
        return name_of(self.path)

    def is_below(self, mount: str) -> bool:
        """Whether it is certainly in the volume with this path."""
        return (self.path + "/" * self.is_known).startswith(mount + "/")


def name_of(path: str) -> str:
    """A path from the root folder, without its first slash."""
    return posixpath.normpath("/" + path).lstrip("/")


def only_reads(call: Call) -> bool:
    """Whether every mode that it may get is for reading."""
    return all(isinstance(mode, str) and not {*mode} & {*"wax+"} for mode in call.get(1, "mode"))


def opens_of(function: str, call: Call) -> list[Open]:
    """One for each path that it may get."""
    is_folder = function.endswith("mkdir")
    first = call.node.args[0] if isinstance(call.node, ast.Call) and call.node.args else None
    paths = {
        (each, True) if isinstance(each, str) else (_start_of(first), False) for each in call.get(0, "file")
    }
    reads = only_reads(call) and not is_folder
    return [Open(call.place, call.text, *path, reads) for path in sorted(paths)]


def _start_of(node: ast.expr | None) -> str:
    while True:
        match node:
            case ast.BinOp(first) | ast.JoinedStr([first, *_]) | ast.Call(ast.Attribute(first, "format")):
                node = first
            case ast.Constant(str(text)):
                return re.split(r"[%{]", text)[0]
            case _:
                return ""
