"""Finds the imports of the socket library that always run."""

import ast
from collections.abc import Iterable, Iterator, Mapping

from kube32.python.packing import library
from kube32.python.source import loader

MODULES = frozenset({"socket", "usocket", "ssl", "ussl", "tls"})
PATHS = frozenset(f"{name}.py" for name in MODULES)
_CATCHING_IMPORT_ERRORS = {"ImportError", "Exception", "BaseException"}


def built_in(paths: Iterable[str], modules: frozenset[str] = MODULES) -> frozenset[str]:
    """Those of the modules that none of the project's files replaces."""
    return modules - set(map(library.module_name, paths))


def is_certain(
    sources: Mapping[str, loader.Source], first: Iterable[str], modules: frozenset[str] = MODULES
) -> bool:
    """Whether the `first` files, or the modules that they always import, fail without one of the `modules`."""
    modules = built_in(sources, modules)
    paths = {library.module_name(path): path for path in sources}
    files = [path for path in first if path in sources]
    first_count = len(files)
    for index, path in enumerate(files):
        package = path.split("/")[:-1]
        for statement in _unguarded(sources[path].tree.body, modules, is_main=index < first_count):
            for imported in loader.imports_in(statement, package):
                parts = imported.name.split(".")
                if parts[0] in modules:
                    return True
                names = {".".join(parts[: length + 1]) for length in range(len(parts))}
                files += [paths[name] for name in sorted(names & paths.keys()) if paths[name] not in files]
    return False


def _unguarded(body: list[ast.stmt], modules: frozenset[str], *, is_main: bool) -> Iterator[ast.stmt]:
    """The statements that always run, and whose ImportError nothing catches."""
    for node in body:
        match node:
            case ast.If(test) if loader.is_main_test(test):
                yield from _unguarded(node.body if is_main else node.orelse, modules, is_main=is_main)
            case ast.Try(tried, handlers):
                handler = next(filter(_catches_import_error, handlers), None)
                if handler is None:
                    yield from _unguarded(tried, modules, is_main=is_main)
                elif any(_imports_any(statement, modules) for statement in tried):
                    yield from _unguarded(handler.body, modules, is_main=is_main)
            case _:
                yield node


def _catches_import_error(handler: ast.ExceptHandler) -> bool:
    if handler.type is None:
        return True
    return any(getattr(node, "id", "") in _CATCHING_IMPORT_ERRORS for node in ast.walk(handler.type))


def _imports_any(statement: ast.stmt, modules: frozenset[str]) -> bool:
    return any(each.name.partition(".")[0] in modules for each in loader.imports_in(statement, ()))
