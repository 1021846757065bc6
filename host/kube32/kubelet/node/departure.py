"""Takes a node out of its cluster before it stops: its pods go on elsewhere ("Drain and evictions")."""

import asyncio

from kube32.client.api import ApiClient, ApiError
from kube32.contract import NAMES
from kube32.kubelet.node.status import NodeStatus
from kube32.kubelet.pods.registry import Registry
from kube32.kubelet.pods.worker import PodWorker
from kube32.model.objects import annotation, controller_of, spec_of

_LOOK_S = 0.1
_AGAIN_S = 1.0


class Departure:
    """First `announce`, for all nodes that stop together, so that no pod moves from one to the other; then `empty`."""

    def __init__(self, client: ApiClient, name: str, registry: Registry, status: NodeStatus) -> None:
        self._client = client
        self._name = name
        self._registry = registry
        self._status = status
        # When to ask for the eviction of a pod, by its uid. None: it was accepted.
        self._next: dict[str, float | None] = {}
        # Pods that would be lost, and why they cannot move.
        self.stay: dict[str, str] = {}

    @property
    def left(self) -> list[PodWorker]:
        """The pods that are to leave, and the copies that are kept for others until they have started."""
        return [worker for worker in self._registry.all() if self._is_to_leave(worker)]

    def _is_to_leave(self, worker: PodWorker) -> bool:
        if worker.hold is not None:
            return True
        # A Device's driver would be created again for this node, and could lose its memory to another pod.
        belongs_here = (controller_of(worker.pod) or {}).get("kind") in ("DaemonSet", "Device")
        return not belongs_here and not worker.terminal and worker.uid not in self.stay

    async def announce(self) -> None:
        """Cordons the Node and marks it. Raises ApiError or OSError."""
        self._status.leaving = True
        node = await self._client.get("Node", self._name)
        marks = {NAMES.ann_left: "true"}
        if spec_of(node).get("unschedulable") and annotation(node, NAMES.ann_left) is None:
            marks[NAMES.ann_left_cordoned] = "true"
        patch = {"metadata": {"annotations": marks}, "spec": {"unschedulable": True}}
        await self._client.patch("Node", self._name, patch)

    async def empty(self) -> None:
        """Evicts the pods and returns when they have left. Raises ApiError or OSError."""
        while left := self.left:
            now = asyncio.get_running_loop().time()
            for worker in left:
                due = self._next.get(worker.uid, 0.0)
                if worker.hold is None and not worker.deleting and due is not None and due <= now:
                    await self._evict(worker)
            await asyncio.sleep(_LOOK_S)

    async def _evict(self, worker: PodWorker) -> None:
        namespace, name = worker.key
        eviction = {
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": {"name": name, "namespace": namespace},
            "deleteOptions": {"preconditions": {"uid": worker.uid}},
        }
        self._next[worker.uid] = None
        try:
            await self._client.create("Pod", eviction, namespace, name=name, subresource="eviction")
        except ApiError as error:
            if error.is_temporary:  # a budget, say
                pause_s = max(error.retry_after_s, _AGAIN_S)
                self._next[worker.uid] = asyncio.get_running_loop().time() + pause_s
            elif error.is_conflict:
                self.stay[worker.uid] = error.message
            elif not error.is_outdated:
                raise
