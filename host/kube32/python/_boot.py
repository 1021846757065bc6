"""Keeps leaving out a board's boot.py that an earlier release could not build, if the program works without it.

Such a file is often a leftover, which may claim the pin of a Device.
"""

import ast
from collections.abc import Callable
from pathlib import Path

from kube32.python import _socket_imports, _substitutes, _undefined
from kube32.sdk import _loader

_Sources = dict[str, _loader.Source]


def why_left_out(boot: Path, main: Path) -> str:
    """The cause with its remedy, or "" if the file runs."""
    of_boot, of_main = _loader.load(boot), _loader.load(main)
    finders = (_newly_supported_import, _socket_import, _substitute_import)
    statement = next(filter(None, (_only_in(of_boot, of_main, find) for find in finders)), "")
    if not statement:
        return ""
    tree = of_main[_loader.MAIN_PATH].tree
    used = {node.id for node in _undefined._evaluated_names(tree, is_main=True)}
    missing = used - _defined_in(tree) - _undefined._PREDEFINED
    offered = _defined_in(of_boot[_loader.MAIN_PATH].tree)
    if any(name in offered or "*" in offered for name in missing):
        return ""
    return (
        f'it has "{statement}", as on a board, and {main.name} needs none of its variables; '
        f'to run it, start {main.name} with "import boot"'
    )


def _only_in(of_boot: _Sources, of_main: _Sources, find: Callable[[_Sources], str]) -> str:
    return "" if find(of_main) else find(of_boot)


def _socket_import(sources: _Sources) -> str:
    return _certain_import(sources, _socket_imports.MODULES)


def _substitute_import(sources: _Sources) -> str:
    return _certain_import(sources, _substitutes.MODULES)


def _certain_import(sources: _Sources, modules: frozenset[str]) -> str:
    always_run = _loader.always_run(sources, [_loader.MAIN_PATH])
    required = {name for path in always_run for name in sources[path].required}
    return next((f"import {name}" for name in sorted(required & modules)), "")


def _newly_supported_import(sources: _Sources) -> str:
    for source in sources.values():
        if "esp" in source.required:
            return "import esp"
        for package in ("machine", "kube32"):
            if f"{package}.*" in source.imports:
                return f"from {package} import *"
    return ""


def _defined_in(tree: ast.Module) -> set[str]:
    return {name for node in ast.walk(tree) for name in _undefined._defined_by(node)}
