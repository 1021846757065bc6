"""Writes into the status of PodDisruptionBudgets how many of their pods may be evicted now.

It is for people and tools: at an eviction the API server counts for itself.
"""

from kube32.client.api import ApiClient, ApiError
from kube32.client.informer import Informer
from kube32.client.queue import WorkQueue
from kube32.contract import text
from kube32.formats.times import now_rfc3339
from kube32.model.budgets import Room, covers, room, scale
from kube32.model.objects import Key, Obj, condition, key_of, metadata_of, namespace_of, status_of

_CONDITION = "DisruptionAllowed"


class DisruptionController:
    """Follows budgets, pods, and the workloads that say how many pods there are to be."""

    def __init__(
        self, client: ApiClient, budgets: Informer, pods: Informer, workloads: dict[str, Informer]
    ) -> None:
        self._client = client
        self._budgets = budgets
        self._pods = pods
        self._workloads = workloads
        self._queue: WorkQueue[Key] = WorkQueue()
        budgets.subscribe(self._on_budget)
        pods.subscribe(self._on_pod)
        for informer in workloads.values():
            informer.subscribe(self._on_workload)

    def _on_budget(self, kind: str, budget: Obj, old: Obj | None) -> None:
        if kind != "DELETED":
            self._queue.add(key_of(budget))

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        for key, budget in self._budgets.items.items():
            if covers(budget, pod) or (old is not None and covers(budget, old)):
                self._queue.add(key)

    def _on_workload(self, kind: str, workload: Obj, old: Obj | None) -> None:
        for key in self._budgets.items:
            if key[0] == namespace_of(workload):
                self._queue.add(key)

    async def run(self) -> None:
        """Counts until cancelled."""
        await self._queue.run(self._count)

    def _scale_of(self, namespace: str, owner: Obj) -> int | None:
        workloads = self._workloads.get(str(owner.get("kind")))
        return None if workloads is None else scale(workloads.get(namespace, str(owner.get("name"))))

    async def _count(self, key: Key) -> None:
        budget = self._budgets.get(*key)
        if budget is None:
            return
        pods = [pod for pod in self._pods.items.values() if covers(budget, pod)]
        status = _status(budget, room(budget, pods, self._scale_of))
        before = status_of(budget)
        if all(before.get(name) == value for name, value in status.items()):
            return
        try:
            patch = {"metadata": {"uid": budget["metadata"]["uid"]}, "status": status}
            await self._client.patch(
                "PodDisruptionBudget", key[1], patch, key[0], subresource="status", type="merge"
            )
        except ApiError as error:
            if not error.is_outdated:
                raise


def _status(budget: Obj, found: Room) -> Obj:
    generation = metadata_of(budget).get("generation", 1)
    return {
        "observedGeneration": generation,
        "expectedPods": found.expected,
        "desiredHealthy": found.desired,
        "currentHealthy": found.healthy,
        "disruptionsAllowed": found.allowed,
        "conditions": [_condition(budget, found.allowed > 0, generation)],
    }


def _condition(budget: Obj, allowed: bool, generation: int) -> Obj:
    before, status = condition(budget, _CONDITION) or {}, "True" if allowed else "False"
    since = before.get("lastTransitionTime") if before.get("status") == status else None
    return {
        "type": _CONDITION,
        "status": status,
        "reason": text.budgets.sufficient() if allowed else text.budgets.insufficient(),
        "message": "",
        "observedGeneration": generation,
        "lastTransitionTime": since or now_rfc3339(),
    }
