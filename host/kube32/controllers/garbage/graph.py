"""Who owns whom: objects by uid, with their owners and dependents, as the watches show them.

An object that is known from references only is `virtual`, until a watch shows it or it turns out to be missing.
Pure.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field

from kube32.contract import NAMES
from kube32.model.objects import Obj, former_uids


@dataclass(frozen=True, slots=True)
class Owner:
    """An owner reference."""

    uid: str
    api_version: str
    kind: str
    name: str
    blocks: bool = False


@dataclass(slots=True)
class Node:
    """An object. `resource` is the (group, plural) of its kind, None if the object is virtual."""

    uid: str
    api_version: str
    kind: str
    namespace: str
    name: str
    resource: tuple[str, str] | None = None
    owners: tuple[Owner, ...] = ()
    dependents: set[str] = field(default_factory=set)
    deleting: bool = False
    finalizers: tuple[str, ...] = ()
    # The uids that a pod had before it moved.
    former: tuple[str, ...] = ()

    @property
    def virtual(self) -> bool:
        """Whether the object is known from references only."""
        return self.resource is None

    @property
    def waits_for_dependents(self) -> bool:
        """Whether the object is being deleted in the foreground."""
        return self.deleting and NAMES.finalizer_foreground in self.finalizers

    @property
    def orphans_dependents(self) -> bool:
        """Whether the object is being deleted and leaves its dependents behind."""
        return self.deleting and NAMES.finalizer_orphan in self.finalizers

    def owner(self, uid: str) -> Owner | None:
        """Returns the reference to an owner, None if missing."""
        return next((o for o in self.owners if o.uid == uid), None)


def owners_of(meta: Obj) -> tuple[Owner, ...]:
    """Returns the owner references in an object's metadata, without those that have no uid."""
    return tuple(
        Owner(
            str(r.get("uid", "")),
            str(r.get("apiVersion", "")),
            str(r.get("kind", "")),
            str(r.get("name", "")),
            bool(r.get("blockOwnerDeletion")),
        )
        for r in meta.get("ownerReferences") or ()
        if r.get("uid")
    )


class Graph:
    """Nodes by uid. It has objects without owners and dependents too, since they may become owners."""

    def __init__(self) -> None:
        self.nodes: dict[str, Node] = {}

    def put(self, obj: Obj, resource: tuple[str, str]) -> tuple[Node, Node | None]:
        """Takes an object as it is now. Returns its node, and the former one if it was seen before."""
        meta = obj["metadata"]
        uid = meta["uid"]
        known = self.nodes.get(uid)
        fresh = Node(
            uid,
            obj["apiVersion"],
            obj["kind"],
            meta.get("namespace", ""),
            meta["name"],
            resource,
            owners_of(meta),
            known.dependents if known is not None else set(),
            bool(meta.get("deletionTimestamp")),
            tuple(meta.get("finalizers") or ()),
            tuple(former_uids(obj)),
        )
        self.nodes[uid] = fresh
        before = {o.uid for o in known.owners} if known is not None else set()
        now = {o.uid for o in fresh.owners}
        for gone in before - now:
            self._unlink(gone, uid)
        for owner in fresh.owners:
            if owner.uid not in before:
                self._link(owner, fresh)
        return fresh, known if known is not None and not known.virtual else None

    def _link(self, owner: Owner, dependent: Node) -> None:
        node = self.nodes.get(owner.uid)
        if node is None:
            # If the owner is namespaced (the look-up will tell), it is in the namespace of its dependent.
            node = Node(owner.uid, owner.api_version, owner.kind, dependent.namespace, owner.name)
            self.nodes[owner.uid] = node
        node.dependents.add(dependent.uid)

    def _unlink(self, owner: str, dependent: str) -> None:
        node = self.nodes.get(owner)
        if node is None:
            return
        node.dependents.discard(dependent)
        if node.virtual and not node.dependents:
            del self.nodes[owner]

    def remove(self, uid: str) -> Node | None:
        """Removes an object that is gone, and returns its node. It stays as a virtual one while others name it."""
        node = self.nodes.pop(uid, None)
        if node is None:
            return None
        for owner in node.owners:
            self._unlink(owner.uid, uid)
        if node.dependents:
            left = Node(uid, node.api_version, node.kind, node.namespace, node.name)
            left.dependents = node.dependents
            self.nodes[uid] = left
        return node

    def dependents(self, node: Node) -> Iterator[Node]:
        """Yields the objects that name this one as an owner."""
        for uid in sorted(node.dependents):
            dependent = self.nodes.get(uid)
            if dependent is not None:
                yield dependent

    def blocking(self, node: Node) -> list[Node]:
        """Returns the dependents that must go before this object may."""
        found = []
        for dependent in self.dependents(node):
            owner = dependent.owner(node.uid)
            if owner is not None and owner.blocks:
                found.append(dependent)
        return found
