"""A running QEMU: its process, its UART and its monitor (QMP)."""

import ctypes
import json
import signal
import socket
import subprocess
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from kube32.boards.catalog import Board
from kube32.console.errors import UserError
from kube32_build.qemu import machine
from kube32_build.qemu.uart import Uart

CONSOLE = Path("console")  # relative, because a socket's path is limited to 107 bytes
_ERRORS = Path("qemu.txt")
_PR_SET_PDEATHSIG = 1
_MONITOR_S = 60


class Emulator:
    """Its methods raise UserError once QEMU has exited."""

    def __init__(self, process: subprocess.Popen[bytes], uart: Uart, monitor: socket.socket) -> None:
        self.uart = uart
        self._process = process
        monitor.settimeout(_MONITOR_S)
        self._monitor = monitor.makefile("rwb")
        self._forwarded: set[int] = set()

    @property
    def runs(self) -> bool:
        """Whether QEMU has not exited."""
        return self._process.poll() is None

    def check(self) -> None:
        """Raises UserError, with QEMU's last message, if it has exited."""
        if not self.runs:
            raise self._exited()

    def _exited(self) -> UserError:
        last = _ERRORS.read_text(errors="replace").strip().rpartition("\n")[2]
        return UserError(f"QEMU exited with code {self._process.returncode}" + (f": {last}" if last else ""))

    def execute(self, command: str, arguments: dict[str, str] | None = None) -> Any:
        """Returns the result of a QMP command."""
        try:
            self._monitor.write(
                json.dumps({"execute": command, "arguments": arguments or {}}).encode() + b"\n"
            )
            self._monitor.flush()
            for line in self._monitor:
                message = json.loads(line)
                if "return" in message:
                    return message["return"]
                if "error" in message:
                    raise UserError(f"QEMU rejected {command}: {message['error']['desc']}. {machine.INSTALL}")
        except TimeoutError:
            raise UserError(f"QEMU did not respond to {command} within {_MONITOR_S} s") from None
        except OSError:
            pass  # it is exiting
        self._process.wait()
        raise self._exited()

    def forward(self, ports: set[int]) -> None:
        """Makes these the forwarded NodePorts. One that another node has taken is tried again at the next call."""
        for port in self._forwarded - ports:
            self._human(f"hostfwd_remove tcp:{machine.LOOPBACK}:{port}")
        added = {
            port
            for port in ports - self._forwarded
            if not self._human(f"hostfwd_add {machine.forwarding(port, port)}")
        }
        self._forwarded = (self._forwarded & ports) | added

    def _human(self, line: str) -> str:
        return str(self.execute("human-monitor-command", {"command-line": line}))


@contextmanager
def running(board: Board, ports: Iterable[tuple[int, int]], lock_fd: int) -> Iterator[Emulator]:
    """Runs QEMU in the current folder, whose lock it shares. It is killed with this process, as by a power cut.

    Call it before any thread starts. Raises UserError, OSError.
    """
    program = machine.find(board.chip)
    monitor, its_monitor = socket.socketpair()
    with its_monitor, _ERRORS.open("wb") as errors:
        process = subprocess.Popen(
            [program, *machine.arguments(board, ports, its_monitor.fileno())],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=errors,
            pass_fds=[its_monitor.fileno(), lock_fd],
            preexec_fn=lambda: ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, signal.SIGKILL),
        )
    assert process.stdout is not None and process.stdin is not None
    uart = Uart(process.stdout, process.stdin, CONSOLE)
    try:
        emulator = Emulator(process, uart, monitor)
        emulator.execute("qmp_capabilities")
        yield emulator
    finally:
        process.terminate()  # on which QEMU completes its writes to the flash file
        process.wait()
        uart.drain()
