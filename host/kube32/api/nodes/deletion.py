"""Warns whoever deletes a Node or a Checkpoint of the pods whose state this puts at risk."""

from kube32.contract import Limits, resource_of, text
from kube32.model.checkpoints import awaits, has_data, is_open, latest_periodic
from kube32.model.objects import (
    Obj,
    controller_of,
    has_started,
    is_deleting,
    is_finished,
    key_of,
    namespace_of,
    node_of,
    spec_of,
    status_of,
)
from kube32.store import Store


def warnings_of(store: Store, node: str, limits: Limits) -> list[str]:
    """One warning that names the pods, or none."""
    checkpoints = [entry.obj for entry in store.scan(resource_of("Checkpoint").prefix)[0]]
    pods = (entry.obj for entry in store.scan(resource_of("Pod").prefix)[0])
    names = ["/".join(key_of(pod)) for pod in pods if _has_state_only_on(node, pod, checkpoints)]
    if not names:
        return []
    if (more := len(names) - limits.warning_pods) > 0:
        names[limits.warning_pods :] = [text.migration.more_pods(count=more)]
    seconds = 2 * limits.node_lost_ms // 1000
    return [text.migration.node_has_pods(node=node, seconds=seconds, pods=", ".join(names))]


def checkpoint_warnings(store: Store, checkpoint: Obj) -> list[str]:
    """A warning if it was the latest periodic checkpoint of its pod. The store may already have deleted it."""
    pod = namespace_of(checkpoint), str(spec_of(checkpoint).get("podName"))
    if store.get(resource_of("Pod").object_key(*pod)) is None:
        return []
    stored = (entry.obj for entry in store.scan(resource_of("Checkpoint").prefix)[0])
    is_latest = latest_periodic([checkpoint, *stored], pod) is checkpoint
    return [text.migration.only_checkpoint(pod=pod[1])] if is_latest else []


def _has_state_only_on(node: str, pod: Obj, checkpoints: list[Obj]) -> bool:
    if not has_started(pod):
        streamed = (c for c in checkpoints if is_open(c) and not has_data(c))
        return any(
            status_of(c).get("nodeName") == node and namespace_of(c) == namespace_of(pod) and awaits(pod, c)
            for c in streamed
        )
    if node_of(pod) != node or is_deleting(pod) or is_finished(pod):
        return False
    is_daemon = (controller_of(pod) or {}).get("kind") == "DaemonSet"
    return is_daemon or latest_periodic(checkpoints, key_of(pod)) is None
