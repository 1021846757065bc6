"""Finds what installed packages need or promise, and a pod lacks. It does not need the compiled runtime."""

import ast
from collections.abc import Iterator
from contextlib import suppress
from functools import cache
from pathlib import Path

from kube32.python import program, runtime
from kube32.python.analysis.advice import advice_for
from kube32.python.packing import adapting, library
from kube32.python.source import loader
from kube32.python.source.references import references_of

# The files that define the names of the built-in modules which are smaller than a board's.
_PARTIAL = {
    "os": ("os/__init__.py", "_files.py", "_folders.py"),
    "os.path": ("os/path.py",),
    "time": ("time.py",),
    "esp": ("esp.py",),
    "esp32": ("esp32.py",),
    "network": ("network.py",),
}


def _defined_in(body: list[ast.stmt]) -> set[str]:
    found = set()
    for node in body:
        match node:
            case ast.FunctionDef(name) | ast.AsyncFunctionDef(name) | ast.ClassDef(name):
                found.add(name)
            case ast.Assign(targets):
                found |= {
                    each.id for target in targets for each in ast.walk(target) if isinstance(each, ast.Name)
                }
    return {name for name in found if not name.startswith("_")}


@cache
def _built_in_names(path: str) -> set[str]:
    """Empty if the library has no such module."""
    found: set[str] = set()
    stem = library.module_name(path).replace(".", "/")
    for part in _PARTIAL.get(library.module_name(path), (f"{stem}.py", f"{stem}/__init__.py")):
        with suppress(OSError):
            tree = ast.parse((runtime.OWN / "lib" / part).read_bytes())
            found |= _defined_in(tree.body)
            found |= {node.asname or node.name for node in ast.walk(tree) if isinstance(node, ast.alias)}
    return found


def of_skipped(path: str, data: bytes) -> Iterator[str]:
    """A message if the built-in module lacks names of the file that it replaces."""
    with suppress(SyntaxError, ValueError, RecursionError, MemoryError):
        offered = _defined_in(loader._parsed(data.decode()).body)
        if missing := sorted(offered - _built_in_names(path)):
            yield f"{path}: the built-in {library.module_name(path)} has no {', '.join(missing)}"


def of_installed(project: Path, path: str) -> Iterator[str]:
    """A message for each thing that keeps a file in `lib`, or a part of it, from running."""
    source = loader.read(project / "lib" / path)
    if error := source.read_error or source.parse_error:
        yield str(error)
        return
    for node in source.tree.body:
        for name in sorted(
            {each.name.partition(".")[0] for each in loader.imports_in(node, path.split("/")[:-1])}
        ):
            if name not in program.available() and not loader._located(project, [name], ()):
                yield f"{source.file}:{node.lineno}: there is no module {name}; {advice_for(name)}"
    for line, warning in adapting._replace_machine_code(source.tree, source.text.split("\n")):
        yield f"{source.file}:{line}: {warning}"
    if missing := sorted(_missing_names(source.tree, path)):
        yield f"{source.file}: code that uses {', '.join(missing)} will fail, because a pod lacks it"


def _missing_names(tree: ast.Module, path: str) -> set[str]:
    file, found = references_of(tree, path), set()
    modules = {variable: module for variable, module in file.bindings if variable not in file.assigned}
    used = {name for name, _ in file.imports}
    for node in ast.walk(tree):
        match node:
            case ast.Attribute(ast.Name(variable), member) if variable in modules:
                used.add(f"{modules[variable]}.{member}")
            case ast.Attribute(ast.Attribute(ast.Name(variable), part), member) if variable in modules:
                used.add(f"{modules[variable]}.{part}.{member}")
    for dotted in used:
        module, _, name = dotted.rpartition(".")
        module = library.ALIASES.get(module, module)
        if module in _PARTIAL and name.isidentifier() and name not in _built_in_names(module):
            found.add(f"{module}.{name}")
    return found
