"""What this computer knows of each linked board, and so what that board may reach. Only the user can read it."""

import hashlib
import json
import os
import secrets
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path

from kube32.boards.components import CONTROL_PLANE
from kube32.console.errors import UserError
from kube32.contract import CONSTANTS
from kube32.formats.link_frames import DEFAULT_PORTS, NAMES
from kube32.formats.text_files import read_bounded
from kube32.net import local_kubelets
from kube32.sim.options import default_data_dir, parse_listen
from kube32.system import files, sockets
from kube32.system.disk import write_atomic
from kube32_build.device import port_names
from kube32_build.device.ports import Port

_FILE = "link.json"
_MOST_BYTES = 1 << 16
_PORTS_TRIED = 400
_NODE_PORTS = range(CONSTANTS.node_port_min, CONSTANTS.node_port_max + 1)


@dataclass(frozen=True, slots=True)
class Record:
    """One linked board."""

    port: Port
    """As the user named it, with the board's MAC address once that is known."""
    numbers: tuple[int, ...]
    """The ports of its kubelet, API server and Ingress."""
    server: str = ""
    """HOST:PORT of a worker's control plane. Empty for a control plane."""
    allow: tuple[str, ...] = ()
    """Each HOST:PORT that a control plane may reach besides its kubelets."""
    node: str = ""
    """The board's name, which identifies it if it reports no MAC address."""
    key: str = field(default="", compare=False)
    """The name of its folder, if that does not follow from the port."""

    def is_of(self, facts: Mapping[str, str]) -> bool:
        """Whether the board that reported this STATUS and NET is the recorded one."""
        if self.port.mac and (mac := port_names.mac_of(facts)):
            return mac == self.port.mac
        if self.node and facts.get("node") == self.node:
            return True
        # A stored record may have neither address nor name, but the board was given its port numbers.
        has_role = (facts.get("role") == CONTROL_PLANE) == (not self.server)
        return has_role and f"{NAMES.kind}:{facts.get('linkPorts')}" == self.setting

    @property
    def setting(self) -> str:
        """The value of the board's setting LINK."""
        return ":".join([NAMES.kind, *map(str, self.numbers)])

    @property
    def main_port(self) -> int:
        """A worker's kubelet, or a control plane's API server."""
        return self.numbers[0 if self.server else 1]

    @property
    def folder(self) -> Path:
        """Where its files are."""
        return default_data_dir(".links") / self.key if self.key else folder_of(self.port)

    def published(self, listening: Iterable[int]) -> set[int]:
        """Which of the board's ports this computer opens: of a worker only the kubelet's."""
        if self.server:
            return {self.main_port}.intersection(listening)
        return {port for port in listening if port in self.numbers or port in _NODE_PORTS}

    def save(self) -> None:
        """A running link follows it from its next connection on. Raises UserError."""
        port = asdict(self.port)
        del port["device"], port["appearance"]  # these hold only until the board is unplugged
        mac, location = port.pop("mac"), port.pop("location")
        stored = {
            "port": port,
            "numbers": self.numbers,
            "server": self.server,
            "allow": self.allow,
            "mac": mac,
            "location": location,
            "node": self.node,
            "key": self.key,
        }
        try:
            files.make_private_folder(self.folder)
            if not self.server:
                files.make_private_folder(local_kubelets.folder())
            write_atomic(self.folder / _FILE, json.dumps(stored).encode())
        except OSError as error:
            raise UserError(f"{self.folder}: cannot be written: {error.strerror}") from None


def address(text: str, flag: str = "--allow") -> tuple[str, int]:
    """Parses HOST:PORT. Raises UserError."""
    host, port = parse_listen(text, flag, "127.0.0.1:1883")
    if not port or text.startswith(":"):
        raise UserError(f"{flag} {text}: give a host and a port, such as 127.0.0.1:1883")
    return host.lower(), port


def new(port: Port, numbers: tuple[int, ...]) -> Record:
    """A record in a folder that no other has."""
    record = Record(port_names.absolute(port), numbers)
    return replace(record, key=secrets.token_hex(8)) if record.folder in folders() else record


def folder_of(port: Port) -> Path:
    """The folder of the first board that is linked at this port, whether or not it exists."""
    key = f"{port.vendor}:{port.serial}" if port_names.has_unique_serial(port) else port.path
    return default_data_dir(".links") / hashlib.sha256(os.fsencode(key)).hexdigest()[:16]


def read(folder: Path) -> Record | None:
    """None if there is none. Raises UserError if it is damaged."""
    file = folder / _FILE
    if not file.exists():
        return None
    try:
        stored = json.loads(read_bounded(file, _MOST_BYTES))
        kubelet, api, ingress = map(int, stored["numbers"])
        mac, location, node, key = (stored.get(name, "") for name in ("mac", "location", "node", "key"))
        port = Port(**stored["port"], location=location, mac=mac)
        if not all(isinstance(text, str) for text in (port.path, port.serial, mac, location, node, key)):
            raise TypeError
        port_names.real_path(port.path)
        found = Record(port, (kubelet, api, ingress), stored["server"], tuple(stored["allow"]), node, key)
        for text in (*found.allow, *[found.server] * (found.server != "")):
            address(text)
        if found.folder.name != folder.name or key not in ("", folder.name):
            raise ValueError
    except OSError, UserError, ValueError, KeyError, TypeError, AttributeError, RecursionError:
        raise UserError(
            f"{file} is damaged; delete it, and run kube32-build link start --port PORT"
        ) from None
    return found


def folders() -> list[Path]:
    """Those of all linked boards."""
    return [file.parent for file in sorted(default_data_dir(".links").glob(f"*/{_FILE}"))]


def all_records() -> Iterator[Record]:
    """Raises UserError."""
    for folder in folders():
        if found := read(folder):
            yield found


def readable() -> list[Record]:
    """All records but the damaged ones."""
    found = []
    for folder in folders():
        with suppress(UserError):
            found.append(read(folder))
    return [record for record in found if record is not None]


def free_numbers() -> tuple[int, ...]:
    """Ports that no program or other link has. They lie below the range that the system assigns to clients."""
    taken = {number for record in all_records() for number in record.numbers}
    return tuple(_free_port(DEFAULT_PORTS[name], taken) for name in ("kubelet", "api", "ingress"))


def _free_port(first: int, taken: set[int]) -> int:
    untaken = (port for port in range(first, first + _PORTS_TRIED) if port not in taken)
    return sockets.free_port(NAMES.address, untaken)
