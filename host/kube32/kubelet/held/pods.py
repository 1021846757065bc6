"""The pods that this node holds frozen for a Checkpoint, and the looks at them (look.py says what follows from a look).

While it holds a pod, it looks every `pod_held_look_ms`, and when something may have changed: a /thaw, the pod in the
kubelet's watch, a Lease that is renewed after a gap. Freezing a pod and looking at it exclude each other
(`PodWorker.turn`).
"""

import asyncio
from collections.abc import Callable

from kube32.client.api import ApiClient
from kube32.client.tasks import Tasks
from kube32.contract import Limits
from kube32.kubelet.held import notes
from kube32.kubelet.held.look import Facts, Verdict, judge, read_facts
from kube32.kubelet.pods.registry import Registry
from kube32.kubelet.pods.worker import Hold, PodWorker
from kube32.model.objects import uid_of


class HeldPods:
    """Looks at held pods until it is closed.

    `lease_fresh` returns whether the node cannot have been declared lost. `clock` counts seconds, also while the node
    sleeps. `drop` ends a copy, and starts the pod that is here under its name, if there is one. `is_stopping` returns
    whether the node saves its pods: then no look changes anything, and no pod goes on. What it did would be lost.
    """

    def __init__(
        self,
        registry: Registry,
        client: ApiClient,
        node: str,
        limits: Limits,
        *,
        lease_fresh: Callable[[], bool],
        clock: Callable[[], float],
        drop: Callable[[PodWorker], None],
        is_stopping: Callable[[], bool],
    ) -> None:
        self.is_stopping = is_stopping
        self._registry = registry
        self._client = client
        self._node = node
        self._period_s = limits.pod_held_look_ms / 1000
        # Facts older than this may be out of date: within it nobody can have taken the node for lost.
        self._facts_s = (limits.node_lost_ms - limits.node_fence_ms) / 1000
        self._lease_fresh = lease_fresh
        self._clock = clock
        self._drop = drop
        self._tasks = Tasks()
        self._due: set[PodWorker] = set()
        self._returning: set[PodWorker] = set()
        self._new_hold = asyncio.Event()

    async def run(self) -> None:
        """Looks at all held pods from time to time, for ever."""
        while True:
            self._new_hold.clear()
            if all(worker.hold is None for worker in self._registry.all()):
                await self._new_hold.wait()
            await asyncio.sleep(self._period_s)
            self.look_at_all()

    def note_hold(self) -> None:
        """Call this after a pod was put on hold, so that the periodic looks begin."""
        self._new_hold.set()

    async def close(self) -> None:
        """Looks no more."""
        await self._tasks.close()

    def look_at_all(self) -> None:
        """Looks at every held pod, soon."""
        for worker in self._registry.all():
            self.look_soon(worker)

    def look_soon(self, worker: PodWorker) -> None:
        """Looks at a pod, if it is held, when it is its turn."""
        if worker.hold is not None and worker not in self._due:
            self._due.add(worker)
            self._tasks.spawn(self._look_in_turn, worker)

    async def _look_in_turn(self, worker: PodWorker) -> None:
        try:
            async with worker.turn:
                self._due.discard(worker)
                await self.look(worker)
        finally:
            self._due.discard(worker)

    async def look(self, worker: PodWorker) -> Verdict | None:
        """Looks at a held pod, whose turn the caller has, and does what follows. None: the facts are not known now."""
        hold = worker.hold
        if hold is None or worker.deleting or self._registry.get(worker.uid) is not worker:
            return None
        if self.is_stopping() or not self._lease_fresh():
            return None
        begun = self._clock()
        facts = await read_facts(self._client, hold, worker.key, self._node, self._facts_s)
        if facts is None or worker.deleting or self.is_stopping():
            return None
        if self._clock() - begun >= self._facts_s:  # the node was paused
            self.look_soon(worker)
            return None
        verdict = judge(hold, worker.uid, started=worker.served, facts=facts)
        await self._carry_out(worker, hold, verdict, facts)
        return verdict

    async def _carry_out(self, worker: PodWorker, hold: Hold, verdict: Verdict, facts: Facts) -> None:
        match verdict:
            case Verdict.GO_ON:
                self._go_on(worker)
            case Verdict.BECOME:
                assert facts.pod is not None
                if uid_of(facts.pod) != worker.uid:
                    before = worker.uid
                    await worker.become(facts.pod)
                    self._registry.renamed(worker, before)
                if worker not in self._returning:
                    self._returning.add(worker)
                    self._tasks.spawn(self._come_back, worker, hold)
            case Verdict.REPLACE | Verdict.LEAVE:
                worker.away = verdict is Verdict.LEAVE
                self._drop(worker)

    def _go_on(self, worker: PodWorker) -> None:
        if not worker.started:
            notes.remove(worker.context.directory)
        worker.go_on()

    async def _come_back(self, worker: PodWorker, hold: Hold) -> None:
        """Lets a copy go on as the pod that came back, once the API server has answered that it is this node's."""
        uid = worker.uid
        try:
            ours = not worker.started or await worker.come_back()
        finally:
            self._returning.discard(worker)
        if self.is_stopping():
            return  # the next life of the node goes on from here
        if ours and worker.hold == hold and worker.uid == uid:
            self._go_on(worker)
        elif worker.uid != uid:
            self.look_soon(worker)
