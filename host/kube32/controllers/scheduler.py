"""The scheduler: binds pods that have no node. It looks again when something changes.

It polls only for saved pods that a node could not restore: no object shows when a node's memory becomes free.
"""

import asyncio
from http import HTTPStatus

from kube32.client.api import ApiClient, ApiError
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.queue import WorkQueue
from kube32.contract import CONSTANTS, NAMES, text
from kube32.controllers._state_handover import Clearance, StateHandover
from kube32.controllers.bookings import Bookings
from kube32.controllers.claims.binding import ClaimBinding
from kube32.controllers.neighbours import wants_company
from kube32.controllers.placer import Placer, saved_footprint
from kube32.controllers.scheduling import Placement, Unfit, choose, nowhere
from kube32.formats.times import now_rfc3339
from kube32.model.checkpoints import is_eviction, was_drained
from kube32.model.objects import (
    Key,
    Obj,
    condition,
    controller_of,
    is_deleting,
    is_finished,
    is_true,
    key_of,
    name_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)
from kube32.model.releases import node_version
from kube32.model.rule_sets import is_rules_pod

_REFUSED_RETRY_S = 5.0
# If this many pods fit nowhere, they are not tried again for every single change.
_CROWD = 100
_CROWD_S = 1.0
_CAPACITY_POLL_S = 3.0
_VACANCY_POLL_S = 0.25


def wants_node(pod: Obj) -> bool:
    """Whether the pod is ours to bind, now or after its scheduling gates are removed."""
    return (
        not node_of(pod)
        and not is_deleting(pod)
        and not is_finished(pod)
        and spec_of(pod).get("schedulerName", NAMES.scheduler_name) == NAMES.scheduler_name
    )


def _offer(node: Obj) -> tuple[object, ...]:
    """Returns what a choice depends on. Heartbeats change none of it."""
    meta, status = node["metadata"], status_of(node)
    offered = status.get("allocatable") or status.get("capacity")
    is_ready = is_true(node, "Ready")
    return meta.get("labels"), meta.get("annotations"), spec_of(node), offered, is_ready, node_version(node)


