"""Logs each stored file that has the path of a deployed module."""

import sys

from micropython import const

_PATHS = const("")  # deploy inserts them

del sys.modules[__name__]
for path in _PATHS.split("\n"):
    try:
        open(path).close()
    except OSError:
        continue
    print("[python] import ignores the stored file", path, "and runs the deployed one")
