"""What pods publish: events go to the control plane in the order of their publisher, each at most once."""

import asyncio
import contextlib
import logging
import threading
from collections import deque
from collections.abc import Callable
from urllib.parse import quote

import orjson

from kube32.client.api import ApiClient, ApiError
from kube32.client.tasks import Tasks
from kube32.contract import ABI, Limits
from kube32.contract.mqtt import WORDS as MQTT
from kube32.formats.legacy import TOPIC_BYTES, payload_limit
from kube32.kubelet.calls.buckets import TokenBucket

_LOG = logging.getLogger(__name__)
_OCTETS = {"Content-Type": "application/octet-stream"}
_NO_ROOM = ABI.errors["K32_ERR_AGAIN"]
_INVALID = ABI.errors["K32_ERR_INVAL"]


async def post_event(
    client: ApiClient, namespace: str, topic: str, payload: bytes, pod: str = "", publisher: str = ""
) -> int:
    """Posts one event to the control plane, for all subscribers or one pod; returns how many pods took it.

    `publisher` is the uid of the pod whose grant the control plane checks for an MQTT topic.
    """
    path = f"/apis/kube32.io/v1/namespaces/{quote(namespace, safe='')}/topics/{quote(topic, safe='')}"
    query = {"pod": pod} if pod else None
    if publisher and topic.startswith(MQTT["pod_prefix"]):
        query = {"publisher": publisher}
    response = await client.raw("POST", path, query=query, headers=_OCTETS, body=payload)
    async with response:
        await client.check(response)
        return _delivered(await response.read())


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
    ) -> None:
        self.uid = uid
        self._client = client
        self._namespace = namespace
        self._limits = limits
        self._loop = loop
        self._receivers = receivers
        self._allowed = allowed
        self._bucket = TokenBucket(limits.pod_publish_per_s, limits.pod_publish_burst)
        self._queue: deque[tuple[str, bytes]] = deque()
        self._lock = threading.Lock()
        self._tasks = Tasks()
        self._sending: asyncio.Task[None] | None = None
        self._held = False
        self.lost = 0

    def __call__(self, topic: str, payload: bytes) -> int:
        """Queues an event; returns the number of receivers on this node, or an error of the pod ABI."""
        # The current ABI has checked its lower limits already.
        if not topic or topic in (".", "..") or len(topic.encode()) > TOPIC_BYTES:
            return _INVALID
        if len(payload) > payload_limit(self._limits.pod_payload_bytes) or not self._bucket.take():
            return _NO_ROOM
        with self._lock:
            if len(self._queue) >= self._limits.pod_publish_queue:
                return _NO_ROOM
            self._queue.append((topic, payload))
            first = len(self._queue) == 1
        if first:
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

    def _wake(self) -> None:
        if not self._held and (self._sending is None or self._sending.done()):
            self._sending = self._tasks.spawn(self._send_all)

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
            topic, payload = self._queue[0]
            # Looked at before each event: a node that may have been declared lost publishes nothing.
            if not self._allowed():
                self.lost += 1
            else:
                try:
                    await post_event(self._client, self._namespace, topic, payload, publisher=self.uid)
                except (ApiError, OSError) as error:
                    self.lost += 1
                    _LOG.info(
                        "cannot publish an event on topic %s in namespace %s, so it is lost: %s",
                        topic,
                        self._namespace,
                        error,
                    )
            with self._lock:
                self._queue.popleft()
