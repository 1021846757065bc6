"""Server-Sent Events: the clients of this node's event streams (docs/internals/architecture.md)."""

import asyncio
import logging
import re
import socket
from collections import Counter
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass, field
from http import HTTPStatus

import orjson

from kube32.client.api import ApiError
from kube32.client.tasks import Tasks
from kube32.contract import CONSTANTS, NAMES, Limits, text
from kube32.model.objects import Obj
from kube32.net.pod_failures import failure_in_words
from kube32.proxy.pods import PodAnswer, failed
from kube32.system.sockets import NO_LINGER

_LOG = logging.getLogger(__name__)
_HEADERS = [("Content-Type", "text/event-stream"), ("Cache-Control", "no-cache")]
_LINE_BREAK = re.compile(rb"\r\n?|\n")
_CONTROL = re.compile(r"[\x00-\x08\x0a-\x1f\x7f]")
_COMMENT = b":\n\n"
_LOOK_S = 0.25
"""A client has this long to take a burst before its backlog counts."""

type Announce = Callable[[str], Awaitable[object]]
"""Asks the control plane for the streamed topics of a namespace."""


@dataclass(frozen=True, slots=True)
class Feed:
    """What a request gets to see. `policies` are the ingress rules that may apply."""

    namespace: str
    topics: frozenset[str]
    policies: tuple[Obj, ...] = ()


@dataclass(slots=True, eq=False)
class _Viewer:
    feed: Feed
    current_feed: Callable[[], Feed | None]
    transport: asyncio.Transport
    takes_chunks: bool
    ended: asyncio.Event = field(default_factory=asyncio.Event)
    written: int = 0
    # How much of that TCP had taken at the last look, and when that last grew.
    taken: int = 0
    taken_at: float | None = None
    known_viewers: int = 0

    def write(self, data: bytes) -> None:
        if not self.transport.is_closing():
            framed = b"%x\r\n%b\r\n" % (len(data), data) if self.takes_chunks else data
            self.written += len(framed)
            self.transport.write(framed)


def refusal(status: int, cause: str) -> PodAnswer:
    """The response to a viewer that is not served."""
    retry_s = CONSTANTS.pod_retry_after_s if status == HTTPStatus.SERVICE_UNAVAILABLE else 0
    return failed(failure_in_words(status, cause, retry_s))


def event_of(payload: bytes) -> bytes:
    """The payload as one event. It is named by the payload's `type`, or else by its `t`."""
    name = _name_of(payload)
    head = b"event: %b\n" % name if name else b""
    return b"%bdata: %b\n\n" % (head, _LINE_BREAK.sub(b"\ndata: ", payload))


def _name_of(payload: bytes) -> bytes:
    try:
        members = orjson.loads(payload) if payload.startswith(b"{") else {}
    except orjson.JSONDecodeError:
        return b""
    for name in map(members.get, ("type", "t")):
        encoded = name.encode() if isinstance(name, str) and not _CONTROL.search(name) else b""
        if 0 < len(encoded) <= CONSTANTS.event_stream_name_bytes:
            return encoded
    return b""


