"""Finds the attributes of built-in modules that a program uses without a guard, and that a pod lacks."""

import ast
import difflib
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path

from kube32.console.findings import Finding, Place
from kube32.python.analysis.certainty import failure
from kube32.python.analysis.module_names import canonical, names_of
from kube32.python.source.loader import imports_in, is_main_test

_CATCH_ALL = {"Exception", "BaseException"}
_FALLBACKS = {"ImportError", "AttributeError"}
_PLATFORM_WORDS = {"platform", "implementation", "uname", "sysname", "TYPE_CHECKING"}
_REGISTERS = {"machine.mem8", "machine.mem16", "machine.mem32"}
_ADVICE = {
    "hashlib.md5": "use sha256, or copy an MD5 in Python into the project",
    "hashlib": "only sha1 and sha256 are built in; get the others with kube32-cli install hashlib",
    "asyncio.Queue": "use a list and an asyncio.Event",
    "esp": "the node manages the chip",
    "esp32": "it has only RMT",
    "os.VfsFat os.VfsLfs2 os.mount os.umount": "the node mounts the pod's volumes",
    "os.dupterm os.dupterm_notify": "use kube32-cli repl",
    "time.monotonic time.perf_counter": "use time.ticks_ms",
    " ".join(_REGISTERS): "the node manages the chip",
}


def findings(trees: Mapping[Path, ast.Module], main: Path, own_modules: Collection[str]) -> Iterator[Finding]:
    """One for the first use of each name in a file. The installed packages in `lib` are not the user's to fix."""
    provided = {name for tree in trees.values() for name in _tested_or_set(tree)}
    for file, tree in trees.items():
        if file.is_relative_to(main.parent / "lib"):
            continue
        lines: dict[str, int] = {}
        for line, name in sorted(_File(tree, own_modules, is_main=file == main).absent_names()):
            if name.rpartition(".")[2] not in provided:
                lines.setdefault(name, line)
        yield from (
            failure(Place(file, line), f"a pod has no {name}{_remedy(name)}") for name, line in lines.items()
        )


def _remedy(dotted: str) -> str:
    module, _, name = dotted.rpartition(".")
    for subjects, advice in _ADVICE.items():
        if {dotted, module} & set(subjects.split()):
            return f": {advice}"
    close = difflib.get_close_matches(name[:100], sorted(names_of(module) or ()), 1, 0.8)
    return f"; did you mean {close[0]}?" if close else ", so this line fails if it runs"


def _tested_or_set(tree: ast.Module) -> Iterator[str]:
    """Code that asks for an attribute or assigns it has prepared for its absence."""
    for node in ast.walk(tree):
        match node:
            case ast.Call(ast.Name("hasattr" | "getattr" | "setattr"), [_, ast.Constant(str(name)), *_]):
                yield name
            case ast.Compare(ast.Constant(str(name)), [ast.In() | ast.NotIn()], [ast.Call(ast.Name("dir"))]):
                yield name
            case ast.Attribute(ast.Name(owner), name, ast.Store()) if owner != "self":
                yield name


