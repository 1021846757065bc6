"""Taint eviction: deletes pods from nodes with NoExecute taints that they do not tolerate, or not any longer.

A pod of a lost node that has a periodic checkpoint is restored elsewhere instead. One without an owner waits for its
node: that was stopped and has saved it, or only sleeps, and nobody else would start the pod again. If somebody has
given that pod another time than the default one, it counts.

A pod that is pinned, or holds hardware and can run nowhere else, waits likewise: replacing it would only reset it.

tolerationSeconds count on our own clock, from when we saw the taint.
"""

import asyncio
from collections.abc import Iterable, Mapping

from kube32.client.api import ApiClient, ApiError
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.queue import NotYet
from kube32.contract import NAMES, EventName, text
from kube32.controllers.checkpoint.whereabouts import is_on_its_way
from kube32.controllers.deadlines import Deadlines
from kube32.controllers.lost_pods import is_lost
from kube32.controllers.node_match import toleration_of
from kube32.controllers.policies.full_nodes import is_pinned_by_template
from kube32.controllers.policies.rescue import Rescue
from kube32.controllers.scheduling import choose
from kube32.formats.times import now_rfc3339
from kube32.model.hardware.requests import request_of
from kube32.model.needs import volume_claims
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    controller_of,
    is_deleting,
    is_finished,
    key_of,
    name_of,
    node_of,
    spec_of,
    uid_of,
)
from kube32.model.workloads import can_only_return

_Ticket = tuple[str, str, str]
_LOOK_AGAIN_S = 5.0


def seconds_tolerated(pod: Obj, taints: Iterable[Obj]) -> float | None:
    """Returns how long the pod may stay with these taints: 0 if it does not tolerate one, None for ever."""
    shortest: float | None = None
    for taint in taints:
        toleration = toleration_of(pod, taint)
        if toleration is None:
            return 0
        seconds = toleration.get("tolerationSeconds")
        if seconds is not None and (shortest is None or seconds < shortest):
            shortest = max(float(seconds), 0)
    return shortest


def _no_execute(node: Obj | None) -> list[Obj]:
    taints = spec_of(node).get("taints") or [] if node is not None else []
    return [t for t in taints if t.get("effect") == "NoExecute"]


def _has_outage_taint(node: Obj | None) -> bool:
    """The taint outlasts the outage by a moment, so the node's condition does not tell."""
    return any(t.get("key") in (NAMES.taint_unreachable, NAMES.taint_not_ready) for t in _no_execute(node))


