"""The destinations that no socket of a pod reaches, whatever the allow-list says. Pure."""

from collections.abc import Collection, Iterator
from dataclasses import dataclass

from kube32.contract import CONSTANTS, NAMES
from kube32.egress.policy import Destination, covers
from kube32.model.objects import Obj, annotation, status_of

_MULTICAST_AND_ABOVE = "224.0.0.0/3"
_EVERY_NODE = ("0.0.0.0/8", "127.0.0.0/8")


@dataclass(frozen=True, slots=True)
class Reserved:
    """`api_ports` are those of the control plane's listeners."""

    nodes: Collection[Obj]
    pods: Collection[Obj]
    api_ports: Collection[int]

    def is_node(self, address: str) -> bool:
        return address in self._node_addresses()

    def has(self, to: Destination, *, is_control_plane: bool) -> bool:
        """Nodes can share a computer, so the ports of each are reserved on the addresses of all."""
        if self._is_no_host(to.address):
            return True
        is_local = any(covers(cidr, f"{to.address}/32") for cidr in _EVERY_NODE)
        runs_kube32 = is_local or is_control_plane or self.is_node(to.address)
        return runs_kube32 and self.is_own_port(to)

    def _is_no_host(self, address: str) -> bool:
        """Real networks overlap the large range of pod IPs, so only those in use count."""
        in_range = any(covers(cidr, f"{address}/32") for cidr in (_MULTICAST_AND_ABOVE, NAMES.service_cidr))
        is_pod = any(status_of(pod).get("podIP") == address for pod in self.pods)
        is_near_node = any(covers(f"{node}/24", f"{address}/32") for node in self._node_addresses())
        is_broadcast = is_near_node and address.endswith(".255")
        return in_range or is_broadcast or (is_pod and covers(NAMES.pod_cidr, f"{address}/32"))

    def is_own_port(self, to: Destination) -> bool:
        """Whether Kube32 listens at this port on any node, whatever the address is."""
        if to.protocol == "UDP":
            return to.port == CONSTANTS.mdns_port
        is_node_port = CONSTANTS.node_port_min <= to.port <= CONSTANTS.node_port_max
        return is_node_port or to.port in self.api_ports or any(_listens(n, to.port) for n in self.nodes)

    def _node_addresses(self) -> Iterator[str]:
        for node in self.nodes:
            for row in status_of(node).get("addresses") or ():
                yield row.get("address", "")


def _listens(node: Obj, port: int) -> bool:
    kubelet = (status_of(node).get("daemonEndpoints") or {}).get("kubeletEndpoint") or {}
    ingress = annotation(node, NAMES.ann_ingress) or ""
    return port in (kubelet.get("Port"), kubelet.get("port")) or ingress.endswith(f":{port}")
