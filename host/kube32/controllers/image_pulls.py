"""Pulls the oci:// images of pods and pins each pod to its modules. Kubelets wait for the pins."""

import asyncio

from kube32.client.informer import Informer
from kube32.client.ownership import Owner
from kube32.client.queue import WorkQueue
from kube32.client.status import Written
from kube32.client.tasks import Backoff
from kube32.contract import NAMES, Limits
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    containers,
    is_deleting,
    is_finished,
    key_of,
    spec_of,
    uid_of,
)
from kube32.model.pins import pin_of
from kube32.oci.cache import ModuleCache
from kube32.oci.reference import OciError

_OWNER = Owner("an image pull", {"app.kubernetes.io/managed-by": "kube32-image-pulls"})
_WORKERS = 8


def _unpinned(pod: Obj) -> list[Obj]:
    if is_deleting(pod) or is_finished(pod):
        return []
    return [
        container
        for container in containers(pod, init=True)
        if container.get("image", "").startswith(NAMES.image_oci)
        and not annotation(pod, pin_of(pod, container))
    ]


class ImagePulls:
    """The controller. It puts the cause of a failed pull into an annotation, which the kubelet reports."""

    def __init__(self, pods: Informer, limits: Limits) -> None:
        self._pods = pods
        self._cache = ModuleCache(pods, _OWNER, "oci", limits.module_bytes)
        self._written = Written(pods.client, "Pod")
        self._queue: WorkQueue[Key] = WorkQueue()
        self._backoffs: dict[Key, Backoff] = {}
        pods.subscribe(self._on_pod)

    async def run(self) -> None:
        """Works until cancelled."""
        await asyncio.gather(self._queue.run(self._pull, _WORKERS), self._cache.run())

    def _on_pod(self, change: str, pod: Obj, old: Obj | None) -> None:
        if change == "DELETED" or not _unpinned(pod):
            self._backoffs.pop(key_of(pod), None)
            self._written.forget(uid_of(pod))
        elif key_of(pod) not in self._backoffs or spec_of(old or {}) != spec_of(pod):
            self._queue.add(key_of(pod))

    async def _pull(self, key: Key) -> None:
        seen = self._pods.items.get(key)
        if seen is None or not (waiting := _unpinned(pod := self._written.newest(seen))):
            return
        changes: Obj = {NAMES.ann_pull_error: None}
        for container in waiting:
            try:
                changes[pin_of(pod, container)] = await self._cache.pull(self._pods.client, pod, container)
            except OciError as error:
                changes[NAMES.ann_pull_error] = str(error)
        now = self._pods.items.get(key)
        if now is None or uid_of(now) != uid_of(pod) or _unpinned(now) != waiting:
            self._queue.add(key)
            return
        if changes[NAMES.ann_pull_error]:
            self._queue.add_after(key, self._backoffs.setdefault(key, Backoff(2, 300)).pause_s())
        if any(annotation(now, name) != value for name, value in changes.items()):
            await self._written.change(now, {"metadata": {"annotations": changes}})
