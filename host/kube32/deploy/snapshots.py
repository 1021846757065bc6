"""Deletes the Checkpoints of deleted objects. A snapshot has a pod's memory, and so its secrets.

A Checkpoint knows its pod only by name. Nodes delete their own saved pods with the pod, or at their next start.
"""

import re
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.deploy import inventory
from kube32.deploy.actions import Actions
from kube32.deploy.inventory import Inventory
from kube32.model.checkpoints import is_kept, is_periodic, phase_of
from kube32.model.objects import Obj, is_deleting, name_of, namespace_of, spec_of, uid_of
from kube32.model.projects import WORKLOADS

_PREFIX_CHARS = 58
# What follows a workload's name: a template's hash or a Job's index, and a random suffix. Both have no vowels.
_GENERATED = "(?:[b-df-hj-np-tv-xz0-9]{0,10}-?)[b-df-hj-np-tv-xz0-9]{5}"


@contextmanager
def deleted_with(actions: Actions, cluster: Cluster, found: Inventory, objects: list[Obj]) -> Iterator[None]:
    """Surrounds the actions that delete these objects and wait for their pods.

    The first pass comes before them, because after an interruption no command would know the objects any more.
    """
    pods: dict[str, list[str]] = {}
    for obj in objects:
        if pattern := _pod_names(obj):
            pods.setdefault(namespace_of(obj) or cluster.namespace, []).append(pattern)
    own = {name_of(pod) for obj in objects for pod in (obj, *found.pods_of(obj))}
    spared = {name for namespace, name in found.pods if namespace in pods} - own
    actions.add(partial(_delete_all, cluster, pods, spared, is_last=False))
    yield
    actions.add(partial(_delete_all, cluster, pods, spared, is_last=True))


def _pod_names(obj: Obj) -> str:
    """A pattern for the names of an object's pods, also of earlier ones; "" if it has none."""
    if obj["kind"] == "Device":
        return re.escape(f"{name_of(obj)}-driver")
    if obj["kind"] == "Pod":
        return re.escape(name_of(obj))
    if obj["kind"] in WORKLOADS:
        return re.escape(f"{name_of(obj)}-"[:_PREFIX_CHARS]) + _GENERATED
    return ""


def _is_users(checkpoint: Obj) -> bool:
    is_saved = spec_of(checkpoint).get("action", "Save") == "Save" and phase_of(checkpoint) != "Failed"
    return is_kept(checkpoint) or (is_saved and not is_periodic(checkpoint))


async def _delete_all(
    cluster: Cluster, pods: dict[str, list[str]], spared: set[str], *, is_last: bool
) -> None:
    """`pods` has the patterns by namespace. The `spared` pods are those of others. The last call names what stays."""
    for namespace, patterns in pods.items():
        matches = partial(re.fullmatch, "|".join(patterns))
        for checkpoint in await inventory._if_allowed(cluster, "Checkpoint", namespace) or ():
            pod = str(spec_of(checkpoint).get("podName"))
            if pod in spared or is_deleting(checkpoint) or not matches(pod):
                continue
            cause = "a user saved it" if _is_users(checkpoint) else await _delete(cluster, checkpoint)
            if cause and is_last:
                _name_remaining(cluster, checkpoint, cause)


async def _delete(cluster: Cluster, checkpoint: Obj) -> str:
    """Returns why it stays, or ""."""
    try:
        await cluster.client.delete(
            "Checkpoint", name_of(checkpoint), namespace_of(checkpoint), uid=uid_of(checkpoint)
        )
    except ApiError as error:
        return "" if error.is_outdated else f"it cannot be deleted ({error.message})"
    return ""


def _name_remaining(cluster: Cluster, checkpoint: Obj, cause: str) -> None:
    name, namespace = name_of(checkpoint), namespace_of(checkpoint)
    option = "" if namespace == "default" else f" -n {namespace}"
    cluster.findings.warn(
        f"checkpoint/{name} stays, because {cause}. It has the memory of pod {spec_of(checkpoint)['podName']}, "
        f"with any secrets; to delete it: kubectl{option} delete checkpoint {name}"
    )
