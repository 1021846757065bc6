"""Everything about claims but their binding: phase, protection while in use, ephemeral claims, events."""

import asyncio
from http import HTTPStatus
from urllib.parse import quote

from kube32.client.api import ApiClient, ApiError
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.queue import WorkQueue
from kube32.contract import NAMES, resource_of
from kube32.controllers.claims.binding import ClaimBinding
from kube32.controllers.claims.facts import claims_of, class_of, holder_of, is_bound, made_for, uses
from kube32.model.objects import (
    Key,
    Obj,
    is_deleting,
    is_finished,
    key_of,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)

_KIND = "PersistentVolumeClaim"
# The namespace is being deleted, or the claim exists already.
_NOT_NEEDED = (HTTPStatus.FORBIDDEN, HTTPStatus.CONFLICT)


class ClaimKeeper:
    """Follows claims and the pods that use them."""

    def __init__(
        self,
        client: ApiClient,
        pods: Informer,
        claims: Informer,
        binding: ClaimBinding,
        events: EventRecorder,
        wait_s: float,
    ) -> None:
        self._wait_s = wait_s
        self._client = client
        self._pods = pods
        self._claims = claims
        self._binding = binding
        self._events = events
        self._queue: WorkQueue[Key] = WorkQueue()
        self._ephemeral: WorkQueue[Key] = WorkQueue()
        self._missing: WorkQueue[Key] = WorkQueue()
        # Claims that pods name and nobody has created so far.
        self._awaited: dict[Key, asyncio.TimerHandle] = {}
        # The uids of claims with an event about what they wait for; for their deletion with the pods' names.
        self._told: set[str] = set()
        claims.subscribe(self._on_claim)
        pods.subscribe(self._on_pod)

    def _on_claim(self, kind: str, claim: Obj, old: Obj | None) -> None:
        if kind == "DELETED":
            self._told = {told for told in self._told if not told.startswith(uid_of(claim))}
            self._queue.drop(key_of(claim))
        else:
            self._queue.add(key_of(claim))

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        for use in claims_of(pod):
            key = namespace_of(pod), use.name
            if self._claims.get(*key) is not None:
                self._queue.add(key)
            elif use.template is not None and kind != "DELETED" and not is_deleting(pod):
                self._ephemeral.add(key_of(pod))
            elif use.template is None and kind != "DELETED" and key not in self._awaited:
                self._awaited[key] = asyncio.get_running_loop().call_later(self._wait_s, self._expect, key)

    def _expect(self, key: Key) -> None:
        self._awaited.pop(key, None)
        self._missing.add(key)

    def look_again(self, *_: object) -> None:
        """There is another StorageClass: claims may be ours now, or say something else."""
        for key, claim in self._claims.items.items():
            if not is_bound(claim):
                self._told.discard(uid_of(claim))
                self._queue.add(key)

    async def run(self) -> None:
        """Keeps claims until cancelled."""
        async with asyncio.TaskGroup() as group:
            group.create_task(self._queue.run(self._sync))
            group.create_task(self._ephemeral.run(self._make))
            group.create_task(self._missing.run(self._make_missing))

    async def _sync(self, key: Key) -> None:
        claim = self._claims.get(*key)
        if claim is None:
            return
        users = [p for p in self._pods.items.values() if self._in_use(p, claim)]
        try:
            if is_deleting(claim):
                if users:
                    self._say_in_use(claim, users)
                else:
                    await self._remove_data(claim)
                    await self._set_protection(claim, on=False)
                return
            if NAMES.finalizer_pvc not in (claim["metadata"].get("finalizers") or ()):
                await self._set_protection(claim, on=True)
                return  # the watch brings it back here
            if not is_bound(claim):
                await self._advance(claim, users)
        except ApiError as error:
            if not error.is_outdated:
                raise

    async def _remove_data(self, claim: Obj) -> None:
        """Has the node delete the claim's data. A node that does not answer is asked again, and the claim stays.

        If the node is gone, so are the data. A class with the reclaimPolicy Retain leaves them on the node.
        """
        if (self._binding.storage_class(claim) or {}).get("reclaimPolicy") == "Retain":
            return
        node, volume = holder_of(claim), spec_of(claim).get("volumeName")
        if not node or not volume or NAMES.finalizer_pvc not in (claim["metadata"].get("finalizers") or ()):
            return
        path = f"{resource_of('Node').object_path('', quote(node, safe=''), 'proxy')}/claims/{quote(volume)}"
        answer = await self._client.raw("DELETE", path)
        async with answer:
            if answer.status != HTTPStatus.NOT_FOUND:
                try:
                    await self._client.check(answer)
                except ApiError:
                    self._events.event(claim, "ClaimDataHeld", node=node)
                    raise

    def _say_in_use(self, claim: Obj, users: list[Obj]) -> None:
        """Says once for the same pods that the claim waits for them."""
        pods = ", ".join(sorted(name_of(pod) for pod in users))
        if (told := f"{uid_of(claim)} {pods}") not in self._told:
            self._told.add(told)
            self._events.event(claim, "ClaimInUse", pods=pods)

    def _in_use(self, pod: Obj, claim: Obj) -> bool:
        namespace, name = key_of(claim)
        return namespace_of(pod) == namespace and uses(pod, name)

    async def _advance(self, claim: Obj, users: list[Obj]) -> None:
        """Binds the claim if it names its node, or a pod that uses it is on one. If not, the scheduler will."""
        if not status_of(claim).get("phase"):
            await self._patch(claim, {"status": {"phase": "Pending"}}, subresource="status")
        if users and self._binding.is_ours(claim):
            await self._binding.bind(users[0], holder_of(claim) or node_of(users[0]))
        elif holder_of(claim) and self._binding._can_be_bound(claim):
            await self._binding._bind(claim, holder_of(claim))
        elif uid_of(claim) not in self._told:
            self._told.add(uid_of(claim))
            self._tell(claim)

    def _tell(self, claim: Obj) -> None:
        name, found = class_of(claim), self._binding.storage_class(claim)
        if self._binding.is_ours(claim):
            self._events.event(claim, "WaitForFirstConsumer")
        elif name == "":
            self._events.event(claim, "NoVolume")
        elif found is not None:
            self._events.event(claim, "ExternalProvisioning", provisioner=found.get("provisioner"))
        else:
            self._events.event(claim, "ProvisioningFailed", storage_class=name)

    async def _set_protection(self, claim: Obj, *, on: bool) -> None:
        meta = claim["metadata"]
        before = list(meta.get("finalizers") or ())
        after = [f for f in before if f != NAMES.finalizer_pvc] + [NAMES.finalizer_pvc] * on
        if before != after:
            change = {"resourceVersion": meta["resourceVersion"], "finalizers": after or None}
            await self._patch(claim, {"metadata": change})

    async def _patch(self, claim: Obj, patch: Obj, subresource: str = "") -> None:
        namespace, name = key_of(claim)
        body = {**patch, "metadata": {**patch.get("metadata", {}), "uid": uid_of(claim)}}
        await self._client.patch(_KIND, name, body, namespace, subresource=subresource)

    async def _make_missing(self, key: Key) -> None:
        """Creates a claim that a pod names, if nobody did in time. It stays when the pod goes, as any claim.

        Whoever writes the claim's manifest later may still say what it asks for (api/kinds/claims.py).
        """
        namespace, name = key
        users = [p for p in self._pods.items.values() if namespace_of(p) == namespace and not is_finished(p)]
        user = next(
            (p for p in users if any(u.name == name and u.template is None for u in claims_of(p))), None
        )
        if user is None or is_deleting(user) or self._claims.get(namespace, name) is not None:
            return
        await self._create(made_for(name_of(user), namespace, name))

    async def _create(self, claim: Obj) -> None:
        try:
            await self._client.create(_KIND, claim)
        except ApiError as error:
            if error.code not in _NOT_NEEDED:
                raise

    async def _make(self, key: Key) -> None:
        """Creates the claims of a pod's ephemeral volumes. The pod owns them, so they are deleted with it."""
        pod = self._pods.get(*key)
        if pod is None or is_deleting(pod) or is_finished(pod):
            return
        owner = {
            "apiVersion": "v1",
            "kind": "Pod",
            "name": name_of(pod),
            "uid": uid_of(pod),
            "controller": True,
            "blockOwnerDeletion": True,
        }
        for use in claims_of(pod):
            if use.template is None or self._claims.get(key[0], use.name) is not None:
                continue
            described = use.template.get("metadata") or {}
            meta = {k: described[k] for k in ("labels", "annotations") if described.get(k)}
            claim = {
                "apiVersion": "v1",
                "kind": _KIND,
                "metadata": {**meta, "name": use.name, "namespace": key[0], "ownerReferences": [owner]},
                "spec": use.template.get("spec") or {},
            }
            await self._create(claim)
