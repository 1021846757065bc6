"""The pods of workloads by owner: as the watch shows them, corrected by our own writes that it has not shown yet.

So a slow watch never makes a controller create a pod twice, or delete one too many.
"""

from collections.abc import Callable, Iterator

from kube32.client.informer import Informer
from kube32.contract import resource_of
from kube32.model.objects import (
    Key,
    Obj,
    controller_of,
    is_deleting,
    labels_of,
    namespace_of,
    uid_of,
    version_of,
)

_NONE: dict[str, Obj] = {}


class OwnedPods:
    """Pods by the uid of their controller, which is an object of `kind`.

    `changed` is called with the key of the owner when one of its pods changes. `strayed` is called with a pod without
    controller when it is new or has new labels. `replaced` is called with both pods when one replaces the other.
    """

    def __init__(
        self,
        pods: Informer,
        kind: str,
        *,
        changed: Callable[[Key], None],
        strayed: Callable[[Obj], None],
        replaced: Callable[[Obj, Obj], None] = lambda old, new: None,
    ) -> None:
        self._pods = pods
        self._kind = kind
        self._group = resource_of(kind).group
        self._changed = changed
        self._strayed = strayed
        self._replaced = replaced
        self._by_owner: dict[str, dict[str, Obj]] = {}
        self._strays: dict[str, Obj] = {}
        self._owner_of: dict[str, str] = {}
        # Our writes that the watch has not shown yet: pods by uid, and uids of deleted ones.
        self._wrote: dict[str, Obj] = {}
        self._deleted: set[str] = set()

    def follow(self) -> Callable[[], None]:
        """Follows the watch. Returns the function that ends this."""
        return self._pods.subscribe(self._on_pod)

    def of(self, owner: Obj) -> list[Obj]:
        """Returns the owner's pods, also those that are being deleted (see `is_going`)."""
        uid = uid_of(owner)
        found = dict(self._by_owner.get(uid, _NONE))
        for pod_uid, pod in list(self._wrote.items()):
            if self._pods.version >= version_of(pod):
                del self._wrote[pod_uid]  # the watch is as new by now
                if pod_uid not in self._owner_of:
                    self._deleted.discard(pod_uid)
            elif self._reference(pod) == uid:
                found[pod_uid] = pod
        return list(found.values())

    def all(self) -> Iterator[Obj]:
        """Yields every pod that has an owner of the kind, even if that owner is gone."""
        for pods in list(self._by_owner.values()):
            yield from list(pods.values())

    def is_going(self, pod: Obj) -> bool:
        """Whether the pod is being deleted, even if only we know that yet."""
        return is_deleting(pod) or uid_of(pod) in self._deleted

    def strays(self, namespace: str) -> Iterator[Obj]:
        """Yields the pods of a namespace that have no controller."""
        for pod in list(self._strays.values()):
            if namespace_of(pod) == namespace and not self.is_going(pod):
                yield pod

    def wrote(self, pod: Obj) -> None:
        """We have created or changed this pod. `pod` is the server's response."""
        if self._pods.version < version_of(pod):
            self._wrote[uid_of(pod)] = pod

    def deleted(self, pod: Obj) -> None:
        """We have deleted this pod."""
        if uid_of(pod) in self._owner_of or uid_of(pod) in self._wrote:
            self._deleted.add(uid_of(pod))

    def _reference(self, pod: Obj) -> str:
        """Returns the uid of the pod's controller, "" if that is not of our kind."""
        reference = controller_of(pod)
        if reference is None or reference.get("kind") != self._kind:
            return ""
        group = str(reference.get("apiVersion") or "").rpartition("/")[0]
        return str(reference.get("uid") or "") if group == self._group else ""

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        if old is not None and uid_of(old) != uid_of(pod):
            # Another pod has replaced it, with the same name.
            if kind != "DELETED":
                self._replaced(old, pod)
            self._forget(old)
        uid = uid_of(pod)
        if kind == "DELETED":
            self._wrote.pop(uid, None)
            self._forget(pod)
            return
        if is_deleting(pod):
            self._deleted.discard(uid)
        owner, before = self._reference(pod), self._owner_of.get(uid)
        if before is not None and before != owner:
            self._forget(pod)
        self._owner_of[uid] = owner
        if owner:
            self._by_owner.setdefault(owner, {})[uid] = pod
            self._tell(pod)
        elif controller_of(pod) is None:
            known = self._strays.get(uid)
            self._strays[uid] = pod
            if known is None or labels_of(known) != labels_of(pod):
                self._strayed(pod)

    def _forget(self, pod: Obj) -> None:
        uid = uid_of(pod)
        owner = self._owner_of.pop(uid, "")
        self._strays.pop(uid, None)
        self._deleted.discard(uid)
        pods = self._by_owner.get(owner)
        if pods is None or (known := pods.pop(uid, None)) is None:
            return
        if not pods:
            del self._by_owner[owner]
        self._tell(known)

    def _tell(self, pod: Obj) -> None:
        reference = controller_of(pod) or {}
        self._changed((namespace_of(pod), str(reference.get("name"))))
