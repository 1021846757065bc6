"""A pod on its way: it starts where it is bound, or the move is undone ("The controller's rule").

Undo is the same write as the move's own. At its source the pod goes on as the copy that was kept there.
"""

import asyncio
from contextlib import suppress

from kube32.client.api import ApiError
from kube32.client.informer import Informer
from kube32.client.tasks import Backoff, Tasks
from kube32.contract import NAMES, text
from kube32.controllers.checkpoint.failure import NoSpace, NoSuchPod, StepFailed
from kube32.controllers.checkpoint.record import CheckpointRecord
from kube32.controllers.checkpoint.refusals import hit_node_limit, input_missing, may_restore_elsewhere
from kube32.controllers.checkpoint.snapshot import PodPlace
from kube32.controllers.checkpoint.tools import Tools
from kube32.controllers.checkpoint.whereabouts import memory_missing, restore_error, without_state
from kube32.controllers.scheduling import is_cordoned
from kube32.model.checkpoints import is_eviction, is_open, is_stored, was_drained
from kube32.model.objects import Obj, annotation, is_finished, is_true, node_of, spec_of, status_of, uid_of

# The longest time between two looks, for what no watch tells.
_LOOK_S = 5.0
_PAUSE_FIRST_S = 1.0
_PAUSE_MAX_S = 15.0
# Times node_lost_ms: a Node that is gone for so long does not come back by itself.
_GONE = 2


