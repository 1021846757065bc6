"""What kaironctl doctor reads from the nodes' capabilities: emulation, and what would stop a live migration."""

import ipaddress
from collections import defaultdict
from collections.abc import Iterator, Mapping

from kairon.kinds import cpu_controls, window
from kairon.kinds.machine import lost_cpu_features
from kairon.kinds.offers import in_lease
from kube32.client.objects import Obj

# A broken installation. A warning describes one that works, with a limitation.
BROKEN, WARNING = "BROKEN", "WARNING"
Finding = tuple[str, str]


def findings(leases: Mapping[str, Obj]) -> Iterator[Finding]:
    """Yields each finding's level and text. `leases` are those of the running agents, by node."""
    nodes = {node: in_lease(lease) for node, lease in sorted(leases.items())}
    for node, offers in nodes.items():
        if skew := window.problem(node, offers):
            yield BROKEN, f"{skew}; until then, it keeps its machines and gets no others"
        if offers.get("accelerator") == "tcg":
            why = offers.get("emulationReason") or "see the log of kairon-runtime"
            yield WARNING, f"node {node} emulates its guests, which is slow: {why}"
        yield from _certificate(node, offers.get("certificate") or {})
    live = {node: o for node, o in nodes.items() if any(row.get("live") for row in o.get("migration") or ())}
    for node in sorted(nodes.keys() - live.keys()) if len(nodes) > 1 else ():
        remedy = f"install certificates from kaironctl certificate {node}, and restart its runtime and agent"
        yield WARNING, f"node {node} cannot live-migrate: {remedy}"
    yield from _differences(live)


def _certificate(node: str, certificate: Obj) -> Iterator[Finding]:
    problem = certificate.get("problem")
    if certificate.get("name", node) != node:
        problem = f"they were issued for node {certificate['name']}"
    if problem:
        yield (
            BROKEN,
            f"the migration certificates of node {node} are unusable: {problem}; "
            f"replace them with kaironctl certificate {node}",
        )


def _differences(nodes: Mapping[str, Obj]) -> Iterator[Finding]:
    """Compares the nodes that offer live migration. A value that a runtime does not report is skipped."""
    for field, what in (("accelerator", "accelerators"), ("cpuVendor", "CPU vendors")):
        groups = defaultdict(list)
        for node, offers in nodes.items():
            if offers.get(field):
                groups[offers[field]].append(node)
        if len(groups) > 1:
            listed = "; ".join(f"{value}: {', '.join(names)}" for value, names in groups.items())
            yield WARNING, f"running guests cannot migrate between different {what} ({listed})"
    for field, what in (("machineTypes", "machine type"), ("cpuModels", "CPU model")):
        for default in sorted({offers[field][0] for offers in nodes.values() if offers.get(field)}):
            if lacking := [
                node for node, offers in nodes.items() if default not in offers.get(field, [default])
            ]:
                yield (
                    WARNING,
                    f"machines with the default {what} {default} cannot migrate to {', '.join(lacking)}",
                )
    for node, offers in nodes.items():
        for model in offers.get("missingCpuFeatures") or ():
            if lost := {one for other in nodes.values() for one in lost_cpu_features(other, offers, model)}:
                yield (
                    WARNING,
                    f"node {node} lacks {', '.join(sorted(lost))} of CPU model {model}, "
                    "so running guests that have these features cannot migrate to it",
                )
    for node, offers in nodes.items():
        if lost := {one for other in nodes.values() for one in cpu_controls.withheld_for(other, offers)}:
            yield (
                WARNING,
                f"node {node} lacks the speculation controls {', '.join(sorted(lost))}, so guests on other nodes "
                "boot without them, in order to migrate to it: update its microcode, its kernel and Kairon",
            )
    trusted = {node: (offers.get("certificate") or {}).get("authorities") for node, offers in nodes.items()}
    trusting = {node: set(authorities) for node, authorities in trusted.items() if authorities}
    if trusting and not set.intersection(*trusting.values()):
        yield (
            BROKEN,
            f"the certificates of nodes {', '.join(trusting)} have no common CA: "
            "issue all of them with kaironctl certificate in this cluster",
        )
    addresses = {node: offers["address"] for node, offers in nodes.items() if offers.get("address")}
    local = [node for node, address in addresses.items() if _is_local(address)]
    if local and len(local) < len(addresses):
        yield (
            WARNING,
            f"other hosts cannot migrate to {', '.join(local)}: "
            "set kairon-runtime --address there to an address that they can reach",
        )


def _is_local(address: str) -> bool:
    try:
        parsed = ipaddress.ip_address(address)
    except ValueError:
        return address == "localhost"
    return parsed.is_loopback or parsed.is_unspecified
