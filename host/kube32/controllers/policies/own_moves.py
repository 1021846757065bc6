"""Moves that nobody asks for, of pods with kube32.io/migration: Auto ("Policies" of the specification).

A pod moves by itself at most once in own_move_ms. A move that a user asked for begins that time as well, else the pod
would go straight back. The times are in memory: a restart of the control plane clears them.
"""

import asyncio

from kube32.client.api import ApiClient
from kube32.client.informer import Informer
from kube32.contract import NAMES, Limits, resource_of
from kube32.controllers.checkpoint.record import FINAL
from kube32.model.blockers import blockers_of
from kube32.model.checkpoints import is_import, is_open, phase_of
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    has_started,
    is_deleting,
    is_finished,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    node_of,
    spec_of,
)
from kube32.model.policies import moves_by_itself

_NAME_CHARS = 50


class OwnMoves:
    """Begins such moves. Which pod moves, and where to, is decided in the other modules of this folder."""

    def __init__(self, client: ApiClient, pods: Informer, checkpoints: Informer, limits: Limits) -> None:
        self._client = client
        self._checkpoints = checkpoints
        self._rest_s = limits.own_move_ms / 1000
        self._moved_at: dict[Key, float] = {}
        pods.subscribe(self._on_pod)
        checkpoints.subscribe(self._on_checkpoint, replay=False)

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        if kind == "DELETED":
            self._moved_at.pop(key_of(pod), None)

    def _on_checkpoint(self, kind: str, checkpoint: Obj, old: Obj | None) -> None:
        asked = NAMES.label_trigger not in labels_of(checkpoint)
        arrived = phase_of(checkpoint) == "Completed" and is_open(old or {})
        if asked and arrived and kind == "MODIFIED":
            self._note((namespace_of(checkpoint), str(spec_of(checkpoint).get("podName"))))

    def _note(self, key: Key) -> None:
        self._moved_at[key] = asyncio.get_running_loop().time()

    def rest_s(self, pod: Obj) -> float:
        """Seconds until the pod may move by itself, 0 if it may now."""
        moved_at = self._moved_at.get(key_of(pod))
        if moved_at is None:
            return 0.0
        return max(0.0, moved_at + self._rest_s - asyncio.get_running_loop().time())

    def can_move(self, pod: Obj) -> bool:
        """Whether the pod would move by itself, as far as its spec says, once its time has come."""
        return (
            moves_by_itself(pod)
            and bool(node_of(pod))
            and has_started(pod)
            and not is_finished(pod)
            and not is_deleting(pod)
            and annotation(pod, NAMES.ann_restore_from) is None
            and not blockers_of(pod)
            and not is_busy(pod, self._checkpoints)
        )

    async def move(self, pod: Obj, target: str, trigger: str) -> None:
        """Asks for the move. It counts also if it fails: the next try is as far away."""
        await self._client.create(
            "Checkpoint", request(pod, trigger, action="Move", target={"nodeName": target})
        )
        self._note(key_of(pod))


def is_busy(pod: Obj, checkpoints: Informer) -> bool:
    """Whether a Checkpoint works on the pod, or is about to."""
    key = key_of(pod)
    return any(
        (namespace_of(checkpoint), spec_of(checkpoint).get("podName")) == key
        and phase_of(checkpoint) not in FINAL
        and not is_import(checkpoint)
        for checkpoint in checkpoints.items.values()
    )


def request(pod: Obj, trigger: str, **spec: object) -> Obj:
    """A new Checkpoint of the pod, with the label that says what it is for."""
    resource = resource_of("Checkpoint")
    return {
        "apiVersion": resource.api_version,
        "kind": resource.kind,
        "metadata": {
            "generateName": f"{name_of(pod)[:_NAME_CHARS]}-{trigger}-",
            "namespace": namespace_of(pod),
            "labels": {NAMES.label_trigger: trigger},
        },
        "spec": {"podName": name_of(pod), **spec},
    }
