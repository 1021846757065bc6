"""Fencing: pods with periodic checkpoints stop before their node can have been declared lost.

When the Lease is renewed again, a pod still bound here is thawed, any other is stopped. What is held for a Checkpoint
is looked at instead (held/pods.py).
"""

import asyncio
import contextlib
import threading
from collections.abc import Callable

from kube32.client.tasks import Tasks
from kube32.kubelet.calls.pod_thread import FENCE
from kube32.kubelet.pods.registry import Registry
from kube32.kubelet.pods.worker import PodWorker


class Fence:
    """The Lease's thread calls `on_stale` and `on_renewed`.

    `retire` stops a pod; `on_gap` is told that the Lease is renewed after a gap. Both are called on the event loop.
    """

    def __init__(
        self,
        registry: Registry,
        *,
        retire: Callable[[PodWorker], None],
        on_gap: Callable[[], None],
    ) -> None:
        self.renewed = asyncio.Event()
        self._registry = registry
        self._retire = retire
        self._on_gap = on_gap
        self._stale = False
        # How often pods were fenced. What was learnt before a gap is worth nothing after it.
        self._fenced = 0
        self._lock = threading.Lock()
        self._loop: asyncio.AbstractEventLoop | None = None
        self._tasks = Tasks()
        self._verifying: set[PodWorker] = set()

    def bind(self, loop: asyncio.AbstractEventLoop) -> None:
        """Sets the event loop that the pods belong to."""
        self._loop = loop

    def on_stale(self, overdue: bool) -> None:
        """Freezes what has to stop; `overdue`: ends calls that still run."""
        self._stale = True
        with self._lock:
            self._fenced += 1
            for worker in self._registry.all():
                if worker.context.guarded:
                    _stop(worker, overdue)
        self.post(self._refresh)

    def on_renewed(self) -> None:
        """The node is known to be alive: checks which fenced pods still belong to it."""
        self.post(self._verify)

    def post(self, function: Callable[[], object]) -> None:
        """Calls a function on the pods' loop. Any thread."""
        if self._loop is not None:
            with contextlib.suppress(RuntimeError):  # the loop is closed
                self._loop.call_soon_threadsafe(function)

    def _refresh(self) -> None:
        for worker in self._registry.all():
            if worker.fenced:
                worker.refresh()

    def _verify(self) -> None:
        self.renewed.set()
        if self._stale:
            self._stale = False
            self._on_gap()
        for worker in self._registry.all():
            if worker.fenced and worker not in self._verifying:
                self._verifying.add(worker)
                self._tasks.spawn(self._verify_one, worker)

    async def _verify_one(self, worker: PodWorker) -> None:
        try:
            await self._judge(worker)
        finally:
            self._verifying.discard(worker)

    async def _judge(self, worker: PodWorker) -> None:
        if worker.hold is not None:
            worker.thaw(FENCE)
            return
        # A write, since a read may miss what is being written: the API server answers it by whose the pod is now.
        writer = worker.context.writer
        while True:
            asked = self._fenced
            writer.overwritten()
            if not await writer.settle():
                if not worker.deleting:
                    self._retire(worker)
                return
            with self._lock:
                if self._fenced == asked:
                    worker.thaw(FENCE)
                    return


def _stop(worker: PodWorker, overdue: bool) -> None:
    for container in worker.containers:
        thread = container.thread
        if thread is not None and not thread.ended:
            thread.fence()
            if overdue:
                thread.interrupt()
