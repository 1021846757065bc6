"""Passes arguments to a program's functions, and records its calls of anything else."""

import ast
import operator
from collections.abc import Callable, Mapping
from contextlib import suppress
from itertools import product
from pathlib import Path

from kube32.python.analysis.flow.store import NOTHING, Function, Store
from kube32.python.analysis.values import (
    ANYTHING,
    UNKNOWN,
    Call,
    Container,
    Instance,
    Method,
    Named,
    Scope,
    Values,
    either,
    one,
    union,
)

_TEXT_CHARS = 256
_RANGE_ITEMS = 16  # a longer range is a search, not a list of pins


class Calls(Store):
    """`calls` has each call of something outside the program, and `names` each such name in use."""

    def __init__(
        self, trees: Mapping[Path, ast.Module], main: Path, result_of: Callable[[str, Call], Values]
    ) -> None:
        super().__init__(trees, main)
        self.calls: list[tuple[str, Call]] = []
        self.names: set[str] = set()
        self._result_of = result_of
        self._is_skipped = False
        self._is_possible = True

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
                    for first in positional_of(function)[:1]:
                        self._store((function,), first, value.receiver, one(value.receiver))
        return values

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
        return NOTHING if function is None else ANYTHING

    def _enter(self, function: Scope, site: object, arguments: dict[object, Values], caller: Scope) -> Values:
        """Passes the arguments, and returns the result. The slots of a function's parameters belong to (function,)."""
        assert isinstance(function.node, Function)
        signature, positional, left = function.node.args, positional_of(function), dict(arguments)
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
                passed[name] = left.get(UNKNOWN, NOTHING)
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
        first = arguments.get(0, NOTHING)
        match name:
            case "super" if scope.parent and (parameters := positional_of(scope)):
                receivers = self._variable(parameters[0], scope)
                return frozenset(
                    Instance(each.of, scope.parent) for each in receivers if isinstance(each, Instance)
                )
            case "int" | "str" if len(arguments) == 1:
                return computed(int if name == "int" else str, first)
            case "list" | "tuple" if first:
                return first
            case "dict" if 0 not in arguments:
                return self._container(node, arguments, is_dict=True)
            case "enumerate":
                return self._pairs(node, [ANYTHING, self._iterated(first)])
            case "zip":
                return self._pairs(node, map(self._iterated, arguments.values()))
            case "range":
                spans = computed(range, *arguments.values())
                numbers = [
                    frozenset(s) if isinstance(s, range) and not s[_RANGE_ITEMS:] else ANYTHING for s in spans
                ]
                return self._container(node, {UNKNOWN: union(numbers)})
        return ANYTHING

    def _call_method(
        self, name: str, receiver: object, node: ast.Call, arguments: dict[object, Values]
    ) -> Values:
        own, first = one(receiver), arguments.get(0, NOTHING)
        match name, receiver:
            case "encode", str():
                return own
            case "get", Container():
                return self._subscript(own, first) or arguments.get(1, NOTHING)
            case "values", Container():
                return self._container(node, {UNKNOWN: self.item(own)})
            case "items", Container():
                return self._pairs(node, [self._iterated(own), self.item(own)])
            case "append", Container():
                self._store(receiver, UNKNOWN, node, first)
            case "update" | "extend" | "insert" | "pop" | "setdefault", Container():
                self._store(receiver, UNKNOWN, node, ANYTHING)
        return ANYTHING


def positional_of(function: Scope) -> list[str]:
    node = function.node
    return [each.arg for each in node.args.posonlyargs + node.args.args] if isinstance(node, Function) else []


def computed(function: Callable[..., object], *operands: Values) -> Values:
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
