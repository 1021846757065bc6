"""Finds the statements of a project's Python files, and the entries of MicroPython's line tables that stand for them.

The nodes run the usual bytecode, and count the first instruction of each line. A statement that compiles to no
instruction is left out, because its line would be credited with whatever follows it.
"""

import ast
from collections.abc import Collection, Iterator
from contextlib import suppress
from fnmatch import fnmatch
from pathlib import Path

from kube32.console.errors import UserError
from kube32.model.objects import name_of
from kube32.project.wanted import Wanted
from kube32.python import runtime
from kube32.python.packing import mpy
from kube32.python.program import Program
from kube32.python.source import loader
from kube32.testing.coverage.slots import Site, Slots
from kube32.wasm.coverage.micropython import prelude_of

_OTHER_FOLDERS = (".*", "build", "test", "tests", "typings", "node_modules")
_TEST_FILES = (".*", "conftest.py", "test_*.py", "*_test.py")
_EXITS = ast.Return | ast.Raise | ast.Break | ast.Continue
_FUNCTIONS = ast.FunctionDef | ast.AsyncFunctionDef


def add_sites(folder: Path, project: Wanted, slots: Slots) -> dict[str, dict[str, list[tuple[int, int]]]]:
    """Adds the sites of the program, the drivers and the files that nothing imports. Returns `Plan.python`."""
    pairs: dict[Path, list[tuple[int, int]]] = {}
    workloads: dict[str, dict[str, list[tuple[int, int]]]] = {}
    for obj, program in project.python_programs:
        files = workloads.setdefault(f"{obj['kind'].lower()}s/{name_of(obj)}", {})
        for name, file, module in _modules_of(program):
            if file not in pairs:
                pairs[file] = _add_file(file, module, slots)
            files[name] = pairs[file]
    if project.program and project.program.script:
        for file in sorted(set(_possible_modules(folder.resolve())) - pairs.keys()):
            with suppress(UserError):  # it is not MicroPython
                code = runtime.compiler().compile(file.name, loader.read(file).text)
                _add_file(file, mpy.Module(code), slots)
    return workloads


def _modules_of(program: Program) -> Iterator[tuple[str, Path, mpy.Module]]:
    """Yields each of the program's files with its name in tracebacks and its code."""
    root = program.file.parent
    for module in map(mpy.Module, program.modules.values()):
        name = module.file_name
        if file := next((each for each in (root / name, root / "lib" / name) if each in program.files), None):
            yield name, file.resolve(), module


def _possible_modules(folder: Path) -> Iterator[Path]:
    """Yields the Python files of a project, without its tests and virtual environments."""
    for parent, folders, names in folder.walk():
        folders[:] = [
            name
            for name in folders
            if not _matches(name, _OTHER_FOLDERS) and not (parent / name / "pyvenv.cfg").exists()
        ]
        sources = (name for name in names if name.endswith(".py") and not _matches(name, _TEST_FILES))
        yield from ((parent / name).resolve() for name in sources)


def _matches(name: str, patterns: Collection[str]) -> bool:
    return any(fnmatch(name, pattern) for pattern in patterns)


def _add_file(file: Path, module: mpy.Module, slots: Slots) -> list[tuple[int, int]]:
    """Returns the lines of the line tables that are counted, each with its slot."""
    in_tables = {
        line
        for number, code in enumerate(module.functions())
        for line in prelude_of(code).lines(is_top_level=number == 0).values()
    }
    tree = loader.read(file).tree
    constants = _constant_names(tree)
    counted: dict[int, int] = {}
    for statement, parent, is_reachable in _statements(tree):
        if not _has_own_start(statement, parent, constants):
            continue
        site = Site(file, statement.lineno)
        first = next((line for line in _header_lines(statement) if line in in_tables), None)
        if not is_reachable:
            slots.add(site)
        elif first is not None and first not in counted:
            counted[first] = slots.add(site)
    return list(counted.items())


def _statements(node: ast.AST, is_reachable: bool = True) -> Iterator[tuple[ast.stmt, ast.AST, bool]]:
    """Yields each statement with its parent, and whether it is reachable: no `return` or the like precedes it."""
    for _, block in ast.iter_fields(node):
        may_run = is_reachable
        for child in block if isinstance(block, list) else ():
            if isinstance(child, ast.stmt):
                yield child, node, may_run
            if isinstance(child, ast.stmt | ast.ExceptHandler):
                yield from _statements(child, may_run)
            may_run = may_run and not isinstance(child, _EXITS)


def _header_lines(statement: ast.stmt) -> range:
    """Returns the lines of a statement with its decorators, and without the statements inside it."""
    first = min(node.lineno for node in (statement, *getattr(statement, "decorator_list", ())))
    if body := getattr(statement, "body", None):
        return range(first, max(_header_lines(body[0]).start, statement.lineno + 1))
    return range(first, (statement.end_lineno or first) + 1)


def _has_own_start(statement: ast.stmt, parent: ast.AST, constants: Collection[str]) -> bool:
    """Returns whether the first instruction of the statement's line runs exactly when the statement does."""
    match statement:
        case ast.Global() | ast.Nonlocal() | ast.Expr(ast.Constant()) | ast.AnnAssign(value=None):
            return False
        case ast.Pass():
            return isinstance(parent, _FUNCTIONS | ast.ExceptHandler)
        case ast.If(test) | ast.While(test) if _is_constant(test, constants):
            return False
        case ast.If(test) if isinstance(parent, ast.If) and parent.col_offset == statement.col_offset:
            return not _starts_with_name(test)  # `elif` gets its line from its condition, and a name has none
    return True


def _starts_with_name(test: ast.expr) -> bool:
    match test:
        case ast.BoolOp(values=[first, *_]) | ast.UnaryOp(ast.Not(), first):
            return _starts_with_name(first)
    return isinstance(test, ast.Name | ast.Constant)


def _constant_names(tree: ast.Module) -> set[str]:
    names = {"__debug__"}
    for node in ast.walk(tree):
        match node:
            case ast.Assign([ast.Name(name)], ast.Call(ast.Name("const"))):
                names.add(name)
    return names


def _is_constant(test: ast.expr, constants: Collection[str]) -> bool:
    match test:
        case ast.Name(name):
            return name in constants
        case ast.UnaryOp(operand=operand):
            return _is_constant(operand, constants)
        case ast.BinOp(left, _, right):
            return _is_constant(left, constants) and _is_constant(right, constants)
        case ast.BoolOp(values=[first, *_]):
            return _is_constant(first, constants)
    return isinstance(test, ast.Constant)
