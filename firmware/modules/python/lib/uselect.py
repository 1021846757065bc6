"""The name of `select` in older MicroPython code."""

import sys

sys.modules[__name__] = _module = __import__("select")


def __getattr__(name: str) -> object:
    return getattr(_module, name)
