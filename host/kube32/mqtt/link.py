"""The connection to the broker, and what `kube32-cli mqtt status` shows of it.

Publishing only appends to a queue, so a broker that stops reading blocks nothing but the task that writes.
"""

import asyncio
import logging
import time
from collections import Counter, deque
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Protocol

from kube32.contract import text
from kube32.contract.mqtt import BOUNDS
from kube32.formats.mqtt_filters import covers, disjoint
from kube32.model.objects import Obj
from kube32.mqtt.settings import Settings

if TYPE_CHECKING:
    from kube32.mqtt.session import Session

_LOG = logging.getLogger(__name__)
_COUNTS = ("connections", "failures", "retryMs", "published", "received", "warnings")
_REFUSED = 0x80
Packet = Callable[["Session"], Awaitable[object]]


class Listener(Protocol):
    def connected(self) -> None: ...

    def disconnected(self) -> None:
        """Also after an attempt that has failed."""

    def received(self, topic: str, payload: bytes, is_retained: bool) -> None: ...

    def writable(self) -> None:
        """The queue is empty: publish what is due next."""


class Link:
    def __init__(self, listener: Listener, *, is_board: bool = False) -> None:
        self._is_board = is_board
        self.settings = Settings()
        self.is_connected = False
        self.connected_at = 0.0
        self._listener = listener
        self._wake, self._ended = asyncio.Event(), asyncio.Event()
        self._outbox: deque[tuple[int, Packet]] = deque()
        self._outbox_bytes = 0
        self._is_finishing = False
        self._wanted: list[str] = []
        self._subscribed: list[str] = []
        self._counts: Counter[str] = Counter()
        self._problems: dict[str, tuple[str, str, float]] = {}

    async def run(self, client_id: str) -> None:
        """Connects, and reconnects with back-off, until it is cancelled."""
        # A cluster without a broker does not pay for this import.
        from kube32.mqtt.session import Failure, Session

        while True:
            session, began = Session(self.settings, client_id, self._receive, is_board=self._is_board), 0.0
            self._ended.clear()
            try:
                await session.open()
                began = time.monotonic()
                await self._serve(session)
            except Failure as failure:
                if not self._is_finishing:
                    self.fail(failure.reason, str(failure))
            finally:
                session.abort()
                self.is_connected = self._is_finishing = False
                self._outbox.clear()
                self._outbox_bytes, self._wanted, self._subscribed = 0, [], []
                self._ended.set()
            self._listener.disconnected()
            is_stable = began and time.monotonic() - began >= BOUNDS["stable_ms"] / 1000
            delay_ms = max(0 if is_stable else 2 * self._counts["retryMs"], BOUNDS["retry_first_ms"])
            self._counts["retryMs"] = min(delay_ms, BOUNDS["retry_max_ms"])
            await asyncio.sleep(self._counts["retryMs"] / 1000)

    async def _serve(self, session: "Session") -> None:
        self.is_connected, self.connected_at = True, time.monotonic()
        self._counts["connections"] += 1
        _LOG.info("%s", text.mqtt.connected(url=self.settings.url))
        self._listener.connected()
        try:
            async with asyncio.TaskGroup() as tasks:
                tasks.create_task(session.until_lost())
                tasks.create_task(self._write(session))
        except ExceptionGroup as group:
            raise group.exceptions[0] from None

    async def _write(self, session: "Session") -> None:
        from kube32.mqtt.session import failure_of

        while True:
            self._wake.clear()
            if not self._outbox and not self._is_finishing:
                self._listener.writable()
            if not self._outbox:
                await self._wake.wait()
                continue
            size, packet = self._outbox.popleft()
            self._outbox_bytes -= size
            try:
                await packet(session)
            except OSError as error:
                raise failure_of(error) from None

    def _receive(self, topic: str, payload: bytes, is_retained: bool) -> None:
        if (size := 2 + len(topic.encode()) + len(payload)) > BOUNDS["packet_bytes"]:
            words = text.mqtt.too_large(size=size, topic=topic[:126], limit=BOUNDS["packet_bytes"])
            self.warn("MessageTooLarge", words)
        else:
            self._counts["received"] += 1
            self._listener.received(topic, payload, is_retained)

    async def finish(self) -> None:
        """Sends what is queued, and DISCONNECT. Cancel `run` afterwards."""
        if self.is_connected:
            # paho closes the socket at once. With unread echoes that resets the connection, and the broker may
            # discard what it has not read yet. UNSUBACK shows that it has read everything.
            self._put(partial(self._resubscribe, self._subscribed, []))
            self._put(lambda session: session.disconnect())
            self._is_finishing = True
            with suppress(TimeoutError):
                await asyncio.wait_for(self._ended.wait(), BOUNDS["close_ms"] / 1000)

    def reset(self, settings: Settings) -> None:
        """Forgets the status of the previous settings. `run` must not be running."""
        self.settings = settings
        self._counts.clear()
        self._problems.clear()

    def wake(self) -> None:
        """Makes it call `Listener.writable` soon."""
        self._wake.set()

    def _put(self, packet: Packet, size: int = 0) -> None:
        self._outbox.append((size, packet))
        self._outbox_bytes += size
        self.wake()

    def publish(self, topic: str, payload: bytes | str, *, is_retained: bool) -> bool:
        """False if the message is dropped. Retained messages, which are ours, are never refused for space."""
        is_full = not is_retained and self._outbox_bytes >= BOUNDS["outbox_bytes"]
        if not self.is_connected or self._is_finishing or is_full:
            self.warn("QueueFull", text.mqtt.outbox_full(topic=topic))
            return False
        size = len(topic) + len(payload)
        self._put(lambda session: session.client.publish(topic, payload, retain=is_retained), size)
        self._counts["published"] += 1
        return True

    def subscribe(self, filters: list[str], replay: Sequence[str]) -> None:
        """Subscribes to exactly these filters. For those in `replay`, the broker sends its retained messages again.

        Filters are merged where they overlap, because a broker may send a message once for each match (3.3.5).
        """
        if not self.is_connected or self._is_finishing or (filters == self._wanted and not replay):
            return
        before, self._wanted, self._subscribed = self._subscribed, filters, disjoint(filters)
        gone = [pattern for pattern in before if pattern not in self._subscribed]
        due = [
            pattern
            for pattern in self._subscribed
            if pattern not in before or any(covers(pattern, part) for part in replay)
        ]
        self._put(partial(self._resubscribe, gone, due))

    async def _resubscribe(self, gone: list[str], due: list[str], session: "Session") -> None:
        """Both packets go out together, which keeps the time without either subscription short."""
        client = session.client
        *_, codes = await asyncio.gather(
            client.unsubscribe(gone) if gone else asyncio.sleep(0),
            client.subscribe([(pattern, 0) for pattern in due]) if due else asyncio.sleep(0, ()),
        )
        for pattern, code in zip(due, codes, strict=False):
            if code == _REFUSED:
                self.warn("SubscriptionRefused", text.mqtt.filter_refused(filter=pattern))

    def fail(self, reason: str, message: str) -> None:
        """Records why the connection failed."""
        if self.is_connected or self._problems.get("lastError", ("", ""))[1] != message:
            _LOG.warning("%s", text.mqtt.failed(url=self.settings.url, message=message))
        self._problems["lastError"] = reason, message, time.monotonic()
        self._counts["failures"] += 1

    def warn(self, reason: str, message: str) -> None:
        """Records why a message was dropped."""
        self._problems["lastWarning"] = reason, message, time.monotonic()
        self._counts["warnings"] += 1

    def status(self) -> Obj:
        return {
            "connected": self.is_connected,
            "url": self.settings.url,
            "cluster": self.settings.cluster,
            **{name: self._counts[name] for name in _COUNTS},
            "subscriptions": sorted(self._subscribed),
            **{
                name: {"reason": reason, "message": message, "secondsAgo": int(time.monotonic() - at)}
                for name, (reason, message, at) in self._problems.items()
            },
        }
