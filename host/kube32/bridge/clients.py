"""Decides who may use a Service's port on the bridge, and which pods a NetworkPolicy closes."""

from collections.abc import Iterator
from contextlib import suppress
from ipaddress import IPv4Network, IPv6Network, ip_address, ip_network

from kube32.bridge import names
from kube32.bridge.clusters import Clusters
from kube32.model.label_selectors import selects
from kube32.model.objects import Obj, labels_of, name_of, namespace_of, spec_of, status_of

Network = IPv4Network | IPv6Network


def _networks_of(node: Obj) -> Iterator[Network]:
    for row in status_of(node).get("addresses") or ():
        if row["type"] in ("InternalIP", "ExternalIP"):
            with suppress(ValueError):
                yield ip_network(row["address"])
    for cidr in spec_of(node).get("podCIDRs") or ():
        with suppress(ValueError):
            yield ip_network(cidr, strict=False)


def _allows_all(policy: Obj, direction: str) -> bool:
    rules, peers = spec_of(policy).get(direction.lower()) or (), "from" if direction == "Ingress" else "to"
    return any(not rule.get(peers) and not rule.get("ports") for rule in rules)


class Clients:
    """The clients of a Service of any type arrive from a node or a pod of Kubernetes, or through `gateways`."""

    def __init__(self, clusters: Clusters, gateways: tuple[Network, ...]) -> None:
        self._gateways = gateways
        # The address of a site's Node is that of a bridge, which is outside the cluster.
        self._nodes = clusters.watch(clusters.upstream, "Node", labels=f"!{names.SITE}")
        self.policies = clusters.watch(clusters.upstream, "NetworkPolicy")
        self._networks: set[Network] | None = None
        self._nodes.subscribe(self._on_node)

    def admits(self, address: str) -> bool:
        """Whether a request from this IP address comes from the cluster."""
        if self._networks is None:
            of_nodes = (network for node in self._nodes.items.values() for network in _networks_of(node))
            self._networks = {*self._gateways, *of_nodes}
        source = ip_address(address)
        return any(source in network for network in self._networks)

    def closing_policy(self, pod: Obj, direction: str = "Ingress") -> str:
        """The name of a NetworkPolicy that restricts the pod's Ingress or Egress, or "".

        Kubernetes may replace a client's address with that of a node, so the bridge cannot apply ingress rules.
        Egress rules are about Kubernetes' network, and their copies would widen the site's own policies.
        """
        selecting = [
            policy
            for policy in self.policies.items.values()
            if namespace_of(policy) == namespace_of(pod)
            and direction in (spec_of(policy).get("policyTypes") or ())
            and selects(spec_of(policy).get("podSelector") or {}, labels_of(pod))
        ]
        is_open = any(_allows_all(policy, direction) for policy in selecting)
        return "" if is_open else min(map(name_of, selecting), default="")

    def _on_node(self, _change: str, _node: Obj, _old: Obj | None) -> None:
        self._networks = None
