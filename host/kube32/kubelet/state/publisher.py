"""What pods publish. The node delivers an event to its own subscribers at once, and the control plane to the others.

Each subscriber gets an event at most once, in the order of its publisher. Behind a slow control plane, a Device's
waiting readings collapse into the newest.
"""

import asyncio
import contextlib
import logging
import re
import threading
import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import lru_cache
from urllib.parse import quote

import orjson

from kube32.client.api import ApiClient, ApiError
from kube32.client.lost_events import note_lost_event
from kube32.client.tasks import Tasks
from kube32.contract import ABI, CONSTANTS, NAMES, Limits
from kube32.contract.mqtt import WORDS as MQTT
from kube32.kubelet.calls.buckets import TokenBucket
from kube32.system import virtual_time

_LOG = logging.getLogger(__name__)
_OCTETS = {"Content-Type": "application/octet-stream"}
_NO_ROOM = ABI.errors["K32_ERR_AGAIN"]
_INVALID = ABI.errors["K32_ERR_INVAL"]
_KEPT_OR_NUMBER = re.compile(rb'("[^"]*presses"[^"]*|"(?:\\.|[^"\\])*")|[-+.0-9eE]+')

DeliverLocally = Callable[[str, str, bytes, list[str] | None, bool], list[str]]
"""Takes namespace, topic, payload, the only pods that may get it, and whether it repeats a kept report. Returns the
subscribers on this node.
"""


@dataclass(slots=True, eq=False)
class _Event:
    topic: str
    payload: bytes
    is_repeat: bool = False
    is_routed: bool = False
    local: list[str] | None = None
    published_at: float = field(default_factory=time.monotonic)

    def shape(self) -> tuple[str, bytes] | None:
        """A Device's report without its measured numbers. A count of presses is no measurement."""
        if (
            self.topic.startswith(NAMES.device_topic_prefix)
            and self.payload.startswith(b"{")
            and b'"ok":' in self.payload
        ):
            return self.topic, _KEPT_OR_NUMBER.sub(rb"\1", self.payload)
        return None


async def post_event(
    client: ApiClient,
    namespace: str,
    topic: str,
    payload: bytes,
    pod: str = "",
    publisher: str = "",
    local: list[str] | None = None,
) -> int:
    """Posts one event to the control plane, for all subscribers or one pod; returns how many pods took it.

    `publisher` is the uid of the pod whose grant the control plane checks for an MQTT topic. `local` names the
    subscribers that the node has served itself.
    """
    path = _path_of(namespace, topic)
    query = {"pod": pod} if pod else None
    if publisher and topic.startswith(MQTT["pod_prefix"]):
        query = {"publisher": publisher}
    elif local is not None:
        names = ",".join(["", *local, ""])
        query = {"local": names if len(names) <= CONSTANTS.pod_publish_names_bytes else "*"}
    response = await client.raw("POST", path, query=query, headers=_OCTETS, body=payload)
    async with response:
        await client.check(response)
        return _delivered(await response.read())


async def announce_viewers(client: ApiClient, namespace: str) -> None:
    """Asks the control plane to send this node the topics of the namespace's event streams for a while."""
    path = _path_of(namespace, NAMES.presence_topic)
    async with await client.raw("POST", path, query={"viewers": "1"}, headers=_OCTETS, body=b"") as response:
        await client.check(response)
        await response.read()


@lru_cache(256)
def _path_of(namespace: str, topic: str) -> str:
    return f"/apis/kube32.io/v1/namespaces/{quote(namespace, safe='')}/topics/{quote(topic, safe='')}"


def _delivered(body: bytes) -> int:
    try:
        answer = orjson.loads(body)
    except orjson.JSONDecodeError:
        return 0
    return int(answer.get("delivered", 0)) if isinstance(answer, dict) else 0


