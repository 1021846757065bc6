"""Reads a driver's declarations, provided that each has constant arguments and is at the top level of its main file."""

import ast
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any

import orjson

from kube32.model.objects import Obj
from kube32.python.source.loader import imports_in

_MODULE = "kube32.driver"
_FUNCTIONS = ("readings", "action", "output", "outputs", "entity")
_MEMBER_TYPES = {"bool": "bool", "str": "string", "int": "number", "float": "number"}
# With these, code can reach a declaring function or a constant without naming it.
_REFLECTION = {"eval", "exec", "globals", "locals", "__import__", "__dict__", "__main__", "modules", "_k32"}


class UncertainError(Exception):
    """The source does not show for certain what the driver declares."""


@dataclass(frozen=True, slots=True)
class Call:
    """A declaration. The keywords of an action have the names that a description gives their types."""

    function: str
    arguments: list[Any]
    keywords: Obj


def declarations_in(main: ast.Module, trees: Iterable[ast.Module]) -> list[Call]:
    """In the order in which they run. `trees` includes `main`. Raises UncertainError."""
    reader = _Reader(main, trees)
    calls = [call for statement in main.body for call in reader.calls_in(statement)]
    reader.check_other_uses()
    return calls


def _identifier(node: ast.AST) -> str:
    """The name that a node reads, assigns, defines or imports; or ""."""
    return str(getattr(node, "id", "") or getattr(node, "attr", "") or getattr(node, "name", ""))


def _member_type(node: ast.expr) -> object:
    if isinstance(node, ast.Name) and node.id in _MEMBER_TYPES:
        return _MEMBER_TYPES[node.id]
    raise UncertainError


class _Reader:
    def __init__(self, main: ast.Module, trees: Iterable[ast.Module]) -> None:
        self._main = main
        nodes = [node for tree in trees for node in ast.walk(tree)]
        self._parents = {child: node for node in nodes for child in ast.iter_child_nodes(node)}
        self._imports = [each for node in nodes for each in imports_in(node, ())]
        self._imported = {each.variable: each.value for node in main.body for each in imports_in(node, ())}
        self._understood: set[ast.AST] = set()

    def calls_in(self, statement: ast.stmt) -> Iterator[Call]:
        match statement:
            case ast.FunctionDef() | ast.AsyncFunctionDef():
                for decorator in reversed(statement.decorator_list):
                    yield from self._call(decorator)
            case ast.Expr(ast.Call(ast.Call() as decorator)):
                yield from self._call(decorator)
            case ast.Expr(ast.Call(function, [_], keywords)) if self._function(function) == "output":
                yield from self._call(ast.Call(function, [], keywords))
            case ast.Expr(ast.Call(function) as call) if self._function(function) == "entity":
                yield from self._call(call)

    def _function(self, node: ast.expr) -> str:
        """The declaring function that an expression names, or ""."""
        attributes: list[str] = []
        while isinstance(node, ast.Attribute):
            attributes.insert(0, node.attr)
            node = node.value
        module, _, name = ".".join([self._imported.get(_identifier(node), ""), *attributes]).rpartition(".")
        return name if module == _MODULE and name in _FUNCTIONS else ""

    def _call(self, node: ast.expr) -> Iterator[Call]:
        call = node if isinstance(node, ast.Call) else ast.Call(node, [], [])
        if not (function := self._function(call.func)):
            return
        self._understood.add(call.func)
        arguments = []
        for argument in call.args:
            if isinstance(argument, ast.Starred):
                arguments += self._items(argument.value)
            else:
                arguments.append(self._value(argument))
        keywords: Obj = {}
        for keyword in call.keywords:
            keywords |= self._keywords(keyword, are_types=function == "action")
        yield Call(function, arguments, keywords)

    def _keywords(self, keyword: ast.keyword, *, are_types: bool) -> Obj:
        read = _member_type if are_types else self._value
        if keyword.arg:
            return {keyword.arg: read(keyword.value)}
        match keyword.value:
            case ast.Call(ast.Attribute(ast.Name("dict"), "fromkeys"), [names, value]):
                return dict.fromkeys(map(str, self._items(names)), read(value))
        if isinstance(members := read(keyword.value), dict):
            return members
        raise UncertainError

    def _items(self, node: ast.expr) -> list[object]:
        if isinstance(items := self._value(node), list | dict):
            return list(items)
        raise UncertainError

    def _value(self, node: ast.expr) -> object:
        """A literal or a constant, as it would be after a transfer as JSON."""
        if isinstance(node, ast.Name):
            node = self._constant(node.id)
        try:
            return orjson.loads(orjson.dumps(ast.literal_eval(node)))
        except ValueError, TypeError, RecursionError:
            raise UncertainError from None

    def _constant(self, name: str) -> ast.expr:
        """The value of a variable that is assigned once, and that nothing can modify."""
        uses = [node for node in self._parents if _identifier(node) == name]
        reads = [node for node in uses if isinstance(getattr(node, "ctx", None), ast.Load)]
        if any(each.variable in (name, "*") for each in self._imports):
            raise UncertainError
        match [self._parents[node] for node in uses if node not in reads]:
            case [ast.Assign([ast.Name()], value) as statement] if statement in self._main.body:
                mutable = [node for node in ast.walk(value) if isinstance(node, ast.List | ast.Dict)]
                if not mutable or (mutable == [value] and all(map(self._only_reads, reads))):
                    return value
        raise UncertainError

    def _only_reads(self, use: ast.AST) -> bool:
        match parent := self._parents[use]:
            case (
                ast.Starred()
                | ast.comprehension()
                | ast.For()
                | ast.Compare()
                | ast.Subscript(ctx=ast.Load())
            ):
                return True
            case ast.Attribute(_, "index" | "items" | "keys" | "values"):
                return True
            case ast.Call(ast.Name("len" | "enumerate" | "zip") | ast.Attribute(_, "fromkeys")):
                return True
            case ast.keyword():
                call = self._parents[parent]
                return isinstance(call, ast.Call) and bool(self._function(call.func))
        return False

    def check_other_uses(self) -> None:
        """Raises UncertainError if any other code might declare something."""
        declaring = {f"{_MODULE}.{name}" for name in _FUNCTIONS}
        functions = {each.variable for each in self._imports if each.value in declaring}
        modules = {"driver", *(each.variable for each in self._imports if each.value in ("kube32", _MODULE))}
        for each in self._imports:
            parts = each.name.split(".")
            is_hidden = parts[0] == "kube32" and any(part.startswith(("_", "*")) for part in parts)
            is_indirect = parts[0] != "kube32" and {parts[-1], each.variable} & (functions | modules)
            if is_hidden or is_indirect or _REFLECTION.intersection(parts):
                raise UncertainError
        for node, parent in self._parents.items():
            if isinstance(node, ast.alias) or node in self._understood or parent in self._understood:
                continue
            name = _identifier(node)
            member = parent.attr if isinstance(parent, ast.Attribute) else ""
            may_declare = not member or member.startswith("_") or member in _FUNCTIONS
            if name in functions or name in _REFLECTION or (name in modules and may_declare):
                raise UncertainError
