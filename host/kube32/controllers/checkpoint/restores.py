"""The end of a restore: the pod no longer names its Checkpoint, so that it begins afresh when it restarts later.

Outside a move that arrived, a pod that has started gets a Restored event: after a move was undone, after the loss of
a node, or on request of a user. One that its node cannot restore goes to another node, or waits for one. Only if the
snapshot itself is unusable does it restart without state. While a move is open, its pod is the move's.
"""

from kube32.client.api import ApiError
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.queue import NotYet, WorkQueue
from kube32.contract import NAMES, text
from kube32.controllers.checkpoint.failure import StepFailed
from kube32.controllers.checkpoint.refusals import may_restore_elsewhere
from kube32.controllers.checkpoint.replacement import Replacements
from kube32.controllers.checkpoint.whereabouts import restore_error, without_state
from kube32.controllers.placer import Placer
from kube32.formats.duration import human
from kube32.formats.times import seconds_since
from kube32.model.checkpoints import has_data, is_open, is_periodic, phase_of
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    controller_of,
    has_started,
    is_deleting,
    is_true,
    key_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)

_WORKERS = 4
_RETRY_MAX_S = 10.0


class Restores:
    """Follows pods with restore-from."""

    def __init__(
        self,
        replacements: Replacements,
        pods: Informer,
        nodes: Informer,
        checkpoints: Informer,
        events: EventRecorder,
        placer: Placer | None = None,
    ) -> None:
        self._placer = placer
        self._replacements = replacements
        self._pods = pods
        self._nodes = nodes
        self._checkpoints = checkpoints
        self._events = events
        self._queue: WorkQueue[Key] = WorkQueue(_RETRY_MAX_S)
        self._done: dict[Key, str] = {}

    async def run(self) -> None:
        """Finishes restores until cancelled. Pods and Checkpoints must have been listed."""
        ends = [
            self._pods.subscribe(self._on_pod),
            self._checkpoints.subscribe(self._on_checkpoint, replay=False),
        ]
        try:
            await self._queue.run(self._sync, _WORKERS)
        finally:
            for end in ends:
                end()

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        if kind == "DELETED":
            self._done.pop(key_of(pod), None)
        elif annotation(pod, NAMES.ann_restore_from) is not None:
            self._queue.add(key_of(pod))

    def _on_checkpoint(self, kind: str, checkpoint: Obj, old: Obj | None) -> None:
        self._queue.add((key_of(checkpoint)[0], str(spec_of(checkpoint).get("podName") or "")))

    async def _sync(self, key: Key) -> None:
        pod = self._pods.get(*key)
        if pod is None or annotation(pod, NAMES.ann_restore_from) is None:
            return
        if is_deleting(pod) or self._done.get(key) == uid_of(pod):
            return
        checkpoint = self._checkpoints.get(key[0], annotation(pod, NAMES.ann_restore_from) or "")
        if checkpoint is not None and is_open(checkpoint):
            return
        if checkpoint is not None and await self._try_elsewhere(pod, checkpoint):
            return
        if restore_error(pod) is not None and status_of(pod).get("phase") == "Failed":
            await self._start_afresh(pod)
        elif has_started(pod):
            await self._finish(pod, checkpoint)

    async def _try_elsewhere(self, pod: Obj, checkpoint: Obj) -> bool:
        """Returns a pod to the scheduler if the obstacle is its node. Raises NotYet while it had better wait there."""
        placer, owner = self._placer, controller_of(pod)
        if placer is None or has_started(pod) or not has_data(checkpoint) or phase_of(checkpoint) != "Saved":
            return False
        if owner is not None and owner.get("kind") == "DaemonSet":
            return False
        if (cause := restore_error(pod)) is not None:
            if not await may_restore_elsewhere(pod, placer):
                return False
            placer.note_refusal(pod, cause)
        elif (cause := _stalled(pod)) is not None and (owner is not None or is_periodic(checkpoint)):
            if (await placer.elsewhere(pod)).node is None:
                raise NotYet("no other node can restore the pod")
            placer.note_refusal(pod, cause, transient=True)
        else:
            return False
        message = text.failures.restore_elsewhere(node=node_of(pod), cause=cause)
        await self._replace(pod, "", key_of(checkpoint)[1], message)
        return True

    async def _finish(self, pod: Obj, checkpoint: Obj | None) -> None:
        await self._replacements.drop_restore_from(pod)
        self._done[key_of(pod)] = uid_of(pod)
        if checkpoint is not None and phase_of(checkpoint) == "Completed":
            return
        taken = str(status_of(checkpoint).get("takenAt") or "") if checkpoint is not None else ""
        age = seconds_since(taken)
        self._events.event(
            pod,
            "Restored",
            node=node_of(pod),
            checkpoint=annotation(pod, NAMES.ann_restore_from),
            age=text.migration.unknown_age() if age is None else human(max(0.0, age)),
        )

    async def _start_afresh(self, pod: Obj) -> None:
        older, message = without_state(pod, self._checkpoints, restore_error(pod) or "")
        node = self._nodes.get("", node_of(pod))
        stays = node is not None and is_true(node, "Ready")
        await self._replace(pod, node_of(pod) if stays else "", older, message)

    async def _replace(self, pod: Obj, node: str, restore_from: str | None, message: str) -> None:
        checkpoint = annotation(pod, NAMES.ann_restore_from)
        try:
            fresh = await self._replacements.replace(pod, node, restore_from=restore_from)
        except StepFailed as error:
            raise NotYet(error.message) from None
        except ApiError as error:
            if error.is_outdated:
                return
            raise
        self._events.event(fresh, "MoveFailed", checkpoint=checkpoint, cause=message)


def _stalled(pod: Obj) -> str | None:
    """Returns the node's message if it lacks the memory for the pod, or cannot load its module."""
    reasons = text.reasons.no_memory(), text.reasons.config_error(), text.reasons.image_backoff()
    for status in status_of(pod).get("containerStatuses") or ():
        waiting = (status.get("state") or {}).get("waiting") or {}
        if waiting.get("reason") in reasons:
            return str(waiting.get("message") or waiting["reason"])
    return None
