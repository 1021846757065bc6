"""A pod that its node has no memory for goes to another one, as Kubernetes' owners would start another pod there.

The scheduler knows what pods request, and not what they take. So it may bind a pod to a node whose others have grown.
Only a pod that an owner has made and that has not started yet is bound anew: any other may be meant for its node, or
have its state there. A pod whose template names the node waits there.
"""

from collections.abc import Mapping
from http import HTTPStatus

from kube32.client.api import ApiError
from kube32.client.informer import Informer
from kube32.client.queue import NotYet, WorkQueue
from kube32.contract import NAMES
from kube32.controllers.bookings import Bookings
from kube32.controllers.checkpoint.failure import StepFailed
from kube32.controllers.checkpoint.replacement import Replacements
from kube32.controllers.checkpoint.whereabouts import memory_missing
from kube32.controllers.scheduling import choose
from kube32.controllers.workloads.deployments.status import HASH_LABEL
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    controller_of,
    has_started,
    is_deleting,
    is_finished,
    is_true,
    key_of,
    labels_of,
    node_of,
    spec_of,
    status_of,
)

_RETRY_MAX_S = 30.0


class FullNodes:
    """Follows pods."""

    def __init__(
        self,
        replacements: Replacements,
        pods: Informer,
        nodes: Informer,
        bookings: Bookings,
        owners: Mapping[str, Informer] | None = None,
    ) -> None:
        self._owners = owners or {}
        self._replacements = replacements
        self._pods = pods
        self._nodes = nodes
        self._bookings = bookings
        self._queue: WorkQueue[Key] = WorkQueue(_RETRY_MAX_S)
        # For each pod, the nodes that had no memory for it without being under pressure.
        self._too_small: dict[Key, set[str]] = {}
        pods.subscribe(self._on_pod)

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        if kind == "DELETED" or has_started(pod):
            self._too_small.pop(key_of(pod), None)
        if kind == "DELETED":
            self._queue.drop(key_of(pod))
        elif _may_go(pod):
            self._queue.add(key_of(pod))

    async def run(self) -> None:
        """Binds pods anew until cancelled."""
        await self._queue.run(self._work)

    async def _work(self, key: Key) -> None:
        pod = self._pods.get(*key)
        if pod is None or not _may_go(pod) or is_pinned_by_template(pod, self._owners):
            return
        node = self._nodes.get("", node_of(pod))
        # The scheduler avoids only nodes under pressure. From any other node the pod is bound to its target directly.
        direct = node is not None and not is_true(node, "MemoryPressure")
        if direct:
            if any("persistentVolumeClaim" in volume for volume in spec_of(pod).get("volumes") or ()):
                raise NotYet("only the scheduler can place a pod with a PVC")
            self._too_small.setdefault(key, set()).add(node_of(pod))
        tried = tuple(self._too_small[key]) if direct else ()
        place = choose(pod, list(self._nodes.items.values()), self._bookings.load, exclude=tried)
        if place.node is None or place.node == node_of(pod):
            raise NotYet(f"no other node can run the pod: {place.reason}")
        try:
            await self._replacements.replace(pod, place.node if direct else "", restore_from=None)
        except StepFailed as error:
            raise NotYet(error.message) from None
        except ApiError as error:
            if error.code != HTTPStatus.CONFLICT and not error.is_not_found:
                raise


def is_pinned_by_template(pod: Obj, owners: Mapping[str, Informer]) -> bool:
    """Whether the owner's template, or that of the pod's revision, names the pod's node."""
    reference = controller_of(pod) or {}
    informer = owners.get(str(reference.get("kind")))
    owner = (informer.get(key_of(pod)[0], str(reference.get("name"))) if informer else None) or {}
    hash_ = labels_of(pod).get(HASH_LABEL)
    revisions = [row for row in status_of(owner).get("history") or () if row.get("hash") == hash_]
    return any(node_of(row.get("template") or {}) == node_of(pod) for row in (spec_of(owner), *revisions))


def _may_go(pod: Obj) -> bool:
    owner = controller_of(pod)
    if owner is None or owner.get("kind") == "DaemonSet" or not node_of(pod):
        return False
    if annotation(pod, NAMES.ann_restore_from) is not None:
        return False  # the Checkpoint controller finds a node that can restore it
    return memory_missing(pod) is not None and not (has_started(pod) or is_deleting(pod) or is_finished(pod))