class Viewers:
    """Writes each event straight to the viewers' transports. It has no timer while there is no viewer."""

    def __init__(self, limits: Limits, announce: Announce) -> None:
        self._limit = limits.node_viewers
        self._announce = announce
        self._all: dict[_Viewer, None] = {}  # the oldest first
        self._changed = asyncio.Event()
        self._announce_at = 0.0
        self._tasks = Tasks()
        self._keeping: asyncio.Task[None] | None = None
        self._looking: asyncio.TimerHandle | None = None

    def open(self, feed: Feed, current_feed: Callable[[], Feed | None]) -> PodAnswer:
        """The response whose body is the stream, or a refusal. The stream ends when `current_feed` differs."""
        if not self._limit:
            return refusal(HTTPStatus.SERVICE_UNAVAILABLE, text.streams.no_viewers())

        async def serve(transport: asyncio.Transport, takes_chunks: bool) -> None:
            await self._serve(_Viewer(feed, current_feed, transport, takes_chunks))

        return PodAnswer(HTTPStatus.OK, _HEADERS, closes=True, take_over=serve)

    def send(self, namespace: str, topic: str, payload: bytes) -> None:
        """Passes an event to its viewers."""
        viewers = [v for v in self._all if topic in v.feed.topics and v.feed.namespace == namespace]
        if viewers:
            self._write(viewers, event_of(payload))

    def follow(self) -> None:
        """Ends the streams that a new route table has changed or removed.

        A control plane that has restarted sends its table, and has forgotten the viewers.
        """
        for viewer in [each for each in self._all if each.current_feed() != each.feed]:
            self._end(viewer)
        self._announce_soon()

    async def close(self) -> None:
        """Ends all streams."""
        for viewer in list(self._all):
            self._end(viewer)
        if self._looking is not None:
            self._looking.cancel()
        await self._tasks.close()

    async def _serve(self, viewer: _Viewer) -> None:
        if len(self._all) >= self._limit:
            self._end(next(iter(self._all)))
        # Otherwise the kernel would buffer megabytes for each viewer that does not read.
        _set_option(viewer, socket.SO_SNDBUF, CONSTANTS.viewer_backlog_bytes)
        self._all[viewer] = None
        self._announce_soon()
        if self._keeping is None or self._keeping.done():
            self._keeping = self._tasks.spawn(self._keep)
        try:
            await viewer.ended.wait()
        finally:
            self._all.pop(viewer, None)
            self._changed.set()

    def _announce_soon(self) -> None:
        self._announce_at = 0.0
        self._changed.set()

    def _end(self, viewer: _Viewer) -> None:
        del self._all[viewer]
        viewer.ended.set()
        if viewer.taken_at is not None:
            _set_option(viewer, socket.SO_LINGER, NO_LINGER)
            viewer.transport.abort()

    def _write(self, viewers: list[_Viewer], data: bytes) -> None:
        for viewer in viewers:
            viewer.write(data)
        self._look_later()

    def _look_later(self) -> None:
        if self._looking is None:
            self._looking = asyncio.get_running_loop().call_later(_LOOK_S, self._drop_slow)

    def _drop_slow(self) -> None:
        self._looking = None
        now = asyncio.get_running_loop().time()
        for viewer in list(self._all):
            unsent = viewer.transport.get_write_buffer_size()
            if not unsent:
                viewer.taken_at = None
                continue
            taken = viewer.written - unsent
            if viewer.taken_at is None or taken != viewer.taken:
                viewer.taken, viewer.taken_at = taken, now
            has_stalled = now - viewer.taken_at >= CONSTANTS.viewer_stall_ms / 1000
            if has_stalled or unsent > CONSTANTS.viewer_backlog_bytes:
                self._end(viewer)
            else:
                self._look_later()

    async def _keep(self) -> None:
        """A comment follows each announcement, so a viewer gets every event that is published after its first."""
        loop = asyncio.get_running_loop()
        while self._all:
            self._changed.clear()
            if loop.time() >= self._announce_at:
                self._announce_at = loop.time() + CONSTANTS.viewer_heartbeat_ms / 1000
                await asyncio.gather(*map(self._try_announce, {each.feed.namespace for each in self._all}))
                if not self._announce_at:
                    continue
                self._write(list(self._all), _COMMENT)
            self._report_presence()
            with suppress(TimeoutError):
                async with asyncio.timeout_at(self._announce_at):
                    await self._changed.wait()

    async def _try_announce(self, namespace: str) -> None:
        try:
            async with asyncio.timeout(CONSTANTS.viewer_announce_ms / 1000):
                await self._announce(namespace)
        except (ApiError, OSError) as error:
            _LOG.info("viewers in namespace %s may miss the events of other nodes: %r", namespace, error)

    def _report_presence(self) -> None:
        counts = Counter(viewer.feed.namespace for viewer in self._all)
        for viewer in self._all:
            count = counts[viewer.feed.namespace]
            if count != viewer.known_viewers and NAMES.presence_topic in viewer.feed.topics:
                viewer.known_viewers = count
                self._write([viewer], event_of(orjson.dumps({"t": "presence", "viewers": count})))


def _set_option(viewer: _Viewer, option: int, value: int | bytes) -> None:
    with suppress(OSError):  # the client may have gone
        viewer.transport.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, option, value)
