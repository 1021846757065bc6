"""Makes a finding about failing code an error if its line is certain to run, and otherwise a warning."""

import ast
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from pathlib import Path

from kube32.console.findings import Errors, Finding, Place, Severity
from kube32.python.source.loader import is_main_test

_CONDITIONAL = (ast.BoolOp, ast.IfExp, ast.Lambda, ast.comprehension)
_EXITS = {"exit", "reset", "soft_reset"}
_CALL_DEPTH = 20
_Function = ast.FunctionDef | ast.AsyncFunctionDef


def failure(place: Place, message: str) -> Finding:
    """For a line that fails whenever it runs. `graded` decides whether it stays an error."""
    return place.finding(Severity.ERROR, message)


def graded(findings: Iterable[Finding], certain: Collection[Place], errors: Errors) -> list[Finding]:
    """Reports each `failure` at one of the `certain` places, and returns the rest, with the others as warnings."""
    rest = []
    for finding in findings:
        if finding.severity is not Severity.ERROR:
            rest.append(finding)
        elif finding.place in certain:
            errors.report(finding.place.error(finding.message, 1))
        else:
            rest.append(replace(finding, severity=Severity.WARNING))
    return rest


def places_in(trees: Mapping[Path, ast.Module], first: Collection[Path]) -> frozenset[Place]:
    """Each line that runs at every start, and whose exception nothing catches.

    `trees` are the files that always run. The `first` ones run as `__main__`.
    """
    return frozenset(
        Place(file, line)
        for file, tree in trees.items()
        for line in _File(tree, is_main=file in first).lines()
    )


class _File:
    """Follows the top level, and the calls of the file's own plain functions."""

    def __init__(self, tree: ast.Module, *, is_main: bool) -> None:
        self._tree = tree
        self._is_main = is_main
        self._reached: set[ast.stmt] = set()
        self._returns: dict[ast.stmt, bool] = {}  # of each function that is called
        self._depth = 0
        bindings = Counter(_bound_names(tree))
        self._functions = {
            node.name: node
            for node in tree.body
            if isinstance(node, _Function) and bindings[node.name] == 1 and _is_plain(node)
        }

    def lines(self) -> set[int]:
        self._follow(self._tree.body)
        certain, others = set[int](), set[int]()
        for node in ast.walk(self._tree):
            if isinstance(node, ast.stmt):
                group = certain if self._is_certain(node) else others
                group.add(node.lineno)
                for part in _expressions_of(node):
                    group.update(range(part.lineno, (part.end_lineno or part.lineno) + 1))
        return certain - others

    def _is_certain(self, node: ast.stmt) -> bool:
        """The line of a `def` counts if the function is called, or if a decorator registers it."""
        if isinstance(node, _Function) and not (node in self._returns or node.decorator_list):
            return False
        return node in self._reached and not _has_condition(node)

    def _follow(self, body: list[ast.stmt]) -> bool:
        """Returns whether the code after these statements is certain to run too."""
        return all(self._follow_one(node) for node in body)

    def _follow_one(self, node: ast.stmt) -> bool:
        self._reached.add(node)
        if not _has_condition(node) and not all(map(self._call, self._callees(node))):
            return False
        match node:
            case ast.If(test, body, otherwise) if is_main_test(test):
                return self._follow(body if self._is_main else otherwise)
            case ast.While(ast.Constant(value), body) if value:
                self._follow(body)
                return False
            case ast.With(_, body) | ast.ClassDef(body=body) | ast.Try(body, []):
                return self._follow(body)
        return not _may_leave(node)

    def _callees(self, node: ast.stmt) -> Iterator[_Function]:
        """A coroutine runs only if it is awaited, or passed to `asyncio.run`."""
        nodes = [each for part in _expressions_of(node) for each in ast.walk(part)]
        started: set[ast.expr] = set()
        for each in nodes:  # a parent comes before its children
            match each:
                case ast.Await(value) | ast.Call(
                    ast.Attribute(ast.Name("asyncio" | "uasyncio"), "run"), [value]
                ):
                    started.add(value)
                case ast.Call(ast.Name(name)) if function := self._functions.get(name):
                    if isinstance(function, ast.FunctionDef) or each in started:
                        yield function

    def _call(self, function: _Function) -> bool:
        """Returns whether it is certain to return."""
        if function not in self._returns and self._depth < _CALL_DEPTH:
            self._returns[function] = False  # for a recursive call
            self._depth += 1
            *others, last = function.body
            is_complete = self._follow(others) and (self._follow_one(last) or isinstance(last, ast.Return))
            self._returns[function] = is_complete
            self._depth -= 1
        return self._returns.get(function, False)


def _expressions_of(node: ast.stmt) -> list[ast.expr]:
    """Those that the statement itself evaluates, without those of its blocks."""
    if isinstance(node, ast.With):
        return [item.context_expr for item in node.items]
    return [child for child in ast.iter_child_nodes(node) if isinstance(child, ast.expr)]


def _has_condition(node: ast.stmt) -> bool:
    parts = _expressions_of(node)
    is_conditional = any(isinstance(each, _CONDITIONAL) for part in parts for each in ast.walk(part))
    return is_conditional or isinstance(node, ast.Assert)


def _may_leave(node: ast.AST) -> bool:
    """Whether the statement after it may be skipped."""
    pending = [node]
    while pending:
        match node := pending.pop():
            case ast.Return() | ast.Raise() | ast.Break() | ast.Continue() | ast.While(ast.Constant()):
                return True
            case ast.Call(ast.Name(name) | ast.Attribute(_, name)) if name in _EXITS:
                return True
        if not isinstance(node, _Function | ast.Lambda):
            pending += ast.iter_child_nodes(node)
    return False


def _is_plain(function: _Function) -> bool:
    is_generator = any(isinstance(node, ast.Yield | ast.YieldFrom) for node in ast.walk(function))
    return not (function.decorator_list or is_generator)


def _bound_names(tree: ast.Module) -> Iterator[str]:
    for node in ast.walk(tree):
        match node:
            case ast.Name(name, ast.Store()) | ast.arg(name) | ast.ClassDef(name):
                yield name
            case ast.FunctionDef(name) | ast.AsyncFunctionDef(name):
                yield name
            case ast.alias(name, variable):
                yield variable or name
