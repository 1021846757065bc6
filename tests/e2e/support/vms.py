"""A cluster with virtual machines: real processes of all of Kairon, whose guests are simulated if not asked else."""

import json
import signal
import urllib.request
from collections.abc import Sequence
from pathlib import Path

from tests import warm
from tests.conftest import BIN, Process, SimCluster, own_port


class VmCluster:
    """A control plane that knows machines, and VM nodes with addresses of their own."""

    def __init__(self, cluster: SimCluster) -> None:
        self.cluster = cluster
        self.images = cluster.folder / "images"
        self.claims = cluster.folder / "claims"
        for folder in (self.images, self.claims):
            folder.mkdir()
        (self.images / "disk.img").write_bytes(b"disk")
        self.runtimes: dict[str, Path] = {}
        cluster.control_plane()
        self.ctl("install", "--storage")

    def start(self, name: str, program: str, *arguments: str) -> Process:
        """Starts a program that finds the cluster as kubectl does."""
        folder = self.cluster.folder / name
        folder.mkdir(exist_ok=True)
        command = [str(BIN / program), *arguments]
        log = folder / "log.txt"
        log.touch()
        files = (Path("/dev/null"), log, log)
        process = Process(name, folder, warm.Process(command, self.cluster.environment, folder, files))
        self.cluster.processes[name] = process
        return process

    def controller(self, name: str = "controller", *arguments: str) -> Process:
        """Starts a copy of the controller."""
        return self.start(name, "kairon-controller", "--health-port", "0", "--identity", name, *arguments)

    def node(self, name: str, number: int, *arguments: str, vmm: str = "fake") -> None:
        """Starts a node's runtime and agent at 127.0.0.NUMBER."""
        address, port = f"127.0.0.{number}", own_port()
        root = self.cluster.folder / f"{name}-vms"
        self.runtimes[f"http://{address}:{port}"] = root
        self.ctl("certificate", name, "--address", address, "-o", str(root / "certificates"))
        self.start(
            f"{name}-runtime",
            "kairon-runtime",
            *("--root", str(root), "--vmm", vmm, "--listen", f"{address}:{port}"),
            *("--images", str(self.images), "--address", address),
        )
        self.start(
            name,
            "kairon-node",
            *("--name", name, "--register", "--address", address, "--runtime", f"http://{address}:{port}"),
            *("--root", str(root), "--images", str(self.images), "--claims", str(self.claims)),
            *("--relay-port", "0", "--health-port", "0", *arguments),
        )

    def ctl(self, *arguments: str, code: int | None = 0) -> str:
        """Runs kaironctl."""
        return self.cluster.run(str(BIN / "kaironctl"), *arguments, code=code)

    def fault(self, name: str, times: int) -> None:
        """Lets something go wrong with the guests of each node."""
        for url, root in self.runtimes.items():
            body = json.dumps({"name": name, "times": times}).encode()
            headers = {"Authorization": f"Bearer {(root / 'token').read_text().strip()}"}
            with urllib.request.urlopen(urllib.request.Request(f"{url}/v1/faults", body, headers)):
                pass

    def machine(self, name: str) -> dict:
        """A Machine, as kubectl has it."""
        return self.cluster.get("machine", name)

    def kill(self, name: str) -> None:
        """Ends a process without a word."""
        self.cluster.processes[name].stop(signal.SIGKILL)


def rows(text: str) -> list[Sequence[str]]:
    """A printed table as words."""
    return [line.split() for line in text.splitlines()]
