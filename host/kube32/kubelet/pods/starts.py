"""The starts of one container: where its state comes from, and when it may serve.

Two rules keep a pod from running twice, or from an older state than its clients have seen (docs/internals/moves.md):

- *Start*: a restored pod begins, and then waits. Its start is written first, with the pod's first containerID, and the
  answer says whether the pod is this node's. Until then it serves nobody, and another copy may still take its place.
- *Restart*: a container whose run was lost with an earlier life of the node writes its next containerID before its
  first call. By it the control plane notices that a snapshot of the lost run is out of date.
"""

import asyncio
import logging
from collections.abc import Callable
from typing import Any

from kube32.client.tasks import Backoff
from kube32.contract import NAMES, text
from kube32.kubelet.calls.logs import ContainerLog
from kube32.kubelet.pods.former_life import former_life
from kube32.kubelet.pods.kept import KeptState
from kube32.kubelet.pods.restore import (
    DataDelayed,
    StateSource,
    fetching,
    restores_container,
)
from kube32.kubelet.pods.run import Run
from kube32.kubelet.pods.starter import Prepared, Starter
from kube32.kubelet.state.context import PodContext
from kube32.kubelet.state.node_services import NodeServices
from kube32.kubelet.state.pod_status import ContainerRecord
from kube32.model.objects import Obj, annotation
from kube32.wasm import NoMemory, Trap

_LOG = logging.getLogger(__name__)
_FETCH_RETRY_FIRST_S = 0.25
_FETCH_RETRY_MAX_S = 5.0


class NotOurs(Exception):
    """The pod is gone, another one of its name, or another node's."""


