"""What an expression may evaluate to, as far as `_flow` can tell without running it."""

import ast
import textwrap
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path

from kube32.console.findings import Place

Values = frozenset[object]
"""Literals, UNKNOWN, and instances of the classes below. It is empty while nothing is known to reach a place."""
UNKNOWN = object()
ANYTHING: Values = frozenset({UNKNOWN})
MOST_VALUES = 64


@dataclass(eq=False, slots=True)
class Scope:
    """A module, class or function of the program. A function `is_live` if live code refers to it."""

    node: ast.AST
    file: Path
    parent: "Scope | None" = None
    is_live: bool = False
    outer_names: set[str] = field(default_factory=set)


@dataclass(frozen=True, slots=True)
class Named:
    """A module, or something outside the program, such as machine.Pin."""

    name: str


@dataclass(frozen=True, slots=True)
class Instance:
    """Any object of one of the program's classes. For super(), a lookup begins at the bases of `start`."""

    of: Scope
    start: Scope | None = None


@dataclass(frozen=True, slots=True)
class Handle:
    """An object of a library class. `key` tells which, such as the number of a pin."""

    kind: str
    key: object = None


@dataclass(frozen=True, slots=True)
class Method:
    """A function that is bound to its object. Those of the library and of containers are names."""

    function: Scope | str
    receiver: object


@dataclass(frozen=True, slots=True)
class Container:
    """The list, tuple, set or dict that an expression makes."""

    site: object
    is_dict: bool = False


@dataclass(slots=True)
class Call:
    """A call's arguments by position or by name. The key UNKNOWN means that there may be others."""

    node: ast.expr | ast.stmt
    file: Path
    arguments: dict[object, Values]
    is_live: bool
    receiver: object = None
    is_possible: bool = True
    """False below an `if` whose condition seems to be always false."""

    @property
    def place(self) -> Place:
        """The file and the line."""
        return Place(self.file, self.node.lineno)

    @property
    def text(self) -> str:
        """The start of its source."""
        return textwrap.shorten(ast.unparse(self.node), 60, placeholder=" ...")

    def get(self, position: int | None, name: str) -> Values:
        """An argument; empty only if it is left out."""
        for key in (position, name, UNKNOWN):
            if key in self.arguments:
                return self.arguments[key] or ANYTHING
        return frozenset()


def one(value: object) -> Values:
    """Exactly this value."""
    return frozenset({value})


def union(groups: Iterable[Values]) -> Values:
    """Values that all occur, such as the arguments of several calls."""
    found: Values = frozenset().union(*groups)
    return found if len(found) <= MOST_VALUES else without_data(found)


def either(groups: Iterable[Values]) -> Values:
    """Alternatives, such as two assignments. Data that differ become unknown, because only one may be meant."""
    listed = list(groups)
    if len(listed) == 1:
        return listed[0]
    distinct = {data for group in listed if (data := frozenset(filter(_is_data, group)))}
    return without_data(union(listed)) if len(distinct) > 1 else union(listed)


def without_data(values: Values) -> Values:
    """Replaces literals and containers with UNKNOWN."""
    return frozenset(UNKNOWN if _is_data(value) else value for value in values)


def _is_data(value: object) -> bool:
    return value is UNKNOWN or isinstance(value, int | float | str | bytes | Container)
