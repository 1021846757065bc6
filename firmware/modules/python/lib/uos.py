"""The name of `os` in older MicroPython code."""

import sys

sys.modules[__name__] = _module = __import__("os")


def __getattr__(name: str) -> object:
    return getattr(_module, name)
