"""The node's limit of pods, for pods that name their node and so bypass the scheduler.

The firmware's kubelet/pod_slot.cpp is the same.
"""

import asyncio

from kube32.contract import NAMES, text
from kube32.kubelet.state.context import PodContext
from kube32.model.objects import Obj, annotation, is_true, status_of


def is_admitted(pod: Obj) -> bool:
    """The control plane has counted the pods that it schedules or restores.

    PodScheduled is also set by this node's first status, so a pod that has been admitted stays so after a restart
    or an upgrade.
    """
    states = [status.get("state") or {} for status in status_of(pod).get("containerStatuses") or []]
    if any((state.get("waiting") or {}).get("reason") == text.reasons.no_slot() for state in states):
        return False
    return is_true(pod, "PodScheduled") or annotation(pod, NAMES.ann_restore_from) is not None


async def wait_for_slot(context: PodContext) -> None:
    """Reports that the node is full, and returns when it no longer is."""
    node = context.node
    message = text.statuses.no_slot(node=node.node_name, limit=node.facts.allocatable["pods"])
    _show(context, text.reasons.no_slot(), message)
    context.event("Failed", cause=message)
    # A slot must be free at two checks, because the replacement of a driver may be about to take it.
    free_checks = 0
    while free_checks < 2:
        await asyncio.sleep(node.limits.pod_place_kept_ms / 1000)
        free_checks = free_checks + 1 if node.has_free_slot() else 0
    _show(context, text.reasons.container_creating())


def _show(context: PodContext, reason: str, message: str = "") -> None:
    for record in context.record.containers:
        record.wait(reason, message)
    context.changed()
