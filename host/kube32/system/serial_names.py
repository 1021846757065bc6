"""How each system names its serial ports."""

import os
import sys

ARE_FILES = sys.platform != "win32"


def real_name(path: str) -> str:
    """The same for all names of one port."""
    if sys.platform == "win32":
        return path.removeprefix("\\\\.\\").upper()
    real = os.path.realpath(path)
    return real.replace("/dev/tty.", "/dev/cu.", 1) if sys.platform == "darwin" else real
