"""Runs MODULE.main with ARGUMENTS while Kube32's own modules see Windows: no Unix-only modules or functions.

Libraries and kube32.system keep the real system, since they choose their own backend.
"""

import builtins
import importlib
import sys
from types import ModuleType

MODULES = {"fcntl", "grp", "pty", "pwd", "resource", "syslog", "termios", "tty", "uvloop"}
NAMES = {
    "os": "O_CLOEXEC O_DIRECTORY O_NOFOLLOW O_NONBLOCK chown fchmod fork geteuid getuid killpg major pread uname",
    "signal": "SIGALRM SIGHUP SIGKILL SIGPIPE SIGUSR1",
    "socket": "AF_UNIX",
    "sys": "",
}
real_import = builtins.__import__


class WindowsView(ModuleType):
    def __getattr__(self, name):
        if name in NAMES[self.__name__].split():
            raise AttributeError(f"Windows has no {self.__name__}.{name}")
        return "win32" if name == "platform" else getattr(sys.modules[self.__name__], name)


def windows_import(name, globals=None, locals=None, fromlist=(), level=0):
    importer = (globals or {}).get("__name__", "")
    is_ours = importer.startswith("kube32") and not importer.startswith("kube32.system")
    if is_ours and name in MODULES:
        raise ModuleNotFoundError(f"Windows has no {name}", name=name)
    module = real_import(name, globals, locals, fromlist, level)
    return WindowsView(name) if is_ours and name in NAMES else module


if __name__ == "__main__":
    builtins.__import__ = windows_import
    importlib.import_module(sys.argv.pop(1)).main()
