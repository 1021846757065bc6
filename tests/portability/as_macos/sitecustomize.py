"""Makes kube32.system see macOS, in every Python process that has this folder in PYTHONPATH."""

import builtins
import errno
import fcntl
import os
import resource
import socket
import sys
import time
from types import ModuleType

F_FULLFSYNC = 51
OPEN_MAX = 10240
MISSING = {"CLOCK_BOOTTIME", "O_DSYNC", "TCP_KEEPIDLE", "TCP_USER_TIMEOUT", "fork", "pthread_getcpuclockid"}
real_import = builtins.__import__


def full_sync(fd, command):
    """Records which file was synced."""
    assert command == F_FULLFSYNC
    os.fsync(fd)
    with open(os.environ["FULL_SYNCS"], "a", encoding="utf-8") as log:  # noqa: PTH123
        print(os.readlink(f"/proc/self/fd/{fd}"), file=log)  # noqa: PTH115


def set_limit(kind, limits):
    if not 0 <= limits[0] <= OPEN_MAX:
        raise ValueError("current limit exceeds maximum limit")
    hard = resource.getrlimit(kind)[1]
    resource.setrlimit(kind, (min(limits[0], hard), hard))


def plain_sync(fd):
    raise OSError(errno.EIO, "on macOS, fsync is not durable")


CHANGED = {
    sys: {"platform": "darwin"},
    os: {"fsync": plain_sync},
    time: {},
    socket: {"TCP_KEEPALIVE": socket.TCP_KEEPIDLE},
    fcntl: {"F_FULLFSYNC": F_FULLFSYNC, "fcntl": full_sync},
    resource: {"getrlimit": lambda kind: (256, resource.RLIM_INFINITY), "setrlimit": set_limit},
}


class View(ModuleType):
    def __getattr__(self, name):
        if name in MISSING:
            raise AttributeError(f"macOS has no {self.__name__}.{name}")
        module = sys.modules[self.__name__]
        return CHANGED[module][name] if name in CHANGED[module] else getattr(module, name)


def macos_import(name, globals=None, locals=None, fromlist=(), level=0):
    module = real_import(name, globals, locals, fromlist, level)
    is_ours = (globals or {}).get("__name__", "").startswith("kube32.system")
    return View(name) if is_ours and module in CHANGED else module


builtins.__import__ = macos_import