class PodPublisher:
    """The publishing side of one pod. `__call__` is `HostServices.publish`, on the pod's thread."""

    def __init__(
        self,
        client: ApiClient,
        namespace: str,
        limits: Limits,
        *,
        loop: asyncio.AbstractEventLoop,
        receivers: Callable[[str, str], int],
        allowed: Callable[[], bool],
        uid: str = "",
        deliver_locally: DeliverLocally | None = None,
        lacks_broker: Callable[[], bool] = lambda: False,
    ) -> None:
        self._lacks_broker = lacks_broker
        self.uid = uid
        self._client = client
        self._namespace = namespace
        self._limits = limits
        self._loop = loop
        self._receivers = receivers
        self._allowed = allowed
        self._bucket = TokenBucket(limits.pod_publish_per_s, limits.pod_publish_burst)
        self._deliver_locally = deliver_locally
        self._queue: deque[_Event] = deque()
        # When the first event of the queue was posted, while there is no response.
        self._posted_at: float | None = None
        self._lock = threading.Lock()
        self._tasks = Tasks()
        self._sending: asyncio.Task[None] | None = None
        self._held = False
        self.lost = 0

    def __call__(self, topic: str, payload: bytes, *, is_repeat: bool = False) -> int:
        """Queues an event; returns the number of receivers on this node, or an error of the pod ABI."""
        if not topic or topic in (".", "..") or len(topic.encode()) > self._limits.pod_topic_bytes:
            return _INVALID
        if virtual_time.current:
            virtual_time.current.note_event(self._namespace, topic, payload)
        if topic.startswith(MQTT["pod_prefix"]) and self._lacks_broker():
            return _NO_ROOM  # Python modules raise every other error
        if len(payload) > self._limits.pod_payload_bytes or not self._bucket.take():
            note_lost_event(self._namespace, topic)
            return _NO_ROOM
        event = _Event(topic, payload, is_repeat)
        with self._lock:
            self._collapse_into(event)
            if len(self._queue) >= self._limits.pod_publish_queue:
                note_lost_event(self._namespace, topic)
                if not self._can_drop():
                    return _NO_ROOM
                del self._queue[1]
                self.lost += 1
            is_awake = bool(self._queue) and not self._queue[-1].is_routed
            self._queue.append(event)
        if not is_awake:
            with contextlib.suppress(RuntimeError):  # the node stops
                self._loop.call_soon_threadsafe(self._wake)
        return self._receivers(self._namespace, topic)

    def hold(self) -> None:
        """What is published from now on waits for `release`: the pod may be somebody else's."""
        self._held = True

    def release(self, *, send: bool) -> None:
        """Sends what was held back, or forgets it."""
        self._held = False
        if not send:
            with self._lock:
                self._queue.clear()
        elif self._queue:
            self._wake()

    def _collapse_into(self, event: _Event) -> None:
        """Drops the readings at the end of a slow queue that this one makes obsolete."""
        queue = self._queue
        is_behind = (
            queue and event.published_at - queue[0].published_at > self._limits.pod_publish_stall_ms / 1000
        )
        if is_behind and (shape := event.shape()):
            while len(queue) > 1 and queue[-1].is_routed and queue[-1].shape() == shape:
                event.published_at = queue.pop().published_at

    def _is_stalled(self) -> bool:
        posted_at = self._posted_at
        return (
            posted_at is not None and time.monotonic() - posted_at > self._limits.pod_publish_stall_ms / 1000
        )

    def _can_drop(self) -> bool:
        """Whether the oldest waiting event may go, so that a silent control plane does not block local delivery."""
        return self._is_stalled() and len(self._queue) > 1 and self._queue[1].local is not None

    def _wake(self) -> None:
        if self._held:
            return
        self._route()
        if self._sending is None or self._sending.done():
            self._sending = self._tasks.spawn(self._send_all)

    def _route(self) -> None:
        """Delivers the new events on this node."""
        with self._lock:
            earlier: dict[str, _Event] = {}
            for event in self._queue:
                if not event.is_routed:
                    event.is_routed = True
                    event.local = self._deliver(
                        event, None if self._is_stalled() else earlier.get(event.topic)
                    )
                earlier[event.topic] = event

    def _deliver(self, event: _Event, earlier: _Event | None) -> list[str] | None:
        """A subscriber that gets an `earlier` event from the control plane gets this one that way too, in order."""
        if self._deliver_locally is None or event.topic.startswith(MQTT["pod_prefix"]) or not self._allowed():
            return None
        if earlier is not None and earlier.local is None:
            return None
        return self._deliver_locally(
            self._namespace, event.topic, event.payload, earlier.local if earlier else None, event.is_repeat
        )

    async def drain(self, within_s: float) -> None:
        """Waits until all that was published is sent or lost. After `within_s` the rest is lost: what a replacement of
        the pod publishes must not arrive before it.
        """
        if self._sending is None or self._sending.done():
            return
        _, late = await asyncio.wait([self._sending], timeout=within_s)
        if late:
            self._sending.cancel()
            await asyncio.wait([self._sending])
            with self._lock:
                self.lost += len(self._queue)
                self._queue.clear()

    async def _send_all(self) -> None:
        while self._queue:
            if not self._queue[0].is_routed:
                self._route()
            event = self._queue[0]
            # Looked at before each event: a node that may have been declared lost publishes nothing.
            if not self._allowed():
                self.lost += 1
                note_lost_event(self._namespace, event.topic)
            else:
                await self._post(event)
            with self._lock:
                self._queue.popleft()

    async def _post(self, event: _Event) -> None:
        self._posted_at = time.monotonic()
        try:
            await post_event(
                self._client,
                self._namespace,
                event.topic,
                event.payload,
                publisher=self.uid,
                local=event.local,
            )
        except (ApiError, OSError) as error:
            self.lost += 1
            note_lost_event(self._namespace, event.topic)
            _LOG.info(
                "cannot publish an event on topic %s in namespace %s, so it is lost: %s",
                event.topic,
                self._namespace,
                error,
            )
        finally:
            self._posted_at = None
