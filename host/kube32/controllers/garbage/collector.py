"""The garbage collector: what happens to objects when their owners are deleted, as in Kubernetes.

The graph only says where to look: before an object is deleted, its owners are read from the API.
"""

import logging
from collections.abc import Callable, Mapping

from kube32.client.api import ApiClient, ApiError
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.queue import WorkQueue
from kube32.contract import NAMES, Resource
from kube32.controllers.garbage.graph import Graph, Node, Owner, owners_of
from kube32.controllers.garbage.owners import Found, Owners, named
from kube32.controllers.garbage.watches import KindKey, Watches
from kube32.controllers.served import ServedKinds
from kube32.model.devices import is_own_driver
from kube32.model.objects import Obj

_LOG = logging.getLogger(__name__)
_WORKERS = 4


class GarbageCollector:
    """Deletes objects whose owners are all gone, and carries out Foreground and Orphan deletions.

    `shared` are Informers that others run, by kind. `on_gone` is called with the namespace of each object that is gone.
    """

    def __init__(
        self,
        client: ApiClient,
        kinds: ServedKinds,
        shared: Mapping[str, Informer],
        events: EventRecorder,
        on_gone: Callable[[str], None] = lambda namespace: None,
    ) -> None:
        self._client = client
        self._tell_gone = on_gone
        self._events = events
        self._graph = Graph()
        self._queue: WorkQueue[str] = WorkQueue()
        self._owners = Owners(client, kinds)
        self._kinds = kinds
        self._watches = Watches(client, kinds, shared, self._on_object, self._on_kind_gone)

    async def run(self) -> None:
        """Collects until cancelled."""
        self._kinds.subscribe(self._on_kinds)
        try:
            await self._kinds.known.wait()
            self._watches.adjust()
            await self._queue.run(self._work, _WORKERS)
        finally:
            await self._watches.stop()

    def _on_kinds(self) -> None:
        self._watches.adjust()
        for node in list(self._graph.nodes.values()):
            if node.virtual:
                self._queue.add(node.uid)

    # --- what the watches tell ---

    def _on_object(self, resource: KindKey, kind: str, obj: Obj, old: Obj | None) -> None:
        uid = obj["metadata"]["uid"]
        if old is not None and old["metadata"]["uid"] != uid:
            self._on_gone(old["metadata"]["uid"])
        if kind == "DELETED":
            self._on_gone(uid)
            return
        node, before = self._graph.put(obj, resource)
        if before is None:
            self._on_first(node)
        self._look_at_owners(node, before.owners if before is not None else ())
        if before is not None and before.owners != node.owners:
            self._on_released(node, before)
        if node.waits_for_dependents and (before is None or not before.waits_for_dependents):
            for dependent in self._graph.dependents(node):
                self._queue.add(dependent.uid)
            self._queue.add(uid)
        if node.orphans_dependents and (before is None or not before.orphans_dependents):
            self._queue.add(uid)

    def _on_first(self, node: Node) -> None:
        """An owner is seen for the first time. Objects that named it before may be in another namespace."""
        for dependent in self._graph.dependents(node):
            owner = dependent.owner(node.uid)
            if owner is not None:
                self._check_namespace(dependent, owner, node)

    def _look_at_owners(self, node: Node, before: tuple[Owner, ...]) -> None:
        for owner in node.owners:
            if owner in before:
                continue
            found = self._graph.nodes[owner.uid]
            if found.virtual:
                self._queue.add(owner.uid)
            else:
                self._check_namespace(node, owner, found)
                if found.waits_for_dependents:
                    self._queue.add(node.uid)

    def _check_namespace(self, dependent: Node, owner: Owner, found: Node) -> None:
        if found.namespace and found.namespace != dependent.namespace:
            self._tell_namespace(dependent, owner)
            self._queue.add(dependent.uid)

    def _tell_namespace(self, dependent: Node, owner: Owner) -> None:
        self._events.event(
            _reference(dependent),
            "OwnerRefInvalidNamespace",
            owner=named(owner, dependent.namespace),
            namespace=dependent.namespace,
        )

    def _on_released(self, node: Node, before: Node) -> None:
        """References were removed, or block no longer: the owner may be free to go."""
        for owner in before.owners:
            now = node.owner(owner.uid)
            if owner.blocks and (now is None or not now.blocks):
                self._wake_owner(owner.uid)

    def _wake_owner(self, uid: str) -> None:
        node = self._graph.nodes.get(uid)
        if node is not None and node.waits_for_dependents:
            self._queue.add(uid)

    def _on_gone(self, uid: str) -> None:
        node = self._graph.remove(uid)
        if node is None or node.virtual:
            return
        self._queue.drop(uid)
        self._tell_gone(node.namespace)
        for gone in (node, *(self._graph.nodes.get(former) for former in node.former)):
            if gone is not None and gone.dependents:
                self._owners.forget(gone.uid, node.namespace)
                for dependent in sorted(gone.dependents):
                    self._queue.add(dependent)
        for owner in node.owners:
            self._wake_owner(owner.uid)

    def _on_kind_gone(self, resource: KindKey, present: set[str]) -> None:
        """Only the objects `present` of the kind are left. No watch told that the others went."""
        for node in list(self._graph.nodes.values()):
            if node.resource == resource and node.uid not in present:
                self._on_gone(node.uid)

    # --- what is done about it ---

    async def _work(self, uid: str) -> None:
        await self._watches.synced()
        node = self._graph.nodes.get(uid)
        if node is None:
            return
        if node.resource is None:
            await self._verify(node)
            return
        resource = self._watches.resource(node.resource)
        if resource is None:
            return
        try:
            await self._work_on(resource, node)
        except ApiError as error:
            if not error.is_outdated:
                raise
            # It has changed or gone meanwhile: look at it again.
            if await self._live(resource, node) is not None:
                raise

    async def _verify(self, node: Node) -> None:
        """Finds out whether an owner exists that is known from references only."""
        reference = Owner(node.uid, node.api_version, node.kind, node.name)
        for namespace in sorted({d.namespace for d in self._graph.dependents(node)}):
            found = await self._owners.find(reference, namespace)
            if found.state == Found.PRESENT and not found.moved_to:
                continue
            for dependent in self._graph.dependents(node):
                if dependent.namespace == namespace:
                    if found.state == Found.UNREACHABLE:
                        self._tell_namespace(dependent, reference)
                    else:
                        self._queue.add(dependent.uid)

    async def _work_on(self, resource: Resource, node: Node) -> None:
        if node.deleting and not node.waits_for_dependents and not node.orphans_dependents:
            return
        live = await self._live(resource, node)
        if live is None:
            self._on_gone(node.uid)
        elif node.orphans_dependents:
            await self._orphan(resource, node, live)
        elif node.waits_for_dependents:
            await self._finish_foreground(resource, node, live)
        elif not live["metadata"].get("deletionTimestamp"):
            await self._collect(resource, node, live)

    async def _live(self, resource: Resource, node: Node) -> Obj | None:
        try:
            live = await self._client.get(resource, node.name, node.namespace)
        except ApiError as error:
            if error.is_not_found:
                return None
            raise
        return live if live["metadata"]["uid"] == node.uid else None

    async def _orphan(self, resource: Resource, node: Node, live: Obj) -> None:
        """Removes the owner from its dependents, then lets it go."""
        for dependent in list(self._graph.dependents(node)):
            kind = self._watches.resource(dependent.resource) if dependent.resource else None
            if kind is not None:
                await self._release(kind, dependent, {node.uid})
        await self._drop_finalizer(resource, live, NAMES.finalizer_orphan)

    async def _finish_foreground(self, resource: Resource, node: Node, live: Obj) -> None:
        """Lets the owner go once no dependent blocks it."""
        blocking = self._graph.blocking(node)
        for dependent in blocking:
            if not dependent.waits_for_dependents:
                self._queue.add(dependent.uid)
        if not blocking:
            await self._drop_finalizer(resource, live, NAMES.finalizer_foreground)

    async def _drop_finalizer(self, resource: Resource, live: Obj, finalizer: str) -> None:
        meta = live["metadata"]
        left = [f for f in meta.get("finalizers") or () if f != finalizer]
        if len(left) == len(meta.get("finalizers") or ()):
            return
        change = {"uid": meta["uid"], "resourceVersion": meta["resourceVersion"], "finalizers": left or None}
        await self._client.patch(resource, meta["name"], {"metadata": change}, meta.get("namespace", ""))

    async def _collect(self, resource: Resource, node: Node, live: Obj) -> None:
        """Reads each owner. If one exists the object stays; if none does, it is deleted."""
        solid, dangling, waiting = [], set(), set()
        moved: dict[str, str] = {}
        for owner in owners_of(live["metadata"]):
            found = await self._owners.find(owner, node.namespace)
            if found.state == Found.UNREACHABLE:
                return
            if found.moved_to:
                moved[owner.uid] = found.moved_to
            if found.state == Found.ABSENT:
                dangling.add(owner.uid)
            elif found.waits:
                waiting.add(owner.uid)
            else:
                solid.append(owner.uid)
        if moved:
            # The change brings the object back here.
            await self._follow(resource, live, moved)
        elif solid:
            await self._release(resource, node, dangling | waiting)
        elif resource.kind == "Pod" and is_own_driver(live):
            return
        elif waiting and node.dependents:
            await self._break_circle(resource, node, live)
            await self._delete(resource, live, "Foreground")
        elif waiting or dangling:
            await self._delete(resource, live, _propagation(live))

    async def _follow(self, resource: Resource, live: Obj, moved: Mapping[str, str]) -> None:
        """Has an object name its owner as that is called since it moved."""
        meta = live["metadata"]
        references = [{**r, "uid": moved.get(r.get("uid"), r.get("uid"))} for r in meta["ownerReferences"]]
        change = {
            "uid": meta["uid"],
            "resourceVersion": meta["resourceVersion"],
            "ownerReferences": references,
        }
        await self._client.patch(
            resource, meta["name"], {"metadata": change}, meta.get("namespace", ""), type="merge"
        )

    async def _break_circle(self, resource: Resource, node: Node, live: Obj) -> None:
        """Unblocks the owners of an object whose dependents may wait for it in turn."""
        if not any(d.waits_for_dependents for d in self._graph.dependents(node)):
            return
        meta = live["metadata"]
        references = [{**r, "blockOwnerDeletion": False} for r in meta.get("ownerReferences") or ()]
        change = {"uid": meta["uid"], "ownerReferences": references}
        patched = await self._client.patch(
            resource, meta["name"], {"metadata": change}, meta.get("namespace", "")
        )
        meta["resourceVersion"] = patched["metadata"]["resourceVersion"]

    async def _release(self, resource: Resource, node: Node, owners: set[str]) -> None:
        """Removes references to the owners from an object."""
        live = await self._live(resource, node) if owners else None
        if live is None:
            return
        meta = live["metadata"]
        before = meta.get("ownerReferences") or []
        left = [r for r in before if r.get("uid") not in owners]
        if len(left) == len(before):
            return
        change = {
            "uid": meta["uid"],
            "resourceVersion": meta["resourceVersion"],
            "ownerReferences": left or None,
        }
        await self._client.patch(resource, meta["name"], {"metadata": change}, meta.get("namespace", ""))

    async def _delete(self, resource: Resource, live: Obj, propagation: str) -> None:
        meta = live["metadata"]
        _LOG.info(
            "deleting %s %s/%s: it has no remaining owner",
            resource.kind,
            meta.get("namespace", ""),
            meta["name"],
        )
        await self._client.delete(
            resource,
            meta["name"],
            meta.get("namespace", ""),
            uid=meta["uid"],
            resource_version=meta["resourceVersion"],
            propagation=propagation,
        )


def _propagation(live: Obj) -> str:
    """Returns how to delete the object's dependents, by its finalizers."""
    finalizers = live["metadata"].get("finalizers") or ()
    if NAMES.finalizer_orphan in finalizers:
        return "Orphan"
    return "Foreground" if NAMES.finalizer_foreground in finalizers else "Background"


def _reference(node: Node) -> Obj:
    """Returns enough of the object for an Event about it."""
    meta = {"name": node.name, "namespace": node.namespace, "uid": node.uid}
    return {"apiVersion": node.api_version, "kind": node.kind, "metadata": meta}
