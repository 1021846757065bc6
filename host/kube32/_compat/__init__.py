"""Serves the Python names of earlier releases from `tables`, each with a DeprecationWarning.

An import hook creates the modules that no longer exist and adds the old names to those that do. Replacements and
adapters are imported on first use. Nothing else in Kube32 may use an old name.
"""

import sys
import warnings
from collections.abc import Callable, Sequence
from functools import reduce, wraps
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import ModuleType

from kube32._compat.tables import ADAPTED, MOVED, IsOldCall

_PREFIX = "kube32."


def moved_names(module: str) -> dict[str, str]:
    """The old names of a module, each with its replacement as "module:attribute"."""
    found = {}
    for place, entries in MOVED.get(module.removeprefix(_PREFIX), {}).items():
        for entry in entries.split():
            old, _, new = entry.partition("=")
            found[old] = f"{place}.{new or old}" if ":" in place else f"{_PREFIX}{place}:{new or old}"
    return found


def _warn(old: str, replacement: str) -> None:
    warnings.warn(f"{old} is deprecated; use {replacement}", DeprecationWarning, stacklevel=3)


def _add_moved_names(module: ModuleType) -> None:
    own: Callable[[str], object] | None = vars(module).get("__getattr__")

    def look_up(name: str) -> object:
        if not name.startswith("_") and (target := moved_names(module.__name__).get(name)):
            _warn(f"{module.__name__}.{name}", target.replace(":", "."))
            home, _, attributes = target.partition(":")
            return reduce(getattr, attributes.split("."), import_module(home))
        if own is not None:
            return own(name)
        raise AttributeError(f"module {module.__name__!r} has no attribute {name!r}")

    vars(module)["__getattr__"] = look_up
    if module.__name__ == "kube32.api.admission.defaults":
        module.__path__ = []  # This file was a package, whose modules must still be found.


class Adapter:
    """One entry of ADAPTED. As a class attribute, it stands in for a member that was removed."""

    def __init__(self, module: str, old: str, name: str, replacement: str) -> None:
        self.old, self.replacement = f"{module}.{old}", replacement
        self._home, self._name = f"{__name__}.{module.split('.')[1]}", name

    def load(self) -> Callable[..., object]:
        """The function or property that has the released signature."""
        adapter: Callable[..., object] = getattr(import_module(self._home), self._name)
        return adapter

    def __get__(self, instance: object, owner: type) -> object:
        if instance is not None:
            _warn(self.old, self.replacement)
        return self.load().__get__(instance, owner)

    def __set__(self, instance: object, value: object) -> None:
        _warn(self.old, self.replacement)
        if not isinstance(adapter := self.load(), property):
            raise AttributeError(f"{self.old} is read-only")
        adapter.__set__(instance, value)

    def around(self, current: Callable[..., object], is_old_call: IsOldCall) -> Callable[..., object]:
        """A function that accepts both the current and the released arguments."""

        @wraps(current)
        def dispatch(*args: object, **kwargs: object) -> object:
            if not is_old_call(args, kwargs):
                return current(*args, **kwargs)
            _warn(f"this form of {self.old}", self.replacement)
            return self.load()(*args, **kwargs)

        vars(dispatch)["adapter"] = self
        return dispatch


def _add_adapters(module: ModuleType) -> None:
    for old, (name, replacement, is_old_call) in ADAPTED[module.__name__.removeprefix(_PREFIX)].items():
        class_name, _, member = old.rpartition(".")
        owner = getattr(module, class_name) if class_name else module
        adapter = Adapter(module.__name__, old, name, replacement)
        setattr(
            owner, member, adapter.around(getattr(owner, member), is_old_call) if is_old_call else adapter
        )


class _ExistingModuleLoader(SourceFileLoader):
    def exec_module(self, module: ModuleType) -> None:
        super().exec_module(module)
        name = module.__name__.removeprefix(_PREFIX)
        if name in MOVED:
            _add_moved_names(module)
        if name in ADAPTED:
            _add_adapters(module)


class _RemovedModuleLoader:
    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        names = list(moved_names(module.__name__))
        vars(module).update(__all__=names, __dir__=names.copy)
        _add_moved_names(module)


class _Finder:
    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        name = fullname.removeprefix(_PREFIX)
        if name == fullname or (name not in MOVED and name not in ADAPTED):
            return None
        spec = PathFinder.find_spec(fullname, path, target)
        # A removed package can leave its __pycache__ behind, which is found as a namespace package without an origin.
        if spec is None or spec.origin is None:
            return ModuleSpec(fullname, _RemovedModuleLoader(), is_package=True)  # type: ignore[arg-type]
        if isinstance(spec.loader, SourceFileLoader):
            spec.loader = _ExistingModuleLoader(fullname, spec.origin)
        return spec


def install() -> None:
    """Installs the import hook. Must run before any other module of Kube32 is imported."""
    sys.meta_path.insert(0, _Finder())
