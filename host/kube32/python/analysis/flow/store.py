"""The values of a program's variables, attributes and items."""

import ast
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from kube32.python.analysis.values import (
    ANYTHING,
    MOST_VALUES,
    UNKNOWN,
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

Function = ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda
NOTHING: Values = frozenset()
_Slot = tuple[object, object]
_NAME_PARTS = 5


class Store:
    """Each assignment has its own slot, so that a later pass replaces only its value."""

    def __init__(self, trees: Mapping[Path, ast.Module], main: Path) -> None:
        self._main = main
        self._files = [Scope(tree, file, is_live=True) for file, tree in trees.items()]
        self._modules = {
            ".".join(parts).removesuffix(".__init__"): scope
            for scope in self._files
            for parts in (self._parts(scope.file), self._parts(scope.file, ""))
        }
        self._slots: dict[object, dict[object, dict[object, Values]]] = {}  # by owner, name and assignment
        self._loop_values: dict[_Slot, Values] = {}
        self._has_changed = False
        self._placeholders: dict[object, Values] = {}  # the number with which each such list starts

    def _parts(self, file: Path, root: str = "lib") -> list[str]:
        relative = file.relative_to(self._main.parent) if file.is_relative_to(self._main.parent) else file
        parts = list(relative.with_suffix("").parts)
        return parts[1:] if parts[0] == root and parts[1:] else parts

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
                return NOTHING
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
        return NOTHING if value is None else ANYTHING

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
                found += [union(self._items(value, each)) for each in self._slots.get(value, ())]
            else:
                found.append(either(self._items(value, key) + self._stored(value, UNKNOWN)))
        return union(found)

    def _items(self, container: Container, key: object) -> list[Values]:
        """What is stored at a key. A placeholder does not count if the program assigns anything else there."""
        stored = self._stored(container, key)
        placeholder = self._placeholders.get(container)
        if not placeholder:
            return stored
        return [values - placeholder for values in stored if values != placeholder] or stored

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


def decorators_of(function: Scope) -> set[str]:
    """The plain names among its decorators."""
    return {getattr(each, "id", "") for each in getattr(function.node, "decorator_list", ())}


def _bound(member: object, instance: Instance | None, of: Scope) -> object:
    """A member of a class, as an instance or the class itself returns it."""
    if not (isinstance(member, Scope) and isinstance(member.node, Function)):
        return member
    decorators = decorators_of(member)
    if "classmethod" in decorators:
        return Method(member, of)
    return Method(member, instance) if instance and "staticmethod" not in decorators else member