class _File:
    def __init__(self, tree: ast.Module, own_modules: Collection[str], *, is_main: bool) -> None:
        self._tree = tree
        self._own_modules = own_modules
        self._is_main = is_main
        self._modules = self._bound_modules()

    def absent_names(self) -> Iterator[tuple[int, str]]:
        """Each with its line."""
        pending: list[tuple[ast.AST, frozenset[str]]] = [(self._tree, frozenset())]
        while pending:
            node, caught = pending.pop()
            yield from ((getattr(node, "lineno", 1), name) for name in self._absent_in(node, caught))
            pending += self._children(node, caught)

    def _bound_modules(self) -> dict[str, str]:
        """The variables that stand for one module everywhere in the file."""
        values: dict[str, set[str]] = {}
        for node in ast.walk(self._tree):
            match node:
                case ast.Name(name, ast.Store()) | ast.arg(name) | ast.FunctionDef(name) | ast.ClassDef(name):
                    values.setdefault(name, set()).add("")
                case ast.Import() | ast.ImportFrom():
                    is_relative = bool(getattr(node, "level", 0))
                    for each in imports_in(node, ()):
                        value = "" if is_relative else self._built_in(each.value)
                        values.setdefault(each.variable, set()).add(value)
        return {name: found.pop() for name, found in values.items() if len(found) == 1}

    def _built_in(self, module: str) -> str:
        """Its canonical name, or "" if a file of the project takes its place."""
        name = canonical(module)
        is_own = any(each.partition(".")[0] in self._own_modules for each in (module, name))
        return "" if is_own else name

    def _module_of(self, node: ast.expr) -> str:
        match node:
            case ast.Name(name):
                return self._modules.get(name, "")
            case ast.Attribute(ast.Name(owner), name) if self._modules.get(owner):
                return f"{self._modules[owner]}.{name}"
        return ""

    def _absent_in(self, node: ast.AST, caught: frozenset[str]) -> Iterator[str]:
        match node:
            case ast.Attribute(owner, name, ast.Load()) if "AttributeError" not in caught:
                yield from _absent(self._module_of(owner), [name])
            case ast.ImportFrom(str(module), aliases, 0) if "ImportError" not in caught:
                is_reported = module == "kube32" and node in self._tree.body  # by mistakes.py
                if not is_reported:
                    yield from _absent(self._built_in(module), [alias.name for alias in aliases])
            case ast.Subscript(owner) if self._module_of(owner) in _REGISTERS:
                yield self._module_of(owner)

    def _children(self, node: ast.AST, caught: frozenset[str]) -> list[tuple[ast.AST, frozenset[str]]]:
        """The parts that may run in a pod, each with the errors that are caught there."""
        skipped: list[ast.AST | None] = [getattr(node, "annotation", None), getattr(node, "returns", None)]
        guarded: list[ast.stmt] = []
        errors: set[str] = set()
        match node:
            case ast.Try(body, handlers):
                guarded = body
                errors = {name for handler in handlers for name in _caught_by(handler)}
                if self._may_be_for_another_platform(body, errors):
                    skipped += [handler for handler in handlers if _caught_by(handler)]
            case ast.If(test, body) if is_main_test(test) and not self._is_main:
                skipped += body
            case ast.If(test) | ast.IfExp(test) if _tests_platform(test):
                return [(test, caught)]
            case ast.FunctionDef() | ast.AsyncFunctionDef() | ast.Lambda():  # it runs after the `try`
                caught = frozenset()
        left_out, inner = set(skipped), set(guarded)
        children = (child for child in ast.iter_child_nodes(node) if child not in left_out)
        return [(child, caught | errors if child in inner else caught) for child in children]

    def _may_be_for_another_platform(self, body: list[ast.stmt], errors: set[str]) -> bool:
        """Whether the handlers are a fallback that a pod may never need, because the `try` uses nothing absent."""
        nodes = (node for statement in body for node in ast.walk(statement))
        return bool(errors) and not any(any(self._absent_in(node, frozenset())) for node in nodes)


def _absent(module: str, names: list[str]) -> Iterator[str]:
    known = names_of(module)
    if known is not None:
        yield from (f"{module}.{name}" for name in names if name not in known and name[0] not in "_*")


def _caught_by(handler: ast.ExceptHandler) -> set[str]:
    """Those of _FALLBACKS."""
    if handler.type is None:
        return _FALLBACKS
    names = {node.id for node in ast.walk(handler.type) if isinstance(node, ast.Name)}
    return _FALLBACKS if names & _CATCH_ALL else names & _FALLBACKS


def _tests_platform(test: ast.expr) -> bool:
    words = {getattr(node, "attr", None) or getattr(node, "id", None) for node in ast.walk(test)}
    is_never_true = isinstance(test, ast.Constant) and not test.value
    return is_never_true or not words.isdisjoint(_PLATFORM_WORDS)
