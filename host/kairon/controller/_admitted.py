"""Which machines count against capacity and quotas, and the order in which the others are admitted."""

from collections.abc import Iterable

from kairon.kinds.machine import has_guest, node_of, wants_power
from kube32.client.objects import Obj, condition, key_of, metadata_of, status_of


def is_admitted(machine: Obj) -> bool:
    """Whether the machine runs on its node, or may start there. Naming a node is not enough."""
    if not node_of(machine) or not wants_power(machine):
        return False
    status = status_of(machine)
    if has_guest(machine) or status.get("phase") == "Starting":
        return True
    scheduled = condition(machine, "Scheduled") or {}
    if scheduled.get("status") != "True":
        return False
    if status.get("phase") not in ("Halted", "Stopped"):
        return True
    # An admission from before the node reported the machine as off has expired.
    return bool(scheduled.get("observedGeneration", 0) >= status.get("observedGeneration", 0))


def oldest_first(machines: Iterable[Obj]) -> list[Obj]:
    """Machines of the same second are ordered by namespace and name."""
    return sorted(machines, key=lambda one: (metadata_of(one).get("creationTimestamp") or "", key_of(one)))
