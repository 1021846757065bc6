"""Runs the pods that Kubernetes binds to the site, and reports their status and events.

Nothing is deleted or failed because a list or watch lacks it: a GET of that object must confirm that it is gone.
"""

import asyncio
import time
from dataclasses import dataclass, field

from kube32.bridge import names, status
from kube32.bridge.clusters import Clusters
from kube32.bridge.configs import Configs
from kube32.bridge.copies import Copies
from kube32.bridge.orphans import Orphans, is_copy_of
from kube32.bridge.translate import Refused, images_of
from kube32.client.queue import WorkQueue
from kube32.client.status import Written
from kube32.client.tasks import Backoff
from kube32.model.checkpoints import is_held_up
from kube32.model.objects import (
    Key,
    Obj,
    condition,
    is_deleting,
    is_finished,
    is_true,
    key_of,
    metadata_of,
    name_of,
    namespace_of,
    node_of,
    status_of,
    uid_of,
)

_WORKERS = 8
# A migrating pod stays Ready in Kubernetes this long, because the site holds its requests.
_MIGRATION_S = 30.0
# A pod that starts within this time is first reported as Running, which saves a status write.
_START_S = 3.0


@dataclass(slots=True)
class _Retry:
    """A refusal, which stands until `due` or until the pod changes."""

    attempt: object
    cause: Refused
    due: float = 0.0
    backoff: Backoff = field(default_factory=lambda: Backoff(2, 300))


