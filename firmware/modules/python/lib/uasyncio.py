"""The name of `asyncio` in older MicroPython code."""

import sys

sys.modules[__name__] = _module = __import__("asyncio")


def __getattr__(name: str) -> object:
    return getattr(_module, name)
