"""The options of kube32-sim, checked. An error names the flag, the value and the rule."""

import ipaddress
import os
import socket
from dataclasses import dataclass, field
from ipaddress import IPv4Network
from pathlib import Path

from kube32.console.errors import UserError
from kube32.contract import CONSTANTS, Limits
from kube32.formats.quantity import parse as parse_quantity
from kube32.model.names import is_dns_subdomain
from kube32.net.certificates import split
from kube32.system.files import make_private_folder
from kube32.system.home import home

LARGEST_PORT = 65535
_LAPTOP = "laptop"
INGRESS_PORT = 8080
"""The first port that is tried for Ingresses if the user did not choose one."""
MOST_NODES = 50
"""Nodes of one process: enough for any trial, and a slip of the finger does not start thousands of threads."""


@dataclass(slots=True)
class NodeFlags:
    """The flags that say what a simulated node has."""

    memory: str = ""
    cpu: str = ""
    pods: int = 0
    resources: list[str] = field(default_factory=list)
    capabilities: list[str] = field(default_factory=list)
    i2c: int = 0
    storage: Path | None = None
    labels: list[str] = field(default_factory=list)
    hardware: str = ""
    i2c_parts: str = ""
    flash_storage_bytes: int | None = None
    """Limits the storage of the --hardware board. With 0, the node has none."""


@dataclass(frozen=True, slots=True)
class Seat:
    """What one node of a process has for itself. `kubelet_port` 0: a free one."""

    name: str
    directory: Path
    kubelet_port: int
    first: bool


@dataclass(slots=True)
class SimOptions:
    """All options of one kube32-sim process. `name` and `kubelet_port` are those of the first of its `nodes`.

    `node_ip` is the nodes' address as the Nodes say it, "" until it is found; `bind` is where they listen.
    `node_ip_found`: it was not given, and may change.
    """

    name: str
    nodes: int
    profile: str
    data_dir: Path
    ready_file: Path | None
    node: NodeFlags
    node_ip: str
    kubelet_port: int
    host: str = ""
    port: int = 0
    advertise: list[str] = field(default_factory=list)
    kubeconfig: Path | None = None
    ingress: tuple[str, int] | None = None
    # Listen for Ingresses where it is possible.
    any_ingress: bool = False
    ephemeral: bool = False
    snapshot_dir: Path | None = None
    pod_port: int | None = None
    enable_flash: bool = False
    console: Path | None = None
    # Where boards without TLS are served.
    plain: tuple[str, int] | None = None
    worker: bool = False
    join: str = ""
    token: str = ""
    bind: str = ""
    node_ip_found: bool = False
    # Of the board whose cluster limits apply; 0 for none.
    psram_bytes: int = 0

    def __post_init__(self) -> None:
        self.bind = self.bind or self.node_ip

    # The CIDRs of --egress-allow, and the content of --egress-ca.
    egress_allow: tuple[str, ...] = ()
    egress_roots: str = ""
    mdns: str = ""

    @property
    def snapshots(self) -> Path | None:
        """Where the data of Checkpoints are kept; None for memory. Profile laptop keeps them, boards do not."""
        if self.snapshot_dir is not None:
            return self.snapshot_dir
        return None if self.ephemeral or self.profile != _LAPTOP else self.data_dir / "snapshots"

    @property
    def seats(self) -> list[Seat]:
        """One for each node: NAME in DIR/node, NAME-2 in DIR/node-2, and so on."""
        parts = ["", *(f"-{number}" for number in range(2, self.nodes + 1))]
        return [
            Seat(
                f"{self.name}{part}",
                self.data_dir / f"node{part}",
                self.kubelet_port and self.kubelet_port + number,
                first=number == 0,
            )
            for number, part in enumerate(parts)
        ]


def default_name() -> str:
    """The host's name, or "kube32" if that cannot name a node."""
    name = socket.gethostname().lower().split(".")[0]
    return name if check_name_or_none(name) else "kube32"


def check_name_or_none(name: str) -> str | None:
    """`name` if it can name a node, else None. It must be a DNS subdomain that fits a certificate's common name."""
    return name if is_dns_subdomain(name, CONSTANTS.node_name_chars) else None


def check_name(name: str, option: str = "--name ") -> str:
    """Returns the name, which was typed behind `option`. Raises UserError if it cannot name a node."""
    if check_name_or_none(name) is None:
        raise UserError(
            f'{option}"{name}": a node name must consist of lowercase letters, digits, "-" and ".", '
            f"start and end with a letter or digit, and have at most {CONSTANTS.node_name_chars} characters"
        )
    return name


