"""Takes commands and messages to pods: in order for each pod, and without one pod delaying those of other nodes."""

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable, Coroutine
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, NamedTuple

import orjson

from kube32.api.cluster import Cluster
from kube32.api.http import BodyCut
from kube32.api.status import ApiFailure
from kube32.client.tasks import Tasks
from kube32.contract import NAMES, resource_of, text
from kube32.contract.mqtt import BOUNDS, WORDS
from kube32.model.objects import Obj, is_true
from kube32.mqtt.link import Link

_REFUSALS = (NAMES.header_not_delivered, NAMES.header_frozen, NAMES.header_not_here)


@dataclass(frozen=True, slots=True)
class Reply:
    """`status` is 0 without a response, and `body` None unless it is a JSON object."""

    status: int = 0
    body: Obj | None = None
    was_refused: bool = False
    """No pod has seen the request."""

    def get(self, key: str) -> Any:
        return (self.body or {}).get(key)


class _Job(NamedTuple):
    work: Callable[[], Awaitable[None]]
    size: int
    until: float


def json_object(data: bytes, limit: int = BOUNDS["report_bytes"]) -> Obj | None:
    with suppress(ValueError):
        if len(data) <= limit and isinstance(found := orjson.loads(data), dict):
            return found
    return None


class Courier:
    def __init__(self, cluster: Cluster, link: Link) -> None:
        self._cluster = cluster
        self._link = link
        self._lanes: dict[str, deque[_Job]] = {}
        self._tasks = Tasks()

    def get(self, kind: str, key: str) -> Obj:
        """The committed object with this "NAMESPACE/NAME" or name; {} if there is none."""
        namespace, _, name = key.rpartition("/")
        entry = self._cluster.store.settled.get(resource_of(kind).object_key(namespace, name))
        return {} if entry is None else entry.obj

    def items(self, kind: str, namespace: str = "") -> list[Obj]:
        prefix = resource_of(kind).object_key(namespace, "") if namespace else resource_of(kind).prefix
        return [entry.obj for entry in self._cluster.store.settled.scan(prefix)[0]]

    def is_ready(self, node: str) -> bool:
        return is_true(self.get("Node", node), "Ready")

    async def pause(self) -> None:
        """Before a refused request is repeated."""
        await asyncio.sleep(self._cluster.limits.proxy_hold_retry_ms / 1000)

    def add(
        self, target: str, size: int, work: Callable[[], Awaitable[None]], is_retained: bool = False
    ) -> None:
        """Runs `work` after the earlier work for `target`, such as "pod default/web".

        Work that does not fit in the queue, or is not done within `deliver_ms`, is dropped with a warning.
        """
        lane = self._lanes.setdefault(target, deque())
        if not lane:
            self._tasks.spawn(self._drain, target, lane)
        elif (
            len(lane) >= BOUNDS["lane_retained" if is_retained else "lane_messages"]
            or sum(job.size for job in lane) + size > BOUNDS["lane_bytes"]
        ):
            self._link.warn("QueueFull", text.mqtt.lane_full(target=target))
            return
        lane.append(_Job(work, size, asyncio.get_running_loop().time() + BOUNDS["deliver_ms"] / 1000))

    def spawn(self, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        """Runs `work` outside the queues, until `cancel`."""
        self._tasks.spawn(work)

    def tell_health_checks(self, key: str, report: bytes) -> None:
        """Passes on a report of the Device "NAMESPACE/NAME", whose event may have been lost."""
        namespace, _, name = key.partition("/")
        self._cluster.device_event(namespace, name, report)

    async def cancel(self) -> None:
        await self._tasks.close()
        self._lanes.clear()

    async def _drain(self, target: str, lane: deque[_Job]) -> None:
        try:
            while lane:
                try:
                    async with asyncio.timeout_at(lane[0].until):
                        await asyncio.sleep(0)  # so that work that has expired does not begin
                        await lane[0].work()
                except TimeoutError:
                    self._link.warn("NotDelivered", text.mqtt.undelivered(target=target))
                lane.popleft()
        finally:
            del self._lanes[target]

    async def ask(self, node: str, path: str, body: bytes | None = None) -> Reply:
        """One request to a kubelet, never repeated. A body makes it a POST."""
        async with self._cluster.kubelets.lane(WORDS["event_component"], node):
            return await self.ask_at_once(node, path, body)

    async def ask_at_once(self, node: str, path: str, body: bytes | None = None) -> Reply:
        """Like `ask`, but it neither waits for other requests nor delays them."""
        try:
            stream = await self._cluster.kubelets.request(
                node,
                "GET" if body is None else "POST",
                path,
                headers=None if body is None else {"Content-Type": "application/json"},
                body=body,
                answer_ms=BOUNDS["answer_ms"],
            )
        except ApiFailure as failure:
            return Reply(was_refused=NAMES.header_not_delivered in failure.headers)
        data = b""
        limit = BOUNDS["description_bytes" if path.endswith("/describe") else "report_bytes"]
        with suppress(BodyCut, ApiFailure):
            data = await stream.read(limit)
        return Reply(
            stream.status, json_object(data, limit), any(name in stream.headers for name in _REFUSALS)
        )
