"""A network namespace for each node. The test's own namespace is their router, and drops packets with nftables."""

import os
import subprocess
import sys
from ipaddress import IPv4Address
from pathlib import Path

from tests.kairon.network.namespaces import ip, namespace

ROUTER = "10.32.0.1"
_LISTENING = "0A"
_ESTABLISHED = "01"


class Network:
    """Use it within `namespace()`. The test itself can always reach a node that is plugged in."""

    def __init__(self, nodes):
        self.addresses = {node: f"10.32.0.{number}" for number, node in enumerate(nodes, 2)}
        self._namespaces = {}
        ip(f"address add {ROUTER}/32 dev lo", "route add blackhole 10.32.0.0/24")

    def plug(self, node):
        """Gives the node a new TCP stack. Returns the words that run a command in it."""
        address, router = self.addresses[node], f"/proc/{os.getpid()}/fd/"
        with Path("/proc/thread-self/ns/net").open("rb") as own, namespace() as path:
            self._namespaces[node] = os.open(path, os.O_RDONLY)
            ip(
                f"link add eth0 type veth peer name {node} netns {router}{own.fileno()}",
                f"address add {address} peer {ROUTER} dev eth0",
                "link set eth0 up",
                f"route add default via {ROUTER}",
            )
        ip(f"address add {ROUTER} peer {address} dev {node}", f"link set {node} up")
        return ["nsenter", f"--net={router}{self._namespaces[node]}"]

    def unplug(self, node):
        """Its peers are not told, as after a power cut."""
        ip(f"link delete {node}")
        os.close(self._namespaces.pop(node))

    def drop(self, node, directions=("saddr", "daddr"), percent=100):
        """Drops packets between this node and the others, until `repair`."""
        chance = f"numgen random mod 100 < {percent}" if percent < 100 else ""
        rules = "".join(f"ip {direction} {self.addresses[node]} {chance} drop;" for direction in directions)
        _nft(f"table ip loss {{ chain forward {{ type filter hook forward priority 0; {rules} }}; }}")

    def repair(self):
        _nft("flush ruleset")


def _nft(commands):
    subprocess.run(["nft", "-f", "-"], input=f"{commands}\n", text=True, check=True)


def _sockets(pid):
    tables = (Path(f"/proc/{pid}/net", name) for name in ("tcp", "tcp6"))
    return [line.split() for table in tables if table.exists() for line in table.read_text().splitlines()[1:]]


def is_retransmitting(pid):
    """Whether TCP in this process's namespace still repeats something, also for a socket that was closed."""
    return any(int(row[6], 16) for row in _sockets(pid))


def listening_ports(pid):
    return {int(row[1].rpartition(":")[2], 16) for row in _sockets(pid) if row[3] == _LISTENING}


def unread_connections(pid, port, peer):
    """How many connections from this address to a port of the process hold data that it has not read."""
    address = f"{int.from_bytes(IPv4Address(peer).packed, sys.byteorder):08X}:"
    rows = [row for row in _sockets(pid) if row[1].endswith(f":{port:04X}") and address in row[2]]
    return sum(row[3] == _ESTABLISHED and int(row[4].partition(":")[2], 16) > 0 for row in rows)
