"""Decides whether a program gets `_thread` and `ntptime`, which have only a part of a board's behavior.

Code that guards such an import has a fallback, and one that may never reach it worked without the module.
Both keep getting ImportError, as they do for `socket`.
"""

from collections.abc import Collection, Mapping

from kube32.python import _socket_imports
from kube32.sdk import _loader

MODULES = frozenset({"_thread", "ntptime"})
PATHS = frozenset(f"{name}.py" for name in MODULES)


def left_out(sources: Mapping[str, _loader.Source], first: Collection[str]) -> frozenset[str]:
    """The modules that the `first` files, and those that they always import, do not need."""
    needed = {name for name in MODULES if _socket_imports.is_certain(sources, first, frozenset({name}))}
    return MODULES - needed
