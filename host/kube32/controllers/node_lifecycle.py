"""Node health by Leases: a node that does not renew its Lease gets Ready=Unknown and taints, until it does.

Time counts from when this controller saw the renewal, not from the stamp in the Lease.
"""

import asyncio

from kube32.client.api import ApiClient, ApiError
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.queue import WorkQueue
from kube32.contract import NAMES, Limits, text
from kube32.controllers.deadlines import Deadlines
from kube32.formats.times import now_rfc3339
from kube32.model.objects import Obj, condition, is_true, name_of, spec_of, status_of
from kube32.system import virtual_time

_MANAGED = (
    NAMES.taint_not_ready,
    NAMES.taint_unreachable,
    NAMES.taint_unschedulable,
    *NAMES.condition_taints.values(),
)


_REVIEW = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}
_DEAF_S = 1.0


class NodeLifecycle:
    """Keeps the Ready condition and the taints of nodes. What follows for pods is the work of other controllers."""

    def __init__(
        self, client: ApiClient, nodes: Informer, leases: Informer, limits: Limits, events: EventRecorder
    ) -> None:
        self._client = client
        self._nodes = nodes
        self._leases = leases
        self._lost_s = virtual_time.stretched(limits.node_lost_ms / 1000)
        self._events = events
        self._silent: Deadlines[str] = Deadlines()
        self._lost: set[str] = set()
        self._queue: WorkQueue[str] = WorkQueue()
        nodes.subscribe(self._on_node)
        leases.subscribe(self._on_lease)

    def _on_lease(self, kind: str, lease: Obj, old: Obj | None) -> None:
        name = name_of(lease)
        if kind == "DELETED" or self._nodes.get("", name) is None:
            return
        self._seen(name)

    def _seen(self, name: str) -> None:
        self._silent.set(name, self._lost_s)
        if name in self._lost:
            self._lost.discard(name)
            self._queue.add(name)

    def _on_node(self, kind: str, node: Obj, old: Obj | None) -> None:
        name = name_of(node)
        if kind == "DELETED":
            self._silent.drop(name)
            self._lost.discard(name)
            self._queue.drop(name)
            return
        if kind == "ADDED":
            self._silent.set(name, self._lost_s)
            if self._nodes.synced.is_set():
                self._events.event(node, "RegisteredNode", node=name)
        elif is_true(node, "Ready") and not is_true(old or {}, "Ready"):
            # Only a kubelet says so: one that has just started may do that before it first renews its Lease.
            self._seen(name)
        self._tell(node, old)
        self._queue.add(name)

    def _tell(self, node: Obj, old: Obj | None) -> None:
        now = (condition(node, "Ready") or {}).get("status")
        before = (condition(old, "Ready") or {}).get("status") if old is not None else None
        if before == "True" and now != "True":
            self._events.event(node, "NodeNotReady", node=name_of(node))

    async def run(self) -> None:
        """Follows nodes and Leases until cancelled."""
        async with asyncio.TaskGroup() as group:
            group.create_task(self._silent.run(self._on_silence))
            group.create_task(self._queue.run(self._sync))

    async def _on_silence(self, name: str) -> None:
        if await self._was_deaf():
            # Nor could any other node renew its Lease meanwhile.
            for node in {name, *(key[1] for key in self._nodes.items)} - self._lost:
                self._silent.set(node, self._lost_s)
            return
        self._lost.add(name)
        self._queue.add(name)

    async def _was_deaf(self) -> bool:
        """Whether writes stand still, so that no node could renew its Lease: a disk may hang for half a minute.

        The answer to any write waits for those before it. This one changes nothing.
        """
        loop = asyncio.get_running_loop()
        begun = loop.time()
        try:
            await self._client.create("SelfSubjectReview", {**_REVIEW})
        except ApiError, OSError:
            return True
        return loop.time() - begun > _DEAF_S

    async def _sync(self, name: str) -> None:
        node = self._nodes.get("", name)
        if node is None:
            return
        if name in self._lost and (condition(node, "Ready") or {}).get("status") != "Unknown":
            node = await self._set_unknown(name, node)
        wanted = _taints(node)
        if wanted != (spec_of(node).get("taints") or []):
            version = node["metadata"]["resourceVersion"]
            patch = {"metadata": {"resourceVersion": version}, "spec": {"taints": wanted or None}}
            await self._client.patch("Node", name, patch)

    async def _set_unknown(self, name: str, node: Obj) -> Obj:
        now = now_rfc3339()
        kinds = {str(c.get("type")) for c in status_of(node).get("conditions") or []} | {"Ready"}
        kinds.discard("NetworkUnavailable")  # the control plane's own: the kubelet would not take it back
        conditions = [
            {
                "type": kind,
                "status": "Unknown",
                "reason": text.nodes.unknown_reason(),
                "message": text.nodes.unknown_message(),
                "lastTransitionTime": now,
            }
            for kind in sorted(kinds)
        ]
        # Not if the kubelet has just reported.
        seen = {key: node["metadata"][key] for key in ("uid", "resourceVersion")}
        patch = {"metadata": seen, "status": {"conditions": conditions}}
        return await self._client.patch("Node", name, patch, subresource="status", type="strategic")


def _taints(node: Obj) -> list[Obj]:
    """Returns the taints that the node should have: those of others, and ours for its conditions and its cordon."""
    before = [dict(t) for t in spec_of(node).get("taints") or []]
    wanted: list[tuple[str, str]] = []
    ready = (condition(node, "Ready") or {}).get("status")
    if ready != "True":
        key = NAMES.taint_unreachable if ready == "Unknown" else NAMES.taint_not_ready
        wanted += [(key, "NoSchedule"), (key, "NoExecute")]
    for kind, key in NAMES.condition_taints.items():
        if is_true(node, kind):
            wanted.append((key, "NoSchedule"))
    if spec_of(node).get("unschedulable"):
        wanted.append((NAMES.taint_unschedulable, "NoSchedule"))
    kept = [t for t in before if t.get("key") not in _MANAGED or (t.get("key"), t.get("effect")) in wanted]
    there = {(t.get("key"), t.get("effect")) for t in kept}
    return kept + [_taint(key, effect) for key, effect in wanted if (key, effect) not in there]


def _taint(key: str, effect: str) -> Obj:
    taint = {"key": key, "effect": effect}
    return taint | {"timeAdded": now_rfc3339()} if effect == "NoExecute" else taint
