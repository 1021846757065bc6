"""What all workloads do with pods: create them from a template, delete, adopt and release them."""

import asyncio
import copy
import random
from collections.abc import Awaitable, Callable, Iterable
from http import HTTPStatus

from kube32.client.api import ApiClient, ApiError
from kube32.client.events import EventRecorder
from kube32.contract import Limits, resource_of
from kube32.controllers.workloads.owned import OwnedPods
from kube32.controllers.workloads.selectors import matches
from kube32.model.objects import Key, Obj, is_deleting, labels_of, name_of, node_of, spec_of, uid_of

# For names like those that the API server generates.
_ALPHABET = "bcdfghjklmnpqrstvwxz2456789"
_SUFFIX = 5
_PREFIX = 63 - _SUFFIX
_NAMES = 8
_BATCH = 32


def owner_reference(owner: Obj, kind: str) -> Obj:
    """Returns the reference by which a pod names its controller."""
    return {
        "apiVersion": resource_of(kind).api_version,
        "kind": kind,
        "name": name_of(owner),
        "uid": uid_of(owner),
        "controller": True,
        "blockOwnerDeletion": True,
    }


def pod_of(owner: Obj, kind: str, template: Obj, prefix: str, labels: dict[str, str]) -> Obj:
    """Returns a pod from the template, with more labels. It has a generateName but no name yet."""
    metadata = copy.deepcopy(template.get("metadata") or {})
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            "generateName": prefix,
            "namespace": owner["metadata"]["namespace"],
            "labels": {**(metadata.get("labels") or {}), **labels},
            **{k: metadata[k] for k in ("annotations", "finalizers") if metadata.get(k)},
            "ownerReferences": [owner_reference(owner, kind)],
        },
        "spec": copy.deepcopy(template.get("spec") or {}),
    }


async def in_batches(work: Iterable[Callable[[], Awaitable[None]]]) -> None:
    """Does all the work, first 1, then 2, then 4 ... at a time. Raises the first error, after its batch has ended."""
    left, size = list(work), 1
    while left:
        batch, left = left[:size], left[size:]
        results = await asyncio.gather(*(one() for one in batch), return_exceptions=True)
        for result in results:
            if isinstance(result, BaseException):
                raise result
        size = min(size * 2, _BATCH)


def room_ahead(pods: Iterable[Obj], limits: Limits) -> int:
    """Returns how many more pods may be created before nodes have taken those that there are.

    A slip of the finger (100000 instead of 10) must not fill the cluster's memory with pods that nobody can run.
    """
    return max(limits.workload_waiting_pods - sum(not node_of(pod) for pod in pods), 0)


