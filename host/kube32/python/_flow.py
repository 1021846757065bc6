"""Follows constants through a program's variables, modules, containers, parameters and attributes.

The order of statements does not matter: all files are evaluated repeatedly, until no variable changes.
"""

import ast
import operator
import sys
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from itertools import product
from pathlib import Path
from typing import Any

from kube32.python._values import (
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
from kube32.sdk._loader import imports_in, is_main_test

_Function = ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda
_Slot = tuple[object, object]
_PASSES = 16
_NAME_PARTS = 5
_TEXT_CHARS = 256
_RANGE_ITEMS = 16  # a longer range is a search, not a list of pins
_RECURSION_LIMIT = 10000  # each elif nests
_NOTHING: Values = frozenset()
_OPERATORS: dict[type, Callable[[Any, Any], object]] = {
    ast.Add: operator.add,
    ast.Sub: operator.sub,
    ast.Mult: operator.mul,
    ast.FloorDiv: operator.floordiv,
}


class Flow:
    """After `run`, `calls` has each call of something outside the program, and `names` each such name in use."""

    def __init__(
        self,
        trees: Mapping[Path, ast.Module],
        main: Path,
        result_of: Callable[[str, Call], Values],
        star_names: Mapping[str, Collection[str]] | None = None,
    ) -> None:
        """`star_names` are those that `import *` gets from modules outside the program."""
        self.calls: list[tuple[str, Call]] = []
        self.names: set[str] = set()
        self._main, self._result_of = main, result_of
        self._files = [Scope(tree, file, is_live=True) for file, tree in trees.items()]
        self._modules = {
            ".".join(parts).removesuffix(".__init__"): scope
            for scope in self._files
            for parts in (self._parts(scope.file), self._parts(scope.file, ""))
        }
        self._scopes: dict[ast.AST, Scope] = {}
        self._slots: dict[object, dict[object, dict[object, Values]]] = {}  # by owner, name and assignment
        self._loop_values: dict[_Slot, Values] = {}
        self._loose_attributes: set[str] = set()  # those of unknown objects
        self._has_changed = self._is_skipped = False
        self._is_possible = True
        self._star_names = star_names or {}

    def run(self) -> None:
        """Evaluates the program."""
        limit = sys.getrecursionlimit()
        sys.setrecursionlimit(max(limit, _RECURSION_LIMIT))
        try:
            for _ in range(_PASSES):
                self.calls, self._has_changed = [], False
                for scope in self._files:
                    self._visit_all(ast.iter_child_nodes(scope.node), scope)
                if not self._has_changed:
                    break
        finally:
            sys.setrecursionlimit(limit)

    def _parts(self, file: Path, root: str = "lib") -> list[str]:
        relative = file.relative_to(self._main.parent) if file.is_relative_to(self._main.parent) else file
        parts = list(relative.with_suffix("").parts)
        return parts[1:] if parts[0] == root and parts[1:] else parts

    # --- variables, attributes and items ---

    def _store(self, owner: object, name: object, site: object, values: Values) -> None:
        sites = self._slots.setdefault(owner, {}).setdefault(name, {})
        self._has_changed |= sites.get(site) != values
        sites[site] = values

    def _stored(self, owner: object, name: object) -> list[Values]:
        return list(self._slots.get(owner, {}).get(name, {}).values())

    def _owner(self, name: str, scope: Scope) -> Scope:
        """Where a variable is looked up. Methods do not see the variables of their class."""
        found = scope
        while found.parent:
            is_visible = found is scope or not isinstance(found.node, ast.ClassDef)
            if is_visible and self._stored(found, name):
                break
            found = found.parent
        return found

    def _variable(self, name: str, scope: Scope) -> Values:
        owner = self._owner(name, scope)
        if (owner, name) in self._loop_values:
            return self._loop_values[owner, name]
        stored = self._stored(owner, name)
        if not stored and owner.file == self._main:  # it starts with the variables of boot.py
            stored = self._stored(self._modules.get("boot"), name)
        return either(stored or [one(Named(f"builtins.{name}"))])

    def _attribute(self, value: object, name: str) -> Values:
        match value:
            case Named(base) if stored := self._stored(self._modules.get(base), name):
                return either(stored)
            case Named(base) if base in self._modules and not any(
                f"{other}.".startswith(f"{base}.{name}.") for other in self._modules
            ):
                return _NOTHING
            case Named(base) if base.count(".") < _NAME_PARTS:
                return one(Named(f"{base}.{name}"))
            case Instance() if stored := self._stored(value, name):
                return either(stored)
            case Instance(of, start):
                found = self._member(start or of, name, skips_own=bool(start))
                return frozenset(_bound(each, Instance(of), of) for each in found)
            case Scope(ast.ClassDef()):
                return frozenset(_bound(each, None, value) for each in self._member(value, name))
            case Handle(kind):
                return one(Named(f"{kind}.{name}") if name.isupper() else Method(f"{kind}.{name}", value))
            case Container() | str() | bytes():
                return one(Method(name, value))
        return _NOTHING if value is None else ANYTHING

    def _member(self, of: Scope, name: str, *, skips_own: bool = False) -> Values:
        classes: list[object] = [of]
        for each in classes:
            if (each is not of or not skips_own) and (stored := self._stored(each, name)):
                return either(stored)
            classes += [
                base for bases in self._stored(each, "<bases>") for base in bases if base not in classes
            ]
        return union(self._attribute(base, name) for base in classes if isinstance(base, Named))

    def item(self, values: Values, key: object = UNKNOWN) -> Values:
        """The element of containers at an index or a key, or any element."""
        found = []
        for value in values - {None}:
            if not isinstance(value, Container):
                found.append(ANYTHING)
            elif key is UNKNOWN:
                found += [union(self._stored(value, each)) for each in self._slots.get(value, ())]
            else:
                found.append(either(self._stored(value, key) + self._stored(value, UNKNOWN)))
        return union(found)

    def _subscript(self, values: Values, keys: Values) -> Values:
        if all(isinstance(key, int | str) for key in keys):
            return union(self.item(values, key) for key in keys)
        return ANYTHING | without_data(self.item(values))

    def _iterated(self, values: Values) -> Values:
        dicts = {value for value in values if isinstance(value, Container) and value.is_dict}
        return union([self.item(values - dicts), *(frozenset(self._slots.get(each, ())) for each in dicts)])

    def _container(self, site: object, items: Mapping[Any, Values], *, is_dict: bool = False) -> Values:
        made = Container(site, is_dict)
        for key, values in (items if len(items) <= MOST_VALUES else {UNKNOWN: ANYTHING}).items():
            self._store(made, key, site, values)
        return one(made)

    def _pairs(self, site: ast.AST, columns: Iterable[Values]) -> Values:
        return self._container(site, {UNKNOWN: self._container((site,), dict(enumerate(columns)))})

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

    # --- statements ---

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
        was_possible = self._is_possible
        self._is_possible &= self._may_hold(test, scope)
        with self._branch(test, True, scope):
            self._visit_all(body, scope)
        self._is_possible = was_possible
        with self._branch(test, False, scope):
            self._visit_all(otherwise, scope)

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

    def _define(self, node: _Function | ast.ClassDef, scope: Scope) -> Scope:
        inner = self._scopes.setdefault(node, Scope(node, scope.file, scope))
        for decorator in getattr(node, "decorator_list", ()):
            self._evaluate(decorator, scope)
            if isinstance(decorator, ast.Call) and isinstance(node, ast.AsyncFunctionDef):
                arguments: dict[object, Values] = {0: self._evaluate(decorator.func, scope)}
                self.calls.append(("<async>", Call(node, scope.file, arguments, is_live=True)))
        if isinstance(node, ast.ClassDef):
            self._use(one(inner), scope)
            for base in node.bases:
                self._store(inner, "<bases>", base, self._evaluate(base, scope))
            self._visit_all(node.body, inner)
            return inner
        name = getattr(node, "name", "__call__")
        is_handler = _decorators(inner) - {"staticmethod", "classmethod", "property"}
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

    def _use(self, values: Values, scope: Scope) -> Values:
        """Notes that code refers to these values."""
        for value in values:
            function = value.function if isinstance(value, Method) else value
            if isinstance(value, Named) and value.name not in self.names:
                parts = value.name.split(".")
                self.names.update(".".join(parts[: length + 1]) for length in range(len(parts)))
            elif isinstance(function, Scope) and scope.is_live:
                self._has_changed |= not function.is_live
                function.is_live = True
                if isinstance(value, Method):  # a callback gets its object without a visible call
                    for first in _positional(function)[:1]:
                        self._store((function,), first, value.receiver, one(value.receiver))
        return values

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
                return _computed(operator.neg, self._evaluate(operand, scope))
            case ast.BinOp(left, kind, right) if type(kind) in _OPERATORS:
                return _computed(
                    _OPERATORS[type(kind)], self._evaluate(left, scope), self._evaluate(right, scope)
                )
            case ast.FormattedValue(source, -1, None):
                return _computed(str, self._evaluate(source, scope))
            case ast.JoinedStr(items):
                return _computed(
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

    def _invoke(
        self, function: object, node: ast.Call, arguments: dict[object, Values], scope: Scope
    ) -> Values:
        match function:
            case Scope(ast.ClassDef()):
                for constructor in self._use(self._attribute(Instance(function), "__init__"), scope):
                    if isinstance(constructor, Method | Named):
                        self._invoke(constructor, node, arguments, scope)
                return one(Instance(function))
            case Scope():
                return self._enter(function, node, arguments, scope)
            case Method(Scope() as inner, receiver):
                shifted = {key + 1 if isinstance(key, int) else key: each for key, each in arguments.items()}
                return self._enter(inner, (node, receiver), {0: one(receiver), **shifted}, scope)
            case Method(str(name), Container() | str() | bytes() as receiver):
                return self._call_method(name, receiver, node, arguments)
            case Named(name) if name.startswith("builtins.") and name != "builtins.open":
                return self._call_built_in(name.removeprefix("builtins."), node, arguments, scope)
            case Named(name) | Method(str(name)):
                owner = getattr(function, "receiver", None)
                call = Call(node, scope.file, arguments, scope.is_live, owner, self._is_possible)
                if not self._is_skipped:
                    self.calls.append((name.removesuffix(".__init__"), call))
                return self._result_of(name, call)
        return _NOTHING if function is None else ANYTHING

    def _enter(self, function: Scope, site: object, arguments: dict[object, Values], caller: Scope) -> Values:
        """Passes the arguments, and returns the result. The slots of a function's parameters belong to (function,)."""
        assert isinstance(function.node, _Function)
        signature, positional, left = function.node.args, _positional(function), dict(arguments)
        defaults = dict(zip([each.arg for each in signature.kwonlyargs], signature.kw_defaults, strict=True))
        names = [*positional, *defaults]
        defaults |= zip(reversed(positional), reversed(signature.defaults), strict=False)
        passed = {}
        for index, name in enumerate(names):
            key = index if index in left and name in positional else name
            if key in left:
                passed[name] = left.pop(key)
            elif UNKNOWN not in left and (default := defaults.get(name)):
                passed[name] = union(self._stored(function, default))
            else:
                passed[name] = left.get(UNKNOWN, _NOTHING)
        if signature.vararg:
            rest = {
                k - len(positional) if isinstance(k, int) else k: v
                for k, v in left.items()
                if not isinstance(k, str)
            }
            passed[signature.vararg.arg] = self._container((site, "*"), rest)
        if signature.kwarg:
            rest = {key: each for key, each in left.items() if not isinstance(key, int)}
            passed[signature.kwarg.arg] = self._container((site, "**"), rest, is_dict=True)
        for name, values in passed.items() if caller.is_live else ():
            self._store((function,), name, site, values)
        return either(self._stored(function, "<result>"))

    def _call_built_in(
        self, name: str, node: ast.Call, arguments: dict[object, Values], scope: Scope
    ) -> Values:
        first = arguments.get(0, _NOTHING)
        match name:
            case "super" if scope.parent and (parameters := _positional(scope)):
                receivers = self._variable(parameters[0], scope)
                return frozenset(
                    Instance(each.of, scope.parent) for each in receivers if isinstance(each, Instance)
                )
            case "int" | "str" if len(arguments) == 1:
                return _computed(int if name == "int" else str, first)
            case "list" | "tuple" if first:
                return first
            case "dict" if 0 not in arguments:
                return self._container(node, arguments, is_dict=True)
            case "enumerate":
                return self._pairs(node, [ANYTHING, self._iterated(first)])
            case "zip":
                return self._pairs(node, map(self._iterated, arguments.values()))
            case "range":
                spans = _computed(range, *arguments.values())
                numbers = [
                    frozenset(s) if isinstance(s, range) and not s[_RANGE_ITEMS:] else ANYTHING for s in spans
                ]
                return self._container(node, {UNKNOWN: union(numbers)})
        return ANYTHING

    def _call_method(
        self, name: str, receiver: object, node: ast.Call, arguments: dict[object, Values]
    ) -> Values:
        own, first = one(receiver), arguments.get(0, _NOTHING)
        match name, receiver:
            case "encode", str():
                return own
            case "get", Container():
                return self._subscript(own, first) or arguments.get(1, _NOTHING)
            case "values", Container():
                return self._container(node, {UNKNOWN: self.item(own)})
            case "items", Container():
                return self._pairs(node, [self._iterated(own), self.item(own)])
            case "append", Container():
                self._store(receiver, UNKNOWN, node, first)
            case "update" | "extend" | "insert" | "pop" | "setdefault", Container():
                self._store(receiver, UNKNOWN, node, ANYTHING)
        return ANYTHING


def _positional(function: Scope) -> list[str]:
    node = function.node
    return (
        [each.arg for each in node.args.posonlyargs + node.args.args] if isinstance(node, _Function) else []
    )


def _decorators(function: Scope) -> set[str]:
    return {getattr(each, "id", "") for each in getattr(function.node, "decorator_list", ())}


def _bound(member: object, instance: Instance | None, of: Scope) -> object:
    """A member of a class, as an instance or the class itself returns it."""
    if not (isinstance(member, Scope) and isinstance(member.node, _Function)):
        return member
    decorators = _decorators(member)
    if "classmethod" in decorators:
        return Method(member, of)
    return Method(member, instance) if instance and "staticmethod" not in decorators else member


def _computed(function: Callable[..., object], *operands: Values) -> Values:
    """Only one operand may have several values, because it is not known which belong together."""
    if sum(len(each) > 1 for each in operands) > 1:
        return ANYTHING
    allowed = (int, float) if function is operator.mul else (int, float, str, bytes)
    results = set()
    for values in product(*operands):
        result = UNKNOWN
        with suppress(TypeError, ValueError, ArithmeticError):
            if all(isinstance(value, allowed) and len(repr(value)) <= _TEXT_CHARS for value in values):
                result = function(*values)
        results.add(result)
    return frozenset(results)
