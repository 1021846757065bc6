"""Pods with a checkpoint interval go on from their latest periodic checkpoint when their run is lost ("Periodic
checkpoints and node loss" of the specification).

- Their node is lost: the scheduler binds them to another. Their kubelet has stopped them before that (node_fence_ms).
  The API server refuses the write if the node has been heard of again.
- Their kubelet has restarted and asks for it: they go on where they are, or elsewhere if they were evicted meanwhile.

A pod that no other node takes stays bound while it is tolerated there, since its node may come back with a newer state.
Without such a checkpoint, rules start as after a power cut, and any other pod is evicted as usual.
"""

from http import HTTPStatus

from kube32.client.api import ApiError
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.queue import NotYet, WorkQueue
from kube32.contract import text
from kube32.controllers.checkpoint.failure import StepFailed
from kube32.controllers.checkpoint.replacement import Replacements
from kube32.controllers.lost_pods import is_lost
from kube32.controllers.placer import Placer, saved_footprint
from kube32.model.checkpoints import has_failed_eviction, is_open, latest_periodic
from kube32.model.objects import (
    Key,
    Obj,
    containers,
    is_deleting,
    is_finished,
    is_true,
    key_of,
    metadata_of,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)
from kube32.model.policies import saved_every_s
from kube32.model.rule_sets import is_rules_pod

_RETRY_MAX_S = 10.0


class Rescue:
    """Follows pods, nodes and Checkpoints."""

    def __init__(
        self,
        replacements: Replacements,
        pods: Informer,
        nodes: Informer,
        checkpoints: Informer,
        placer: Placer,
        events: EventRecorder,
    ) -> None:
        self._replacements = replacements
        self._pods = pods
        self._nodes = nodes
        self._checkpoints = checkpoints
        self._placer = placer
        self._events = events
        self._queue: WorkQueue[Key] = WorkQueue(_RETRY_MAX_S)
        pods.subscribe(self._on_pod)
        nodes.subscribe(self._on_node)
        checkpoints.subscribe(self._on_checkpoint, replay=False)

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        if kind == "DELETED":
            self._queue.drop(key_of(pod))
        elif self._is_concerned(pod):
            self._queue.add(key_of(pod))

    def _on_node(self, kind: str, node: Obj, old: Obj | None) -> None:
        """A node is lost, or there may be room for those that wait."""
        if kind == "MODIFIED" and old is not None and _offer(old) == _offer(node):
            return
        for key, pod in self._pods.items.items():
            if self._is_concerned(pod):
                self._queue.add(key)

    def _on_checkpoint(self, kind: str, checkpoint: Obj, old: Obj | None) -> None:
        pod = self._pods.get(namespace_of(checkpoint), str(spec_of(checkpoint).get("podName") or ""))
        if pod is not None and self._is_concerned(pod):
            self._queue.add(key_of(pod))

    def _is_concerned(self, pod: Obj) -> bool:
        if saved_every_s(pod) is None or is_deleting(pod) or is_finished(pod) or not node_of(pod):
            return False
        return asks(pod) or is_lost(self._nodes.get("", node_of(pod)))

    async def run(self) -> None:
        """Brings pods back until cancelled."""
        await self._queue.run(self._work)

    async def _work(self, key: Key) -> None:
        pod = self._pods.get(*key)
        if pod is None or not self._is_concerned(pod) or self._moves(pod):
            return
        if asks(pod) and not is_lost(self._nodes.get("", node_of(pod))):
            if self._latest(pod) is not None:
                await self._replace(pod, "" if self._is_evicted(pod) else node_of(pod))
            elif spec_of(pod).get("restartPolicy", "Always") == "Always":
                await self._replace(pod, node_of(pod))  # else the kubelet ends it as the restart policy says
        elif self._can_start_elsewhere(pod):
            footprint = saved_footprint(self._latest(pod) or {})
            place = await self._placer.elsewhere(pod, footprint, allow_cordoned=True)
            if place.node is None:
                raise NotYet(place.reason)
            await self.rescue(pod)

    async def rescue(self, pod: Obj) -> bool:
        """Leaves a pod of a lost node to the scheduler, which restores it. Returns False if it cannot.

        Raises NotYet if its node is not lost after all.
        """
        if saved_every_s(pod) is None or is_finished(pod) or not self._can_start_elsewhere(pod):
            return False
        await self._replace(pod, "", lost=True)
        return True

    async def _replace(self, pod: Obj, node: str, *, lost: bool = False) -> None:
        latest = self._latest(pod)
        name = None if latest is None else name_of(latest)
        try:
            replaced = await self._replacements.replace(pod, node, restore_from=name, lost=lost)
        except StepFailed as error:
            raise NotYet(error.message) from None
        except ApiError as error:
            if error.code == HTTPStatus.CONFLICT:
                raise NotYet(error.message) from None
            if not error.is_not_found:
                raise
        else:
            if name is None and not lost:
                cause = text.statuses.no_checkpoint(node=node)
                container = containers(pod)[0].get("name")
                self._events.event(replaced, "StateLost", container=container, cause=cause)

    def _can_start_elsewhere(self, pod: Obj) -> bool:
        return not _is_daemon(pod) and (is_rules_pod(pod) or self._latest(pod) is not None)

    def _latest(self, pod: Obj) -> Obj | None:
        return latest_periodic(self._checkpoints.items.values(), key_of(pod))

    def _moves(self, pod: Obj) -> bool:
        """Whether an open move has the pod: it has a newer state, or says so when it is over."""
        key = key_of(pod)
        return any(
            (namespace_of(c), spec_of(c).get("podName")) == key and is_open(c)
            for c in self._checkpoints.items.values()
        )

    def _is_evicted(self, pod: Obj) -> bool:
        """Whether the pod was to leave its node, which could not save it."""
        return any(
            has_failed_eviction(c) and spec_of(c).get("podUID") == uid_of(pod)
            for c in self._checkpoints.items.values()
        )


def asks(pod: Obj) -> bool:
    """Whether the pod's kubelet has lost its run and waits for the checkpoint."""
    waiting = [
        (s.get("state") or {}).get("waiting") or {} for s in status_of(pod).get("containerStatuses") or ()
    ]
    return any(state.get("reason") == text.reasons.run_lost() for state in waiting)


def _is_daemon(pod: Obj) -> bool:
    """Whether the pod belongs to its node."""
    return any(owner.get("kind") == "DaemonSet" for owner in metadata_of(pod).get("ownerReferences") or ())


def _offer(node: Obj) -> tuple[object, ...]:
    status = status_of(node)
    return is_lost(node), is_true(node, "Ready"), spec_of(node), status.get("allocatable")
