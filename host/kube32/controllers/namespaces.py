"""Empties namespaces that are deleted before they go.

As in Kubernetes, pods go first, and conditions say what a namespace waits for. Devices go with the pods.
It does not wait for kinds whose definition was deleted meanwhile.
"""

import asyncio

from kube32.client.api import ApiClient, ApiError
from kube32.client.informer import Informer
from kube32.client.queue import NotYet, WorkQueue
from kube32.contract import NAMES, Resource
from kube32.controllers.namespace_state import Remaining, conditions
from kube32.controllers.served import ServedKinds
from kube32.model.devices import is_own_driver
from kube32.model.objects import Obj, is_deleting, name_of, spec_of, status_of, uid_of

_RETRY_MAX_S = 15.0
_WORKERS = 4
_FIRST = (("kube32.io", "Device"), ("", "Pod"))


class Namespaces:
    """Follows namespaces that are being deleted. Call `nudge` when an object of one is gone."""

    def __init__(self, client: ApiClient, namespaces: Informer, kinds: ServedKinds) -> None:
        self._client = client
        self._namespaces = namespaces
        self._kinds = kinds
        self._queue: WorkQueue[str] = WorkQueue(_RETRY_MAX_S)
        namespaces.subscribe(self._on_namespace)

    def _on_namespace(self, kind: str, namespace: Obj, old: Obj | None) -> None:
        if kind == "DELETED":
            self._queue.drop(name_of(namespace))
        elif is_deleting(namespace) and not (
            old is not None and is_deleting(old) and uid_of(old) == uid_of(namespace)
        ):
            self._queue.add(name_of(namespace))

    def nudge(self, namespace: str) -> None:
        """An object of the namespace is gone: if the namespace waits for that, look at it now."""
        known = self._namespaces.get("", namespace)
        if known is not None and is_deleting(known):
            self._queue.add(namespace)

    async def run(self) -> None:
        """Empties and finalizes namespaces until cancelled."""
        await self._queue.run(self._terminate, _WORKERS)

    async def _terminate(self, name: str) -> None:
        """Deletes the objects of a namespace, then removes its finalizer. Raises NotYet while objects are left."""
        namespace = await self._find(name)
        if namespace is None or not is_deleting(namespace):
            return
        if NAMES.finalizer_namespace not in (spec_of(namespace).get("finalizers") or ()):
            return  # it waits for somebody else's finalizer
        await self._kinds.refresh()
        remaining = await self._empty(name)
        remaining.discovery = self._kinds.failure
        await self._report(namespace, remaining)
        if not remaining.nothing or not await self._finalize(name):
            raise NotYet("the namespace is not empty yet")

    async def _find(self, name: str) -> Obj | None:
        try:
            return await self._client.get("Namespace", name)
        except ApiError as error:
            if error.is_not_found:
                return None
            raise

    async def _empty(self, name: str) -> Remaining:
        """Deletes the objects, pods and Devices before all others, and returns what is left."""
        remaining = Remaining()
        content = [r for r in self._kinds.with_verbs("list", "delete") if r.namespaced]
        first = [r for r in content if (r.group, r.kind) in _FIRST]
        for kinds in (first, [r for r in content if r not in first]):
            for resource in kinds:
                await self._delete_all(resource, name, remaining)
                await asyncio.sleep(0)
            if not remaining.nothing:
                break
        return remaining

    async def _delete_all(self, resource: Resource, namespace: str, remaining: Remaining) -> None:
        try:
            if not (await self._client.list(resource, namespace, metadata_only=True)).items:
                return
            await self._delete(resource, namespace)
            left = (await self._client.list(resource, namespace, metadata_only=True)).items
        except ApiError as error:
            if not error.is_not_found:  # else the kind is gone, with all its objects
                remaining.failures.append(str(error))
            return
        remaining.add(resource, left)

    async def _delete(self, resource: Resource, namespace: str) -> None:
        is_pod = resource.kind == "Pod" and not resource.group
        if "deletecollection" in resource.verbs and not is_pod:
            await self._client.delete_collection(resource, namespace, propagation="Background")
            return
        for obj in (await self._client.list(resource, namespace, metadata_only=not is_pod)).items:
            if is_pod and is_own_driver(obj):
                continue
            try:
                await self._client.delete(resource, name_of(obj), namespace, propagation="Background")
            except ApiError as error:
                if not error.is_not_found:
                    raise

    async def _report(self, namespace: Obj, remaining: Remaining) -> None:
        """Writes the conditions that say what the namespace waits for, unless it goes at once."""
        before = status_of(namespace).get("conditions") or []
        if remaining.nothing and not before:
            return
        wanted = conditions(before, remaining)
        if wanted == before:
            return
        patch = {
            "metadata": {"uid": namespace["metadata"]["uid"]},
            "status": {"phase": "Terminating", "conditions": wanted},
        }
        try:
            await self._client.patch("Namespace", name_of(namespace), patch, subresource="status")
        except ApiError as error:
            if not error.is_outdated:
                raise

    async def _finalize(self, name: str) -> bool:
        """Removes our finalizer. Returns False if somebody else changed the namespace meanwhile."""
        namespace = await self._find(name)
        if namespace is None:
            return True
        finalizers = [f for f in spec_of(namespace).get("finalizers") or [] if f != NAMES.finalizer_namespace]
        body = {**namespace, "spec": {**spec_of(namespace), "finalizers": finalizers}}
        try:
            await self._client.update("Namespace", body, subresource="finalize")
        except ApiError as error:
            if not error.is_outdated:
                raise
            return error.is_not_found
        return True
