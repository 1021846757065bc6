"""Carries out Checkpoints, each in a task of its own. What runs at the same time is in `line`."""

import asyncio
import contextlib
import logging

from kube32.client.api import ApiClient, ApiError
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.tasks import Backoff, Tasks
from kube32.contract import NAMES, Limits
from kube32.controllers.checkpoint.check import Checks
from kube32.controllers.checkpoint.failure import CheckpointGone
from kube32.controllers.checkpoint.journey import Journey
from kube32.controllers.checkpoint.line import Line, NodeTurns
from kube32.controllers.checkpoint.move import Move
from kube32.controllers.checkpoint.preparation import Preparation
from kube32.controllers.checkpoint.record import FINAL, CheckpointRecord
from kube32.controllers.checkpoint.replacement import Replacements
from kube32.controllers.checkpoint.restores import Restores
from kube32.controllers.checkpoint.retention import Retention
from kube32.controllers.checkpoint.rooms import Rooms
from kube32.controllers.checkpoint.save import Saves
from kube32.controllers.checkpoint.snapshot import Snapshots
from kube32.controllers.checkpoint.tools import Tools
from kube32.controllers.placer import Placer
from kube32.model.checkpoints import awaits, is_import, phase_of
from kube32.model.objects import Obj, is_deleting, key_of, metadata_of, name_of, uid_of

_LOG = logging.getLogger(__name__)
_RETRY_FIRST_S = 1.0
_RETRY_MAX_S = 15.0
_LOOK_S = 5.0
# After a start, the pods' lines form as they were: first what is half done.
_ORDER = {"Moving": 0, "Saving": 1}