def check_nodes(count: int, name: str, kubelet_port: int, joined: Limits | None = None) -> int:
    """Returns the number of nodes. Raises UserError if there cannot be so many.

    `joined`: the limits of the control plane that they join. Each takes one of its watches, and users need some too.
    """
    if not 1 <= count <= MOST_NODES:
        raise UserError(f"--nodes {count}: give a number from 1 to {MOST_NODES}")
    if joined is not None and count > max(joined.watch_streams // 2, 1):
        raise UserError(
            f"--nodes {count}: each node that joins uses one of the control plane's {joined.watch_streams} "
            f"watches, and clients need some too; give at most {joined.watch_streams // 2}, or pass --nodes "
            "to the control plane instead"
        )
    last = f"{name}-{count}"
    if count > 1 and check_name_or_none(last) is None:
        raise UserError(f'--nodes {count}: "{last}" is too long for a node name; choose a shorter name')
    if kubelet_port + count - 1 > LARGEST_PORT:
        raise UserError(
            f"--kubelet-port {kubelet_port}: {count} nodes need consecutive ports, and the last would "
            f"exceed {LARGEST_PORT}; choose a lower port"
        )
    return count


def default_data_dir(name: str) -> Path:
    """NAME in $KUBE32_HOME, by default in ~/.kube32."""
    return home() / name


def parse_listen(value: str, flag: str = "--listen", example: str = "127.0.0.1:6443") -> tuple[str, int]:
    """Host and port of HOST:PORT, [IPv6]:PORT or :PORT. Raises UserError with the flag."""
    host, colon, port = value.rpartition(":")
    if not colon or not port.isascii() or not port.isdigit() or int(port) > LARGEST_PORT:
        raise UserError(f'{flag} "{value}": give HOST:PORT, such as {example}')
    return host.strip("[]") or "0.0.0.0", int(port)


def pairs(flag: str, values: list[str]) -> dict[str, str]:
    """KEY=VALUE arguments as a dict."""
    found: dict[str, str] = {}
    for value in values:
        key, equals, rest = value.partition("=")
        if not equals or not key:
            raise UserError(f'{flag} "{value}": give KEY=VALUE')
        found[key] = rest
    return found


def quantity(flag: str, value: str, unit: int = 1) -> int:
    """A Kubernetes quantity such as 512Mi or 500m, times `unit`, as a whole number above zero."""
    try:
        amount = int(parse_quantity(value) * unit)
    except ValueError:
        amount = 0
    if amount <= 0:
        example = "512Mi" if unit == 1 else "500m"
        raise UserError(f'{flag} "{value}": give a quantity above zero, such as 2 or {example}')
    return amount


def check_ip(flag: str, value: str) -> str:
    """Returns the IP address, in its usual form. Raises UserError."""
    try:
        return str(ipaddress.ip_address(value))
    except ValueError:
        raise UserError(f'{flag} "{value}": give an IP address') from None


def check_host(flag: str, value: str) -> str:
    """Returns a DNS name or an IP address. Raises UserError."""
    try:
        return value if is_dns_subdomain(value.lower()) else check_ip(flag, value)
    except UserError:
        raise UserError(f'{flag} "{value}": give a hostname or an IP address') from None


def prepare_data_dir(path: Path, flag: str = "--data-dir ", advice: str = "choose another directory") -> None:
    """Makes the data directory, mode 0700. Raises UserError, with `flag` and `advice`, if it cannot be written."""
    try:
        make_private_folder(path)
    except OSError as error:
        raise UserError(f"{flag}{path}: {error.strerror}; {advice}") from None
    if not path.is_dir() or not os.access(path, os.W_OK | os.X_OK):
        raise UserError(f"{flag}{path}: cannot be written; {advice}")


def parse_egress_allow(cidr: str) -> str:
    """Raises UserError unless it is an IPv4 address or range."""
    try:
        return str(IPv4Network(cidr, strict=False))
    except ValueError:
        raise UserError(f"--egress-allow {cidr}: give an IPv4 range such as 127.0.0.1/32") from None


def read_egress_roots(path: Path) -> str:
    """Raises UserError unless the file has certificates in PEM."""
    from kube32.net.outside_tls import client_context  # slow to import

    try:
        roots = path.read_text(encoding="ascii", errors="ignore")
    except OSError as error:
        raise UserError(f"--egress-ca {path}: {error.strerror}") from None
    if not any(map(client_context(is_board=False).add_root, split(roots.encode()))):
        raise UserError(f"--egress-ca {path}: it contains no PEM certificate")
    return roots
