"""The fork server. It has no threads, so its forks are safe whatever its client does. It needs Linux.

A request is one packet on the standard input. It has a module and its arguments, and three file descriptors: a status
socket, the program's input and its output. The client then writes one line of settings to the status socket. The
program's supervisor replies with two lines: the process ID, and later the exit code.
"""

import gc
import json
import os
import runpy
import signal
import socket
import sys
import threading
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import NoReturn

from kube32.system import processes
from kube32.system.forks import child

_PACKET_BYTES = 1 << 18  # more than Linux lets a client send by default


def serve(preload: Callable[[Sequence[str]], None]) -> None:
    """Serves until the client exits. `preload` gets each request's module and arguments, and imports what they need."""
    if sys.platform == "linux":
        gc.disable()  # imports leave almost no garbage
        signal.signal(signal.SIGCHLD, _reap)
        requests = socket.socket(fileno=os.dup(0))
        while (received := socket.recv_fds(requests, _PACKET_BYTES, 3))[0]:
            command, files = json.loads(received[0]), received[1]
            with suppress(Exception):  # the program meets the same error, and its output shows it
                preload(command)
            gc.freeze()  # a collection in the child would copy every page that holds an object
            if os.fork() == 0:
                signal.signal(signal.SIGCHLD, signal.SIG_DFL)
                requests.close()
                os.close(0)
                _supervise(command, *files)
            for file in files:
                os.close(file)
    else:
        raise NotImplementedError


def _reap(*_: object) -> None:
    """Ignoring SIGCHLD instead would hide the children's CPU time from `time`."""
    if sys.platform == "linux":
        with suppress(ChildProcessError):
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass


def _supervise(command: Sequence[str], status_fd: int, stdin: int, output: int) -> NoReturn:
    """Runs one program and reports its exit code. It does not need the server, which may exit first."""
    try:
        status = socket.socket(fileno=status_fd)
        folder, environment, orphan_signal = json.loads(status.makefile("rb").readline())
        if (pid := processes.fork()) == 0:
            child.run(partial(_run_module, *command), stdin, output, Path(folder), environment)
        os.close(stdin)
        os.close(output)
        threading.Thread(target=_signal_orphan, args=(status, pid, orphan_signal), daemon=True).start()
        with suppress(OSError):  # the client has left
            status.sendall(b"%d\n" % pid)
        code = processes.Forked(pid).wait()
        status.sendall(b"%d\n" % code)
    finally:
        os._exit(0)


def _signal_orphan(status: socket.socket, pid: int, number: int) -> None:
    with suppress(OSError):
        status.recv(1)
    with suppress(ProcessLookupError):
        os.kill(pid, number)


def _run_module(module: str, *arguments: str) -> None:
    gc.enable()
    sys.argv = [module, *arguments]
    runpy.run_module(module, run_name="__main__", alter_sys=True)