class CheckpointController:
    """Follows Checkpoints. Its events are about pods."""

    def __init__(
        self,
        client: ApiClient,
        pods: Informer,
        nodes: Informer,
        checkpoints: Informer,
        placer: Placer,
        limits: Limits,
        events: EventRecorder,
    ) -> None:
        self._client = client
        self._pods = pods
        self._nodes = nodes
        self._checkpoints = checkpoints
        self._bookings = placer.bookings
        self._line = Line()
        self._retention = Retention(client, checkpoints, pods, limits)
        replacements = Replacements(client)
        self._restores = Restores(replacements, pods, nodes, checkpoints, events, placer)
        preparation, turns = Preparation(client, placer), NodeTurns()
        self._snapshots = Snapshots(client, pods, limits)
        self._checks = Checks(client, preparation, placer, limits)
        self._saves = Saves(preparation, self._snapshots, turns, self._line, self._retention, events, limits)
        self._tools = Tools(
            preparation,
            self._snapshots,
            replacements,
            turns,
            self._line,
            events,
            limits,
            checkpoints,
            placer,
        )
        self._tasks = Tasks()
        self._jobs: dict[str, tuple[CheckpointRecord, asyncio.Task[None]]] = {}
        self._ended: set[str] = set()

    async def run(self) -> None:
        """Carries out Checkpoints until cancelled. The next run goes on with those that are not finished."""
        await asyncio.gather(*(i.synced.wait() for i in (self._pods, self._nodes, self._checkpoints)))
        for checkpoint in sorted(self._checkpoints.items.values(), key=_urgency):
            self._on_checkpoint("ADDED", checkpoint, None)
        ends = [
            self._checkpoints.subscribe(self._on_checkpoint, replay=False),
            self._pods.subscribe(self._on_pod, replay=False),
            self._nodes.subscribe(self._on_node, replay=False),
        ]
        try:
            async with asyncio.TaskGroup() as group:
                group.create_task(self._restores.run())
                group.create_task(self._retention.run())
        finally:
            for end in ends:
                end()
            await self._tasks.close()
            await self._snapshots.close()

    # --- what the watches tell ---

    def _on_checkpoint(self, kind: str, checkpoint: Obj, old: Obj | None) -> None:
        uid = uid_of(checkpoint)
        gone = kind == "DELETED"
        if uid in self._jobs:
            record, task = self._jobs[uid]
            record.see(checkpoint)
            if gone:
                task.cancel()
        elif uid in self._ended and (gone or not _is_to_go(checkpoint)):
            if gone:
                self._ended.discard(uid)
        elif not gone and _has_work(checkpoint):
            self._begin(CheckpointRecord(self._client, checkpoint))

    def _on_pod(self, kind: str, pod: Obj, old: Obj | None) -> None:
        for record in self._line.of(key_of(pod)):
            record.news.set()

    def _on_node(self, kind: str, node: Obj, old: Obj | None) -> None:
        for record, _ in self._jobs.values():
            record.news.set()

    # --- one task for each Checkpoint ---

    def _begin(self, record: CheckpointRecord) -> None:
        def end(_: object) -> None:
            self._line.leave(record)
            # The watch may still bring older states of it.
            self._jobs.pop(record.uid, None)
            if self._checkpoints.get(*record.key) is not None:
                self._ended.add(record.uid)

        self._line.join(record)
        task = self._tasks.spawn(self._job, record, name=f"checkpoint {record.name}")
        self._jobs[record.uid] = (record, task)
        task.add_done_callback(end)

    async def _job(self, record: CheckpointRecord) -> None:
        """Carries a Checkpoint to its end. After a failure it goes on from what the objects say."""
        backoff = Backoff(_RETRY_FIRST_S, _RETRY_MAX_S)
        tools, rooms = self._tools, Rooms(self._bookings)
        journey = Journey(record, self._nodes, tools)
        move = Move(record, tools, rooms, journey)
        try:
            while True:
                try:
                    await (move.run() if record.is_move else self._save(record))
                    await record.release()
                    return
                except CheckpointGone:
                    return
                except Exception as error:
                    expected = isinstance(error, (ApiError, OSError))
                    cause = str(error) or type(error).__name__
                    _LOG.warning(
                        "checkpoint %s/%s: %s", *record.key, cause, exc_info=None if expected else error
                    )
                await backoff.wait()
                with contextlib.suppress(ApiError, OSError, CheckpointGone):
                    await record.refresh()
        finally:
            rooms.leave()
            await journey.close()

    async def _save(self, record: CheckpointRecord) -> None:
        if record.is_check:
            if phase_of(record.obj) not in FINAL:
                await self._checks.carry_out(record)
            return
        if _is_to_go(record.obj):
            await self._until_unneeded(record)
            return
        while not (
            self._line.is_first(record) or self._line.is_stuck(record, self._pods.get(*record.pod_key))
        ):
            record.news.clear()
            await record.hear(None)
        if phase_of(record.obj) not in FINAL:
            await self._saves.carry_out(record)

    async def _until_unneeded(self, record: CheckpointRecord) -> None:
        """Returns when no pod has yet to be restored from it. Others may work on its own pod meanwhile."""
        self._line.leave(record)
        try:
            while self._is_awaited(record.obj):
                record.news.clear()
                await record.hear(_LOOK_S)
        finally:
            self._line.join(record)

    def _is_awaited(self, checkpoint: Obj) -> bool:
        """Whether a pod has yet to be restored from it."""
        namespace = key_of(checkpoint)[0]
        return any(key[0] == namespace and awaits(pod, checkpoint) for key, pod in self._pods.items.items())


def _is_to_go(checkpoint: Obj) -> bool:
    """Whether it was deleted, and is there only as long as somebody needs it."""
    return is_deleting(checkpoint) and NAMES.finalizer_checkpoint in (
        metadata_of(checkpoint).get("finalizers") or ()
    )


def _has_work(checkpoint: Obj) -> bool:
    """Whether it is not finished, or has the finalizer still."""
    if is_import(checkpoint) and not _is_to_go(checkpoint):
        return False
    if NAMES.finalizer_checkpoint in (metadata_of(checkpoint).get("finalizers") or ()):
        return True
    return phase_of(checkpoint) not in FINAL and not is_deleting(checkpoint)


def _urgency(checkpoint: Obj) -> tuple[int, str, str]:
    meta = metadata_of(checkpoint)
    return _ORDER.get(phase_of(checkpoint), 2), str(meta.get("creationTimestamp", "")), name_of(checkpoint)
