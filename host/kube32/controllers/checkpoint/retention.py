"""Deletes finished Checkpoints after checkpoint_retention_ms, unless a pod is to be restored from them, or an eviction
that has failed still waits for its pod's end (evictions.py).

Time counts on our own clock, from when we saw them finished ("Retention" in the specification). Saved periodic
Checkpoints follow another rule, and those with the annotation kube32.io/keep stay. status.expiresAt says when a saved
state goes, for people: the wall clock deletes nothing. Of moves, whose data is obsolete, `finished_moves` are kept
at most: a pod that goes to and fro would fill the store.
"""

import asyncio
import time

from kube32.client.api import ApiClient, ApiError
from kube32.client.informer import Informer
from kube32.client.queue import WorkQueue
from kube32.contract import NAMES, Limits
from kube32.controllers.checkpoint.record import FINAL
from kube32.controllers.deadlines import Deadlines
from kube32.formats.times import clock_is_set, rfc3339, unix_seconds
from kube32.model.checkpoints import has_failed_eviction, is_backup, is_import, is_kept, phase_of
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    is_deleting,
    key_of,
    labels_of,
    namespace_of,
    spec_of,
    status_of,
    uid_of,
)

_HELD_RECHECK_S = 60.0
_INEXACT_S = 90.0
_Ticket = tuple[Key, str]
"""A Checkpoint's key and uid."""


class Retention:
    """Follows Checkpoints."""

    def __init__(self, client: ApiClient, checkpoints: Informer, pods: Informer, limits: Limits) -> None:
        self._client = client
        self._checkpoints = checkpoints
        self._pods = pods
        self._keep_s = limits.checkpoint_retention_ms / 1000
        self._most_moves = limits.finished_moves
        self._due: Deadlines[_Ticket] = Deadlines()
        # The oldest first.
        self._moves: dict[_Ticket, None] = {}
        # Counted apart, so that a dry run deletes no record of a migration.
        self._dry_runs: dict[_Ticket, None] = {}
        self._untold: WorkQueue[_Ticket] = WorkQueue()
        checkpoints.subscribe(self._on_checkpoint)

    def expiry(self, checkpoint: Obj) -> str | None:
        """What status.expiresAt of a state says that is saved now; None if it stays."""
        stays = is_kept(checkpoint) or labels_of(checkpoint).get(NAMES.label_trigger) == "periodic"
        return None if stays or not clock_is_set() else rfc3339(time.time() + self._keep_s)

    def _on_checkpoint(self, kind: str, checkpoint: Obj, old: Obj | None) -> None:
        ticket = key_of(checkpoint), uid_of(checkpoint)
        finished = self._dry_runs if spec_of(checkpoint).get("action") == "Check" else self._moves
        if kind == "DELETED" or not _expires(checkpoint):
            self._due.drop(ticket)
            finished.pop(ticket, None)
        elif ticket not in self._due:
            self._due.set(ticket, self._keep_s)
            if phase_of(checkpoint) in FINAL and phase_of(checkpoint) != "Saved":
                finished[ticket] = None
                self._drop_oldest(finished)
        if kind != "DELETED" and is_backup(checkpoint):
            self._untold.add(ticket)

    def _drop_oldest(self, finished: dict[_Ticket, None]) -> None:
        while len(finished) > self._most_moves:
            oldest = next(iter(finished))
            del finished[oldest]
            self._due.set(oldest, 0.0)

    async def run(self) -> None:
        """Deletes Checkpoints until cancelled."""
        async with asyncio.TaskGroup() as group:
            group.create_task(self._due.run(self._expire))
            group.create_task(self._untold.run(self._tell))

    async def _tell(self, ticket: _Ticket) -> None:
        """Corrects status.expiresAt: after a restart the time counts anew, and a user may have changed his mind."""
        key, uid = ticket
        checkpoint, left_s = self._checkpoints.get(*key), self._due.left_s(ticket)
        if checkpoint is None or uid_of(checkpoint) != uid or not clock_is_set():
            return
        told = unix_seconds(status_of(checkpoint).get("expiresAt"))
        due = None if left_s is None else time.time() + left_s
        if told == due or (told is not None and due is not None and abs(told - due) < _INEXACT_S):
            return
        status = {"expiresAt": None if due is None else rfc3339(due)}
        try:
            patch = {"metadata": {"uid": uid}, "status": status}
            await self._client.patch("Checkpoint", key[1], patch, key[0], subresource="status", type="merge")
        except ApiError as error:
            if not error.is_outdated:
                raise

    async def _expire(self, ticket: _Ticket) -> None:
        key, uid = ticket
        checkpoint = self._checkpoints.get(*key)
        if checkpoint is None or uid_of(checkpoint) != uid or is_deleting(checkpoint):
            return
        if self._is_named(key) or self._is_to_evict(checkpoint):
            self._due.set(ticket, min(_HELD_RECHECK_S, self._keep_s))
            return
        try:
            await self._client.delete("Checkpoint", key[1], key[0], uid=uid)
        except ApiError as error:
            if not error.is_outdated:
                raise

    def _is_named(self, key: Key) -> bool:
        return any(
            pod_key[0] == key[0] and annotation(pod, NAMES.ann_restore_from) == key[1]
            for pod_key, pod in self._pods.items.items()
        )

    def _is_to_evict(self, checkpoint: Obj) -> bool:
        if not has_failed_eviction(checkpoint):
            return False
        spec = spec_of(checkpoint)
        pod = self._pods.get(namespace_of(checkpoint), str(spec.get("podName")))
        return pod is not None and uid_of(pod) == spec.get("podUID") and not is_deleting(pod)


def _expires(checkpoint: Obj) -> bool:
    if is_kept(checkpoint):
        return False
    if phase_of(checkpoint) == "Saved":
        return is_backup(checkpoint)
    # An import without data was given up.
    return phase_of(checkpoint) in FINAL or is_import(checkpoint)