class Journey:
    """What one move remembers of its pod while that is on its way: deadlines."""

    def __init__(self, record: CheckpointRecord, nodes: Informer, tools: Tools) -> None:
        self._record = record
        self._nodes = nodes
        self._tools = tools
        self._limits = tools.limits
        self._loop = asyncio.get_running_loop()
        # When the pod of this uid has to have started on this node, or to have found one.
        self._due: tuple[tuple[str, str], float] = (("", ""), 0.0)
        self._source_gone_at: float | None = None
        self._source_has_none = False
        self._tasks = Tasks()
        self._asking: asyncio.Task[None] | None = None
        # Whether a node waits for the snapshot.
        self._bound = asyncio.Event()
        self._pauses = Backoff(_PAUSE_FIRST_S, _PAUSE_MAX_S)
        # Whether the pod was left to the scheduler last time.
        self._scattered = False
        # Whether a node has refused the snapshot itself. Then the source must keep its copy.
        self.doubts_snapshot = False
        # Whether the source was cordoned before the move. Assumed after a restart of the control plane.
        self._was_cordoned = True
        # Why the move is being undone.
        self._cause = text.failures.resumed_rollback()

    def depart(self, source: str) -> None:
        """The pod is about to be frozen there."""
        self._was_cordoned = is_cordoned(self._nodes.get("", source) or {})

    async def see_through(self, pod: Obj, place: PodPlace) -> float:
        """Takes the pod back if it will not start where it is bound. Returns after how long to look again.

        `place` is where it was frozen.
        """
        self._note_source()
        if node_of(pod):
            self._bound.set()
        else:
            self._bound.clear()
        if not self._has_data and not self._source_has_none and node_of(pod) != self._source:
            self._ask_again(place)
        left_s = self._left_s(pod)
        cause = await self._trouble(pod, left_s)
        if cause is None:
            return min(left_s, _LOOK_S) if left_s > 0 else _LOOK_S
        await self._tasks.close()
        if await self._is_lost(pod):
            await self._start_afresh(pod, cause)
        else:
            await self._take_back(pod, cause)
        return 0

    async def close(self) -> None:
        """Ends what runs in the background."""
        await self._tasks.close()

    # --- the facts ---

    @property
    def _source(self) -> str:
        return str(self._record.status.get("nodeName") or "")

    @property
    def _has_data(self) -> bool:
        """Whether the control plane has the snapshot. A restarted one has not."""
        return "sizeBytes" in self._record.status and "dataGone" not in self._record.status

    def _is_ready(self, node: str) -> bool:
        found = self._nodes.get("", node)
        return found is not None and is_true(found, "Ready")

    def _takes_back(self, node: str) -> bool:
        """Whether a node is Ready, is not about to leave, and has not been drained."""
        found = self._nodes.get("", node) or {}
        if not self._is_ready(node) or annotation(found, NAMES.ann_left) == "true":
            return False
        return not (is_cordoned(found) and self._may_be_drained())

    def _may_be_drained(self) -> bool:
        """Whether a drain of the cordoned source may have returned. A drain does not see pods on their way."""
        record = self._record
        if (
            is_eviction(record.obj)
            or was_drained(record.obj)
            or not (self._was_cordoned or record.is_cancelled)
        ):
            return True
        return any(
            (key[0], spec_of(other).get("podName")) == record.pod_key
            and is_eviction(other)
            and is_open(other)
            for key, other in self._tools.checkpoints.items.items()
        )

    @property
    def _has_target(self) -> bool:
        """Whether the pod was sent to a node. If not, or if it had to give that up, it waits for any."""
        return bool(self._record.status.get("targetNode")) and not is_stored(self._record.obj)

    async def _has_other_place(self, pod: Obj) -> bool:
        """Whether a pod that its node has no memory for had better go. Else it waits there until there is some."""
        here = node_of(pod)
        found = self._nodes.get("", here)
        if found is None or is_cordoned(found) or not self._is_ready(here):
            return True
        return (here != self._source and self._takes_back(self._source)) or bool(await self._next_node(pod))

    async def _next_node(self, pod: Obj) -> str:
        """Returns another node that can restore the pod, "" if there is none."""
        return (await self._tools.placer.elsewhere(pod)).node or ""

    def _note_source(self) -> None:
        if self._nodes.get("", self._source) is not None:
            self._source_gone_at = None
        elif self._source_gone_at is None:
            self._source_gone_at = self._loop.time()

    def _has_copy(self) -> bool:
        """Whether the source may still have the frozen pod."""
        if self._source_has_none or is_stored(self._record.obj):
            return False
        gone_s = _GONE * self._limits.node_lost_ms / 1000
        return self._source_gone_at is None or self._loop.time() - self._source_gone_at < gone_s

    def _left_s(self, pod: Obj) -> float:
        known, due = self._due
        here = uid_of(pod), node_of(pod)
        if known != here:
            due = self._loop.time() + self._limits.move_timeout_ms / 1000
            self._due = here, due
        return due - self._loop.time()

    async def _trouble(self, pod: Obj, left_s: float) -> str | None:
        """Returns why the pod will not start where it is bound; None if it may."""
        node, status, failures = node_of(pod), status_of(pod), text.failures
        if not node:
            # The scheduler looks for one. The source is better, if it can be had again and has a copy.
            is_better = left_s <= 0 and self._has_target and self._takes_back(self._source)
            return self._cause if is_better else None
        if (refused := restore_error(pod)) is not None:
            self.doubts_snapshot |= not hit_node_limit(pod)
            return failures.restore(node=node, cause=refused)
        if (missing := memory_missing(pod)) is not None and (node != self._source or not self._has_target):
            return failures.restore(node=node, cause=missing) if await self._has_other_place(pod) else None
        if is_finished(pod):
            cause = str(status.get("message") or status.get("reason") or f"phase {status['phase']}")
            return failures.replaced_failed(node=node, cause=cause)
        if self._nodes.get("", node) is None:
            return failures.target_missing(node=node)
        if not self._is_ready(node):
            return failures.node_not_ready(node=node)
        if node != self._source and self._takes_back(self._source):
            if self._record.is_cancelled:
                return failures.cancelled()
            # Only the frozen copy at the source needs no such object.
            if self._has_copy() and (absent := input_missing(pod)) is not None:
                return failures.restore(node=node, cause=absent)
        if left_s <= 0:
            return failures.timeout(node=node, seconds=f"{self._limits.move_timeout_ms / 1000:g}")
        return None

    async def _is_lost(self, pod: Obj) -> bool:
        """Whether nobody has a state any more from which the pod could start."""
        refused = restore_error(pod) is not None
        # A source that has a copy does not try to restore the pod.
        if self._has_copy() and not (refused and node_of(pod) == self._source):
            return False
        return not self._has_data or (refused and not await may_restore_elsewhere(pod, self._tools.placer))

    # --- what is done ---

    def _ask_again(self, place: PodPlace) -> None:
        if self._asking is None or self._asking.done():
            self._asking = self._tasks.spawn(self._store_again, place, name=f"snapshot of {place.pod}")

    async def _store_again(self, place: PodPlace) -> None:
        """Asks the source for the snapshot until it answers: it gives the same one again."""
        pauses = Backoff(_PAUSE_FIRST_S, _LOOK_S)
        while True:
            try:
                async with self._tools.turns.of(place.node):
                    await self._tools.snapshots.store(place, self._record, patient=False)
                return
            except NoSuchPod:
                self._source_has_none = True
                return
            except NoSpace:
                if self._bound.is_set():
                    await pauses.wait()
                    continue
                with suppress(TimeoutError):
                    async with asyncio.timeout(_PAUSE_MAX_S):
                        await self._bound.wait()
            except StepFailed, ApiError, OSError:
                await pauses.wait()

    async def _take_back(self, pod: Obj, cause: str) -> None:
        """W2 again: back to the source, or where the scheduler wants if the source cannot have it."""
        source, words = self._source, text.failures
        home = source if node_of(pod) != source and self._takes_back(source) else ""
        if home:
            message = words.rolled_back(cause=cause, node=source)
        elif node_of(pod) == source or self._is_ready(source):
            message = words.rolled_back_elsewhere(cause=cause)
        else:
            message = words.rolled_back_unbound(cause=cause, node=source)
        if not home and self._scattered:
            # Node after node refuses it: no reason to hurry.
            await self._pauses.wait()
        self._scattered, self._cause = not home, cause
        await self._record.write(message=message)
        await self._rule_out(pod, cause)
        back = await self._tools.replacements.replace(
            pod, home, restore_from=self._record.name, schedulable=self._may_be_drained()
        )
        if not home and not self._takes_back(source):
            self._due = (uid_of(back), ""), self._loop.time()  # home as soon as it can be had
        self._tools.events.event(back, "MoveFailed", checkpoint=self._record.name, cause=message)

    async def _rule_out(self, pod: Obj, cause: str) -> None:
        """Keeps the scheduler from choosing the node again that has not started the pod."""
        placer = self._tools.placer
        if (refused := restore_error(pod)) is not None:
            placer.note_refusal(pod, refused)
        elif (missing := memory_missing(pod)) is not None:
            placer.note_refusal(pod, missing, transient=True)
        elif self._is_ready(node_of(pod)) and self._left_s(pod) <= 0 and await self._next_node(pod):
            placer.note_refusal(pod, cause)

    async def _start_afresh(self, pod: Obj, cause: str) -> None:
        """W2 without this Checkpoint: nobody has the state any more."""
        node = node_of(pod)
        older, message = without_state(pod, self._tools.checkpoints, restore_error(pod) or cause)
        await self._record.write(message=message)
        await self._tools.replacements.replace(pod, node if self._is_ready(node) else "", restore_from=older)
