"""The name of `socket` in older MicroPython code."""

import socket as _module
import sys

sys.modules[__name__] = _module


def __getattr__(name: str) -> object:
    return getattr(_module, name)
