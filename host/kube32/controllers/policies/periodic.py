"""kube32.io/checkpoint-interval: a Save Checkpoint of the pod at that interval, the first as soon as it runs.

While another Checkpoint works on the pod, the next one waits. Only one of a run that is over is given up: its node may
hang, and the new run has not been saved yet.

A pod that is frozen because its worker stops is saved at once: it goes on elsewhere when the worker counts as lost, and
with all that it has done.
"""

from kube32.client.api import ApiClient, ApiError
from kube32.client.informer import Informer
from kube32.contract import NAMES, text
from kube32.controllers.checkpoint.record import FINAL
from kube32.controllers.deadlines import Deadlines
from kube32.controllers.policies.own_moves import is_busy, request
from kube32.model.checkpoints import PERIODIC, is_periodic, phase_of
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    condition,
    container_id,
    is_deleting,
    key_of,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)
from kube32.model.policies import saved_every_s

_BUSY_S = 1.0


class PeriodicSaves:
    """Follows pods."""

    def __init__(self, client: ApiClient, pods: Informer, nodes: Informer, checkpoints: Informer) -> None:
        self._client = client
        self._pods = pods
        self._nodes = nodes
        self._checkpoints = checkpoints
        self._due: Deadlines[Key] = Deadlines()
        # The run of each pod that is saved, and its interval.
        self._runs: dict[Key, tuple[str, float]] = {}
        # The run that the last checkpoint of each pod was asked for.
        self._asked: dict[Key, str] = {}
        # Pods that stay with a worker that stops.
        self._staying: set[Key] = set()
        pods.subscribe(self._on_pod)

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        key, every_s = key_of(pod), saved_every_s(pod)
        runs = status_of(pod).get("phase") == "Running" and not is_deleting(pod)
        if kind == "DELETED" or every_s is None or not runs or not container_id(pod):
            self._due.drop(key)
            self._runs.pop(key, None)
            self._staying.discard(key)
            if kind == "DELETED":
                self._asked.pop(key, None)
            return
        run, stays = (container_id(pod), every_s), self._stays(pod)
        if self._runs.get(key) != run or (stays and key not in self._staying):
            self._runs[key] = run
            self._due.set(key, 0.0)
        if stays:
            self._staying.add(key)
        else:
            self._staying.discard(key)

    def _stays(self, pod: Obj) -> bool:
        """Whether the pod is frozen on a worker that is being stopped."""
        ready, node = condition(pod, "Ready") or {}, self._nodes.get("", node_of(pod))
        leaves = node is not None and annotation(node, NAMES.ann_left) == "true"
        return leaves and ready.get("reason") == text.reasons.frozen()

    async def run(self) -> None:
        """Saves pods until cancelled."""
        await self._due.run(self._save)

    async def _save(self, key: Key) -> None:
        pod, run = self._pods.get(*key), self._runs.get(key)
        if pod is None or run is None:
            return
        if is_busy(pod, self._checkpoints):
            self._due.set(key, _BUSY_S)
            if self._asked.get(key) != run[0]:
                await self._give_up(key)
            return
        self._due.set(key, run[1])
        self._asked[key] = run[0]
        await self._client.create("Checkpoint", request(pod, PERIODIC, action="Save"))

    async def _give_up(self, key: Key) -> None:
        """Deletes the pod's periodic checkpoints that are not finished."""
        for checkpoint in list(self._checkpoints.items.values()):
            pod = namespace_of(checkpoint), spec_of(checkpoint).get("podName")
            if pod != key or not is_periodic(checkpoint) or phase_of(checkpoint) in FINAL:
                continue
            try:
                await self._client.delete("Checkpoint", name_of(checkpoint), key[0], uid=uid_of(checkpoint))
            except ApiError as error:
                if not error.is_outdated:
                    raise
