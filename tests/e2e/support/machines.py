"""Two computers with a cable between them, played by network namespaces. Each has its own name, home and address."""

import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from tests.conftest import BIN, ROOT
from tests.patience import PATIENCE_S

_ENTER = 'hostname "$0" && exec "$@"'


def _ip(*arguments: str) -> None:
    subprocess.run(["ip", *arguments], check=True, capture_output=True, text=True)


@dataclass
class Machine:
    """One of them. `variables` are set for all that is typed there."""

    name: str
    address: str
    home: Path
    variables: dict[str, str] = field(default_factory=dict)

    @property
    def space(self) -> str:
        """Its network namespace."""
        return f"kube32-{os.getpid()}-{self.name}"

    def types(self, command: str, code: int = 0) -> str:
        """What a command prints; with another code than 0 its stderr."""
        environment = {name: value for name, value in os.environ.items() if name != "KUBECONFIG"}
        environment |= {
            "HOME": str(self.home),
            "PATH": f"{BIN}{os.pathsep}{os.environ['PATH']}",
            "COLUMNS": "200",
            **self.variables,
        }
        inside = ["ip", "netns", "exec", self.space, "unshare", "--uts", "sh", "-c", _ENTER, self.name]
        done = subprocess.run(
            [*inside, "bash", "-c", command],
            env=environment,
            cwd=ROOT,
            capture_output=True,
            text=True,
            timeout=2 * PATIENCE_S,
        )
        assert done.returncode == code, f"{self.name}$ {command}\n{done.stdout}{done.stderr}"
        return done.stderr if code else done.stdout

    def moves_to(self, address: str) -> None:
        """Its address changes, as that of a laptop does which wakes in another place."""
        _ip("-n", self.space, "address", "add", f"{address}/24", "dev", "eth0")
        _ip("-n", self.space, "address", "delete", f"{self.address}/24", "dev", "eth0")
        _ip("-n", self.space, "address", "replace", f"{address}/24", "dev", "eth0")
        self.address = address


@contextmanager
def two_machines(folder: Path) -> Iterator[tuple[Machine, Machine]]:
    """desk and laptop. Their clusters end with them. Skips the test where they cannot be had."""
    if sys.platform != "linux" or os.geteuid() != 0 or shutil.which("ip") is None:
        pytest.skip(
            "two machines are played by network namespaces: that needs Linux, root, and ip (iproute2)"
        )
    desk = Machine("desk", "192.168.1.5", folder / "desk")
    laptop = Machine("laptop", "192.168.1.7", folder / "laptop")
    both = (desk, laptop)
    try:
        for machine in both:
            machine.home.mkdir()
            _ip("netns", "add", machine.space)
        cable = ["type", "veth", "peer", "name", "eth0", "netns", laptop.space]
        _ip("-n", desk.space, "link", "add", "eth0", *cable)
        for machine in both:
            _ip("-n", machine.space, "address", "add", f"{machine.address}/24", "dev", "eth0")
            for card in ("lo", "eth0"):
                _ip("-n", machine.space, "link", "set", card, "up")
        yield both
    finally:
        for machine in reversed(both):
            for lock in (machine.home / ".kube32").glob("*/lock"):
                machine.types(f"kube32-sim rm {lock.parent.name}")
            subprocess.run(["ip", "netns", "delete", machine.space], check=False, capture_output=True)
