"""Gives the library's private top-level modules names that no module of a program can have."""

from collections.abc import Mapping
from functools import cache

from kube32.python import runtime
from kube32.python.packing import mpy

_PREFIX = "@"  # as in builder/compiler.py
# `_thread` is MicroPython's name, and translated code imports `_k32viper` and `_k32complex`.
# `_repl` has this name in stored programs, whose tracebacks and archives the CLI reads.
_UNCHANGED = {"_thread", "_k32viper", "_k32complex", "_repl"}
_GENERATED = {"_renamed"}


@cache
def names() -> frozenset[str]:
    """As the library's source has them."""
    found = {file.stem for file in (runtime.OWN / "lib").glob("_[a-z]*.py")}
    return frozenset((found | _GENERATED) - _UNCHANGED)


def packed_name(name: str) -> str:
    """The name of a library module in a pod."""
    return _PREFIX + name[1:] if name in names() else name


def packed(library: Mapping[str, bytes]) -> dict[str, bytes]:
    """The compiled library modules, by the paths from which a pod imports them. Other entries stay as they are."""
    new_names = {name.encode(): packed_name(name).encode() for name in names()}
    modules = dict(library)
    for path in filter(lambda path: path.endswith(".py"), library):
        code = mpy.Module(modules.pop(path)).renamed(new_names)
        modules[packed_name(path.removesuffix(".py")) + ".py"] = code
    return modules
