"""Deletes pods whose node was deleted, after a while in which the node may return. Those with a periodic checkpoint are
restored elsewhere instead.
"""

from kube32.client.api import ApiClient, ApiError
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.queue import NotYet
from kube32.contract import Limits
from kube32.controllers.checkpoint.whereabouts import is_on_its_way
from kube32.controllers.deadlines import Deadlines
from kube32.controllers.policies.rescue import Rescue
from kube32.model.objects import (
    Key,
    Obj,
    has_started,
    is_deleting,
    is_finished,
    key_of,
    name_of,
    node_of,
    uid_of,
)

# Times node_lost_ms. A worker that restarts creates its Node again long before that.
_PATIENCE = 2


class PodGc:
    """Follows pods and nodes, as Kubernetes' PodGC does. What becomes of a pod on its way is its move's concern."""

    def __init__(
        self,
        client: ApiClient,
        pods: Informer,
        nodes: Informer,
        checkpoints: Informer,
        rescue: Rescue,
        limits: Limits,
        events: EventRecorder | None = None,
    ) -> None:
        self._events = events
        self._client = client
        self._pods = pods
        self._nodes = nodes
        self._checkpoints = checkpoints
        self._rescue = rescue
        self._wait_s = _PATIENCE * limits.node_lost_ms / 1000
        self._orphans: Deadlines[Key] = Deadlines()
        pods.subscribe(self._on_pod)
        nodes.subscribe(self._on_node)

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        key = key_of(pod)
        if kind == "DELETED" or not self._is_orphan(pod):
            self._orphans.drop(key)
        elif key not in self._orphans:
            self._orphans.set(key, self._wait_s)

    def _on_node(self, kind: str, node: Obj, old: Obj | None) -> None:
        if kind == "MODIFIED":
            return
        for pod in self._pods.items.values():
            if node_of(pod) == name_of(node):
                self._on_pod("MODIFIED", pod, None)

    def _is_orphan(self, pod: Obj) -> bool:
        return bool(node_of(pod)) and self._nodes.get("", node_of(pod)) is None

    async def run(self) -> None:
        """Deletes such pods until cancelled."""
        await self._orphans.run(self._collect)

    async def _collect(self, key: Key) -> None:
        pod = self._pods.get(*key)
        if pod is None or not self._is_orphan(pod):
            return
        if is_on_its_way(pod, self._checkpoints):
            self._orphans.set(key, self._wait_s)
            return
        try:
            await self._client.get("Node", node_of(pod))
        except ApiError as error:
            if not error.is_not_found:
                raise
        else:
            return
        try:
            if await self._rescue.rescue(pod):
                return
        except NotYet:
            self._orphans.set(key, self._wait_s)
            return
        try:
            await self._client.delete("Pod", key[1], key[0], uid=uid_of(pod), grace_s=0)
        except ApiError as error:
            if not error.is_outdated:
                raise
            return
        if self._events is not None and has_started(pod) and not is_finished(pod) and not is_deleting(pod):
            self._events.event(pod, "DeletedWithNode", node=node_of(pod), seconds=int(self._wait_s))