class PodControl:
    """Creates and deletes the pods of owners of one kind. With `tells` there is an event for each."""

    def __init__(
        self, client: ApiClient, owned: OwnedPods, events: EventRecorder, kind: str, *, tells: bool
    ) -> None:
        self._client = client
        self._owned = owned
        self._events = events
        self._kind = kind
        self._tells = tells
        # By owner: the keys of pods that may or may not have been created.
        self._unsure: dict[str, set[Key]] = {}
        # By owner: the name suffix of a refused pod. The retry reuses it, so that the refusal's text stays the same.
        self._refused: dict[str, str] = {}

    def pod_of(self, owner: Obj, template: Obj, prefix: str, labels: dict[str, str]) -> Obj:
        """Returns a new pod for `create`."""
        return pod_of(owner, self._kind, template, prefix, labels)

    async def create(self, owner: Obj, pod: Obj) -> Obj:
        """Creates the pod, and returns it. We choose its name, to find it again if the response is lost.

        Raises ApiError, after an event about it.
        """
        try:
            made = await self._create(owner, pod)
        except ApiError as error:
            if not is_closing(error):
                self._events.event(owner, "FailedCreate", cause=error.message)
            raise
        self._owned.wrote(made)
        if self._tells:
            self._events.event(owner, "SuccessfulCreate", pod=name_of(made))
        return made

    async def _create(self, owner: Obj, pod: Obj) -> Obj:
        meta, prefix = pod["metadata"], pod["metadata"]["generateName"][:_PREFIX]
        unsure = self._unsure.setdefault(uid_of(owner), set())
        for attempt in range(1, _NAMES + 1):
            suffix = self._refused.pop(uid_of(owner), "") or "".join(random.choices(_ALPHABET, k=_SUFFIX))
            meta["name"] = prefix + suffix
            key = meta["namespace"], meta["name"]
            unsure.add(key)
            try:
                made = await self._client.create("Pod", pod)
            except ApiError as error:
                if error.code < HTTPStatus.INTERNAL_SERVER_ERROR:
                    unsure.discard(key)
                if error.reason != "AlreadyExists" or attempt == _NAMES:
                    self._refused[uid_of(owner)] = suffix
                    raise
            else:
                unsure.discard(key)
                return made
        raise AssertionError("the last attempt returns or raises")

    async def settle(self, owner: Obj) -> None:
        """Finds out whether pods exist whose creation got no response."""
        unsure = self._unsure.pop(uid_of(owner), set())
        for key in unsure:
            try:
                found = await self._client.get("Pod", key[1], key[0])
            except ApiError as error:
                if error.is_not_found:
                    continue
                self._unsure[uid_of(owner)] = unsure
                raise
            except OSError:
                self._unsure[uid_of(owner)] = unsure
                raise
            self._owned.wrote(found)

    def forget(self, owner: Obj) -> None:
        """The owner is gone."""
        self._unsure.pop(uid_of(owner), None)
        self._refused.pop(uid_of(owner), None)

    async def delete(self, owner: Obj, pod: Obj) -> bool:
        """Deletes the pod. Returns False if it was replaced meanwhile; then the new one is left alone."""
        meta = pod["metadata"]
        try:
            await self._client.delete("Pod", meta["name"], meta["namespace"], uid=meta["uid"])
        except ApiError as error:
            if error.is_conflict:
                return False
            if not error.is_not_found:
                self._events.event(owner, "FailedDelete", cause=error.message)
                raise
        self._owned.deleted(pod)
        if self._tells:
            self._events.event(owner, "SuccessfulDelete", pod=name_of(pod))
        return True

    async def claim(self, owner: Obj, fits: Callable[[Obj], bool]) -> list[Obj]:
        """Returns the owner's pods, after releasing those that no longer fit, and adopting strays that do.

        A pod fits if the owner's selector matches its labels, and `fits` is true of it.
        """
        selector: Obj = spec_of(owner).get("selector") or {}
        kept = []
        for pod in self._owned.of(owner):
            if self._owned.is_going(pod) or (matches(selector, labels_of(pod)) and fits(pod)):
                kept.append(pod)
            else:
                await self._release(pod, owner)
        wanted = [
            pod
            for pod in self._owned.strays(owner["metadata"]["namespace"])
            if matches(selector, labels_of(pod)) and fits(pod)
        ]
        if wanted and await self._is_there(owner):
            for pod in wanted:
                adopted = await self._adopt(pod, owner)
                if adopted is not None:
                    kept.append(adopted)
        return kept

    async def _is_there(self, owner: Obj) -> bool:
        """Asks the API, since the watch may be behind: an owner that is gone must not adopt pods."""
        meta = owner["metadata"]
        try:
            found = await self._client.get(self._kind, meta["name"], meta["namespace"])
        except ApiError as error:
            if error.is_not_found:
                return False
            raise
        return uid_of(found) == uid_of(owner) and not is_deleting(found)

    async def _release(self, pod: Obj, owner: Obj) -> None:
        references = [
            o for o in pod["metadata"].get("ownerReferences") or [] if o.get("uid") != uid_of(owner)
        ]
        await self._own(pod, references)

    async def _adopt(self, pod: Obj, owner: Obj) -> Obj | None:
        references = pod["metadata"].get("ownerReferences") or []
        adopted = await self._own(pod, [*references, owner_reference(owner, self._kind)])
        if adopted is not None:
            self._owned.wrote(adopted)
        return adopted

    async def _own(self, pod: Obj, references: list[Obj]) -> Obj | None:
        """Writes the pod's owner references, unless the pod has changed meanwhile. Then returns None."""
        meta = pod["metadata"]
        patch: Obj = {
            "metadata": {
                "uid": meta["uid"],
                "resourceVersion": meta["resourceVersion"],
                "ownerReferences": references or None,
            }
        }
        try:
            return await self._client.patch("Pod", meta["name"], patch, meta["namespace"])
        except ApiError as error:
            if not error.is_outdated:
                raise
            return None


def is_closing(error: ApiError) -> bool:
    """Whether the namespace is being deleted. Then creating pods is refused, which is not a failure."""
    causes = (error.body.get("details") or {}).get("causes") or []
    return any(cause.get("reason") == "NamespaceTerminating" for cause in causes)
