"""Finds the request headers that a socket server reads, and that a Service does not pass to it."""

import ast
import re
from collections.abc import Mapping
from pathlib import Path

from kube32.console.findings import Place

_DROPPED = re.compile(r"(?i)\s*(authorization|upgrade|sec-websocket-key)\s*(:|$)")


def dropped_in(trees: Mapping[Path, ast.Module]) -> dict[str, Place]:
    """The first file and line of each, by its name."""
    found: dict[str, Place] = {}
    for file, tree in trees.items():
        for constant in (each for node in ast.walk(tree) for each in _searched_by(node)):
            value = constant.value if isinstance(constant, ast.Constant) else None
            text = value.decode(errors="replace") if isinstance(value, bytes) else value
            if isinstance(text, str) and (header := _DROPPED.match(text)):
                found.setdefault(header[1].title(), Place(file, constant.lineno))
    return found


def _searched_by(node: ast.AST) -> list[ast.expr]:
    """The values that it looks for. A client only stores or sends its headers."""
    match node:
        case ast.Compare(left, _, others):
            return [left, *others]
        case ast.Subscript(_, key, ast.Load()):
            return [key]
        case ast.Call(
            ast.Attribute(_, "get" | "startswith" | "find" | "index" | "split" | "partition"), arguments
        ):
            return arguments[:1]
    return []
