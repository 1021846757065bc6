"""Decides what the egress rules of NetworkPolicies allow. Pure."""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from ipaddress import IPv4Network, IPv6Network, ip_network

from kube32.formats.label_selectors import selects
from kube32.formats.objects import Obj, labels_of, namespace_of, spec_of


@dataclass(frozen=True, slots=True)
class Destination:
    """A host outside the cluster, or a `pod` behind a Service with the labels of its namespace."""

    address: str
    port: int
    pod: Obj | None = None
    namespace_labels: Mapping[str, str] = field(default_factory=dict)
    protocol: str = "TCP"


def network_of(cidr: str) -> IPv4Network | IPv6Network | None:
    """None unless the text is ADDRESS/BITS."""
    try:
        return ip_network(cidr, strict=False) if re.fullmatch(r"[0-9a-fA-F:.]+/[0-9]+", cidr) else None
    except ValueError:
        return None


def covers(outer: str, inner: str) -> bool:
    """Whether one CIDR contains the other, or equals it."""
    a, b = network_of(outer), network_of(inner)
    return a is not None and b is not None and b.network_address in a and b.prefixlen >= a.prefixlen


def restricts_egress(policy: Obj) -> bool:
    """Whether the policy limits what the pods that it selects may call."""
    return "Egress" in (spec_of(policy).get("policyTypes") or ())


def port_number(pod: Obj, port: int | str) -> int:
    """Resolves the name of a container port; 0 if the pod has no such port."""
    if isinstance(port, int):
        return port
    rows = (row for container in spec_of(pod).get("containers") or () for row in container.get("ports") or ())
    return next((int(row["containerPort"]) for row in rows if row.get("name") == port), 0)


def allows(policies: Iterable[Obj], caller: Obj, to: Destination) -> bool:
    """`policies` are those of the caller's namespace. A pod that none of them selects may call everything."""
    specs = [spec_of(policy) for policy in policies if restricts_egress(policy)]
    specs = [spec for spec in specs if selects(spec.get("podSelector") or {}, labels_of(caller))]
    return not specs or any(
        (not rule.get("to") or any(_is_peer(peer, namespace_of(caller), to) for peer in rule["to"]))
        and (not rule.get("ports") or any(_is_port(port, to) for port in rule["ports"]))
        for spec in specs
        for rule in spec.get("egress") or ()
    )


def _is_peer(peer: Obj, namespace: str, to: Destination) -> bool:
    if block := peer.get("ipBlock"):
        host = f"{to.address}/32"
        return covers(block["cidr"], host) and not any(
            covers(cidr, host) for cidr in block.get("except") or ()
        )
    if to.pod is None or not selects(peer.get("podSelector") or {}, labels_of(to.pod)):
        return False
    namespaces = peer.get("namespaceSelector")
    return (
        namespace_of(to.pod) == namespace if namespaces is None else selects(namespaces, to.namespace_labels)
    )


def _is_port(rule: Obj, to: Destination) -> bool:
    if rule.get("protocol", "TCP") != to.protocol:
        return False
    if rule.get("port") is None:
        return True
    first = port_number(to.pod or {}, rule["port"])
    return 0 < first <= to.port <= (rule.get("endPort") or first)
