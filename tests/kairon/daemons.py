"""kairon-runtime as its callers see it: real processes, HTTP, and the adapter's socket."""

import http.client
import json
import shutil
import signal
import socket
import subprocess
import sys
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import psutil
from kube32_build.rigs.guest_processes import kill_guests

from kairon.kinds import certificates
from tests.patience import PATIENCE_S
from tests.support.waiting import poll

NAME = "kairon-default-web"


class _Unix(http.client.HTTPConnection):
    def __init__(self, path: Path) -> None:
        super().__init__("localhost", timeout=PATIENCE_S)
        self._path = path

    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect(str(self._path))


@dataclass
class Daemon:
    """A node's daemon. `address` is the node's: its guests' ports are there."""

    name: str
    root: Path
    address: str
    options: list[str] = field(default_factory=list)
    process: subprocess.Popen[bytes] | None = None
    port: int = 0
    environment: dict[str, str] | None = None

    def start(self) -> "Daemon":
        """Starts it and waits until it listens."""
        self.root.mkdir(exist_ok=True)
        ready = self.root / "port"
        ready.unlink(missing_ok=True)
        command = [
            sys.executable,
            "-m",
            "kairon.runtime",
            "--root",
            str(self.root),
            "--listen",
            "127.0.0.1:0",
        ]
        command += ["--address", self.address, "--ready-file", str(ready), "--accelerator=tcg", *self.options]
        with (self.root / "log.txt").open("ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, env=self.environment)
        poll("the daemon listens", lambda: self._is_ready(ready))
        self.port = int(ready.read_text())
        return self

    def _is_ready(self, ready: Path) -> bool:
        assert self.process is not None and self.process.poll() is None, self.log
        return ready.exists() and ready.read_text().endswith("\n")

    @property
    def log(self) -> str:
        """What it said."""
        return (self.root / "log.txt").read_text()

    @property
    def headers(self) -> dict[str, str]:
        """Its token. A released runtime may have none."""
        token = self.root / "token"
        return {"Authorization": f"Bearer {token.read_text().strip()}"} if token.exists() else {}

    def kill(self) -> None:
        """As a crash does."""
        self._end(signal.SIGKILL)

    def stop(self) -> None:
        """As its service manager does; it has to end by itself."""
        self._end(signal.SIGTERM)

    def _end(self, number: signal.Signals) -> None:
        if self.process is not None:
            self.process.send_signal(number)
            self.process.wait(PATIENCE_S)
            self.process = None

    def close(self) -> None:
        """Ends it and its machines."""
        kill_machines(self.root)
        self.kill()

    def ask(self, method: str, path: str, body: Any = None, expected: int | None = 200) -> Any:
        """One request to the machines' interface below /v1."""
        return self._ask(
            http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE_S),
            method,
            path,
            body,
            expected,
        )

    def adapter(self, method: str, path: str, body: Any = None, expected: int | None = 200) -> Any:
        """One request to the migration adapter."""
        return self._ask(_Unix(self.root / "migration.sock"), method, path, body, expected)

    def _ask(
        self, connection: http.client.HTTPConnection, method: str, path: str, body: Any, expected: int | None
    ) -> Any:
        try:
            connection.request(method, f"/v1{path}", None if body is None else json.dumps(body), self.headers)
            response = connection.getresponse()
            text = response.read().decode()
            assert expected in (None, response.status), f"{method} {path}: {response.status} {text}"
            return json.loads(text) if text else None
        finally:
            connection.close()

    def machine(self, name: str = NAME) -> Any:
        """Its record, or None."""
        return next(iter(self.ask("GET", f"/vms?name={name}")["items"]), None)


def shell(node: Daemon, script: str) -> str:
    """Runs a script in the node's guest, and returns its output."""
    order = {"path": "/bin/sh", "args": ["-ec", script]}
    done = node.ask("POST", f"/vms/{node.machine()['id']}/qga/exec", order)
    assert done["exit_code"] == 0, done
    return str(done["stdout"])


def outside_server() -> socket.socket:
    """A listener that guests may reach, because its address is not a loopback address."""
    addresses = (
        one.address for rows in psutil.net_if_addrs().values() for one in rows if one.family == socket.AF_INET
    )
    return socket.create_server((next(one for one in addresses if not one.startswith("127.")), 0))


def connects(address: str, port: int) -> str:
    """A script for a guest that prints `open` or `closed`."""
    return f"nc -w 2 {address} {port} -e true && echo open || echo closed"


def kill_machines(root: Path) -> None:
    """Ends the guests of a daemon, which outlive it."""
    kill_guests(root)


def certified(folder: Path, *nodes: tuple[str, str]) -> dict[str, list[str]]:
    """The options with which daemons trust each other, for each (name, address)."""
    authority = certificates.authority()
    found = {}
    for name, address in nodes:
        certificates.write(certificates.node(name, [address], authority), authority[0], folder / name)
        files = {"ca": "ca.crt", "cert": "tls.crt", "key": "tls.key"}
        found[name] = [f"--migration-{word}={folder / name / file}" for word, file in files.items()]
    return found


def images_in(folder: Path, kernel: Path) -> Path:
    """A node's images: the guest's kernel with what belongs to it."""
    images = folder / "images"
    images.mkdir()
    add_kernel(images, kernel)
    return images


def add_kernel(images: Path, kernel: Path) -> None:
    """Copies the files if they cannot be linked, as when the temporary folder is on another file system."""
    for name in ("vmlinuz", "vmlinuz.initrd", "vmlinuz.cmdline"):
        try:
            (images / name).hardlink_to(kernel.with_name(name))
        except OSError:
            shutil.copy(kernel.with_name(name), images)


def count(address: str, port: int, timeout_s: float = 2) -> list[int]:
    """What the guest says: answers given, ticks since it booted, ticks kept on its disk."""
    connection = http.client.HTTPConnection(address, port, timeout=timeout_s)
    try:
        connection.request("GET", "/")
        return [int(word) for word in connection.getresponse().read().split()]
    finally:
        connection.close()


def answers(address: str, port: int) -> list[int]:
    """The same from a guest that has to answer, if not at once."""

    patience_s = iter(
        range(1, 1000)
    )  # what is asked while the guest boots is lost, and a busy one needs long

    def ask() -> list[int]:
        with suppress(OSError, http.client.HTTPException):
            return count(address, port, next(patience_s))
        return []

    return poll(f"the guest answers at {address}:{port}", ask)  # type: ignore[no-any-return]
