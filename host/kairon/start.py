"""Starts Kairon's commands, or says that they need another system or the packages of the extra `kairon`."""

import sys
from collections.abc import Callable
from importlib import import_module

from kube32.system import needs_linux, needs_unix


def node() -> None:
    """Entry point of the script kairon-node."""
    _start("kairon-node", "kairon.node.main", needs_linux)


def runtime() -> None:
    """Entry point of the script kairon-runtime."""
    _start("kairon-runtime", "kairon.runtime.main", needs_linux)


def controller() -> None:
    """Entry point of the script kairon-controller."""
    _start("kairon-controller", "kairon.controller.main", needs_unix)


def storage() -> None:
    """Entry point of the script kairon-storage."""
    _start("kairon-storage", "kairon.storage.main", needs_linux)


def ui() -> None:
    """Entry point of the script kairon-ui."""
    _start("kairon-ui", "kairon.ui.main", needs_unix)


def ctl() -> None:
    """Entry point of the scripts kaironctl and kubectl-kairon."""
    _start("kaironctl", "kairon.ctl.main", needs_unix)


def _start(command: str, module: str, check: Callable[[str], str]) -> None:
    if refusal := check(command):
        print(refusal, file=sys.stderr)
        sys.exit(2)
    try:
        main = import_module(module).main
    except ModuleNotFoundError as error:
        if (error.name or "").startswith(("kairon", "kube32")):
            raise
        sys.exit(
            f"{command} needs the Python module {error.name}: "
            f"run {sys.executable} -m pip install 'kube32[kairon]'"
        )
    main()
