"""Keeps one emulated board in its cluster: flashes it, provisions it over its UART, forwards its ports and stops it.

It runs in the node's folder, and writes the files that `kube32-sim` expects of a node.
"""

import hashlib
import json
import os
import signal
import threading
import time
from dataclasses import dataclass
from pathlib import Path

from kube32.boards.catalog import Board
from kube32.console.errors import UserError
from kube32.system.disk import write_atomic
from kube32_build.device import kubeconfig, provisioning
from kube32_build.device.console import Console, opened
from kube32_build.device.ports import Port
from kube32_build.qemu import flash
from kube32_build.qemu.emulator import CONSOLE, Emulator, running
from kube32_build.qemu.machine import LOOPBACK

_API_PORT, _INGRESS_PORT = 6443, 80  # on the chip
_PROVISIONED, _READY, _KUBECONFIG = Path("provisioned.txt"), Path("ready.json"), Path("kubeconfig")
_START_S = 300.0
_STOP_S = 60.0
_POLL_S = 0.5


@dataclass(frozen=True, slots=True)
class Node:
    """What to run. Its ports are on the host's loopback, and 0 is none."""

    board: Board
    image: Path
    settings: provisioning.Settings
    kubelet_port: int
    api_port: int = 0
    ingress_port: int = 0

    @property
    def ports(self) -> list[tuple[int, int]]:
        """Pairs of a host port and a port of the chip."""
        plain = self.settings.plain or 0
        pairs = [(self.api_port, _API_PORT), (self.ingress_port, _INGRESS_PORT), (plain, plain)]
        return [pair for pair in (*pairs, (self.kubelet_port, self.kubelet_port)) if pair[0]]


def run(node: Node, lock_fd: int) -> None:
    """Returns after SIGTERM, when the board has saved its pods. Raises UserError, OSError."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # until it is Ready, there is nothing to save
    if flash.prepare(node.board, node.image, Path.cwd()):
        print(f"kube32-sim: flashed {node.image}", flush=True)
    with running(node.board, node.ports, lock_fd) as emulator, opened(Port(str(CONSOLE))) as console:
        _await_boot(emulator)
        _provision(node, console)
        _await_ready(node, emulator, console)
        stopping = threading.Event()
        signal.signal(signal.SIGTERM, lambda *_: stopping.set())
        _announce(node, console)
        while not stopping.is_set():
            _attend(emulator, console)
            time.sleep(_POLL_S)
        _stop(emulator, console)


def _await_boot(emulator: Emulator) -> None:
    deadline = time.monotonic() + _START_S
    while not emulator.uart.booted.wait(_POLL_S):
        emulator.check()
        if time.monotonic() > deadline:
            raise UserError(f"the firmware did not boot in QEMU within {_START_S:.0f} s")


def _provision(node: Node, console: Console) -> None:
    """Stores the settings, unless the board has them: that takes a restart."""
    address = f"ADDRESS:{LOOPBACK}:{node.kubelet_port}"
    digest = hashlib.sha256(repr([address, *node.settings.commands()]).encode()).hexdigest().encode()
    if _PROVISIONED.exists() and _PROVISIONED.read_bytes() == digest:
        return
    _PROVISIONED.unlink(missing_ok=True)
    provisioning.store_commands(console, [address], provisioning.await_status(console, _START_S))
    status = provisioning.provision(Port(str(CONSOLE)), node.settings, _START_S)
    if not provisioning.succeeded(node.settings, status):
        raise _not_ready(node, status)
    write_atomic(_PROVISIONED, digest)


def _await_ready(node: Node, emulator: Emulator, console: Console) -> None:
    deadline = time.monotonic() + _START_S
    while True:
        _attend(emulator, console)
        answer = console.ask("STATUS", provisioning.ANSWER_S)
        status = answer.facts if answer else {}
        if status.get("state") == "ready" and not emulator.uart.booted.is_set():
            return
        if time.monotonic() > deadline:
            raise _not_ready(node, status)
        time.sleep(_POLL_S)


def _not_ready(node: Node, status: dict[str, str]) -> UserError:
    state = status.get("state", "its console is not responding")
    return UserError(f"node {node.settings.name} did not become Ready in QEMU: {state}")


def _attend(emulator: Emulator, console: Console) -> None:
    """Sets the clock after each boot, as there may be no time server, and forwards the NodePorts that are open."""
    emulator.check()
    if emulator.uart.booted.is_set():
        emulator.uart.booted.clear()
        if console.ask(f"TIME:{int(time.time())}", provisioning.ANSWER_S) is None:
            emulator.uart.booted.set()
    answer = console.ask("NET", provisioning.ANSWER_S)
    try:
        ports = json.loads(answer.facts["nodePorts"])["nodePorts"]["open"] if answer else None
    except KeyError, ValueError:  # no kubelet runs yet, or a log line cut the response
        return
    if ports is not None:
        emulator.forward(set(map(int, ports)))


def _announce(node: Node, console: Console) -> None:
    facts = {"pid": os.getpid(), "nodes": [node.settings.name], "kubeletPort": node.kubelet_port}
    if node.settings.control_plane:
        server = f"https://{LOOPBACK}:{node.api_port}"
        write_atomic(_KUBECONFIG, kubeconfig.read(console).rendered(server).encode())
        facts |= {"url": server, "ingress": f"{LOOPBACK}:{node.ingress_port}" if node.ingress_port else ""}
    write_atomic(_READY, json.dumps(facts, indent=2).encode() + b"\n")


def _stop(emulator: Emulator, console: Console) -> None:
    """A board saves its pods when it restarts, so QEMU is told to exit at that reset."""
    emulator.execute("set-action", {"reboot": "shutdown"})
    deadline = time.monotonic() + _STOP_S
    command = "REBOOT"
    while emulator.runs:
        if time.monotonic() > deadline:
            raise UserError(f"the board did not stop within {_STOP_S:.0f} s, so its pods may not be saved")
        answer = console.ask(command, provisioning.ANSWER_S) if command else None
        if answer is not None and answer.refused:
            print(f"kube32-sim: not all pods can be saved; stopping anyway: {answer.text}", flush=True)
            command = "REBOOT:force"
        elif answer is not None:
            command = ""
        time.sleep(_POLL_S / 5)
