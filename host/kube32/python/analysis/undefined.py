"""Finds the names that a file uses and never defines, such as a module without its import."""

import ast
import builtins
import difflib
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path

from kube32.console.findings import Finding, Place
from kube32.python.analysis.certainty import failure
from kube32.python.analysis.mistakes import package_names
from kube32.python.source.loader import imports_in, is_main_test

_PREDEFINED = {*dir(builtins), "__class__", "__file__", "__path__", "const", "execfile", "micropython"}
_DEFINING = {"builtins", "exec", "execfile", "globals", "locals"}
_MOST_SUGGESTIONS = 20  # each compares a name with all others


def names_in(
    file: Path, tree: ast.Module, sharing: Sequence[ast.Module], modules: Collection[str]
) -> Iterator[Finding]:
    """A `failure` for each. `sharing` has the main program's files if this is one, since they share their variables."""
    defined = {name for each in (tree, *sharing) for node in ast.walk(each) for name in _defined_by(node)}
    lines: dict[str, int] = {}
    for node in sorted(_evaluated_names(tree, is_main=bool(sharing)), key=lambda node: node.lineno):
        lines.setdefault(node.id, node.lineno)
    if "*" in defined or _DEFINING & lines.keys():
        return
    known = sorted(defined | _PREDEFINED)
    undefined = [name for name in lines if name not in defined and name not in _PREDEFINED]
    for number, name in enumerate(undefined):
        remedy = _remedy(name, known if number < _MOST_SUGGESTIONS else (), modules)
        yield failure(Place(file, lines[name]), f"{name} is not defined; {remedy}")


def _remedy(name: str, known: Sequence[str], modules: Collection[str]) -> str:
    if name in modules:
        return f"add: import {name}"
    for package in ("kube32", "machine"):
        if name in package_names(package):
            return f"add: from {package} import {name}"
    close = difflib.get_close_matches(name[:100], known, 1, 0.75)
    return f"did you mean {close[0]}?" if close else "assign or import it first"


def _defined_by(node: ast.AST) -> list[str]:
    match node:
        case ast.Name(name, ast.Store()) | ast.arg(name) | ast.ExceptHandler(name=str(name)):
            return [name]
        case ast.FunctionDef(name) | ast.AsyncFunctionDef(name) | ast.ClassDef(name):
            return [name]
    return [imported.variable for imported in imports_in(node, ())]


def _evaluated_names(tree: ast.Module, *, is_main: bool) -> Iterator[ast.Name]:
    """Without those in annotations, which MicroPython ignores, and those whose NameError is expected."""
    pending: list[ast.AST] = [tree]
    while pending:
        node = pending.pop()
        skipped = {getattr(node, "annotation", None), getattr(node, "returns", None)}
        match node:
            case ast.Name():
                yield node
            case ast.Try(body, handlers) if any(map(_expects_name_error, handlers)):
                skipped.update(body)
            case ast.If(test, body) if not is_main and is_main_test(test):
                skipped.update(body)
        pending += [child for child in ast.iter_child_nodes(node) if child not in skipped]


def _expects_name_error(handler: ast.ExceptHandler) -> bool:
    return handler.type is not None and "NameError" in ast.unparse(handler.type)
