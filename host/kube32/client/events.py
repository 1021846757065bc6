"""Events about objects, in the contract's words: written in the background, and counted if they repeat."""

import asyncio
import logging
import secrets
import time
from collections import OrderedDict
from dataclasses import dataclass

from kube32.client.api import ApiClient, ApiError
from kube32.client.tasks import Backoff, Tasks
from kube32.contract import EVENTS, EventName, EventText, text
from kube32.formats.times import clock_is_set, now_rfc3339
from kube32.model.objects import Obj

__all__ = ["EventRecorder", "EventText"]
_LOG = logging.getLogger(__name__)
_QUEUE = 256
_REMEMBERED = 512
_TRIES = 3
_RETRY_FIRST_S = 0.5
_RETRY_MAX_S = 5.0
# As in client-go: more messages than this, for one reason and within this time, become one Event.
_SIMILAR = 10
_SIMILAR_S = 600.0
Key = tuple[str, ...]


@dataclass(slots=True)
class _Written:
    name: str
    count: int


@dataclass(slots=True)
class _Similar:
    """Different messages about the same object, for the same reason."""

    since: float
    messages: set[str]


class EventRecorder:
    """Writes core v1 Events as `component` (on `host`). Events that cannot be written soon are dropped.

    The same reason and message about the same object is one Event, whose count grows. Many different messages
    become one Event too, which shows the last. Not thread-safe: call it from the client's loop.
    """

    def __init__(self, client: ApiClient, component: str, host: str = "") -> None:
        self._client = client
        self._source = {"component": component, **({"host": host} if host else {})}
        self._queue: asyncio.Queue[tuple[Key, Obj]] = asyncio.Queue(_QUEUE)
        self._written: OrderedDict[Key, _Written] = OrderedDict()
        self._similar: OrderedDict[Key, _Similar] = OrderedDict()
        self._tasks = Tasks()
        self._worker: asyncio.Task[None] | None = None
        # A test's clock counts whole milliseconds, so several recorders may start at the same time.
        self._serial = time.time_ns() + secrets.randbelow(1_000_000)

    def event(self, obj: Obj, happened: EventName, /, **fields: object) -> None:
        """Records an event of the contract about `obj`. Never waits and never raises.

        An event about a part of the object, such as a container, has a `fieldPath` beside the metadata.
        """
        self.record(obj, EVENTS[happened], **fields)

    def record(self, obj: Obj, words: EventText, /, **fields: object) -> None:
        """Records an event in words of the caller's own. Otherwise as `event`."""
        meta = obj["metadata"]
        involved = {
            "kind": obj.get("kind", ""),
            "apiVersion": obj.get("apiVersion", ""),
            "namespace": meta.get("namespace", ""),
            "name": meta["name"],
            "uid": meta.get("uid", ""),
            "resourceVersion": meta.get("resourceVersion", ""),
            "fieldPath": obj.get("fieldPath", ""),
        }
        namespace = involved["namespace"] or "default"
        kind, name = involved["kind"], meta["name"]
        part = involved["fieldPath"]
        subject: Key = (kind, namespace, name, involved["uid"], part, words.reason, words.type)
        message, key = self._combine(subject, words.message.format(**fields))
        self._serial += 1
        event: Obj = {
            "apiVersion": "v1",
            "kind": "Event",
            "metadata": {"name": f"{meta['name'][:230]}.{self._serial:x}", "namespace": namespace},
            "involvedObject": {k: v for k, v in involved.items() if v},
            "reason": words.reason,
            "message": message,
            "type": words.type,
            "source": self._source,
            "reportingComponent": self._source["component"],
            "reportingInstance": self._source.get("host", ""),
            "count": 1,
        }
        if clock_is_set():
            now = now_rfc3339()
            event |= {"firstTimestamp": now, "lastTimestamp": now}
        try:
            self._queue.put_nowait((key, event))
        except asyncio.QueueFull:
            _LOG.warning("event dropped because the queue is full: %s %s", words.reason, message)
            return
        if self._worker is None or self._worker.done():
            self._worker = self._tasks.spawn(self._work)

    def _combine(self, subject: Key, message: str) -> tuple[str, Key]:
        """Returns the message to show, and the key under which it is counted."""
        now = time.monotonic()
        known = self._similar.get(subject)
        if known is None or now - known.since > _SIMILAR_S:
            known = self._similar[subject] = _Similar(now, set())
            if len(self._similar) > _REMEMBERED:
                self._similar.popitem(last=False)
        self._similar.move_to_end(subject)
        if message in known.messages or len(known.messages) < _SIMILAR:
            known.messages.add(message)
            return message, (*subject, message)
        return text.events_combined.message(message=message), (*subject, "")

    async def _work(self) -> None:
        while not self._queue.empty():
            key, event = self._queue.get_nowait()
            try:
                await self._write(key, event)
            except Exception as error:
                _LOG.warning("cannot write the event %s (%s): %s", event["reason"], event["message"], error)

    async def _write(self, key: Key, event: Obj) -> None:
        backoff = Backoff(_RETRY_FIRST_S, _RETRY_MAX_S)
        for _ in range(_TRIES - 1):
            try:
                await self._write_once(key, event)
                return
            except ApiError as error:
                if error.has_cause("NamespaceTerminating"):  # expected while its pods are deleted
                    return
                if not error.is_temporary:
                    raise
                await backoff.wait(min(error.retry_after_s, _RETRY_MAX_S))
            except OSError:
                await backoff.wait()
        await self._write_once(key, event)

    async def _write_once(self, key: Key, event: Obj) -> None:
        space = event["metadata"]["namespace"]
        known = self._written.get(key)
        if known is not None:
            again: Obj = {"count": known.count + 1}
            if not key[-1]:
                again["message"] = event["message"]
            if "lastTimestamp" in event:
                again["lastTimestamp"] = event["lastTimestamp"]
            try:
                await self._client.patch("Event", known.name, again, space)
            except ApiError as error:
                if not error.is_not_found:
                    raise
                del self._written[key]
            else:
                known.count += 1
                self._written.move_to_end(key)
                return
        await self._client.create("Event", event, space)
        self._written[key] = _Written(event["metadata"]["name"], 1)
        if len(self._written) > _REMEMBERED:
            self._written.popitem(last=False)

    async def close(self) -> None:
        """Writes what still waits, for two seconds at most."""
        if self._worker is not None:
            await asyncio.wait([self._worker], timeout=2)
        await self._tasks.close()
