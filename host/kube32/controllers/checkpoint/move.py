"""A move: what is done by where the pod is ("The controller's rule" of docs/internals/moves.md).

W1 to W4 are the four durable writes of that page. Nothing is remembered but deadlines, so a controller that starts
again in any step goes on like one that never stopped.
"""

import asyncio
from contextlib import suppress

from kube32.client.api import ApiError
from kube32.contract import EVENTS, NAMES, text
from kube32.controllers.checkpoint.call_wait import CallWait
from kube32.controllers.checkpoint.failure import Busy, NoAnswer, NoRoom, NoSpace, OtherPod, StepFailed
from kube32.controllers.checkpoint.journey import Journey
from kube32.controllers.checkpoint.preparation import Plan
from kube32.controllers.checkpoint.record import CheckpointRecord
from kube32.controllers.checkpoint.rooms import Rooms
from kube32.controllers.checkpoint.snapshot import PodPlace
from kube32.controllers.checkpoint.tools import Tools
from kube32.controllers.checkpoint.whereabouts import Whereabouts, memory_missing, whereabouts
from kube32.controllers.placer import saved_footprint
from kube32.formats.duration import human
from kube32.formats.times import now_rfc3339, seconds_since
from kube32.model.checkpoints import has_data, is_eviction, is_open, is_stored, phase_of
from kube32.model.homes import is_away
from kube32.model.objects import Obj, condition, containers, labels_of, name_of, node_of, uid_of

_TRIES = 3
_AGAIN_S = 0.05
_PAUSE_S = 1.0


