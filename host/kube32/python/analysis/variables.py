"""Finds the environment variables that a program reads. A miss would withhold a password, so only literals count."""

import ast
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from kube32.console.findings import Place
from kube32.python.source.loader import imports_in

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


@dataclass(frozen=True, slots=True)
class Read:
    """A call that reads a variable. It `is_optional` if it has a default, or the code tests its result."""

    name: str
    place: Place
    is_optional: bool


def reads_in(file: Path, tree: ast.Module) -> Iterator[Read]:
    """The calls of kube32.env and os.getenv with a literal name."""
    nodes = list(ast.walk(tree))
    imported = {each.variable: each.value for node in nodes for each in imports_in(node, ())}
    tested = {operand for node in nodes for operand in _tested_by(node)}
    tested_names = {node.id for node in tested if isinstance(node, ast.Name)}
    for node in nodes:  # an assignment comes before its value
        match node:
            case ast.Assign([ast.Name(name)], value) | ast.NamedExpr(ast.Name(name), value):
                if name in tested_names or node in tested:
                    tested.add(value)
            case ast.Call(function, [ast.Constant(str(name)), *rest], keywords):
                if _dotted(function, imported) in ("kube32.env", "os.getenv"):
                    yield Read(name, Place(file, node.lineno), bool(rest or keywords or node in tested))


def _dotted(function: ast.expr, imported: dict[str, str]) -> str:
    match function:
        case ast.Name(name):
            return imported.get(name, "")
        case ast.Attribute(ast.Name(owner), name):
            return f"{imported.get(owner, '')}.{name}"
    return ""


def _tested_by(node: ast.AST) -> list[ast.expr]:
    """The operands that may be None without harm."""
    match node:
        case ast.If(test) | ast.IfExp(test) | ast.UnaryOp(ast.Not(), test):
            return [test]
        case ast.Compare(test, [ast.Is() | ast.IsNot() | ast.Eq() | ast.NotEq()], [ast.Constant()]):
            return [test]
        case ast.BoolOp(_, values):
            return values
    return []
