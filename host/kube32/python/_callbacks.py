"""Finds the callbacks of `Timer` and `Pin.irq`, and the handlers that they can interrupt."""

import ast
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

from kube32.python import archive

_TIMER, _EDGES = "machine/_timer", "machine/_edges"
_DECORATORS = {"route", "every", "on", "on_restore", "subscribe", "action", "output", "outputs", "readings"}
_SLEEPS = {"sleep", "sleep_ms", "idle"}

_Function = ast.FunctionDef | ast.Lambda


def are_in(library: Iterable[str]) -> bool:
    """Whether a program with the library modules at these paths can have callbacks."""
    return any(path.removesuffix(".py") in (_TIMER, _EDGES) for path in library)


def are_handlers_in(packed: str) -> bool:
    """Whether a plain program is one of 0.5.0 or earlier, whose library ran each callback as a handler."""
    names = archive._names_in(packed)
    if names and "_repl.mpy" not in names:  # 0.4.0 packed no library
        return True
    modules = [archive._module_in(packed, f"{path}.mpy") for path in (_TIMER, _EDGES)]
    return any(b"machine._interrupts" in module for module in modules)


def sleeping_handler(trees: Mapping[Path, ast.Module]) -> str:
    """The file and line of the first handler that may sleep, if the program also sets a callback. Otherwise ""."""
    if not any(_sets_callback(node) for tree in trees.values() for node in ast.walk(tree)):
        return ""
    functions: dict[str, list[ast.FunctionDef]] = {}
    for node in (node for tree in trees.values() for node in ast.walk(tree)):
        if isinstance(node, ast.FunctionDef):
            functions.setdefault(node.name, []).append(node)
    sleeping = _names_that_sleep(functions)
    for file, tree in trees.items():
        for handler in _handlers_in(tree):
            names = {handler.id} if isinstance(handler, ast.Name) else _called_by(handler)
            if names & sleeping:
                return f"{file}:{handler.lineno}"
    return ""


def _name_of(node: ast.expr) -> str:
    match node:
        case ast.Call(ast.Name(name) | ast.Attribute(_, name)) | ast.Name(name) | ast.Attribute(_, name):
            return name
    return ""


def _sets_callback(node: ast.AST) -> bool:
    if not isinstance(node, ast.Call):
        return False
    return _name_of(node) == "irq" or any(each.arg == "callback" for each in node.keywords)


def _handlers_in(tree: ast.Module) -> Iterator[_Function | ast.Name]:
    for node in ast.walk(tree):
        match node:
            case ast.FunctionDef() if _DECORATORS.intersection(map(_name_of, node.decorator_list)):
                yield node
            case ast.Call(args=[*_, ast.Lambda() | ast.Name() as function]):
                is_decorator_call = isinstance(node.func, ast.Call) and _name_of(node.func) in _DECORATORS
                if is_decorator_call or _name_of(node) == "after":
                    yield function


def _called_by(function: _Function) -> set[str]:
    return {_name_of(node) for node in ast.walk(function) if isinstance(node, ast.Call)}


def _names_that_sleep(functions: Mapping[str, list[ast.FunctionDef]]) -> set[str]:
    """The sleeps, and each function that calls one, directly or through others."""
    callers: dict[str, set[str]] = {}
    for name, definitions in functions.items():
        for called in set().union(*map(_called_by, definitions)):
            callers.setdefault(called, set()).add(name)
    found, waiting = set(_SLEEPS), list(_SLEEPS)
    while waiting:
        new = callers.get(waiting.pop(), set()) - found
        found |= new
        waiting += new
    return found
