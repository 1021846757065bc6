"""How a kubelet on this computer lets a control plane on the USB link connect to it.

It locks a file that is named after both ports. The lock ends with the process, even after a crash, so a program that
gets the port later is not exposed.
"""

import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from urllib.parse import urlsplit

from kube32.net.hosts import is_loopback
from kube32.system import files
from kube32.system.home import home


def folder() -> Path:
    """It exists only if a control plane has been linked."""
    return home() / ".links" / "kubelets"


@contextmanager
def registered(server: str, port: int) -> Iterator[None]:
    """Meanwhile, the control plane with the URL `server` may connect to this port. Without a link it does nothing."""
    url = urlsplit(server)
    with ExitStack() as stack:
        if is_loopback(url.hostname or "") and url.port:
            with suppress(OSError, RuntimeError):  # the second if the user has no home folder
                file = _file(url.port, port)
                lock = files.open_fd(file, os.O_RDWR | os.O_CREAT)
                stack.callback(_remove_if_unused, file)
                stack.callback(os.close, lock)
                files.lock(lock, shared=True, wait=True)
        yield


def is_registered(api_port: int, port: int) -> bool:
    """Whether a running process has registered the port. Do not call it from two threads at once."""
    return _is_locked(_file(api_port, port))


def remove_unused() -> None:
    """Deletes the files of killed processes, and the folder if it is then empty."""
    with suppress(OSError):
        for file in folder().iterdir():
            _remove_if_unused(file)
        folder().rmdir()


def _file(api_port: int, port: int) -> Path:
    return folder() / f"{api_port}-{port}"


def _remove_if_unused(file: Path) -> None:
    if not _is_locked(file):
        with suppress(OSError):
            files.remove(file)


def _is_locked(file: Path) -> bool:
    try:
        with open(file, "r+b", opener=files.open_fd) as opened:
            files.lock(opened.fileno())
    except OSError as error:
        return isinstance(error, BlockingIOError)
    return False
