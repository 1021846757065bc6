"""Tells a node's limits from defects of a snapshot. Only a defect lets a pod restart without its state.

Nodes report both as RestoreError, with a cause.
"""

from kube32.contract import text
from kube32.controllers.placer import Placer
from kube32.model.footprint import memory_limit
from kube32.model.objects import Obj, condition, containers, status_of


async def may_restore_elsewhere(pod: Obj, placer: Placer) -> bool:
    """Whether the snapshot that the pod's node has refused is still of use."""
    if hit_node_limit(pod):
        return True
    # A trap in k32_restored may depend on the node, so each gets one attempt.
    trapped = _reported_cause(pod) == text.causes.restore_trapped()
    return trapped and (await placer.elsewhere(pod)).node is not None


def hit_node_limit(pod: Obj) -> bool:
    """Whether the pod's restore has failed on a limit that another node may not have."""
    cause = _reported_cause(pod)
    if cause == text.causes.memory_limit():
        return any(memory_limit(container) is None for container in containers(pod))
    return cause == text.causes.node_limit()


def has_fixable_blockers(checkpoint: Obj) -> bool:
    """Whether it has failed only because the pod is too large to save, or the target would miss an input."""
    return status_of(checkpoint).get("reason") in (text.causes.state_too_large(), text.causes.input_missing())


def failed_for_memory(checkpoint: Obj) -> bool:
    """Whether it has failed because the pod's node had no memory for the snapshot."""
    return bool(status_of(checkpoint).get("reason") == text.causes.out_of_memory())


def input_missing(pod: Obj) -> str | None:
    """Returns the message of a node that waits for a ConfigMap, a Secret or one of their keys."""
    if _reported_cause(pod) != text.causes.input_missing():
        return None
    for status in status_of(pod).get("containerStatuses") or ():
        if message := ((status.get("state") or {}).get("waiting") or {}).get("message"):
            return str(message)
    return None


def _reported_cause(pod: Obj) -> str:
    return str((condition(pod, "PodReadyToStartContainers") or {}).get("reason") or "")
