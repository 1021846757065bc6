"""How commands start and stop a link's process, and use the console or the port that it owns."""

import json
import os
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any, cast

import serial
from serial.urlhandler import protocol_socket

from kube32.formats import _local_kubelets
from kube32.formats._link_frames import NAMES
from kube32.system import files, processes
from kube32_build.device.errors import DeviceError, Exit
from kube32_build.device.ports import Port, canonical
from kube32_build.link._records import Record, folder_of, folders

LOCK, RUNNING, LOG = "lock", "running.json", "log.txt"
_ERRORS = "errors.txt"
_TIMEOUT_S = 60
_POLL_S = 0.05


class _SharedConsole(protocol_socket.Serial):
    """The console that a link's process serves."""

    def __init__(self, connection: socket.socket) -> None:
        super().__init__(timeout=0.1, write_timeout=1)
        connection.setblocking(False)
        self.logger, self._socket, self.is_open = None, connection, True

    def close(self) -> None:
        """pyserial's would sleep."""
        self.is_open = False
        self._socket.close()


def _is_locked(folder: Path) -> bool:
    try:
        lock = files.open_fd(folder / LOCK, os.O_RDWR)
    except OSError:
        return False
    try:
        files.lock(lock, shared=True)
    except BlockingIOError:
        return True
    finally:
        os.close(lock)
    return False


def _running(port: Port) -> dict[str, Any] | None:
    """While the lock is held, the file names a port of our own process."""
    folder = folder_of(canonical(port))
    if _is_locked(folder):
        with suppress(OSError, ValueError):
            return cast(dict[str, Any], json.loads(files.read_shared(folder / RUNNING)))
    return None


def process_id(port: Port) -> int:
    """Of the process that owns the port; 0 if there is none."""
    return int((_running(port) or {}).get("pid", 0))


def _request(port: Port, verb: str) -> tuple[socket.socket, dict[str, Any]] | None:
    """The connection and the link's status; None if no process owns the port. Raises DeviceError."""
    if (running := _running(port)) is None:
        return None
    connection = socket.socket()
    try:
        connection.settimeout(_TIMEOUT_S)
        connection.connect((NAMES.address, running["port"]))
        connection.sendall(f"{running['token']} {verb}\n".encode())
        with connection.makefile("rb", buffering=0) as response:  # what follows the line is the console's
            return connection, json.loads(response.readline())
    except (OSError, ValueError):
        connection.close()
        raise DeviceError(
            f"the link of {port.path} is not responding; end its process {running['pid']}", Exit.PORT
        ) from None


def status(port: Port, verb: str = "status") -> dict[str, Any]:
    """Its "state" is stopped, unplugged, lent, waiting or up. Raises DeviceError."""
    if (answered := _request(port, verb)) is None:
        return {"state": "stopped"}
    answered[0].close()
    return answered[1]


def console(port: Port) -> serial.Serial | None:
    """The board's console, if a link owns its port. Raises DeviceError."""
    if (answered := _request(port, "console")) is None:
        return None
    connection, facts = answered
    if facts["state"] in ("unplugged", "lent"):
        connection.close()
        raise DeviceError(facts["problem"] or f"{port.path} is in use by another kube32-build", Exit.PORT)
    return cast(serial.Serial, _SharedConsole(connection))


@contextmanager
def borrowed(port: Port) -> Iterator[None]:
    """If a link owns the port, it closes it for this time. Raises DeviceError."""
    answered = _request(port, "borrow")
    try:
        yield
    finally:
        if answered is not None:
            answered[0].close()


def start(record: Record) -> None:
    """Starts the process of a saved record, unless it runs. Raises DeviceError."""
    if _running(record.port):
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
    while not _running(record.port):
        if process.poll() is not None or time.monotonic() > deadline:
            process.kill()
            process.wait()
            said = (record.folder / _ERRORS).read_text(encoding="utf-8", errors="replace").strip()
            cause = said.rpartition("\n")[2] or "timed out"
            raise DeviceError(f"the link of {record.port.path} did not start: {cause}", Exit.PORT)
        time.sleep(_POLL_S)
    process.returncode = 0  # it outlives this command, which Popen would warn of


def await_up(record: Record, timeout_s: float) -> dict[str, Any]:
    """The status once the board's main port is open on this computer, or after the timeout. Raises DeviceError."""
    deadline = time.monotonic() + timeout_s
    while record.main_port not in (facts := status(record.port)).get("listening", ()):
        if time.monotonic() > deadline:
            break
        time.sleep(2 * _POLL_S)
    return facts


def stop(record: Record) -> None:
    """Returns once the port and the link's files are free. Raises DeviceError."""
    pid = process_id(record.port)
    status(record.port, "stop")
    deadline = time.monotonic() + _TIMEOUT_S
    while _is_locked(record.folder) or (pid and processes.blocks_its_files(pid)):
        if time.monotonic() > deadline:
            raise DeviceError(f"the link of {record.port.path} did not stop", Exit.PORT)
        time.sleep(_POLL_S)


def forget(record: Record) -> None:
    """For a board that has left the link. Raises DeviceError."""
    stop(record)
    files.remove_tree(record.folder)
    if not folders():
        _local_kubelets.remove_unused()
    with suppress(OSError):  # unless another board is linked
        record.folder.parent.rmdir()
