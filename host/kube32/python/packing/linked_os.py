"""Links `os` and its parts into two modules, so that a program loads only the functions that it names.

The first module has those functions and all that they call, so they need no import once the program runs.
The second has the others, for `repl` and for computed names.
"""

import ast
from collections.abc import Iterable, Mapping, Set
from functools import lru_cache
from itertools import count

from kube32.python.packing import library as packing_library

_OS, _REST = "os/__init__.py", "_files.py"
_PATH = "os/path.py"
_ROOT_PART = "_folders"  # it replaces functions in a project whose PVC is the root folder
_PARTS = ("_volume", "_listing", "_files", _ROOT_PART)
_SHARED = "_filesystem"  # `open` also needs it, so it stays a module
ALL_NAMES = "os.*"
"""The word for `from os import *`."""

_Key = tuple[str, str]
"""A module, and a name at its top level."""


def linked(library: Mapping[str, bytes], words: Set[str]) -> dict[str, bytes]:
    """The compiled library of a program that has these words, by path."""
    if _OS not in library:
        return dict(library)
    has_root = f"{_ROOT_PART}.py" in library
    if _PATH in library:
        words = words | packing_library.references(_PATH).words
    named = frozenset(name for name in _exports(has_root) if name in words or ALL_NAMES in words)
    others = {path: code for path, code in library.items() if path.removesuffix(".py") not in _PARTS}
    return others | _compiled(named, has_root)


def _statements(module: str) -> list[ast.stmt]:
    return ast.parse(packing_library.sources()[packing_library.paths()[module]]).body


@lru_cache
def _definitions(module: str) -> dict[str, ast.FunctionDef | ast.expr]:
    """The functions, and the values of the variables."""
    found: dict[str, ast.FunctionDef | ast.expr] = {}
    for node in _statements(module):
        match node:
            case ast.FunctionDef(name):
                found[name] = node
            case ast.Assign([ast.Name(name)], value):
                found[name] = value
    return found


@lru_cache
def _exports(has_root: bool) -> dict[str, _Key]:
    """The definition behind each function of `os`."""
    found: dict[str, _Key] = {}
    for module in ("_files", "os", *[_ROOT_PART] * has_root):
        for name, node in _definitions(module).items():
            if isinstance(node, ast.Name):  # another name of a function
                found[name] = module, node.id
            elif isinstance(node, ast.FunctionDef) and not name.startswith("_"):
                found[name] = module, name
    return found


class _Linker(ast.NodeTransformer):
    """Collects definitions and what they refer to, in one namespace. Constants are inlined."""

    def __init__(self, exports: Mapping[str, _Key]) -> None:
        self._exports, self._module = exports, ""
        self._names = {key: name for name, key in exports.items() if name == key[1]}
        self._short_names = map("_{}".format, count())  # as in `library._shortened`
        self._locals: set[str] = set()
        self.lines: dict[str, str] = {}

    def export(self, names: Iterable[str]) -> None:
        for name in sorted(names):
            if (defined := self._add(self._exports[name])) != name:
                self.lines[name] = f"{name} = {defined}"

    def _add(self, key: _Key) -> str:
        name = self._names.get(key) or self._names.setdefault(key, next(self._short_names))
        if name in self.lines:
            return name
        self.lines[name] = ""
        outer = self._module, self._locals
        node = ast.parse(ast.unparse(_definitions(key[0])[key[1]])).body[0]
        self._module, self._locals = key[0], _locals_of(node)
        if isinstance(node, ast.FunctionDef):
            node.name = name
            self.lines[name] = ast.unparse(self.visit(node))
        else:
            self.lines[name] = f"{name} = {ast.unparse(node)}"
        self._module, self._locals = outer
        return name

    def _reference(self, key: _Key) -> ast.expr:
        node = _definitions(key[0])[key[1]]
        return node if isinstance(node, ast.Constant) else ast.Name(self._add(key))

    def visit_Import(self, node: ast.Import) -> ast.stmt | None:
        return None if node.names[0].name in ("os", *_PARTS) else node

    def visit_Name(self, node: ast.Name) -> ast.expr:
        is_global = node.id in _definitions(self._module) and node.id not in self._locals
        return self._reference((self._module, node.id)) if is_global else node

    def visit_Attribute(self, node: ast.Attribute) -> ast.AST:
        match node.value:
            case ast.Name("os"):
                return self._reference(self._exports[node.attr])
            case ast.Name(module) if module in _PARTS:
                return self._reference((module, node.attr))
        return self.generic_visit(node)


def _locals_of(function: ast.AST) -> set[str]:
    nodes = list(ast.walk(function))
    stored = {node.id for node in nodes if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)}
    return stored | {node.arg for node in nodes if isinstance(node, ast.arg)}


@lru_cache(64)
def _compiled(named: frozenset[str], has_root: bool) -> dict[str, bytes]:
    exports = _exports(has_root)
    linker = _Linker(exports)
    linker.export(named)
    first = dict(linker.lines)
    linker.export(exports)
    rest = [text for name, text in linker.lines.items() if name not in first]
    imports = ["import _k32", *[f"import {_SHARED}"] * has_root]
    frame = [ast.unparse(node) for node in _statements("os") if not _is_export(node, exports)]
    shared = [f"from os import {name}" for name in first]
    texts = {_OS: [*imports[1:], *frame, *first.values()], _REST: [*imports, *shared, *rest]}
    return {path: packing_library.compiled_text(path, "\n".join(lines)) for path, lines in texts.items()}


def _is_export(node: ast.stmt, exports: Mapping[str, _Key]) -> bool:
    match node:
        case ast.FunctionDef(name) | ast.Assign([ast.Name(name)]):
            return name in exports
    return False