class Scheduler:
    """Binds one pod after the other. Its events have the words of Kubernetes' scheduler."""

    def __init__(
        self,
        client: ApiClient,
        pods: Informer,
        nodes: Informer,
        claims: Informer,
        bookings: Bookings,
        binding: ClaimBinding,
        events: EventRecorder,
        claims_s: float = 0.0,
        placer: Placer | None = None,
        handover: StateHandover | None = None,
    ) -> None:
        """`claims_s`: how long it may take until claims are made for a pod. It waits for them without a word."""
        self._claims_s = claims_s
        # Pods that wait for claims without a word; None: they have waited long enough.
        self._quiet: dict[Key, asyncio.TimerHandle | None] = {}
        self._client = client
        self._placer = placer
        self._handover = handover
        self._polls: dict[Key, asyncio.TimerHandle] = {}
        self._binding = binding
        self._pods = pods
        self._nodes = nodes
        self._bookings = bookings
        self._events = events
        self._tickets: dict[Key, str] = {}
        self._queue: WorkQueue[Key] = WorkQueue()
        self._unschedulable: set[Key] = set()
        # For each deleted driver or rules pod: its node, and until when it keeps its place there.
        self._vacated: dict[Key, tuple[str, float]] = {}
        self._crowd: asyncio.TimerHandle | None = None
        pods.subscribe(self._on_pod)
        nodes.subscribe(self._on_node)
        claims.subscribe(self._on_claim)

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        key = key_of(pod)
        self._note_vacancy(key, {} if kind == "DELETED" else pod, old or {})
        if old is not None and uid_of(old) != uid_of(pod):
            self._forget(key)  # it was replaced by a new pod of the same name
        if kind != "DELETED" and wants_node(pod):
            known = old is not None and uid_of(old) == uid_of(pod) and spec_of(old) == spec_of(pod)
            if key not in self._tickets and not (known and key in self._unschedulable):
                self._push(key)
            return
        self._forget(key)
        if node_of(pod) and (old is None or not node_of(old)):
            self._push_companions()
        freed = old is not None and bool(node_of(old)) and not is_finished(old)
        if freed and (kind == "DELETED" or is_finished(pod) or node_of(old or {}) != node_of(pod)):
            self._push_unschedulable()

    def _note_vacancy(self, key: Key, pod: Obj, old: Obj) -> None:
        if node_of(pod):
            self._vacated.pop(key, None)
        elif node_of(old) and ((controller_of(old) or {}).get("kind") == "Device" or is_rules_pod(old)):
            now = asyncio.get_running_loop().time()
            self._vacated = {other: place for other, place in self._vacated.items() if place[1] > now}
            self._vacated[key] = node_of(old), now + CONSTANTS.pod_place_kept_ms / 1000

    def _would_displace(self, key: Key, pod: Obj, node: str) -> bool:
        """Whether a pod that has been waiting would take the place of one that is being replaced."""
        now = asyncio.get_running_loop().time()
        kept = {other for other, (place, until) in self._vacated.items() if place == node and until > now}
        return bool(kept and key not in self._vacated and condition(pod, "PodScheduled"))

    def _on_node(self, kind: str, node: Obj, old: Obj | None) -> None:
        if kind == "ADDED" or (kind == "MODIFIED" and (old is None or _offer(node) != _offer(old))):
            self._push_unschedulable()

    def _on_claim(self, kind: str, claim: Obj, old: Obj | None) -> None:
        if kind == "ADDED" or (old is not None and spec_of(old) != spec_of(claim)):
            self._push_unschedulable()

    def look_again(self, *_: object) -> None:
        """Something changed that pods may have waited for."""
        self._push_unschedulable()

    def _forget(self, key: Key) -> None:
        self._queue.drop(key)
        self._unschedulable.discard(key)
        if (quiet := self._quiet.pop(key, None)) is not None:
            quiet.cancel()
        ticket = self._tickets.pop(key, None)
        if ticket is not None:
            self._bookings.release(ticket)

    def _push(self, key: Key) -> None:
        self._unschedulable.discard(key)
        self._queue.add(key)

    def _push_companions(self) -> None:
        """A pod has found its node: those that want to be near it may find theirs."""
        for key in list(self._unschedulable):
            pod = self._pods.get(*key)
            if pod is not None and wants_company(pod):
                self._push(key)

    def _push_unschedulable(self) -> None:
        """Something changed: tries the waiting pods again; if they are many, together with what changes soon after."""
        if len(self._unschedulable) < _CROWD:
            self._push_all()
        elif self._crowd is None:
            self._crowd = asyncio.get_running_loop().call_later(_CROWD_S, self._push_all)

    def _push_all(self) -> None:
        if self._crowd is not None:
            self._crowd.cancel()
            self._crowd = None
        for key in sorted(self._unschedulable):
            self._push(key)

    async def run(self) -> None:
        """Binds pods until cancelled."""
        await asyncio.gather(self._pods.synced.wait(), self._nodes.synced.wait())
        await self._queue.run(self._sync)

    async def _sync(self, key: Key) -> None:
        pod = self._pods.get(*key)
        if pod is None or not wants_node(pod) or key in self._tickets:
            return
        try:
            await self._schedule(key, pod)
        except ApiError as error:
            if error.code == HTTPStatus.FORBIDDEN:  # the node cannot enforce a NetworkPolicy
                await self._explain(pod, error.message)
                self._queue.add_after(key, _REFUSED_RETRY_S)
            elif not error.is_not_found:  # else the pod is gone, and the watch will say so
                raise

    async def _schedule(self, key: Key, pod: Obj) -> None:
        if spec_of(pod).get("schedulingGates"):
            await self._explain_gates(pod)
            return
        placement = await self._place(key, pod)
        if placement.node is None:
            self._unschedulable.add(key)
            if not self._is_quiet(key, pod):
                await self._explain(pod, placement.reason)
            return
        if self._would_displace(key, pod, placement.node):
            self._queue.add_after(key, _VACANCY_POLL_S)
            return
        clearance = self._handover.prepare(pod, placement.node) if self._handover else Clearance()
        if clearance.wait_s:
            self._queue.add_after(key, clearance.wait_s)
            if clearance.cause:
                await self._explain(pod, clearance.cause)
            return
        ticket = self._bookings.book(pod, placement.node)
        self._tickets[key] = ticket
        try:
            await self._binding.bind(pod, placement.node)
            await self._bind(pod, placement.node, clearance.annotations)
        except BaseException:
            self._bookings.release(ticket)
            self._tickets.pop(key, None)
            raise
        namespace, name = key
        self._events.event(pod, "Scheduled", namespace=namespace, pod=name, node=placement.node)

    def _is_quiet(self, key: Key, pod: Obj) -> bool:
        """Whether the pod only waits for claims that are being made. If that takes too long, it is tried again then."""
        if not self._claims_s or not self._binding.are_made(pod):
            return False
        if key not in self._quiet:
            self._quiet[key] = asyncio.get_running_loop().call_later(self._claims_s, self._end_quiet, key)
        return self._quiet[key] is not None

    def _end_quiet(self, key: Key) -> None:
        self._quiet[key] = None
        self._push(key)

    async def _place(self, key: Key, pod: Obj) -> Placement:
        checkpoint = None if self._placer is None else self._placer.awaited(pod)
        if self._placer is None or checkpoint is None:
            return self._choose(pod)

        def best(unfit: Unfit) -> Placement:
            # An evicted pod stays off the drained node even if it tolerates the cordon.
            found = self._choose(
                pod, unfit, allow_cordoned=not (is_eviction(checkpoint) or was_drained(checkpoint))
            )
            if found.node is None and unfit and key not in self._polls:
                self._polls[key] = asyncio.get_running_loop().call_later(_CAPACITY_POLL_S, self._poll, key)
            return found

        return await self._placer.pick(pod, saved_footprint(checkpoint), best)

    def _poll(self, key: Key) -> None:
        del self._polls[key]
        self._push(key)

    def _choose(self, pod: Obj, unfit: Unfit | None = None, *, allow_cordoned: bool = True) -> Placement:
        nodes = [self._with_kept_slot(node, pod) for node in self._nodes.items.values()]
        problem = self._binding.problem(pod)
        if problem and nodes:
            return nowhere(len(nodes), problem)
        load, volumes_on = self._bookings.load, self._binding.nodes(pod)
        return choose(pod, nodes, load, volumes_on=volumes_on, allow_cordoned=allow_cordoned, unfit=unfit)

    def _with_kept_slot(self, node: Obj, pod: Obj) -> Obj:
        """A replaced pod keeps its slot, even if pods that name their node have overfilled it."""
        place, until = self._vacated.get(key_of(pod), ("", 0.0))
        if not place or place != name_of(node) or until < asyncio.get_running_loop().time():
            return node
        offered = status_of(node).get("allocatable", {}) | {"pods": str(len(self._pods.items) + 1)}
        return node | {"status": status_of(node) | {"allocatable": offered}}

    async def _bind(self, pod: Obj, node: str, annotations: dict[str, str] | None) -> None:
        meta = pod["metadata"]
        binding: Obj = {
            "apiVersion": "v1",
            "kind": "Binding",
            "metadata": {"name": meta["name"], "namespace": meta["namespace"], "uid": uid_of(pod)},
            "target": {"apiVersion": "v1", "kind": "Node", "name": node},
        }
        if annotations:
            binding["metadata"]["annotations"] = annotations
        await self._client.create("Pod", binding, meta["namespace"], subresource="binding", name=meta["name"])

    async def _explain(self, pod: Obj, message: str) -> None:
        """Says in a condition and an event why the pod waits, once for each reason."""
        if await self._set_unscheduled(pod, text.reasons.unschedulable(), message):
            self._events.event(pod, "FailedScheduling", cause=message)

    async def _explain_gates(self, pod: Obj) -> None:
        gated = text.scheduling.gated_reason(), text.scheduling.gated()
        await self._set_unscheduled(pod, *gated)

    async def _set_unscheduled(self, pod: Obj, reason: str, message: str) -> bool:
        """Sets the condition PodScheduled to False. Returns whether it said something else before."""
        before = condition(pod, "PodScheduled") or {}
        if before.get("status") == "False" and before.get("message") == message:
            return False
        since = before.get("lastTransitionTime") if before.get("status") == "False" else None
        scheduled = {
            "type": "PodScheduled",
            "status": "False",
            "reason": reason,
            "message": message,
            "lastProbeTime": None,
            "lastTransitionTime": since or now_rfc3339(),
        }
        meta = pod["metadata"]
        await self._client.patch(
            "Pod",
            meta["name"],
            {"metadata": {"uid": uid_of(pod)}, "status": {"conditions": [scheduled]}},
            meta["namespace"],
            subresource="status",
            type="strategic",
        )
        return True