class Starts:
    """Prepares runs, and lets them serve. `container` returns the container's spec as the pod has it now."""

    def __init__(
        self, context: PodContext, node: NodeServices, record: ContainerRecord, container: Callable[[], Obj]
    ) -> None:
        self._context = context
        self._node = node
        self._record = record
        self._starter = Starter(context, node, container, init=record.init)
        former = former_life(context, record, node.limits, node.node_name)
        self.loss = former.loss
        # The state from before the node stopped, until the container serves again.
        self.kept = former.kept
        is_moved = annotation(context.pod, NAMES.ann_restore_from) is not None and not record.init
        # Whether the state is on its way here, or the pod not known to be this node's.
        self.restoring = former.kept is not None or (is_moved and not former.started)
        # Whether the container has run before under the pod's uid, and its state is gone.
        self.ran = former.started and former.kept is None
        # Whether it has served under the pod's uid.
        self.has_served = former.started
        self._lost = self.ran and not record.init

    @property
    def log(self) -> ContainerLog | None:
        """That of the run that was prepared last, also if it trapped."""
        return self._starter.log

    async def prepare(self) -> tuple[Prepared, int]:
        """Returns a run that can begin, restored if that is due, and the number of runs before it.

        Raises what Starter.prepare raises, and NotOurs.
        """
        if self.kept is not None:
            return await self._prepare(self.kept)
        checkpoint = await self._restore_from()
        self.restoring = checkpoint is not None
        if checkpoint is None:
            return await self._prepare(None)
        backoff = Backoff(_FETCH_RETRY_FIRST_S, _FETCH_RETRY_MAX_S)
        # Without end: somebody has the state, and takes the pod back when it does not start here.
        while True:
            least_s = 0.0
            try:
                async with fetching(
                    self._node.client, self._context.key[0], checkpoint, self._node.limits
                ) as fetch:
                    return await self._prepare(fetch)
            except DataDelayed as delayed:
                least_s = delayed.retry_after_s
            except NoMemory as full:
                # Other pods may leave. A move does not wait for that: it reads this, and takes the pod back.
                self._record.wait(text.reasons.no_memory(), str(full))
                self._context.changed()
            except OSError as error:
                _LOG.info(
                    "cannot restore pod %s/%s; retrying: %s",
                    *self._context.key,
                    str(error) or type(error).__name__,
                )
            await backoff.wait(least_s)

    async def _restore_from(self) -> str | None:
        """The Checkpoint that the container goes on from. It counts for its first run only."""
        pod = self._context.pod
        checkpoint = annotation(pod, NAMES.ann_restore_from)
        if not checkpoint or self.ran or self._record.init:
            return None
        restores = await restores_container(
            self._node.client, pod, self._record.name, self._context.key[0], checkpoint
        )
        return checkpoint if restores else None

    async def _prepare(self, source_of_state: StateSource | None) -> tuple[Prepared, int]:
        try:
            prepared = await self._starter.prepare(source_of_state)
        except Trap:
            if source_of_state is None:  # in the module's start function, which counts as a run
                count = self._record.restart_count + int(self.ran)
                self._record.name_run(self._context.uid, self._starter.digest, count)
            raise
        # A pod that goes on has restarted as often as it had where it comes from.
        count = max(self._record.restart_count, prepared.saved_log.restarts) + int(self.ran)
        try:
            # A pod with a stored spec has no snapshot that its new containerID must invalidate first.
            if self._lost and not self._context.is_started_offline:
                await self._announce(prepared.module.digest, count)
            if source_of_state is None:
                await self._context.state.mark(self._record.name, count)
        except BaseException:
            prepared.instance.close()
            raise
        return prepared, count

    async def _announce(self, digest: str, count: int) -> None:
        """Writes the next containerID before the first call. Raises NotOurs."""
        before = self._record.restart_count
        self._record.name_run(self._context.uid, digest, count)
        self._record.wait(text.reasons.container_creating())
        if not await self._context.writer.settle():
            self._record.restart_count = before
            raise NotOurs
        self._lost = False

    async def admit(self, run: Run) -> None:
        """Returns when a restored run, which is recorded as running, may serve. Raises NotOurs."""
        if not self.has_served and not await self._is_ours(run):
            raise NotOurs
        self.has_served = True
        try:
            await self._context.state.mark(self._record.name, run.count)
        except OSError as error:
            # No reason to end the only copy of its state. The pod's status says as well that it has started.
            _LOG.warning("cannot record the start of pod %s/%s: %s", *self._context.key, error)
        if self.kept is not None:
            # From here on the pod is newer than what was kept.
            await self._use_up(self.kept, run)

    async def _use_up(self, kept: KeptState, run: Run) -> None:
        """Returns when the kept state is deleted, or the run has ended: it must not serve before that.

        A node that stops saves the pod anew, in the same place.
        """
        while not (run.ended.done() or self._node.is_stopping()):
            try:
                await kept.remove()
                return
            except OSError as error:
                _LOG.warning(
                    "cannot delete the saved state of pod %s/%s; retrying: %s", *self._context.key, error
                )
            await asyncio.wait([run.ended], timeout=self._node.limits.pod_image_retry_ms / 1000)

    async def _is_ours(self, run: Run) -> bool:
        """Writes the pod's start until that is answered, or the run ends."""
        written = asyncio.create_task(self._context.writer.settle())
        first: set[asyncio.Future[Any]] = {written, run.ended}
        try:
            await asyncio.wait(first, return_when=asyncio.FIRST_COMPLETED)
            return written.done() and written.result()
        finally:
            written.cancel()

    def served(self) -> None:
        """The run takes calls."""
        self.restoring, self.kept, self.has_served = False, None, True

    def become(self) -> None:
        """The container is another pod's from now on, which has not started yet."""
        self.has_served = self.ran = self._lost = False
        self._record.renew()

    def ended(self) -> None:
        """A run is over: the next one is a restart."""
        self.restoring, self.ran = False, True

    async def forget_kept(self) -> bool:
        """The kept state cannot be used. False if the pod's Checkpoint has the state too: that is tried next."""
        assert self.kept is not None
        try:
            await self.kept.remove()
        except OSError as error:
            _LOG.warning("cannot delete the rejected state of pod %s/%s: %s", *self._context.key, error)
        self.kept = None
        self.restoring = not self.has_served
        return self.has_served
