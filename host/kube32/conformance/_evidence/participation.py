"""Derives from a run's results which nodes have taken part."""

from collections.abc import Sequence
from dataclasses import dataclass, field

from kube32.conformance.runner import Result

SIMULATOR_ALONE = "No firmware took part: the simulator was only compared with itself."


@dataclass(frozen=True, slots=True)
class Participation:
    """`pods_ran` has each node that took part, with the cases whose pods ran there, which may be none."""

    pods_ran: dict[str, list[str]] = field(default_factory=dict)
    untested: dict[str, str] = field(default_factory=dict)
    """The firmware nodes that took no part, each with the reason."""
    is_simulator_alone: bool = False


def of(results: Sequence[Result]) -> Participation:
    """A node takes part as the control plane, as the subject of a case, or by running a pod."""
    nodes = next((result._nodes for result in results if result._nodes), None)
    if nodes is None:
        return Participation()
    pods_ran: dict[str, list[str]] = {}
    for result in (one for one in results if one._is_scenario and not one.skipped):
        for node in filter(None, (nodes.control_plane, result.subject)):
            pods_ran.setdefault(node, [])
        for node in sorted(result.pod_nodes):
            pods_ran.setdefault(node, []).append(result.name)
    untested = {node: reason for node, reason in nodes.unused.items() if node not in pods_ran}
    has_firmware = nodes.has_other_firmware or len(untested) < len(nodes.unused)
    return Participation(pods_ran, untested, bool(pods_ran) and not has_firmware)
