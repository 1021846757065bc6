"""Real QEMU, and a guest that has booted once: each test goes on from there."""

import hashlib
import os
import shutil
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from kube32_build.guest import guest
from kube32_build.steps import alone
from kube32_build.system_packages import MissingPackages

from kairon.runtime.qemu import command, cpus, host
from kube32.console.errors import UserError
from tests.conftest import own_port
from tests.kairon.daemons import NAME, Daemon, answers, certified, images_in

# What a firewall would let in.
PORTS = (49152, 49215)
NODES = (("node-s", "127.0.0.11"), ("node-t", "127.0.0.12"))


@pytest.fixture(scope="session")
def kernel() -> Path:
    """The guest's kernel. Without it or QEMU tests are skipped, unless KAIRON_QEMU=require."""
    try:
        for program, package in {"qemu-system-x86_64": "qemu-system-x86", "qemu-img": "qemu-utils"}.items():
            if shutil.which(program) is None:
                raise MissingPackages([package])
        return guest()
    except UserError as error:
        if os.environ.get("KAIRON_QEMU") == "require":
            raise
        pytest.skip(f"no QEMU or no guest for it: {error}")


@dataclass
class Pair:
    """Two nodes, and the port of the guest at each."""

    source: Daemon
    target: Daemon
    folder: Path
    booted: Path
    port: int

    def body(self, *ports: dict[str, Any], **more: Any) -> dict[str, Any]:
        """A machine with a disk that both nodes see. `ports` of the node that lead to it beside that for HTTP."""
        volume = {"name": "data", "path": str(self.folder / "data.qcow2"), "format": "qcow2"}
        forward = {"host_port": self.port, "guest_port": 80}
        return {
            "name": NAME,
            "kernel": "vmlinuz",
            "memory_mib": 128,
            "qga": {"enabled": True},
            "network": {"forwards": [forward, *ports]},
            "volumes": [volume],
            **more,
        }

    def run(self, *ports: dict[str, Any]) -> str:
        """A guest on the source that has booted already; its id."""
        shutil.copy(self.booted, self.folder / "data.qcow2")
        identity = str(self.source.ask("POST", "/vms", self.body(*ports), 201)["id"])
        self.source.ask("POST", f"/vms/{identity}/stop?timeout_seconds=0")
        self.source.ask("POST", f"/vms/{identity}/start-from-snapshot", {"tag": "booted"})
        answers(self.source.address, self.port)
        return identity


@pytest.fixture(scope="module")
def nodes(kernel: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Pair]:
    """Two daemons, and a disk with a booted guest."""
    folder = tmp_path_factory.mktemp("k")
    trust = certified(folder, *NODES)
    images = images_in(folder, kernel)
    ports = f"{PORTS[0]}-{PORTS[1]}"
    source, target = (
        Daemon(
            name,
            folder / name[-1],
            address,
            [*trust[name], f"--images={images}", f"--migration-ports={ports}"],
        )
        for name, address in NODES
    )
    try:
        booted = kernel.with_name(f"booted-{_state_of_the_art(kernel)}.qcow2")
        pair = Pair(source.start(), target.start(), folder, booted, own_port())
        with alone(kernel.with_name("booted-lock")):
            if not booted.exists():
                _boot(pair)
        yield pair
    finally:
        source.close()
        target.close()


def _state_of_the_art(kernel: Path) -> str:
    """Another one as soon as a saved guest would not fit the machines any more."""
    version = subprocess.run(["qemu-system-x86_64", "--version"], capture_output=True, check=True).stdout
    devices = b"".join(Path(module.__file__).read_bytes() for module in (command, cpus, host))
    initrd = kernel.with_name("vmlinuz.initrd").read_bytes()
    return hashlib.sha256(version + devices + initrd).hexdigest()[:12]


def _boot(pair: Pair) -> None:
    """Once for this checkout: an emulated machine needs long for that."""
    disk = pair.folder / "data.qcow2"
    subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", str(disk), "32M"], check=True)
    identity = pair.source.ask("POST", "/vms", pair.body(), 201)["id"]
    answers(pair.source.address, pair.port)
    pair.source.ask("POST", f"/vms/{identity}/snapshot", {"tag": "booted"})
    pair.source.ask("POST", f"/vms/{identity}/stop?timeout_seconds=0")
    pair.source.ask("DELETE", f"/vms/{identity}", expected=204)
    shutil.copy(disk, pair.booted.with_suffix(".new"))
    pair.booted.with_suffix(".new").rename(pair.booted)


@pytest.fixture
def pair(nodes: Pair) -> Iterator[Pair]:
    """The two nodes without machines."""
    yield nodes
    for daemon in (nodes.source, nodes.target):
        if daemon.process is None:
            daemon.start()
        for record in daemon.ask("GET", "/vms")["items"]:
            held = (record["migration"] or {}).get("session", "")
            daemon.ask("DELETE", f"/vms/{record['id']}?session={held}&timeout_seconds=0", expected=204)
