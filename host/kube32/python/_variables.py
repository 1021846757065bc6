"""Finds the environment variables that a program reads. A miss would withhold a password, so only literals count."""

import ast
from collections.abc import Iterable

_READERS = ("env", "getenv")
_RUNS_TEXT = ("eval", "exec")


def variables_of(trees: Iterable[ast.Module]) -> frozenset[str] | None:
    """None if the program may read any."""
    nodes = [node for tree in trees for node in ast.walk(tree)]
    aliases = {
        node.asname or node.name for node in nodes if isinstance(node, ast.alias) and node.name in _READERS
    }
    literals: dict[ast.AST, str] = {}
    mentions: list[ast.AST] = []
    for node in nodes:
        match node:
            case ast.Call(function, [ast.Constant(str(name)), *_]):
                literals[function] = name
            case ast.Name(name) if name in aliases or name == "getenv":  # also after import *
                mentions.append(node)
            case ast.Attribute(_, name) | ast.Constant(str(name)) if name in aliases or name in _READERS:
                mentions.append(node)
            case ast.alias(name, str()) if name in aliases and name not in _READERS:
                return None
            case ast.Name(name) | ast.Attribute(_, name) if name in _RUNS_TEXT:
                return None
    if not all(node in literals for node in mentions):
        return None
    return frozenset(literals[node] for node in mentions)
