"""Which periodic checkpoints stay: the latest Saved one of each pod ("Retention" of the specification).

Also a later one that failed, so that people see why, and any that a pod is to be restored from. All of them go with the
pod, or when it has no checkpoint interval any more: a node that does not know of one would not stop the pod in time.

A new pod of the same name must not go on from them. So one that somebody keeps is no periodic checkpoint any more when
its pod is deleted.
"""

from kube32.client.api import ApiClient, ApiError
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.queue import WorkQueue
from kube32.contract import NAMES, text
from kube32.controllers.checkpoint.record import FINAL
from kube32.model.checkpoints import is_kept, is_periodic, latest_periodic, phase_of
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    is_deleting,
    key_of,
    name_of,
    namespace_of,
    spec_of,
    status_of,
    uid_of,
    version_of,
)
from kube32.model.policies import saved_every_s


class PeriodicRetention:
    """Follows Checkpoints and pods."""

    def __init__(
        self, client: ApiClient, pods: Informer, checkpoints: Informer, events: EventRecorder | None = None
    ) -> None:
        self._events = events
        self._client = client
        self._pods = pods
        self._checkpoints = checkpoints
        self._queue: WorkQueue[Key] = WorkQueue()
        # Those whose pod was deleted, by uid: by now there may be another of its name.
        self._orphans: set[str] = set()
        # Pods of which a usable checkpoint has just been deleted.
        self._deleted: set[Key] = set()

    async def run(self) -> None:
        """Deletes checkpoints until cancelled. Pods and Checkpoints must have been listed."""
        ends = [
            self._checkpoints.subscribe(self._on_checkpoint),
            self._pods.subscribe(self._on_pod, replay=False),
        ]
        try:
            await self._queue.run(self._work)
        finally:
            for end in ends:
                end()

    def _on_checkpoint(self, kind: str, checkpoint: Obj, old: Obj | None) -> None:
        before, key = old or checkpoint, _pod_of(checkpoint)
        is_deleted = (kind == "DELETED" or is_deleting(checkpoint)) and uid_of(before) not in self._orphans
        if is_deleted and latest_periodic([before], key) is not None:
            self._deleted.add(key)
            self._queue.add(key)
        if kind == "DELETED":
            self._orphans.discard(uid_of(checkpoint))
        elif is_periodic(checkpoint) and phase_of(checkpoint) in FINAL:
            self._queue.add(_pod_of(checkpoint))

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        if old is not None and saved_every_s(old) is None and annotation(old, NAMES.ann_restore_from) is None:
            return  # it had none
        if kind == "DELETED":
            self._orphans.update(uid_of(c) for c in self._of(key_of(pod)))
        if kind == "DELETED" or _facts(pod) != _facts(old or {}):
            self._queue.add(key_of(pod))

    async def _work(self, key: Key) -> None:
        pod = self._pods.get(*key)
        if key in self._deleted:
            self._deleted.remove(key)
            if self._events and pod and saved_every_s(pod) and latest_periodic(self._of(key), key) is None:
                self._events.event(pod, "CheckpointDeleted")
        for orphan in [c for c in self._of(key) if uid_of(c) in self._orphans]:
            await (self._set_free(orphan) if is_kept(orphan) else self._delete(orphan))
            self._orphans.discard(uid_of(orphan))
        found = [c for c in self._of(key) if phase_of(c) in FINAL and not is_deleting(c)]
        stay = self._staying(pod, found) if pod is not None else set()
        for checkpoint in found:
            if uid_of(checkpoint) not in stay and not is_kept(checkpoint):
                await self._delete(checkpoint)
        if self._events is not None and pod is not None and self._has_lost_its_checkpoint(pod, found):
            self._events.event(pod, "CheckpointDropped")

    def _has_lost_its_checkpoint(self, pod: Obj, finished: list[Obj]) -> bool:
        """Whether the full pool has dropped the pod's checkpoint, and no other is stored or being taken."""
        return (
            saved_every_s(pod) is not None
            and any(status_of(c).get("dataGone") == text.answers.data_displaced() for c in finished)
            and latest_periodic(finished, key_of(pod)) is None
            and all(phase_of(c) in FINAL for c in self._of(key_of(pod)))
        )

    def _of(self, key: Key) -> list[Obj]:
        return [c for c in self._checkpoints.items.values() if is_periodic(c) and _pod_of(c) == key]

    async def _set_free(self, checkpoint: Obj) -> None:
        namespace, name = key_of(checkpoint)
        patch = {"metadata": {"uid": uid_of(checkpoint), "labels": {NAMES.label_trigger: None}}}
        try:
            await self._client.patch("Checkpoint", name, patch, namespace)
        except ApiError as error:
            if not error.is_outdated:
                raise

    def _staying(self, pod: Obj, found: list[Obj]) -> set[str]:
        """The uids of those that stay."""
        named = annotation(pod, NAMES.ann_restore_from)
        stay = {uid_of(c) for c in found if name_of(c) == named}
        if saved_every_s(pod) is None:
            return stay
        latest = latest_periodic(found, key_of(pod))
        failed = max((c for c in found if phase_of(c) == "Failed"), key=version_of, default=None)
        if failed is not None and (latest is None or version_of(failed) > version_of(latest)):
            stay.add(uid_of(failed))
        return stay if latest is None else stay | {uid_of(latest)}

    async def _delete(self, checkpoint: Obj) -> None:
        namespace, name = key_of(checkpoint)
        try:
            await self._client.delete("Checkpoint", name, namespace, uid=uid_of(checkpoint))
        except ApiError as error:
            if not error.is_outdated:
                raise


def _pod_of(checkpoint: Obj) -> Key:
    return namespace_of(checkpoint), str(spec_of(checkpoint).get("podName") or "")


def _facts(pod: Obj) -> tuple[object, ...]:
    return uid_of(pod), saved_every_s(pod), annotation(pod, NAMES.ann_restore_from)