class Pods:
    """The controller. `address` is the Node's."""

    def __init__(self, clusters: Clusters, copies: Copies, configs: Configs, address: str) -> None:
        self._clusters = clusters
        self._copies = copies
        self._configs = configs
        self._address = address
        self._written = Written(clusters.upstream, "Pod")
        self._queue: WorkQueue[Key] = WorkQueue()
        self._orphans = Orphans(clusters, configs, self._queue)
        self._retries: dict[Key, _Retry] = {}
        self._migrating: dict[Key, float] = {}
        self._starting: dict[Key, float] = {}
        # Finished copies that the site has deleted to free their slots, until their result is reported.
        self._collected: dict[Key, Obj] = {}
        self._site_events = clusters.watch(clusters.site, "Event")
        clusters.pods.subscribe(self._on_pod)
        clusters.site_pods.subscribe(self._on_site_pod)

    async def run(self) -> None:
        """Works until cancelled."""
        self._site_events.subscribe(self._on_site_event, replay=False)
        await self._queue.run(self._reconcile, _WORKERS)

    def on_policy(self, _change: str, policy: Obj, _old: Obj | None) -> None:
        """A NetworkPolicy of Kubernetes may close or open the egress of the pods in its namespace."""
        for key in self._clusters.pods.items:
            if key[0] == namespace_of(policy):
                self._queue.add(key)

    def _on_pod(self, change: str, pod: Obj, _old: Obj | None) -> None:
        if change == "DELETED":
            self._written.forget(uid_of(pod))
        self._queue.add(key_of(pod))

    def _on_site_pod(self, change: str, copy: Obj, old: Obj | None) -> None:
        is_collected = change == "DELETED" and is_finished(copy) and not is_deleting(copy)
        if is_collected and self._clusters.site_owner.owns(copy):
            self._collected[names.pod_key(copy)] = copy
        if namespace_of(copy).startswith(names.NAMESPACE_PREFIX):
            for key in {names.pod_key(copy), names.pod_key(old or copy), names.upstream_key(key_of(copy))}:
                self._queue.add(key)

    def _on_site_event(self, change: str, event: Obj, _old: Obj | None) -> None:
        about = event.get("involvedObject") or {}
        if change == "DELETED" or about.get("kind") != "Pod" or event.get("reason") == "Scheduled":
            return
        key = namespace_of(event), about.get("name", "")
        copy = self._clusters.site_pods.items.get(key)
        pod = self._clusters.pods.items.get(names.pod_key(copy) if copy else names.upstream_key(key))
        if pod is not None and names.site_key(key_of(pod))[0] == key[0]:
            part = pod | {"fieldPath": about.get("fieldPath", "")}
            self._clusters.record(
                part, event.get("reason", ""), event.get("message", ""), event.get("type", "Normal")
            )

    async def _reconcile(self, key: Key) -> None:
        clusters = self._clusters
        seen, copy = clusters.pods.items.get(key), clusters.copy_of(key)
        pod = None if seen is None else self._written.newest(seen)
        if (result := self._collected.get(key)) is not None:
            if pod is not None and is_copy_of(result, pod):
                pod = await self._report(pod, status.mirrored(pod, result, self._address))
            self._collected.pop(key)
        foreign = False
        if pod is not None and copy is None:
            found = await clusters.site.find("Pod", key[1], names.site_key(key)[0])
            if found is not None and clusters.site_owner.owns(found) and names.pod_key(found) == key:
                return  # the watch delivers it next
            foreign = found is not None
        if copy is not None and not is_copy_of(copy, pod):
            if await self._orphans.is_obsolete(copy, pod):
                await self._delete(copy, None)
        elif pod is None:
            self._orphans.forget(key)
            self._configs.release(key)
            self._retries.pop(key, None)
            self._migrating.pop(key, None)
            self._starting.pop(key, None)
        elif copy is not None:
            if other := await self._orphans.displaced_by(pod, copy):
                message = (
                    "the site is full of pods that kept running when its Node was deleted, "
                    f"and pod {other} needs this capacity to take one over"
                )
                pod = await self._report(pod, status.failed(pod, "OutOfCapacity", message))
                clusters.record(pod, "OutOfCapacity", message)
            await self._follow(pod, copy)
            await self._orphans.release(copy)
        elif is_deleting(pod):
            await self._report(pod, status.failed(pod, "Deleted", "the pod was deleted"))
            await clusters.upstream.delete("Pod", key[1], key[0], uid=uid_of(pod), grace_s=0)
        elif is_finished(pod) or is_true(pod, names.IN_SITE):
            await self._report(pod, status.failed(pod, "SitePodLost", "the pod no longer exists in the site"))
        elif foreign:
            cause = Refused(
                "the site has a pod of this name that the bridge did not create; delete it or rename this pod"
            )
            await self._report(pod, status.refused(pod, cause))
        elif not await self._orphans.take_over(pod) and (refusal := await self._write_copy(pod, None)):
            await self._report(pod, status.refused(pod, refusal))

    async def _delete(self, copy: Obj, grace_s: int | None) -> None:
        # With 0 the object would be gone while the pod still runs, and a StatefulSet's next pod could start.
        grace_s = None if grace_s is None else max(grace_s, 1)
        if not is_deleting(copy) or (
            grace_s and grace_s < metadata_of(copy).get("deletionGracePeriodSeconds", 0)
        ):
            await self._clusters.site.delete(
                "Pod", name_of(copy), namespace_of(copy), uid=uid_of(copy), grace_s=grace_s
            )

    async def _follow(self, pod: Obj, copy: Obj) -> None:
        refusal = None
        if is_deleting(pod) or (is_finished(pod) and not is_finished(copy)):
            await self._delete(copy, metadata_of(pod).get("deletionGracePeriodSeconds"))
        elif self._is_migrating(pod, copy):
            return
        elif not is_deleting(copy):
            refusal = await self._write_copy(pod, copy)
        if (
            not node_of(copy)
            and not condition(copy, "PodScheduled")
            and status_of(pod).get("phase") == "Pending"
        ):
            return  # the site's scheduler answers in a moment
        if refusal is None and self._is_starting(pod, copy):
            return
        mirrored = status.mirrored(pod, copy, self._address)
        if refusal or condition(pod, names.UPDATE_REFUSED):
            status.set_condition(mirrored, names.UPDATE_REFUSED, bool(refusal), message=str(refusal or ""))
        await self._report(pod, mirrored)

    def _is_starting(self, pod: Obj, copy: Obj) -> bool:
        key = key_of(pod)
        if is_true(pod, names.IN_SITE) or not status.is_starting(copy):
            self._starting.pop(key, None)
            return False
        now = asyncio.get_running_loop().time()
        left = self._starting.setdefault(key, now + _START_S) - now
        if left > 0:
            self._queue.add_after(key, left)
        return left > 0

    def _is_migrating(self, pod: Obj, copy: Obj) -> bool:
        key = key_of(pod)
        if is_true(copy, "Ready") or not is_held_up(copy) or not is_true(pod, "Ready"):
            self._migrating.pop(key, None)
            return False
        left = self._migrating.setdefault(key, time.monotonic() + _MIGRATION_S) - time.monotonic()
        self._queue.add_after(key, max(left, 1))
        return left > 0

    async def _write_copy(self, pod: Obj, copy: Obj | None) -> Refused | None:
        """Creates or updates the copy, or returns why that is refused."""
        key = key_of(pod)
        attempt = (uid_of(pod), images_of(pod), metadata_of(pod).get("annotations"), copy is None)
        retry = self._retries.get(key)
        if retry is None or retry.attempt != attempt or retry.due <= time.monotonic():
            try:
                await (self._copies.create(pod) if copy is None else self._copies.update(pod, copy))
            except Refused as cause:
                if retry is None or retry.attempt != attempt or str(retry.cause) != str(cause):
                    retry = self._retries[key] = _Retry(attempt, cause)
                    self._clusters.record(pod, "Failed", str(cause))
                retry.due = time.monotonic() + retry.backoff.pause_s()
            else:
                self._retries.pop(key, None)
                return None
        self._queue.add_after(key, retry.due - time.monotonic())
        return retry.cause

    async def _report(self, pod: Obj, new: Obj) -> Obj:
        return await self._written.change_status(pod, status.after_end(pod, new) if is_finished(pod) else new)
