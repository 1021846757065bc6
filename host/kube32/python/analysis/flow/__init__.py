"""Follows constants through a program's variables, modules, containers, parameters and attributes.

The order of statements does not matter: all files are evaluated repeatedly, until no variable changes.
"""

import ast
import operator
import sys
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from contextlib import contextmanager
from itertools import product
from pathlib import Path
from typing import Any

from kube32.python.analysis.flow import platform
from kube32.python.analysis.flow.calls import Calls, computed
from kube32.python.analysis.flow.store import Function, decorators_of
from kube32.python.analysis.values import (
    ANYTHING,
    MOST_VALUES,
    UNKNOWN,
    Call,
    Container,
    Handle,
    Instance,
    Method,
    Named,
    Scope,
    Values,
    either,
    one,
    union,
    without_data,
)
from kube32.python.source.loader import imports_in, is_main_test

"""The kind of Handle whose attributes `names` also has."""
_PASSES = 16
_RECURSION_LIMIT = 10000  # each elif nests
_OPERATORS: dict[type, Callable[[Any, Any], object]] = {
    ast.Add: operator.add,
    ast.Sub: operator.sub,
    ast.Mult: operator.mul,
    ast.FloorDiv: operator.floordiv,
}
_PLACEHOLDERS = ("0", "-1", "255")


def _placeholders_in(node: ast.expr) -> list[int]:
    """The items of a list that only reserves its places, such as `[0, 0]` or `[-1] * 4`. Otherwise it is empty."""
    match node:
        case ast.BinOp(ast.List([item]), ast.Mult(), ast.Constant(int(count))) if count <= MOST_VALUES:
            items = [item] * count
        case ast.List(items) if len(items) <= MOST_VALUES:
            pass
        case _:
            return []
    if not all(isinstance(each, ast.Constant | ast.UnaryOp) for each in items):
        return []
    texts = [ast.unparse(each) for each in items]
    is_reserved = len(texts) > 1 and len(set(texts)) == 1 and texts[0] in _PLACEHOLDERS
    return list(map(int, texts)) if is_reserved else []


