"""Compiles the functions that a compact library omits, so that `repl` can add them to a running driver."""

import ast
from collections.abc import Collection, Iterable, Mapping
from functools import cache

from kube32.python import runtime
from kube32.python.packing import library, private_modules, pruning
from kube32.python.source.loader import imports_in

TABLE = "_renamed"
"""A module of a compact library that only `repl` loads. It prints the words OLD=NEW for the renamed names."""
_PACKED_TABLE = private_modules.packed_name(TABLE)
LISTING = f"print(*__import__('sys').modules)\ntry: __import__({_PACKED_TABLE!r})\nexcept ImportError: pass"
"""Prints a pod's loaded modules, and its TABLE if it has one."""
_MODULE = "_owner"


def table_for(new_names: Mapping[bytes, bytes]) -> dict[str, bytes]:
    """The compiled TABLE, by its path."""
    words = b" ".join([b" =", *map(b"=".join, new_names.items())])  # bytes, because they are never interned
    source = f"import sys\ndel sys.modules[__name__]\nprint({words!r}.decode())"
    return {f"{TABLE}.py": runtime.compiler().compile(TABLE, source, is_stripped=True)}


def new_names_in(words: Iterable[str]) -> dict[str, str]:
    """Reads the output of LISTING. The result is empty only for a whole library."""
    return {word.partition("=")[0]: word.partition("=")[2] for word in words if "=" in word}


def modules_for(
    users: Collection[ast.Module], paths: Iterable[str], new_names: Mapping[str, str]
) -> dict[str, bytes]:
    """The compiled modules _0, _1 and so on. Each adds one definition that the `users` may need.

    `paths` are the pod's library modules. A definition that is already there stays.
    """
    sources = {path: _source(path) for path in paths}
    unneeded = {(path, node.lineno) for node, path in pruning.unused_in(sources, users).items()}
    modules: dict[str, bytes] = {}
    for node, path in pruning.unused_in(sources, []).items():
        if (path, node.lineno) not in unneeded:
            text = _adding(node, path, new_names)
            code = runtime.compiler().compile(library.module_name(path), text, is_stripped=True)
            modules[f"_{len(modules)}.py"] = code
    return modules


@cache
def _source(path: str) -> str:
    return library._shortened(library.sources()[path])


def _adding(definition: ast.stmt, path: str, new_names: Mapping[str, str]) -> str:
    """The source of a module that runs the definition, and stores it in its module or class."""
    tree, owner = ast.parse(_source(path)), _MODULE
    constants = [node for node in tree.body if _is_constant(node)]  # the compiler has inlined these
    shared = dict.fromkeys(_bound_in(node for node in tree.body if node not in constants), _MODULE)
    if definition.col_offset:
        holder = [node for node in tree.body if node.lineno < definition.lineno][-1]
        assert isinstance(holder, ast.ClassDef)
        owner += f".{holder.name}"
        if isinstance(definition, ast.Assign):  # another name of a method
            shared |= dict.fromkeys(_bound_in(holder.body), owner)
    names, inner = _bound_in([definition]), list(ast.walk(definition))
    assigned_globals = {name for node in inner if isinstance(node, ast.Global) for name in node.names}
    for name in _bound_in(inner) - assigned_globals:
        shared.pop(name, None)
    lines = [
        "import sys",
        "del sys.modules[__name__]",
        f"{_MODULE} = sys.modules[{library.module_name(path)!r}]",
    ]
    lines += map(ast.unparse, [*constants, _Relocation(shared, new_names).visit(definition)])
    for name in sorted(names):
        member = new_names.get(name, name)
        lines.append(f"if not hasattr({owner}, {member!r}): {owner}.{member} = {name}")
    return "\n".join(lines)


def _is_constant(node: ast.stmt) -> bool:
    match node:
        case ast.Assign(_, ast.Call(ast.Name("const"))):
            return True
    return False


def _bound_in(nodes: Iterable[ast.AST]) -> set[str]:
    """The variables that the nodes assign in their own scope."""
    found = set()
    for node in nodes:
        match node:
            case ast.FunctionDef(name) | ast.AsyncFunctionDef(name) | ast.ClassDef(name):
                found.add(name)
            case ast.Name(name, ast.Store()) | ast.arg(name):
                found.add(name)
            case ast.Import() | ast.ImportFrom():
                found.update(imported.variable for imported in imports_in(node, []))
            case _:
                found |= _bound_in(ast.iter_child_nodes(node))
    return found


class _Relocation(ast.NodeTransformer):
    """Lets code run outside its module: the `shared` variables become attributes of their owners."""

    def __init__(self, shared: Mapping[str, str], new_names: Mapping[str, str]) -> None:
        self._shared, self._new_names = shared, new_names

    def visit_Name(self, node: ast.Name) -> ast.AST:
        if node.id not in self._shared:
            return node
        return self.visit_Attribute(ast.Attribute(ast.Name(self._shared[node.id]), node.id))

    def visit_Attribute(self, node: ast.Attribute) -> ast.AST:
        node.attr = self._new_names.get(node.attr, node.attr)
        return self.generic_visit(node)
