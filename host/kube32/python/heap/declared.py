"""The entities of a driver that the library makes outputs."""

import ast
from collections.abc import Collection, Iterator

from kube32.python.heap import memory


def calls_of(function: str, trees: Collection[ast.Module]) -> Iterator[ast.Call]:
    """The calls of a function of kube32.driver."""
    for node in (node for tree in trees for node in ast.walk(tree)):
        match node:
            case ast.Call(ast.Attribute(_, name) | ast.Name(name)) if name == function:
                yield node


def outputs_in(trees: Collection[ast.Module]) -> tuple[str, ...]:
    """Their names, for a message. `on` is among them if it may have a speed or a color."""
    names = []
    for call in calls_of("entity", trees):
        if memory._output_types([ast.Module([ast.Expr(call)], [])]):
            is_literal = call.args and isinstance(call.args[0], ast.Constant)
            names.append(
                str(ast.literal_eval(call.args[0])) if is_literal else f"the entities of line {call.lineno}"
            )
    return tuple(names)


def may_set_levels(trees: Collection[ast.Module]) -> bool:
    """Whether the driver's action `set` may take the level of an output."""
    for node in (node for tree in trees for node in ast.walk(tree)):
        match node:
            case ast.keyword("on" | None):
                return True
            case ast.Attribute(_, "entity") | ast.alias("entity"):
                return True
    return False