class Flow(Calls):
    """After `run`, `calls` has each call of something outside the program, and `names` each such name in use."""

    def __init__(
        self,
        trees: Mapping[Path, ast.Module],
        main: Path,
        result_of: Callable[[str, Call], Values],
        star_names: Mapping[str, Collection[str]] | None = None,
    ) -> None:
        """`star_names` are those that `import *` gets from modules outside the program."""
        super().__init__(trees, main, result_of)
        self._scopes: dict[ast.AST, Scope] = {}
        self._loose_attributes: set[str] = set()  # those of unknown objects
        self._skipped_nodes: set[ast.AST] = set()  # those in the branches for other platforms
        self._star_names = star_names or {}

    def run(self) -> None:
        """Evaluates the program."""
        limit = sys.getrecursionlimit()
        sys.setrecursionlimit(max(limit, _RECURSION_LIMIT))
        try:
            for _ in range(_PASSES):
                self.calls, self._has_changed, self._skipped_nodes = [], False, set()
                for scope in self._files:
                    self._visit_all(ast.iter_child_nodes(scope.node), scope)
                if not self._has_changed:
                    break
            unreachable = {scope.file for scope in self._unreachable_files()}
            self.calls = [(name, call) for name, call in self.calls if call.file not in unreachable]
        finally:
            sys.setrecursionlimit(limit)

    def are_alternatives(self, first: Call, second: Call) -> bool:
        """Whether the calls are in different branches of one `if`."""
        trees = (scope.node for scope in self._files if scope.file == first.file == second.file)
        pair = {first.node, second.node}
        for node in (node for tree in trees for node in ast.walk(tree) if isinstance(node, ast.If)):
            branches = (ast.Module(body, []) for body in (node.body, node.orelse))
            if len(pair) == 2 and all(pair.intersection(ast.walk(branch)) for branch in branches):
                return True
        return False

    # --- statements ---

    def _assign(self, target: ast.expr, values: Values, scope: Scope, *, is_loop: bool = False) -> None:
        match target:
            case ast.Name(name):
                owner = self._owner(name, scope) if name in scope.outer_names else scope
                self._store(owner, name, target, ANYTHING | without_data(values) if is_loop else values)
                if is_loop or (owner, name) in self._loop_values:
                    self._loop_values[owner, name] = values
            case ast.Tuple(targets) | ast.List(targets):
                has_star = any(isinstance(each, ast.Starred) for each in targets)
                for index, each in enumerate(targets):
                    self._assign(
                        each, ANYTHING if has_star else self.item(values, index), scope, is_loop=is_loop
                    )
            case ast.Attribute(base, name):
                for value in self._evaluate(base, scope):
                    holder = self._modules.get(value.name) if isinstance(value, Named) else value
                    if isinstance(holder, Scope | Instance):
                        self._store(holder, name, target, values)
            case ast.Subscript(base, position):
                for value, key in product(self._evaluate(base, scope), self._evaluate(position, scope)):
                    if isinstance(value, Container):
                        self._store(value, key, target, values)

    def _visit_all(self, nodes: Iterable[ast.AST], scope: Scope) -> None:
        for node in nodes:
            if isinstance(node, ast.expr):
                self._evaluate(node, scope)
            else:
                self._visit(node, scope)

    def _visit(self, node: ast.AST, scope: Scope) -> None:
        match node:
            case ast.Assign(targets, value):
                values = self._evaluate(value, scope)
                for target in targets:
                    self._assign(target, values, scope)
            case ast.AnnAssign(target, _, ast.expr() as value) | ast.withitem(value, ast.expr() as target):
                self._assign(target, self._evaluate(value, scope), scope)
            case ast.AugAssign(target, _, value):
                self._evaluate(value, scope)
                self._assign(target, ANYTHING, scope)
            case ast.Return(ast.expr() as value):
                self._store(scope, "<result>", node, self._evaluate(value, scope))
            case ast.For() | ast.AsyncFor():
                with self._looping([node], scope):
                    self._visit_all(node.body + node.orelse, scope)
            case ast.If(test) if scope.file != self._main and is_main_test(test):
                self._visit_all(node.orelse, scope)
            case ast.If(test, body, otherwise):
                self._visit_if(test, body, otherwise, scope)
            case ast.FunctionDef(name) | ast.AsyncFunctionDef(name) | ast.ClassDef(name):
                self._store(scope, name, node, one(self._define(node, scope)))
            case ast.Import() | ast.ImportFrom():
                self._import(node, scope)
            case ast.Global(names) | ast.Nonlocal(names):
                scope.outer_names.update(names)
            case _:
                self._visit_all(ast.iter_child_nodes(node), scope)

    def _visit_if(
        self, test: ast.expr, body: list[ast.stmt], otherwise: list[ast.stmt], scope: Scope
    ) -> None:
        outcome = platform.outcome_of(test, lambda node: self._evaluate(node, scope))
        if outcome is not None:
            skipped = otherwise if outcome else body
            self._skipped_nodes.update(node for statement in skipped for node in ast.walk(statement))
            body, otherwise = (body, []) if outcome else ([], otherwise)
        was_possible = self._is_possible
        self._is_possible &= self._may_hold(test, scope)
        with self._branch(test, True, scope):
            self._visit_all(body, scope)
        self._is_possible = was_possible
        with self._branch(test, False, scope):
            self._visit_all(otherwise, scope)

    def _unreachable_files(self) -> set[Scope]:
        """The program's modules that only skipped code imports, directly or through each other."""
        if not self._skipped_nodes:
            return set()
        nodes = {scope: list(ast.walk(scope.node)) for scope in self._files}
        names = {getattr(node, "id", "") for each in nodes.values() for node in each}
        if names & {"__import__", "exec", "eval"}:
            return set()
        reached = [
            scope for scope in self._files if scope.file in (self._main, self._main.with_name("boot.py"))
        ]
        for scope in reached:
            for node in set(nodes[scope]) - self._skipped_nodes:
                for imported in imports_in(node, self._parts(scope.file)[:-1]):
                    modules = [
                        each
                        for name, each in self._modules.items()
                        if f"{imported.name}.".startswith(f"{name}.")
                    ]
                    reached += [each for each in dict.fromkeys(modules) if each not in reached]
        return set(self._files) - set(reached)

    def _may_hold(self, test: ast.expr, scope: Scope) -> bool:
        """Evaluates a condition."""
        match test:
            case ast.Compare(left, [ast.Is() | ast.Eq()], [ast.Constant(True)]):
                test = left
        return any(self._evaluate(test, scope) or ANYTHING)

    @contextmanager
    def _looping(
        self, loops: Iterable[ast.For | ast.AsyncFor | ast.comprehension], scope: Scope
    ) -> Iterator[None]:
        before = dict(self._loop_values)
        for loop in loops:
            self._assign(loop.target, self._iterated(self._evaluate(loop.iter, scope)), scope, is_loop=True)
            self._visit_all(getattr(loop, "ifs", ()), scope)
        yield
        self._loop_values = before

    @contextmanager
    def _branch(self, test: ast.expr, outcome: bool, scope: Scope) -> Iterator[None]:
        """Skips the default wiring of a driver, as below `if bus is None`, when every caller passes its own."""
        before = self._is_skipped
        match test:
            case ast.UnaryOp(ast.Not(), inner) | ast.Compare(
                inner, [ast.Is() | ast.Eq()], [ast.Constant(None)]
            ):
                test, outcome = inner, not outcome
            case ast.Compare(inner, [ast.IsNot() | ast.NotEq()], [ast.Constant(None)]):
                test = inner
        if isinstance(test, ast.Name) and not outcome and (passed := self._stored((scope,), test.id)):
            self._is_skipped |= all(
                isinstance(value, Handle) for each in passed for value in each or ANYTHING
            )
        yield
        self._is_skipped = before

    def _import(self, node: ast.Import | ast.ImportFrom, scope: Scope) -> None:
        for imported in imports_in(node, self._parts(scope.file)[:-1]):
            site = (node, imported)
            module, _, member = imported.value.rpartition(".")
            if isinstance(node, ast.Import):
                self._store(scope, imported.variable, site, one(Named(imported.value)))
            elif member != "*":
                self._store(scope, imported.variable, site, self._attribute(Named(module), member))
            else:
                names = self._slots.get(self._modules.get(module), self._star_names.get(module, ()))
                for name in map(str, list(names)):
                    self._store(scope, name, site, self._attribute(Named(module), name))

    def _define(self, node: Function | ast.ClassDef, scope: Scope) -> Scope:
        inner = self._scopes.setdefault(node, Scope(node, scope.file, scope))
        for decorator in getattr(node, "decorator_list", ()):
            self._evaluate(decorator, scope)
            if isinstance(decorator, ast.Call) and isinstance(node, ast.AsyncFunctionDef):
                if any(each.arg == "_wrap" for each in decorator.keywords):  # a route that can await
                    continue
                arguments: dict[object, Values] = {0: self._evaluate(decorator.func, scope)}
                self.calls.append(("<async>", Call(node, scope.file, arguments, is_live=True)))
        if isinstance(node, ast.ClassDef):
            self._use(one(inner), scope)
            for base in node.bases:
                self._store(inner, "<bases>", base, self._evaluate(base, scope))
            self._visit_all(node.body, inner)
            return inner
        name = getattr(node, "name", "__call__")
        is_handler = decorators_of(inner) - {"staticmethod", "classmethod", "property"}
        if name != "__init__" and (is_handler or name.startswith("__") or name in self._loose_attributes):
            self._use(one(inner), scope)
        for default in filter(None, [*node.args.defaults, *node.args.kw_defaults]):
            self._store(inner, default, default, self._evaluate(default, scope))
        for parameter in ast.iter_child_nodes(node.args):
            if isinstance(parameter, ast.arg):
                self._store(inner, parameter.arg, parameter, union(self._stored((inner,), parameter.arg)))
        if isinstance(node, ast.Lambda):
            self._store(inner, "<result>", node, self._evaluate(node.body, inner))
        else:
            self._visit_all(node.body, inner)
        return inner

    # --- expressions ---

    def _evaluate(self, node: ast.expr, scope: Scope) -> Values:
        match node:
            case ast.Constant(value):
                return one(value)
            case ast.Name(name):
                return self._use(self._variable(name, scope), scope)
            case ast.Attribute(base, name):
                owners = self._evaluate(base, scope)
                if name == "on_reading":
                    self.calls.append(("<on_reading>", Call(node, scope.file, {0: owners}, is_live=True)))
                if UNKNOWN in owners and scope.is_live and name not in self._loose_attributes:
                    self._loose_attributes.add(name)
                    self._has_changed = True
                return self._use(union([self._attribute(owner, name) for owner in owners]), scope)
            case ast.Call():
                return self._call(node, scope)
            case ast.Subscript(base, index):
                return self._subscript(self._evaluate(base, scope), self._evaluate(index, scope))
            case ast.List() | ast.BinOp() if numbers := _placeholders_in(node):
                self._placeholders[Container(node)] = one(numbers[0])
                return self._container(node, dict(enumerate(map(one, numbers))))
            case ast.Tuple(items) | ast.List(items) | ast.Set(items):
                return self._container(node, self._arguments(items, (), scope))
            case ast.Dict(keys, items):
                entries = [
                    (self._evaluate(key, scope) if key else ANYTHING, self._evaluate(item, scope))
                    for key, item in zip(keys, items, strict=True)
                ]
                return self._container(node, {k: item for key, item in entries for k in key}, is_dict=True)
            case ast.ListComp(item) | ast.SetComp(item) | ast.GeneratorExp(item) | ast.DictComp(_, item):
                with self._looping(node.generators, scope):
                    if isinstance(node, ast.DictComp):
                        self._evaluate(node.key, scope)
                    values = self._evaluate(item, scope)
                return self._container(node, {UNKNOWN: values}, is_dict=isinstance(node, ast.DictComp))
            case ast.IfExp(test, body, otherwise):
                self._evaluate(test, scope)
                with self._branch(test, True, scope):
                    values = self._evaluate(body, scope)
                with self._branch(test, False, scope):
                    return either([values, self._evaluate(otherwise, scope)])
            case ast.BoolOp(ast.Or(), [first, second]):
                values = self._evaluate(first, scope)
                with self._branch(first, False, scope):
                    return either([values, self._evaluate(second, scope)])
            case ast.NamedExpr(target, source):
                self._assign(target, values := self._evaluate(source, scope), scope)
                return values
            case ast.Lambda():
                return one(self._define(node, scope))
            case ast.UnaryOp(ast.USub(), operand):
                return computed(operator.neg, self._evaluate(operand, scope))
            case ast.BinOp(left, kind, right) if type(kind) in _OPERATORS:
                return computed(
                    _OPERATORS[type(kind)], self._evaluate(left, scope), self._evaluate(right, scope)
                )
            case ast.FormattedValue(source, -1, None):
                return computed(str, self._evaluate(source, scope))
            case ast.JoinedStr(items):
                return computed(
                    lambda *parts: "".join(parts), *[self._evaluate(each, scope) for each in items]
                )
        self._visit_all(ast.iter_child_nodes(node), scope)
        return ANYTHING

    def _arguments(
        self, listed: list[ast.expr], named: Iterable[ast.keyword], scope: Scope
    ) -> dict[object, Values]:
        found: dict[object, Values] = {}
        for node in listed:
            if isinstance(node, ast.Starred):
                values = self._unpacked(node.value, scope)
            else:
                values = {0: self._evaluate(node, scope)}
            if UNKNOWN in found or not all(isinstance(key, int) for key in values):
                found[UNKNOWN] = ANYTHING
            else:
                found |= {len(found) + key: each for key, each in values.items() if isinstance(key, int)}
        for keyword in named:
            if keyword.arg:
                found[keyword.arg] = self._evaluate(keyword.value, scope)
            else:
                found |= self._unpacked(keyword.value, scope)
        return found

    def _unpacked(self, node: ast.expr, scope: Scope) -> dict[object, Values]:
        values = self._evaluate(node, scope)
        keys = [key for value in values for key in self._slots.get(value, ())]
        if UNKNOWN in keys or not all(isinstance(value, Container) for value in values):
            return {UNKNOWN: ANYTHING}
        return {key: self.item(values, key) for key in keys}

    def _call(self, node: ast.Call, scope: Scope) -> Values:
        functions, arguments = (
            self._evaluate(node.func, scope),
            self._arguments(node.args, node.keywords, scope),
        )
        if "const" in (getattr(node.func, "id", ""), getattr(node.func, "attr", "")):
            return arguments.get(0, ANYTHING)
        if isinstance(node.func, ast.Attribute) and UNKNOWN in functions:
            functions |= {Method(f"?.{node.func.attr}", UNKNOWN)}
        return union([self._invoke(function, node, arguments, scope) for function in functions])