class Move:
    """One move."""

    def __init__(self, record: CheckpointRecord, tools: Tools, rooms: Rooms, journey: Journey) -> None:
        self._record = record
        self._tools = tools
        self._rooms = rooms
        self._journey = journey
        self._denials = 0
        self._silences = 0
        self._call_wait = CallWait(tools.limits)
        self._preloaded = ""
        self._frozen_at: float | None = None

    async def run(self) -> None:
        """Carries the move to its end, from wherever it is."""
        while is_open(self._record.obj):
            self._record.news.clear()
            try:
                patience_s = await self._look()
            except ApiError as error:
                if not error.is_outdated:
                    raise
                # Something was faster than this step. What is there now counts.
                patience_s = _AGAIN_S
            if patience_s != 0:
                await self._record.hear(patience_s)

    async def _look(self) -> float | None:
        """Does what the rule says. Returns how long to wait for news afterwards, None for any time."""
        pod = await self._tools.preparation.pod(self._record)
        where = whereabouts(pod, self._record.obj)
        if where is Whereabouts.NOT_REPLACED:
            return await self._send(pod)
        if where is Whereabouts.GONE or pod is None:
            return await self._give_up(pod)
        # It counts where it is bound, and so does the copy at its source.
        self._rooms.keep(pod, self._source if self._is_copied else "")
        await self._tell_departure(pod)
        if where is Whereabouts.STARTED:
            return await self._arrive(pod)
        patience_s = await self._journey.see_through(pod, self._place(pod))
        if patience_s:  # else it was taken back just now
            await self._free_copy(pod)
        return patience_s

    @property
    def _source(self) -> str:
        return str(self._record.status.get("nodeName") or "")

    @property
    def _target(self) -> str:
        return str(self._record.status.get("targetNode") or "")

    @property
    def _is_copied(self) -> bool:
        """Whether the source needs room for the pod: not if that has left for want of a node, for it may come back."""
        return bool(self._target) and not is_stored(self._record.obj)

    def _place(self, pod: Obj) -> PodPlace:
        """Where the pod was frozen."""
        record = self._record
        container = str(containers(pod)[0].get("name"))
        return PodPlace(record.namespace, record.pod_name, uid_of(pod), container, self._source)

    # --- never replaced ---

    async def _send(self, pod: Obj | None) -> float | None:
        """Steps 1 to 4, once it is this Checkpoint's turn."""
        record, tools = self._record, self._tools
        if not tools.line.is_first(record) and not record.is_cancelled:
            if not tools.line.is_stuck(record, pod):
                return None
            await self._fail(pod, StepFailed(text.failures.pod_unbound(pod=record.pod_name)))
            return 0
        try:
            async with record.unless_cancelled(), tools.turns.of(node_of(pod or {})):
                await self._hand_over()
        except NoAnswer as error:
            if self._call_wait.allows_retry(error):
                return 0
            self._silences += 1
            # If the move of an eviction fails, its pod is deleted: not for a moment of trouble, nor for a long call.
            if is_eviction(record.obj) and self._silences < self._tries(error):
                await asyncio.sleep(_PAUSE_S)
                return 0
            await self._fail(pod, error)
        except StepFailed as error:
            await self._fail(pod, error)
        except ApiError as error:
            if error.is_temporary:
                raise
            if error.has_cause(text.causes.node_cordoned()):
                return 0  # it is planned again
            self._denials += 1
            if not error.is_outdated or self._denials == _TRIES:
                await self._fail(pod, StepFailed(text.failures.api(cause=error.message)))
        return 0

    def _tries(self, error: NoAnswer) -> int:
        """How often a node is asked for the state of an evicted pod. A call may take long, but it ends."""
        limits = self._tools.limits
        calls = 1 + limits.pod_call_timeout_ms // limits.pod_freeze_timeout_ms
        return max(_TRIES, calls) if isinstance(error, Busy) else _TRIES

    async def _hand_over(self) -> None:
        record, tools = self._record, self._tools
        self._rooms.leave()
        plan = await tools.preparation.plan(record)
        source, target = plan.place.node, plan.target
        assert target is not None
        if target:
            self._rooms.keep(plan.pod, source, target)
        if target and target != self._preloaded:
            # The target translates the module while the pod still serves. The move is planned again afterwards.
            self._preloaded = target
            await tools.snapshots.preload(plan.pod, target)
            return
        # W1: the source may hold the pod frozen.
        fields = {"nodeName": source, "targetNode": target or None, "message": None, "blockers": None}
        self._journey.depart(source)
        await record.write(phase="Saving", footprint=plan.footprint or None, **fields)
        self._frozen_at = asyncio.get_running_loop().time()
        with suppress(NoSpace):  # then the target streams the snapshot from the source
            force = self._call_wait.forces(record.obj)
            await tools.snapshots.store(plan.place, record, patient=bool(target), force=force)
        if target:
            target = await self._confirm(plan, target)
        # W2: the pod is the target's, or that of the next node with room, and its state comes from this Checkpoint.
        # Refused if the pod is in another run than before the snapshot.
        await tools.replacements.replace(plan.pod, target, restore_from=record.name, schedulable=True)

    async def _confirm(self, plan: Plan, target: str) -> str:
        """Returns the target, chosen again if the snapshot holds more than was planned for. Raises StepFailed."""
        saved = saved_footprint(self._record.obj)
        if all(size <= plan.footprint.get(name, 0) for name, size in saved.items() if isinstance(size, int)):
            return target
        self._rooms.leave()
        chosen = await self._tools.preparation.retarget(self._record, plan.pod, saved)
        if chosen:
            self._rooms.keep(plan.pod, plan.place.node, chosen)
        if chosen != target:
            await self._record.write(targetNode=chosen or None)
        return chosen

    async def _fail(self, pod: Obj | None, error: StepFailed) -> None:
        """Ends a move whose pod stays where it is."""
        reason = "NoRoom" if isinstance(error, NoRoom) else error.reason
        blockers = error.blockers or None
        await self._end(pod, phase="Failed", message=error.message, blockers=blockers, reason=reason)
        if isinstance(error, OtherPod):
            return  # nothing to tell the pod that is there now
        subject = self._record.obj if pod is None else pod
        self._tools.events.event(subject, "MoveFailed", checkpoint=self._record.name, cause=error.message)

    async def _give_up(self, pod: Obj | None) -> float:
        """The pod is not there any more, or not this move's."""
        name = self._record.pod_name
        if pod is None or node_of(pod) == self._source:
            message = text.failures.pod_deleted(pod=name)
        else:
            message = text.failures.pod_replaced(pod=name)
        await self._fail(pod, StepFailed(str(self._record.status.get("message") or message)))
        return 0

    # --- replaced ---

    async def _tell_departure(self, pod: Obj) -> None:
        """For people. It waits until the pod has left, since nobody answers its requests before."""
        if phase_of(self._record.obj) != "Saving":
            return
        source, target, checkpoint = self._source, self._target, self._record.name
        message, is_saved = None, has_data(self._record.obj)
        if not target:
            words = text.failures
            message = words.waits_for_node() if is_saved else words.waits_with_source(node=source)
        await self._record.write(phase="Moving", takenAt=now_rfc3339(), message=message)
        if target and not is_saved:
            self._tools.events.event(pod, "MovesFromSource", source=source, target=target)
        elif target:
            self._tools.events.event(pod, "Moving", source=source, target=target, checkpoint=checkpoint)
        elif is_saved:
            self._tools.events.event(pod, "WaitsForNode", source=source, checkpoint=checkpoint)
        else:
            self._tools.events.event(pod, "WaitsWithSource", source=source)

    async def _free_copy(self, pod: Obj) -> None:
        """While an evicted pod waits for a node, the control plane alone keeps its state: its source may be stopped."""
        record = self._record
        unplaced = (condition(pod, "PodScheduled") or {}).get("status") == "False"
        if is_stored(record.obj) or not is_eviction(record.obj) or not record.status.get("dataLasts"):
            return
        if self._journey.doubts_snapshot:
            return
        if (unplaced or memory_missing(pod) is not None) and "dataGone" not in record.status:
            self._rooms.leave()
            await record.write(phase="Saved", message=text.failures.waits_for_node())
            self._tools.snapshots.tell(self._place(pod))

    async def _arrive(self, pod: Obj) -> float:
        """The pod has started: every other copy of its state is superseded."""
        record = self._record
        if is_stored(record.obj) or not self._target:
            await self._end_wait(pod)
            return 0
        if node_of(pod) != self._target:
            # The cause was told when the move was undone.
            message = str(record.status.get("message") or text.failures.resumed_rollback())
            await self._end(pod, phase="Failed", message=message)
            return 0
        if is_away(pod) and NAMES.label_trigger not in labels_of(record.obj):
            await self._tools.replacements.mark_moved(pod)
        fields = {"source": self._source, "target": self._target, "ms": self._elapsed_ms()}
        message = EVENTS["Moved"].message.format(**fields)
        await self._end(pod, phase="Completed", newPodName=name_of(pod), message=message, blockers=None)
        self._tools.events.event(pod, "Moved", **fields)
        return 0

    async def _end_wait(self, pod: Obj) -> None:
        """The pod has found a node, which may be the one that it had left."""
        taken = seconds_since(str(self._record.status.get("takenAt") or ""))
        fields = {
            "node": node_of(pod),
            "checkpoint": self._record.name,
            "age": human(max(0.0, taken or 0.0)),
        }
        message = EVENTS["Restored"].message.format(**fields)
        facts = {"targetNode": node_of(pod), "newPodName": name_of(pod), "message": message}
        await self._end(pod, phase="Completed", **facts)
        self._tools.events.event(pod, "Restored", **fields)

    def _elapsed_ms(self) -> int:
        if self._frozen_at is not None:
            return round((asyncio.get_running_loop().time() - self._frozen_at) * 1000)
        # The controller has restarted since the freeze, so only the wall clock can tell.
        seconds = seconds_since(str(self._record.status.get("takenAt") or ""))
        return max(0, round((seconds or 0) * 1000))

    async def _end(self, pod: Obj | None, **status: object) -> None:
        """W4: copies may go. The server refuses it while the pod is on its way."""
        await self._record.write(**status)
        if pod is not None and self._source:
            self._tools.snapshots.tell(self._place(pod))
