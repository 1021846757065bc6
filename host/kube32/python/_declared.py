"""The entities of a driver that the library makes outputs, and the driver without them."""

import ast
import copy
from collections.abc import Collection, Iterator

from kube32.python import _memory

_TEMPERATURE_UNITS = ("C", "F", "°C", "°F")  # as in _driver_entities.py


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
        if _memory._output_types([ast.Module([ast.Expr(call)], [])]):
            is_literal = call.args and isinstance(call.args[0], ast.Constant)
            names.append(
                str(ast.literal_eval(call.args[0])) if is_literal else f"the entities of line {call.lineno}"
            )
    return tuple(names)


def whole_temperatures_in(trees: Collection[ast.Module]) -> tuple[str, ...]:
    """The readings with a unit of temperature that an action takes as `int`."""
    units = (each for call in calls_of("readings", trees) for each in call.keywords)
    temperatures = {each.arg for each in units if getattr(each.value, "value", "") in _TEMPERATURE_UNITS}
    members = (each for call in calls_of("action", trees) for each in call.keywords)
    integers = {each.arg for each in members if getattr(each.value, "id", "") == "int"}
    return tuple(sorted(map(str, temperatures & integers)))


def may_set_levels(trees: Collection[ast.Module], *, with_entities: bool) -> bool:
    """Whether the driver's action `set` may take the level of an output."""
    for node in (node for tree in trees for node in ast.walk(tree)):
        match node:
            case ast.keyword("on" | None):
                return True
            case ast.Attribute(_, "entity") | ast.alias("entity") if with_entities:
                return True
    return False


def without_types(trees: list[ast.Module]) -> list[ast.Module]:
    """Copies in which every entity counts as a setting, and so as no output."""
    copies = copy.deepcopy(trees)
    for call in calls_of("entity", copies):
        call.keywords += [
            ast.keyword("name", ast.Constant("")),
            ast.keyword("category", ast.Constant("config")),
        ]
    return copies
