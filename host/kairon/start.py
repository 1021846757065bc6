"""Starts the commands that need packages of the extra `kairon`, or says how to get them."""

import sys
from importlib import import_module


def node() -> None:
    """Entry point of the script kairon-node."""
    _start("kairon-node", "kairon.node.main")


def runtime() -> None:
    """Entry point of the script kairon-runtime."""
    _start("kairon-runtime", "kairon.runtime.main")


def _start(command: str, module: str) -> None:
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
