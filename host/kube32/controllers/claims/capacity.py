"""Limits the capacity that a bound PVC shows to what its node's flash holds."""

from kube32.boards import flash_storage
from kube32.client.api import ApiClient, ApiError
from kube32.client.informer import Informer
from kube32.client.queue import WorkQueue
from kube32.contract import CONSTANTS, NAMES
from kube32.controllers.claims.facts import holder_of, is_bound
from kube32.formats.quantity import canonical, whole_quantity
from kube32.model.objects import Key, Obj, annotation, key_of, spec_of, status_of, uid_of


def _corrected(claim: Obj, node: Obj) -> str | None:
    """None if the capacity is right. A claim that has left the flash shows its request again."""
    shown = whole_quantity((status_of(claim).get("capacity") or {}).get("storage")) or 0
    if flash := flash_storage.capacity_of(node):
        return canonical(f"{flash >> 10}Ki") if shown > flash else None
    request = ((spec_of(claim).get("resources") or {}).get("requests") or {}).get("storage")
    was_limited = shown == CONSTANTS.flash_storage_bytes < (whole_quantity(request) or 0)
    return request if was_limited and annotation(node, NAMES.ann_storage) == "true" else None


class ClaimCapacity:
    """Follows claims, which move between nodes, and Nodes, which gain flash storage with an update."""

    def __init__(self, client: ApiClient, claims: Informer, nodes: Informer) -> None:
        self._client = client
        self._claims = claims
        self._nodes = nodes
        self._queue: WorkQueue[Key] = WorkQueue()
        claims.subscribe(lambda _kind, claim, _old: self._queue.add(key_of(claim)))
        nodes.subscribe(self._on_node)

    def _on_node(self, _kind: str, node: Obj, old: Obj | None) -> None:
        names = NAMES.ann_storage, NAMES.ann_flash_storage
        if any(annotation(node, name) != annotation(old or {}, name) for name in names):
            for key in self._claims.items:
                self._queue.add(key)

    async def run(self) -> None:
        """Corrects claims until cancelled."""
        await self._queue.run(self._sync)

    async def _sync(self, key: Key) -> None:
        claim = self._claims.get(*key)
        if claim is None or not is_bound(claim):
            return
        size = _corrected(claim, self._nodes.get("", holder_of(claim)) or {})
        if size is None:
            return
        namespace, name = key
        patch = {"metadata": {"uid": uid_of(claim)}, "status": {"capacity": {"storage": size}}}
        try:
            await self._client.patch("PersistentVolumeClaim", name, patch, namespace, subresource="status")
        except ApiError as error:
            if not error.is_outdated:
                raise
