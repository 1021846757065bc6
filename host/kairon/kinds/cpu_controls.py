"""Compares the speculation controls that nodes offer their guests, by the nodes' capabilities."""

from kube32.client.objects import Obj

# The field in a runtime's capabilities, and in a Machine's status.
FIELD = "cpuControls"


def missing(holder: Obj, target: Obj) -> list[str]:
    """Returns the controls of a node's capabilities or a Machine's status that the node `target` does not offer."""
    return [name for name in holder.get(FIELD) or () if name not in (target.get(FIELD) or ())]


def withheld_for(own: Obj, other: Obj) -> list[str]:
    """Returns the controls that a node must withhold, so that its running guests can migrate to the other node."""
    are_alike = all(own.get(field) == other.get(field) for field in ("accelerator", "cpuVendor"))
    are_live = all(any(row.get("live") for row in one.get("migration") or ()) for one in (own, other))
    return missing(own, other) if are_alike and are_live else []
