"""A save: the pod's state becomes the Checkpoint's data, and the pod goes on."""

from kube32.client.api import ApiError
from kube32.client.events import EventRecorder
from kube32.contract import Limits, text
from kube32.controllers.checkpoint.call_wait import CallWait
from kube32.controllers.checkpoint.failure import Busy, Calling, StepFailed
from kube32.controllers.checkpoint.line import Line, NodeTurns
from kube32.controllers.checkpoint.preparation import Preparation
from kube32.controllers.checkpoint.record import CheckpointRecord
from kube32.controllers.checkpoint.retention import Retention
from kube32.controllers.checkpoint.snapshot import Snapshots
from kube32.formats.times import now_rfc3339
from kube32.model.checkpoints import is_periodic
from kube32.model.objects import node_of, version_of
from kube32.model.programs import reference_of


class Saves:
    """Carries out Checkpoints with the action Save."""

    def __init__(
        self,
        preparation: Preparation,
        snapshots: Snapshots,
        turns: NodeTurns,
        line: Line,
        retention: Retention,
        events: EventRecorder,
        limits: Limits,
    ) -> None:
        self._preparation = preparation
        self._snapshots = snapshots
        self._turns = turns
        self._line = line
        self._retention = retention
        self._events = events
        self._limits = limits

    async def carry_out(self, record: CheckpointRecord) -> None:
        """Saves the pod, from the beginning also when an earlier try was broken off."""
        try:
            await self._save_after_long_call(record)
        except StepFailed as error:
            await self._fail(record, error)
        except ApiError as error:
            if error.is_temporary:
                raise
            await self._fail(record, StepFailed(text.failures.api(cause=error.message)))

    async def _save_after_long_call(self, record: CheckpointRecord) -> None:
        """Each save waits for an outbound call. A periodic one also waits for another long call, such as a streamed
        response, unless that would delay another Checkpoint.
        """
        call_wait = CallWait(self._limits)
        retries = self._limits.pod_call_timeout_ms // self._limits.pod_freeze_timeout_ms
        while True:
            try:
                return await self._save(record, force=call_wait.forces(record.obj))
            except Calling as error:
                if not call_wait.allows_retry(error):
                    raise
            except Busy:
                if not retries or not is_periodic(record.obj) or not self._line.is_last(record):
                    raise
                retries -= 1

    async def _save(self, record: CheckpointRecord, *, force: bool) -> None:
        pod = await self._preparation.pod(record)
        async with self._turns.of(node_of(pod or {})):
            plan = await self._preparation.plan(record)
            await record.write(
                phase="Saving",
                nodeName=plan.place.node,
                footprint=plan.footprint or None,
                program=reference_of(plan.pod),
            )
            # Before the pod is frozen: soon afterwards it goes on, and what it does then is not in the snapshot.
            taken_at = now_rfc3339()
            await self._snapshots.store(plan.place, record, force=force)
        expires = self._retention.expiry(record.obj)
        order = version_of(record.obj)
        await record.write(
            phase="Saved", takenAt=taken_at, order=order, expiresAt=expires, message=None, blockers=None
        )
        size = record.status.get("sizeBytes")
        self._events.event(plan.pod, "Checkpointed", checkpoint=record.name, bytes=size)

    async def _fail(self, record: CheckpointRecord, error: StepFailed) -> None:
        subject = await self._preparation.pod(record) or record.obj
        self._events.event(subject, "CheckpointFailed", checkpoint=record.name, cause=error.message)
        await record.write(
            phase="Failed", message=error.message, blockers=error.blockers or None, reason=error.reason
        )
