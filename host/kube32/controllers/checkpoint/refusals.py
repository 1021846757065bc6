"""Tells a node's limits from defects of a snapshot. Only a defect lets a pod restart without its state.

Nodes report both as RestoreError, with a cause. Released nodes send no cause, so their messages are searched.
"""

import re
from functools import cache

from kube32.contract import text
from kube32.contract.texts import sections
from kube32.controllers.checkpoint.whereabouts import restore_error
from kube32.controllers.placer import Placer
from kube32.formats.footprint import memory_limit
from kube32.formats.objects import Obj, condition, containers, status_of


async def may_restore_elsewhere(pod: Obj, placer: Placer) -> bool:
    """Whether the snapshot that the pod's node has refused is still of use."""
    if hit_node_limit(pod):
        return True
    # A trap in k32_restored may depend on the node, so each gets one attempt.
    trapped = _restore_cause(pod) == text.causes.restore_trapped()
    return trapped and (await placer.elsewhere(pod)).node is not None


def hit_node_limit(pod: Obj) -> bool:
    """Whether the pod's restore has failed on a limit that another node may not have."""
    cause = _restore_cause(pod)
    if cause == text.causes.memory_limit():
        return any(memory_limit(container) is None for container in containers(pod))
    return cause == text.causes.node_limit()


def has_fixable_blockers(checkpoint: Obj) -> bool:
    """Whether it has failed only because the pod is too large to save, or the target would miss an input."""
    status = status_of(checkpoint)
    if reason := status.get("reason"):
        return reason in (text.causes.state_too_large(), text.causes.input_missing())
    # Released nodes and control planes give no reason, so their blockers tell.
    blockers = status.get("blockers") or ()
    return bool(blockers) and all(is_too_large_to_save(one) or names_missing_input(one) for one in blockers)


def failed_for_memory(checkpoint: Obj) -> bool:
    """Whether it has failed because the pod's node had no memory for the snapshot."""
    status = status_of(checkpoint)
    if reason := status.get("reason"):
        return bool(reason == text.causes.out_of_memory())
    # Released nodes give no reason, so their message tells.
    return text.statuses.no_memory_now() in str(status.get("message") or "")


def is_too_large_to_save(blocker: str) -> bool:
    """Whether a blocker says that the node has let the pod hold more than it can save."""
    return _says(blocker, "blockers", "empty_dir", "config_bytes")


def names_missing_input(blocker: str) -> bool:
    """Whether a blocker names an object or a key that the target would have to read."""
    return _says(blocker, "migration", "object_missing", "key_missing")


def input_missing(pod: Obj) -> str | None:
    """Returns the message of a node that waits for a ConfigMap, a Secret or one of their keys."""
    names = "configmap_missing", "secret_missing", "configmap_key", "secret_key", "volume_key"
    cause = _reported_cause(pod)
    for status in status_of(pod).get("containerStatuses") or ():
        message = str(((status.get("state") or {}).get("waiting") or {}).get("message") or "")
        # A released node reports no cause, so its message tells.
        is_missing = cause == text.causes.input_missing() if cause else _says(message, "statuses", *names)
        if is_missing and message:
            return message
    return None


def _reported_cause(pod: Obj) -> str:
    return str((condition(pod, "PodReadyToStartContainers") or {}).get("reason") or "")


def _restore_cause(pod: Obj) -> str:
    if cause := _reported_cause(pod):
        return cause
    # A released node reports no cause, so its message tells.
    message = restore_error(pod) or ""
    if _says(message, "refusals", "memory_limit"):
        return text.causes.memory_limit()
    if _says(message, "traps", "stack") or _says(
        message, "refusals", "section_limit", "file_room", "file_fault"
    ):
        return text.causes.node_limit()
    return text.causes.restore_trapped() if _says(message, "refusals", "restored_trap") else ""


def _says(message: str, section: str, *names: str) -> bool:
    return any(_pattern(section, name).search(message) for name in names)


@cache
def _pattern(section: str, name: str) -> re.Pattern[str]:
    return re.compile(".*".join(map(re.escape, re.split(r"\{\w+\}", sections()[section][name]))))
