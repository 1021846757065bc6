"""Decides whether a program gets `esp`, which has only what a boot.py usually calls.

Code that guards its import with `except ImportError` has a fallback, and would crash on a missing function instead.
"""

import ast
from collections.abc import Iterable

from kube32.python import _library

PATH = "esp.py"


def is_unwanted(trees: Iterable[ast.Module]) -> bool:
    """Whether each import of it is guarded, and the code uses a name that it lacks without testing for that name."""
    nodes = [node for tree in trees for node in ast.walk(tree)]
    imports = set(filter(_imports_it, nodes))
    guards = [node for node in nodes if isinstance(node, ast.Try) and _catches_only_import_errors(node)]
    if not imports <= {statement for guard in guards for statement in guard.body}:
        return False
    aliases = [node for node in nodes if isinstance(node, ast.alias) and node.name == "esp"]
    variables = {alias.asname or alias.name for alias in aliases}
    used, tested = set(), set()
    for node in nodes:
        match node:
            case ast.Attribute(ast.Name(owner), name) if owner in variables:
                used.add(name)
            case ast.Call(ast.Name("hasattr" | "getattr"), [_, ast.Constant(str(name)), *_]):
                tested.add(name)
    return bool(used - tested - _defined_names())


def _imports_it(node: ast.AST) -> bool:
    if isinstance(node, ast.Import):
        return any(alias.name == "esp" for alias in node.names)
    return isinstance(node, ast.ImportFrom) and node.module == "esp"


def _catches_only_import_errors(node: ast.Try) -> bool:
    caught = {ast.unparse(handler.type) if handler.type else "" for handler in node.handlers}
    return caught == {"ImportError"}


def _defined_names() -> set[str]:
    body = ast.parse(_library.sources()[PATH]).body
    functions = {node.name for node in body if isinstance(node, ast.FunctionDef)}
    return functions | _library.references(PATH).assigned
