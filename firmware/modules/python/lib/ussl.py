"""The name of `ssl` in older MicroPython code."""

import ssl as _module
import sys

sys.modules[__name__] = _module


def __getattr__(name: str) -> object:
    return getattr(_module, name)
