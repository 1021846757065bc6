"""Pods' events on topics that start with "mqtt.", and their grants."""

import asyncio
import time
from dataclasses import dataclass, field
from functools import partial
from urllib.parse import quote

from kube32.client.events import EventRecorder, EventText
from kube32.contract import ABI, NAMES, text
from kube32.contract.mqtt import BOUNDS, WORDS
from kube32.formats.mqtt_filters import covers, is_filter, is_topic, starts_with_wildcard
from kube32.model.checkpoints import is_held_up
from kube32.model.objects import (
    Obj,
    annotation,
    former_uids,
    has_started,
    is_finished,
    key_of,
    namespace_of,
    node_of,
    uid_of,
)
from kube32.model.topics import entries_of
from kube32.mqtt.courier import Courier
from kube32.mqtt.devices import first_container
from kube32.mqtt.link import Link

PREFIX = WORDS["pod_prefix"]
_TOPIC_BYTES = ABI.limits["topic_bytes"] - len(PREFIX)
_DENIED = EventText(WORDS["event_denied"], "Warning", "{message}")


def subscribes(pod: Obj) -> bool:
    """Whether a change of this pod may change the subscriptions."""
    return PREFIX in (annotation(pod, NAMES.ann_topics) or "")


def _is_or_was(pod: Obj, uid: str) -> bool:
    """A migration replaces a pod by one with the same name and another uid."""
    return bool(pod) and uid in (uid_of(pod), *former_uids(pod))


def _is_migrating(pod: Obj) -> bool:
    return is_held_up(pod) or (bool(former_uids(pod)) and not has_started(pod))


@dataclass(slots=True)
class _Subscriber:
    uid: str = ""
    run: object = None
    """The container and filters for which retained messages were requested."""
    retained_until_s: float = 0
    filters: list[str] = field(default_factory=list)
    denied: list[str] = field(default_factory=list)


