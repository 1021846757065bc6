"""The link that the nodes share. The node that runs a guest answers ARP for it there."""

import re
import socket
import struct
from collections.abc import Sequence
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv4Network
from pathlib import Path

from kairon.kinds.network_values import guest_addresses
from kairon.runtime.errors import BadRequest, NotOffered
from kairon.runtime.network.tools import ip, run
from kairon.runtime.records import Addressing

_ARP, _IPV4 = 0x0806, 0x0800
_LONGEST_PREFIX = 30


@dataclass(frozen=True, slots=True)
class Uplink:
    """The values of --tap-uplink, --tap-network and --tap-dns."""

    device: str
    subnet: IPv4Network
    dns: tuple[IPv4Address, ...] = ()

    @classmethod
    def parse(cls, device: str, subnet: str, dns: Sequence[str]) -> "Uplink | None":
        """Returns None if no option is set. Raises ValueError."""
        if not (device or subnet or dns):
            return None
        if not subnet or not re.fullmatch(r"[A-Za-z0-9_][A-Za-z0-9_.-]{0,14}", device):
            raise ValueError(
                "a tap network needs --tap-network CIDR and --tap-uplink INTERFACE, with a valid interface name"
            )
        try:
            found = cls(device, IPv4Network(subnet), tuple(map(IPv4Address, dns)))
        except ValueError as error:
            raise ValueError(f"invalid --tap-network or --tap-dns: {error}") from None
        if found.subnet.prefixlen > _LONGEST_PREFIX:
            raise ValueError(
                f"--tap-network {subnet} has no address for a guest: use /{_LONGEST_PREFIX} or a larger range"
            )
        return found

    async def prepare(self) -> None:
        """Checks the host and routes the network to the link. Raises RuntimeFault."""
        forwarding = Path(f"/proc/sys/net/ipv4/conf/{self.device}/forwarding")
        if not forwarding.exists():
            raise NotOffered(f"--tap-uplink: there is no interface {self.device}; see ip link")
        if forwarding.read_bytes().strip() == b"0":
            raise NotOffered("tap networks need IP forwarding: run sysctl -w net.ipv4.ip_forward=1")
        for tool in ("nft", "conntrack"):
            await run(tool, "--version")
        await ip(*self.setup())

    def setup(self) -> list[str]:
        """The ip commands that make the guests of other nodes reachable."""
        return [
            f"route replace {self.subnet} dev {self.device}",
            f"ntable change name arp_cache dev {self.device} proxy_delay 0",
        ]

    def publish(self, address: str, tap: str) -> list[str]:
        """The ip commands that attract a guest's traffic to this node."""
        return [f"route replace {address} dev {tap}", f"neighbour replace proxy {address} dev {self.device}"]

    def withdraw(self, address: str) -> list[str]:
        """The ip commands that undo `publish`."""
        return [f"neighbour delete proxy {address} dev {self.device}", f"route delete {address}"]

    def announce(self, address: str) -> None:
        """Updates the neighbours' caches with a gratuitous ARP request. Raises OSError."""
        with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK) as link:
            link.bind((self.device, 0))
            own = IPv4Address(address).packed
            packet = struct.pack("!HHBBH6s4s6x4s", 1, _IPV4, 6, 4, 1, link.getsockname()[4], own, own)
            link.sendto(packet, (self.device, _ARP, 0, 0, b"\xff" * 6))

    def addressing(self, address: str) -> Addressing:
        """Returns a guest's IP configuration. Raises BadRequest."""
        if int(IPv4Address(address)) not in guest_addresses(self.subnet):
            raise BadRequest(
                f"{address} is not a guest address of this node's tap network, {self.subnet}: "
                "if kairon-runtime's --tap-network was changed, restore its previous value; otherwise "
                "use an address in that subnet other than its network, gateway or broadcast address"
            )
        return Addressing(
            address=f"{address}/{self.subnet.prefixlen}",
            gateway=str(self.subnet[1]),
            dns=list(map(str, self.dns)),
        )
