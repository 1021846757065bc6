"""What a Pod's spec says about its sockets."""

from dataclasses import dataclass

from kube32.contract import CONSTANTS, NAMES
from kube32.model.grants import grants_of
from kube32.model.needs import amounts
from kube32.model.objects import Obj, annotation, containers

LAST_PORT = 65535
_OWN_UDP_PORTS = (CONSTANTS.dhcp_client_port, CONSTANTS.mdns_port)


@dataclass(frozen=True, slots=True)
class HostPort:
    """A port of the node, whose peers the container accepts at `container_port`."""

    port: int
    container_port: int
    is_udp: bool

    def __str__(self) -> str:
        return f"{self.port}/udp" if self.is_udp else str(self.port)

    @property
    def is_reserved(self) -> bool:
        """Whether every node keeps it for NodePorts, DHCP or mDNS."""
        is_node_port = CONSTANTS.node_port_min <= self.port <= CONSTANTS.node_port_max
        return is_node_port or (self.is_udp and self.port in _OWN_UDP_PORTS)


def has_sockets(container: Obj) -> bool:
    """Whether it has the capability SOCKETS."""
    return "sockets" in grants_of(container)


def requested(container: Obj, resource: str) -> int:
    """How many sockets or TLS sessions it requests. A limit stands for a missing request."""
    resources = container.get("resources") or {}
    counts = amounts(resources.get("limits")) | amounts(resources.get("requests"))
    return counts.get(resource, 0)


def host_ports(container: Obj) -> list[HostPort]:
    """A hostPort has an effect only with the capability SOCKETS."""
    if not has_sockets(container):
        return []
    return [
        HostPort(row["hostPort"], row["containerPort"], row.get("protocol") == "UDP")
        for row in container.get("ports") or ()
        if row.get("hostPort") and row.get("protocol") != "SCTP"
    ]


def all_host_ports(pod: Obj) -> tuple[str, ...]:
    """Those of all its containers, each once, as PORT or PORT/udp."""
    ports = (str(port) for container in containers(pod, init=True) for port in host_ports(container))
    return tuple(dict.fromkeys(ports))


def http_port(pod: Obj) -> int:
    """The port at which the pod accepts its HTTP requests as connections, or 0."""
    value = annotation(pod, NAMES.ann_http_socket) or ""
    is_number = value.isascii() and value.isdigit() and len(value) <= len(str(LAST_PORT))
    return int(value) if is_number and int(value) <= LAST_PORT else 0