class Pods:
    def __init__(self, link: Link, courier: Courier, events: EventRecorder) -> None:
        self._link = link
        self._courier = courier
        self._events = events
        self._subscribers: dict[str, _Subscriber] = {}
        self._denied: set[tuple[str, str]] = set()
        self._denied_since_s = 0.0

    def _is_reserved(self, pattern: str) -> bool:
        first = pattern.partition("/")[0]
        return first in (
            WORDS["root"],
            self._link.settings.discovery_prefix.partition("/")[0],
        ) or first.startswith("$")

    def _reaches(self, pattern: str, other: str) -> bool:
        """A leading wildcard does not reach reserved topics."""
        return covers(pattern, other) and not (starts_with_wildcard(pattern) and self._is_reserved(other))

    def _is_open_to(self, namespace: str, pattern: str, *, publishes: bool) -> bool:
        """What no grant can change. A pod may use the Devices of its namespace, as it can through their Services."""
        if pattern.partition("/")[0] == WORDS["root"]:
            return covers(f"{self._link.settings.base}{namespace}/{'+/set' if publishes else '#'}", pattern)
        return not self._is_reserved(pattern) or not (publishes or pattern.endswith("/config"))

    def _is_granted(self, pod: Obj, pattern: str, *, publishes: bool) -> bool:
        def is_in(grants: str | None) -> bool:
            return any(
                is_filter(grant) and self._reaches(grant, pattern) for grant in entries_of(grants or "")
            )

        name = NAMES.ann_mqtt_publish if publishes else NAMES.ann_mqtt_subscribe
        ceiling = annotation(self._courier.get("Namespace", namespace_of(pod)), name)
        return (
            (is_topic if publishes else is_filter)(pattern)
            and self._is_open_to(namespace_of(pod), pattern, publishes=publishes)
            and is_in(annotation(pod, name))
            and (ceiling is None or is_in(ceiling))
        )

    def _deny(self, pod: Obj, pattern: str, grant: str) -> None:
        message = text.mqtt.denied(topic=pattern, annotation=grant)
        self._link.warn("Denied", f"pod {'/'.join(key_of(pod))}: {message}")
        if time.monotonic() >= self._denied_since_s + BOUNDS["resync_ms"] / 1000:
            self._denied, self._denied_since_s = set(), time.monotonic()
        if (uid_of(pod), grant) not in self._denied:
            self._denied.add((uid_of(pod), grant))
            self._events.record(pod, _DENIED, message=message)

    def clear(self) -> None:
        """After this, every pod gets the retained messages again."""
        self._subscribers = {}

    def sync(self, filters: list[str], replay: list[str]) -> None:
        """Adds the granted subscriptions to `filters`, and those of pods that have just started to `replay`."""
        self._subscribers = {
            "/".join(key_of(pod)): self._subscriber_of(pod, filters, replay)
            for pod in self._courier.items("Pod")
            if subscribes(pod) and not is_finished(pod)
        }

    def _topics_of(self, pod: Obj) -> list[str]:
        """In a pod's topics, a space may separate two of them or belong to one. The pod's grants decide."""

        def is_allowed(topic: str) -> bool:
            pattern = topic.removeprefix(PREFIX)
            return pattern != topic and self._is_granted(pod, pattern, publishes=False)

        found = []
        for entry in entries_of(annotation(pod, NAMES.ann_topics) or ""):
            words = entry.split(" ")
            if len(words) > 1 and f" {PREFIX}" not in entry and is_allowed(entry):
                words = [entry, *filter(is_allowed, words)]
            found += words
        return found

    def _subscriber_of(self, pod: Obj, filters: list[str], replay: list[str]) -> _Subscriber:
        before = self._subscribers.get("/".join(key_of(pod)))
        if before is None or not _is_or_was(pod, before.uid):
            before = _Subscriber()
        now = _Subscriber(uid_of(pod), before.run, before.retained_until_s)
        topics, container = self._topics_of(pod), first_container(pod)
        for pattern in (topic.removeprefix(PREFIX) for topic in topics if topic.startswith(PREFIX)):
            if not self._is_granted(pod, pattern, publishes=False):
                now.denied.append(pattern)
                if pattern not in before.denied:
                    self._deny(pod, pattern, NAMES.ann_mqtt_subscribe)
            elif not container and now.run is None:
                continue  # it would get the retained messages twice
            elif pattern in filters:
                now.filters.append(pattern)
            elif len(filters) < BOUNDS["filters"]:
                filters.append(pattern)
                now.filters.append(pattern)
            else:
                self._link.warn("QueueFull", text.mqtt.many_filters(limit=BOUNDS["filters"]))
        if container and now.run != (run := (container.get("restartCount"), now.filters)):
            now.run, now.retained_until_s = run, time.monotonic() + BOUNDS["retained_ms"] / 1000
            replay += now.filters
        return now

    def publish(self, namespace: str, node: str, uid: str, topic: str, payload: bytes) -> bool:
        """Publishes for the pod of `node` that has or had this uid. False if it has no grant for the topic."""
        pods = [pod for pod in self._courier.items("Pod", namespace) if _is_or_was(pod, uid)]
        pod = max((pod for pod in pods if node_of(pod) == node), key=lambda p: uid_of(p) == uid, default=None)
        if pod is None:
            return False
        if not self._is_granted(pod, topic, publishes=True):
            self._deny(pod, topic, NAMES.ann_mqtt_publish)
            return False
        self._link.publish(topic, payload, is_retained=False)
        return True

    def received(self, topic: str, payload: bytes, is_retained: bool) -> None:
        for key, subscriber in self._subscribers.items():
            if (
                not any(self._reaches(pattern, topic) for pattern in subscriber.filters)
                or not self._is_open_to(key.partition("/")[0], topic, publishes=False)
                or (is_retained and time.monotonic() > subscriber.retained_until_s)
            ):
                continue
            if len(topic.encode()) > _TOPIC_BYTES:
                self._link.warn("MessageTooLarge", text.mqtt.long_topic(topic=topic, limit=_TOPIC_BYTES))
                return
            work = partial(self._deliver, key, subscriber.uid, PREFIX + topic, payload)
            self._courier.add(f"pod {key}", len(payload), work, is_retained)

    async def _deliver(self, key: str, uid: str, topic: str, payload: bytes) -> None:
        """Addressed to one pod, so that no other pod of its node sees it.

        It is repeated only if the pod certainly has not got it and is migrating.
        """
        namespace, name = key.split("/")
        path = f"/events/{namespace}/{quote(topic, safe='')}?pod={name}"
        if (early_s := self._link.connected_at + BOUNDS["announce_ms"] / 1000 - time.monotonic()) > 0:
            await asyncio.sleep(early_s)
        pod = self._courier.get("Pod", key)
        while _is_or_was(pod, uid):
            if self._courier.is_ready(node_of(pod)):
                reply = await self._courier.ask(node_of(pod), path, payload)
                if reply.get("delivered"):
                    return
                if not reply.was_refused and reply.get("delivered") is None:
                    break
            if _is_migrating(pod):
                await self._courier.pause()
            before, pod = pod, self._courier.get("Pod", key)
            if not _is_migrating(before) and not _is_migrating(pod) and uid_of(before) == uid_of(pod):
                break
        self._link.warn("NotDelivered", text.mqtt.undelivered(target=f"pod {key}"))
