"""How commands start and stop a link's process, and use the console or the port that it owns."""

import json
import os
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import asdict
from pathlib import Path
from typing import Any, cast

import serial
from serial.urlhandler import protocol_socket

from kube32.boards.linked import is_running
from kube32.console.errors import UserError
from kube32.formats.link_frames import NAMES
from kube32.net import local_kubelets
from kube32.system import files, processes
from kube32_build.device import port_names
from kube32_build.device.errors import Exit
from kube32_build.device.port_names import PortGone
from kube32_build.device.ports import Port, canonical
from kube32_build.link.records import Record, folder_of, folders, readable

RUNNING, LOG = "running.json", "log.txt"
_ERRORS = "errors.txt"
_TIMEOUT_S = 60
_POLL_S = 0.05
_READ_BYTES = 4096


class _SharedConsole(protocol_socket.Serial):
    """The console that a link's process serves."""

    def __init__(self, connection: socket.socket) -> None:
        super().__init__(timeout=0.1, write_timeout=1)
        connection.setblocking(False)
        self.logger, self._socket, self.is_open = None, connection, True

    @property
    def in_waiting(self) -> int:
        """pyserial's is at most 1."""
        try:
            return len(self._socket.recv(_READ_BYTES, socket.MSG_PEEK))
        except BlockingIOError:
            return 0

    def close(self) -> None:
        """pyserial's would sleep."""
        self.is_open = False
        self._socket.close()


def _running(folder: Path) -> dict[str, Any] | None:
    """While the lock is held, the file names a port of our own process, and the serial port that it holds."""
    if is_running(folder):
        with suppress(OSError, ValueError):
            return cast(dict[str, Any], json.loads(files.read_shared(folder / RUNNING)))
    return None


def process_ids() -> set[int]:
    """Of all running links."""
    return {running["pid"] for running in map(_running, folders()) if running}


def served_path(record: Record) -> str:
    """The real path of the port at which the link has recognized its board, or ""."""
    running = _running(record.folder) or {}
    return str(running["holds"]) if running.get("serves") else ""


def held_paths(besides: Record) -> set[str]:
    """The real paths of the ports that other links have open."""
    others = (_running(folder) for folder in folders() if folder != besides.folder)
    return {running.get("holds", "") for running in others if running}


def _request(
    record: Record, verb: str, port: Port | None = None
) -> tuple[socket.socket, dict[str, Any]] | None:
    """The connection and the link's status; None if it is not running. Raises UserError."""
    if (running := _running(record.folder)) is None:
        return None
    if port is not None and not _is_of_070(running):
        verb += " " + json.dumps(asdict(port_names.absolute(port)))
    connection = socket.socket()
    try:
        connection.settimeout(_TIMEOUT_S)
        connection.connect((NAMES.address, running["port"]))
        connection.sendall(f"{running['token']} {verb}\n".encode())
        with connection.makefile("rb", buffering=0) as response:  # what follows the line is the console's
            return connection, json.loads(response.readline())
    except OSError, ValueError:
        connection.close()
        raise UserError(
            f"the link of {record.port.path} is not responding; end its process {running['pid']}", Exit.PORT
        ) from None


def _is_of_070(running: dict[str, Any]) -> bool:
    """Such a process keeps running through an upgrade. It owns the port that its folder is named after."""
    return "holds" not in running


def _interested(port: Port) -> list[Record]:
    """The running links that hold this port, and then those that might open it."""
    real = port_names.real_path(port.path)
    holders: list[Record] = []
    others: list[Record] = []
    for record in readable():
        if (running := _running(record.folder)) is None:
            continue
        if _is_of_070(running):
            holders += [record] * (record.folder == folder_of(canonical(port)))
        elif running["holds"] == real:
            holders.append(record)
        elif port_names.real_path(record.port.path) == real:
            others.insert(0, record)
        elif port.vendor is not None and port.vendor == record.port.vendor:
            others.append(record)
    return holders + others


def status(record: Record, verb: str = "status") -> dict[str, Any]:
    """Its "state" is stopped, unplugged, lent, waiting or up. Raises UserError."""
    if (answered := _request(record, verb)) is None:
        return {"state": "stopped"}
    answered[0].close()
    return answered[1]


def console(port: Port) -> serial.Serial | None:
    """The console at this port, if a link holds the port or is about to. Raises UserError."""
    for record in _interested(port):
        if (answered := _request(record, "console", port)) is None:
            continue
        connection, facts = answered
        if facts["state"] in ("waiting", "up"):
            return cast(serial.Serial, _SharedConsole(connection))
        connection.close()
        if facts["state"] == "lent":
            raise UserError(f"{port.path} is in use by another kube32-build", Exit.PORT)
        if facts["state"] == "unplugged":
            raise PortGone(facts["problem"] or f"the board at {port.path} is not connected")
    return None


@contextmanager
def borrowed(port: Port) -> Iterator[None]:
    """No link has the port open for this time. Raises UserError."""
    with ExitStack() as stack:
        for record in _interested(port):
            if (answered := _request(record, "borrow", port)) is not None:
                stack.enter_context(answered[0])
        yield


def start(record: Record) -> None:
    """Starts the process of a saved record. One that runs tries its released ports again. Raises UserError."""
    if _running(record.folder):
        status(record, "search")
        return
    command, environment = processes.without_launcher(
        [sys.executable, "-P", "-m", "kube32_build.link", str(record.folder)],
        os.environ | {"KUBE32_HOME": str(record.folder.parents[1])},
    )
    with (record.folder / _ERRORS).open("wb") as errors:
        process = subprocess.Popen(
            command,
            cwd=record.folder.anchor,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=errors,
            stderr=errors,
            **processes.DETACHED,
        )
    deadline = time.monotonic() + _TIMEOUT_S
    while not _running(record.folder):
        if process.poll() is not None or time.monotonic() > deadline:
            process.kill()
            process.wait()
            said = (record.folder / _ERRORS).read_text(encoding="utf-8", errors="replace").strip()
            cause = said.rpartition("\n")[2] or "timed out"
            raise UserError(f"the link of {record.port.path} did not start: {cause}", Exit.PORT)
        time.sleep(_POLL_S)
    process.returncode = 0  # it outlives this command, which Popen would warn of


def await_up(record: Record, timeout_s: float) -> dict[str, Any]:
    """The status once the board's main port is open on this computer, or after the timeout. Raises UserError."""
    deadline = time.monotonic() + timeout_s
    while record.main_port not in (facts := status(record)).get("listening", ()):
        if time.monotonic() > deadline:
            break
        time.sleep(2 * _POLL_S)
    return facts


def stop(record: Record) -> None:
    """Returns once the port and the link's files are free. Raises UserError."""
    pid = (_running(record.folder) or {}).get("pid", 0)
    status(record, "stop")
    deadline = time.monotonic() + _TIMEOUT_S
    while is_running(record.folder) or (pid and processes.blocks_its_files(pid)):
        if time.monotonic() > deadline:
            raise UserError(f"the link of {record.port.path} did not stop", Exit.PORT)
        time.sleep(_POLL_S)


def forget(record: Record) -> None:
    """For a board that has left the link. Raises UserError."""
    stop(record)
    files.remove_tree(record.folder)
    if not folders():
        local_kubelets.remove_unused()
    with suppress(OSError):  # unless another board is linked
        record.folder.parent.rmdir()
