"""Objects as we last wrote them. Until the watch shows our own write, decisions must not be based on what it shows."""

from kube32.client.api import ApiClient
from kube32.contract import Resource
from kube32.model.objects import Obj, key_of, metadata_of, status_of, uid_of, version_of


def difference(old: Obj, new: Obj) -> Obj:
    """Returns the merge patch that makes `new` of `old`: {} if they are equal, null for keys that are gone."""
    patch: Obj = {key: None for key in old if key not in new}
    for key, value in new.items():
        before = old.get(key)
        if isinstance(value, dict) and isinstance(before, dict):
            if inner := difference(before, value):
                patch[key] = inner
        elif key not in old or before != value:
            patch[key] = value
    return patch


class Written:
    """Writes the status of objects of one kind, and remembers the responses."""

    def __init__(self, client: ApiClient, kind: str | Resource) -> None:
        self._client = client
        self._kind = kind
        self._known: dict[str, Obj] = {}

    def newest(self, seen: Obj) -> Obj:
        """Returns the object as the watch shows it, or as we wrote it if that is newer."""
        known = self._known.get(uid_of(seen))
        if known is None:
            return seen
        if version_of(seen) >= version_of(known):
            del self._known[uid_of(seen)]
            return seen
        return known

    def note(self, written: Obj) -> None:
        """We wrote an object, and this was the response."""
        self._known[uid_of(written)] = written

    def forget(self, uid: str) -> None:
        """The object is gone."""
        self._known.pop(uid, None)

    async def status(self, obj: Obj) -> Obj:
        """Writes the object's status and returns the response. Raises ApiError (conflict) if the object has changed."""
        written = await self._client.update(self._kind, obj, subresource="status")
        self.note(written)
        return written

    async def change_status(self, obj: Obj, status: Obj) -> Obj:
        """Writes what is different in `status`, and returns the object as it is then. Equal ones are not written.

        Raises ApiError (conflict) if the object has changed since it was read: look at it again.
        """
        patch = difference(status_of(obj), status)
        return await self._patch(obj, {"status": patch}, "status") if patch else obj

    async def change(self, obj: Obj, patch: Obj) -> Obj:
        """Patches the object, unless it has changed since it was read: then it raises ApiError (conflict)."""
        return await self._patch(obj, patch, "")

    async def _patch(self, obj: Obj, patch: Obj, subresource: str) -> Obj:
        namespace, name = key_of(obj)
        read = {"uid": uid_of(obj), "resourceVersion": metadata_of(obj).get("resourceVersion")}
        patch = {**patch, "metadata": {**(patch.get("metadata") or {}), **read}}
        written = await self._client.patch(self._kind, name, patch, namespace, subresource=subresource)
        self.note(written)
        return written
