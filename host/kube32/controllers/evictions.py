"""Ends evictions whose move has failed: the pod is deleted, as any pod that cannot move ("Drain and evictions").

One that no other node had room for is evicted once more: it is saved and waits for a node. One that only the
limits of its node or a missing object keep from moving is never deleted: the drain waits, and an event says why.

The API server asks the pod's PodDisruptionBudgets. If they refuse, the pod is deleted as soon as they allow it. Nothing
is remembered: what is left to do is in the failed Checkpoints. Who cancels or deletes one ends the eviction.

A node that has died is often drained. Its pods with a periodic checkpoint are not deleted: they go on elsewhere
(policies/rescue.py) once the node counts as lost. If it was not lost after all, they are evicted once more, and may
move.
"""

import asyncio

from kube32.client.api import ApiClient, ApiError
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.queue import NotYet, WorkQueue
from kube32.contract import NAMES, Limits
from kube32.controllers.checkpoint.refusals import failed_for_memory, has_fixable_blockers
from kube32.controllers.checkpoint.whereabouts import memory_missing
from kube32.controllers.lost_pods import is_lost
from kube32.controllers.policies.rescue import asks
from kube32.controllers.scheduling import is_cordoned
from kube32.model.blockers import NEVER
from kube32.model.checkpoints import has_failed_eviction, is_eviction, is_open, latest_periodic
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    is_deleting,
    key_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)
from kube32.model.policies import saved_every_s

_RETRY_MAX_S = 10.0
# Until the loss of a node is written.
_NOTICE_S = 5.0


class Evictions:
    """Follows the Checkpoints that evictions have made."""

    def __init__(
        self,
        client: ApiClient,
        pods: Informer,
        nodes: Informer,
        checkpoints: Informer,
        limits: Limits,
        events: EventRecorder,
    ) -> None:
        self._client = client
        self._events = events
        self._pods = pods
        self._nodes = nodes
        self._checkpoints = checkpoints
        self._lost_s = limits.node_lost_ms / 1000 + _NOTICE_S
        # When each failure was seen first, by the Checkpoint's uid.
        self._since: dict[str, float] = {}
        self._queue: WorkQueue[Key] = WorkQueue(_RETRY_MAX_S)
        checkpoints.subscribe(self._on_checkpoint)

    def _on_checkpoint(self, kind: str, checkpoint: Obj, old: Obj | None) -> None:
        if kind == "DELETED":
            self._since.pop(uid_of(checkpoint), None)
        elif has_failed_eviction(checkpoint):
            self._queue.add(key_of(checkpoint))

    async def run(self) -> None:
        """Deletes pods until cancelled."""
        await self._queue.run(self._finish)

    async def _finish(self, key: Key) -> None:
        checkpoint = self._checkpoints.get(*key)
        if checkpoint is None or not has_failed_eviction(checkpoint):
            return
        name, uid = str(spec_of(checkpoint).get("podName")), str(spec_of(checkpoint).get("podUID"))
        pod = self._pods.get(key[0], name)
        if pod is None or uid_of(pod) != uid or is_deleting(pod):
            return  # the move was undone, or somebody else has deleted it
        if self._is_called_off(checkpoint, pod):
            await self._client.delete("Checkpoint", key[1], key[0], uid=uid_of(checkpoint))
            return
        if any(is_open(c) and spec_of(c).get("podName") == name for c in self._in(key[0])):
            raise NotYet("the pod is migrating again, after another eviction or a user's request")
        if self._may_come_back(pod, checkpoint):
            raise NotYet(
                f"node {node_of(pod)} may have failed; if so, the pod will resume from its checkpoint"
            )
        message = str(status_of(checkpoint).get("message") or "")
        if _is_held_by_limits(pod, checkpoint):
            self._events.event(pod, "EvictionBlocked", cause=memory_missing(pod) or message)
            # Else the failure would delete the pod later, once it looks different.
            await self._client.delete("Checkpoint", key[1], key[0], uid=uid_of(checkpoint))
            return
        # Without room elsewhere the pod can still wait for it, if its budgets allow that.
        may_move = (
            status_of(checkpoint).get("reason") == "NoRoom"
            or failed_for_memory(checkpoint)
            or self._may_move(checkpoint)
        )
        marks = {} if may_move else {NAMES.ann_migration: NEVER}
        eviction = {
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": {"name": name, "namespace": key[0], "annotations": marks},
            "deleteOptions": {"preconditions": {"uid": uid}},
        }
        try:
            await self._client.create("Pod", eviction, key[0], name=name, subresource="eviction")
        except ApiError as error:
            if not error.is_outdated:
                raise
            return
        if marks and await self._is_going(pod):
            self._events.event(pod, "EvictedAfresh", cause=message)

    async def _is_going(self, pod: Obj) -> bool:
        """Whether the pod was deleted. If it was evicted once more in just this moment, it moves."""
        try:
            found = await self._client.get("Pod", key_of(pod)[1], key_of(pod)[0])
        except ApiError as error:
            return error.is_not_found
        return uid_of(found) == uid_of(pod) and is_deleting(found)

    def _in(self, namespace: str) -> list[Obj]:
        return [c for key, c in self._checkpoints.items.items() if key[0] == namespace]

    def _is_called_off(self, checkpoint: Obj, pod: Obj) -> bool:
        """Whether nobody wants the pod to go any more: its node was stopped or drained, and takes pods again."""
        node = self._nodes.get("", node_of(pod)) or {}
        if annotation(checkpoint, NAMES.ann_left) == "true":
            return annotation(node, NAMES.ann_left) != "true"
        return annotation(checkpoint, NAMES.ann_drained) == "true" and not is_cordoned(node)

    def _may_come_back(self, pod: Obj, checkpoint: Obj) -> bool:
        """Whether the pod has a saved state, and its node has lost its run, or is lost, or may be unnoticed."""
        if (
            saved_every_s(pod) is None
            or latest_periodic(self._checkpoints.items.values(), key_of(pod)) is None
        ):
            return False
        if status_of(checkpoint).get("blockers"):
            return asks(pod)  # the node has answered
        lost = is_lost(self._nodes.get("", node_of(pod)))
        if not lost and not status_of(checkpoint).get("nodeName"):
            return False  # the node was not even asked: no other takes the pod
        now = asyncio.get_running_loop().time()
        since = self._since.setdefault(uid_of(checkpoint), now)
        return lost or now - since < self._lost_s

    def _may_move(self, checkpoint: Obj) -> bool:
        """Whether the pod has waited for the loss of its node, and this was its first try."""
        uid = spec_of(checkpoint).get("podUID")
        tries = [
            c for c in self._checkpoints.items.values() if is_eviction(c) and spec_of(c).get("podUID") == uid
        ]
        return uid_of(checkpoint) in self._since and len(tries) == 1


def _is_held_by_limits(pod: Obj, checkpoint: Obj) -> bool:
    """Whether the pod has state that its node cannot hand over for its size, for lack of memory or of an object.

    A node cannot send a saved pod that waits for memory.
    """
    is_blocked = bool(status_of(checkpoint).get("blockers"))
    return is_blocked and (has_fixable_blockers(checkpoint) or memory_missing(pod) is not None)
