"""Who may work now: one Checkpoint at a time for each pod, one freeze and transfer at a time for each node."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from kube32.controllers.checkpoint.record import CheckpointRecord
from kube32.model.objects import Key, Obj, condition


class Line:
    """The Checkpoints of each pod, in the order in which they work on it."""

    def __init__(self) -> None:
        self._waiting: dict[Key, list[CheckpointRecord]] = {}

    def join(self, record: CheckpointRecord) -> None:
        """Puts a Checkpoint at the end of its pod's line."""
        self._waiting.setdefault(record.pod_key, []).append(record)

    def leave(self, record: CheckpointRecord) -> None:
        """Takes a Checkpoint out. The next one hears of it."""
        line = self._waiting[record.pod_key]
        line.remove(record)
        if line:
            line[0].news.set()
        else:
            del self._waiting[record.pod_key]

    def is_first(self, record: CheckpointRecord) -> bool:
        """Whether it is this Checkpoint's turn."""
        return self._waiting[record.pod_key][0] is record

    def is_last(self, record: CheckpointRecord) -> bool:
        """Whether no other Checkpoint waits for this one."""
        return self._waiting[record.pod_key][-1] is record

    def of(self, key: Key) -> list[CheckpointRecord]:
        """The Checkpoints of a pod."""
        return self._waiting.get(key, [])

    def is_stuck(self, record: CheckpointRecord, pod: Obj | None) -> bool:
        """Whether its turn may be far off: the pod is on its way, and no node takes it."""
        unplaced = (condition(pod or {}, "PodScheduled") or {}).get("status") == "False"
        return unplaced and not self.is_first(record)


class NodeTurns:
    """A lock for each node, so that one that hangs holds up its own pods only."""

    def __init__(self) -> None:
        self._locks: dict[str, tuple[asyncio.Lock, list[object]]] = {}

    @asynccontextmanager
    async def of(self, node: str) -> AsyncIterator[None]:
        """Waits until no other snapshot of this node is under way."""
        lock, users = self._locks.setdefault(node, (asyncio.Lock(), []))
        me = object()
        users.append(me)
        try:
            async with lock:
                yield
        finally:
            users.remove(me)
            if not users:
                del self._locks[node]
