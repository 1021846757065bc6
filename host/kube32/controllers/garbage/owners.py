"""Finds out whether the owner in a reference exists: with the same uid, in the dependent's namespace."""

from collections import OrderedDict
from dataclasses import dataclass
from enum import Enum

from kube32.client.api import ApiClient, ApiError
from kube32.client.queue import NotYet
from kube32.contract import NAMES
from kube32.controllers.garbage.graph import Owner
from kube32.controllers.served import ServedKinds
from kube32.model.objects import former_uids

_REMEMBERED = 1000


class Found(Enum):
    """Whether an owner exists. UNREACHABLE: it is namespaced and its dependent is not, which is not allowed."""

    PRESENT = "present"
    ABSENT = "absent"
    UNREACHABLE = "unreachable"


@dataclass(frozen=True, slots=True)
class Lookup:
    """The result of a look-up.

    `waits`: the owner is being deleted in the foreground. `moved_to`: its new uid, if it is a pod that has moved since.
    """

    state: Found
    waits: bool = False
    moved_to: str = ""


class UnknownKind(NotYet):
    """The owner's kind is not served now, so it cannot be known whether the owner exists."""


class Owners:
    """Looks up owners, and remembers those that are gone, since no uid is used twice."""

    def __init__(self, client: ApiClient, kinds: ServedKinds) -> None:
        self._client = client
        self._kinds = kinds
        self._absent: OrderedDict[tuple[str, str], None] = OrderedDict()

    def forget(self, uid: str, namespace: str) -> None:
        """Remembers that an owner is gone."""
        self._absent[(uid, namespace)] = None
        if len(self._absent) > _REMEMBERED:
            self._absent.popitem(last=False)

    async def find(self, owner: Owner, namespace: str) -> Lookup:
        """Looks up the owner of an object in `namespace` ("": cluster-scoped). Raises UnknownKind or ApiError."""
        may_move = (owner.api_version, owner.kind) == ("v1", "Pod")
        if not may_move and not self._absent.keys().isdisjoint({(owner.uid, namespace), (owner.uid, "")}):
            return Lookup(Found.ABSENT)
        resource = self._kinds.of_owner(owner.api_version, owner.kind)
        if resource is None or "get" not in resource.verbs:
            raise UnknownKind(f"owner {named(owner, namespace)}: its kind is not served")
        if resource.namespaced and not namespace:
            return Lookup(Found.UNREACHABLE)
        where = namespace if resource.namespaced else ""
        try:
            live = await self._client.get(resource, owner.name, where)
        except ApiError as error:
            if not error.is_not_found:
                raise
            live = {"metadata": {}}
        meta = live["metadata"]
        moved_to = meta["uid"] if may_move and owner.uid in former_uids(live) else ""
        if meta.get("uid") != owner.uid and not moved_to:
            self.forget(owner.uid, where)
            return Lookup(Found.ABSENT)
        waits = bool(meta.get("deletionTimestamp")) and NAMES.finalizer_foreground in (
            meta.get("finalizers") or ()
        )
        return Lookup(Found.PRESENT, waits, moved_to)


def named(owner: Owner, namespace: str) -> str:
    """Returns a reference as text, as Kubernetes' garbage collector writes it."""
    return f"[{owner.api_version}/{owner.kind}, namespace: {namespace}, name: {owner.name}, uid: {owner.uid}]"