class TaintEviction:
    """Follows pods and nodes. What becomes of a pod on its way is its move's concern."""

    def __init__(
        self,
        client: ApiClient,
        pods: Informer,
        nodes: Informer,
        checkpoints: Informer,
        rescue: Rescue,
        events: EventRecorder,
        default_s: float,
        owners: Mapping[str, Informer] | None = None,
    ) -> None:
        self._owners = owners or {}
        self._client = client
        self._pods = pods
        self._nodes = nodes
        self._checkpoints = checkpoints
        self._rescue = rescue
        self._events = events
        self._default_s = default_s
        self._due: Deadlines[_Ticket] = Deadlines()
        # When the pod's time began, and how long it lasts.
        self._since: dict[_Ticket, tuple[float, float]] = {}
        pods.subscribe(self._on_pod)
        nodes.subscribe(self._on_node)

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        if old is not None and uid_of(old) != uid_of(pod):
            self._forget(_ticket(old))
        if kind == "DELETED" or is_deleting(pod) or is_finished(pod):
            self._forget(_ticket(pod))
        elif node_of(pod):
            self._look(pod, _no_execute(self._nodes.get("", node_of(pod))))

    def _on_node(self, kind: str, node: Obj, old: Obj | None) -> None:
        taints = [] if kind == "DELETED" else _no_execute(node)
        if not taints and not self._since:
            return
        if kind == "MODIFIED" and _no_execute(old) == taints:
            return
        for pod in self._pods.items.values():
            if node_of(pod) == name_of(node) and not is_deleting(pod) and not is_finished(pod):
                self._look(pod, taints)

    def _look(self, pod: Obj, taints: list[Obj]) -> None:
        ticket = _ticket(pod)
        left_s = seconds_tolerated(pod, taints) if taints else None
        if left_s is None:
            if self._forget(ticket):
                self._tell(pod, "CancelDeletion")
            return
        now = asyncio.get_running_loop().time()
        # The time goes on if taints are added or removed.
        since, before = self._since.get(ticket, (now, None))
        if before != left_s:
            self._since[ticket] = since, left_s
            self._due.set(ticket, max(since + left_s - now, 0))

    def _forget(self, ticket: _Ticket) -> bool:
        self._due.drop(ticket)
        return self._since.pop(ticket, None) is not None

    def _tell(self, pod: Obj, name: EventName) -> None:
        namespace, pod_name = key_of(pod)
        self._events.event(pod, name, namespace=namespace, pod=pod_name)

    async def run(self) -> None:
        """Deletes pods when their time is over, until cancelled."""
        await self._due.run(self._evict)

    async def _evict(self, ticket: _Ticket) -> None:
        namespace, name, uid = ticket
        pod = self._pods.get(namespace, name)
        if pod is None or uid_of(pod) != uid or is_deleting(pod):
            self._forget(ticket)
            return
        node = self._nodes.get("", node_of(pod))
        _, given_s = self._since.get(ticket, (0, self._default_s))
        waits = given_s == self._default_s and _has_outage_taint(node) and self._can_run_nowhere_else(pod)
        if waits or is_on_its_way(pod, self._checkpoints):
            self._due.set(ticket, _LOOK_AGAIN_S)
            return
        if is_lost(node):
            try:
                if await self._rescue.rescue(pod):
                    return
            except NotYet:
                self._due.set(ticket, _LOOK_AGAIN_S)
                return
            was_stopped = annotation(node or {}, NAMES.ann_left) == "true"
            if controller_of(pod) is None and (was_stopped or given_s == self._default_s):
                self._due.set(ticket, _LOOK_AGAIN_S)
                return
        self._tell(pod, "DeletingPod")
        try:
            await self._explain(pod)
            await self._client.delete("Pod", name, namespace, uid=uid)
        except ApiError as error:
            if not error.is_outdated:
                raise
        self._forget(ticket)

    def _can_run_nowhere_else(self, pod: Obj) -> bool:
        """Whether the pod is pinned, holds hardware or was saved by its node, and no other node would replace it."""
        owner = controller_of(pod)
        if owner is not None and owner.get("kind") == "Device":
            return True
        if annotation(pod, NAMES.ann_pinned_to) == node_of(pod):
            return True
        was_stopped = annotation(self._nodes.get("", node_of(pod)) or {}, NAMES.ann_left) == "true"
        if was_stopped and can_only_return(pod, self._nodes.items.values()):
            return True
        if request_of(pod) is None:
            return False
        if owner is None or any(volume_claims(pod)) or is_pinned_by_template(pod, self._owners):
            return True
        nodes, pods = list(self._nodes.items.values()), self._pods.items.values()
        return choose(pod, nodes, pods, exclude=(node_of(pod),), allow_cordoned=False).node is None

    async def _explain(self, pod: Obj) -> None:
        """Sets the condition by which Job controllers and people tell an eviction from a failure of the pod."""
        namespace, name = key_of(pod)
        disrupted = {
            "type": "DisruptionTarget",
            "status": "True",
            "reason": text.nodes.evicted_reason(),
            "message": text.nodes.evicted_message(),
            "lastTransitionTime": now_rfc3339(),
        }
        patch = {"metadata": {"uid": uid_of(pod)}, "status": {"conditions": [disrupted]}}
        await self._client.patch("Pod", name, patch, namespace, subresource="status", type="strategic")


def _ticket(pod: Obj) -> _Ticket:
    key: Key = key_of(pod)
    return (*key, uid_of(pod))
