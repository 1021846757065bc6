"""The Devices' topics: readings, availability, commands and discovery.

Nothing is stored. The broker's retained messages record what was announced, and those of a Device that no longer
exists are cleared when they arrive after connecting.

Events can be lost, so a driver that has been silent for `poll_ms` is read, and a difference is published.
"""

import math
import time
from dataclasses import dataclass, field
from functools import partial
from http import HTTPStatus

import orjson

from kube32.contract import text
from kube32.contract.mqtt import BOUNDS, COMMANDS, WORDS
from kube32.formats.mqtt_filters import covers
from kube32.model.devices import invalid_report
from kube32.model.objects import (
    Obj,
    container_id,
    controller_of,
    is_deleting,
    is_true,
    key_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)
from kube32.mqtt import discovery
from kube32.mqtt.courier import Courier, Reply, json_object
from kube32.mqtt.link import Link


def first_container(pod: Obj) -> Obj:
    """The status of a pod's first container if it is running, else {}."""
    status: Obj = (status_of(pod).get("containerStatuses") or [{}])[0]
    return status if "running" in (status.get("state") or {}) else {}


@dataclass(slots=True)
class _Tracked:
    key: str
    driver: str = ""
    node: str = ""
    """Where its driver runs; "" if it does not."""
    run: str = ""
    """Identifies its container."""
    state: bytes = b""
    description: Obj | None = None
    topics: set[str] = field(default_factory=set)
    """The discovery topics that the broker retains."""
    availability: str = ""
    """As last published."""
    responding: str = ""
    """The same for the topic that ignores the sensors' health. Only a Device with its own driver has it."""
    has_own_driver: bool = False
    responds: bool = False
    ask_again_s: float = 0
    poll_s: float = math.inf
    """When its driver is read next."""
    failures: int = 0
    """Reads in a row without a report."""
    is_readable: bool = False
    """Whether its driver has ever responded with a report. One that only publishes is not expected to."""
    is_ready: bool = False
    is_ok: bool = False
    is_state_due: bool = False
    is_config_due: bool = False


def _postpone_poll(device: _Tracked) -> None:
    device.poll_s = time.monotonic() + BOUNDS["poll_ms"] / 1000


def _outcome(report: Obj | None) -> list[object]:
    """What a report says apart from its time."""
    return [(report or {}).get(member) for member in ("ok", "readings", "output", "error")]


class Devices:
    def __init__(self, link: Link, courier: Courier) -> None:
        self._link = link
        self._courier = courier
        self._tracked: dict[str, _Tracked] = {}
        self._polled_nodes: set[str] = set()

    def __len__(self) -> int:
        return len(self._tracked)

    def filters(self) -> list[str]:
        """For commands, availability, discovery messages, Home Assistant's birth message and the cluster's status."""
        base, prefix = self._link.settings.base, self._link.settings.discovery_prefix
        configs = f"{prefix}/+/{discovery.node_id(self._link.settings)}/+/config"
        return [
            f"{base}+/+/set",
            f"{base}+/+/availability",
            configs,
            f"{prefix}/status",
            WORDS["birth_topic"],
            f"{base}status",
        ]

    def sync(self) -> None:
        """Compares the known Devices with the cluster's."""
        live = {"/".join(key_of(obj)): obj for obj in self._courier.items("Device") if not is_deleting(obj)}
        for key in self._tracked.keys() - live.keys():
            self._withdraw(self._tracked.pop(key))
        for key, obj in live.items():
            self._follow(self._tracked.setdefault(key, _Tracked(key)), obj)
        self._link.wake()

    def _follow(self, device: _Tracked, obj: Obj) -> None:
        pod = self._courier.get("Pod", f"{device.key}-driver")
        is_own = (controller_of(pod) or {}).get("uid") == uid_of(obj) and not is_deleting(pod)
        is_running = is_own and bool(first_container(pod)) and self._courier.is_ready(node_of(pod))
        device.driver = spec_of(obj)["driver"]
        device.has_own_driver = bool(spec_of(obj).get("image"))
        device.node = node_of(pod) if is_running else ""
        device.is_ready = is_running and is_true(pod, "Ready")
        before, device.run = device.run, uid_of(pod) + container_id(pod) if is_running else ""
        if is_running and device.run != before:
            device.state, device.ask_again_s = b"", 0
            device.is_ok = device.responds = device.is_state_due = device.is_readable = False
            _postpone_poll(device)
        if is_running and time.monotonic() >= device.ask_again_s:
            device.ask_again_s = time.monotonic() + BOUNDS["deliver_ms"] / 1000
            self._courier.add(f"Device {device.key}", 0, partial(self._describe, device, device.run))

    def clear(self, *, withdraws: bool) -> None:
        """Forgets all Devices. With `withdraws`, it also clears their retained messages."""
        for device in self._tracked.values() if withdraws else ():
            self._withdraw(device)
        self._tracked.clear()
        self._polled_nodes.clear()

    def _retain(self, topic: str, payload: bytes | str = b"") -> None:
        self._link.publish(topic, payload, is_retained=True)

    def _withdraw(self, device: _Tracked) -> None:
        device.node = ""
        if self._link.is_connected:
            for topic in device.topics:
                self._retain(topic)
            self._clear_topics(device.key)

    def _clear_topics(self, key: str) -> None:
        """The availability is published first and cleared last, so that it marks every Device that has a state."""
        for leaf in ("state", "responding", "availability"):
            self._retain(f"{self._link.settings.base}{key}/{leaf}")

    def report(self, key: str, payload: bytes) -> None:
        """An event on the topic of the Device with this "NAMESPACE/NAME"."""
        if (device := self._tracked.get(key)) is None:
            return
        reading = json_object(payload)
        if reading and reading.get("more") is True and "readings" not in reading:  # too large for an event
            device.poll_s = min(device.poll_s, time.monotonic())
            return
        _postpone_poll(device)
        if reading is None:
            self._link.warn("InvalidReading", text.mqtt.bad_report(device=key, limit=BOUNDS["report_bytes"]))
            device.is_ok = device.responds = False
        else:
            device.state, device.is_ok = payload.strip(), reading.get("ok") is not False
            device.is_state_due, device.responds, device.failures = True, True, 0
        self._link.wake()

    def poll(self) -> None:
        """Reads the drivers that are due, one at a time on each node."""
        due: dict[str, list[_Tracked]] = {}
        for device in self._tracked.values():
            if device.node and device.node not in self._polled_nodes and time.monotonic() >= device.poll_s:
                due.setdefault(device.node, []).append(device)
        for node, devices in due.items():
            self._polled_nodes.add(node)
            self._courier.spawn(partial(self._poll_node, node, devices))

    async def _poll_node(self, node: str, devices: list[_Tracked]) -> None:
        try:
            for device in devices:
                device.poll_s = 0
                reply = await self._courier.ask_at_once(node, f"/proxy/{device.key}-driver/")
                # An event or a new container during the request is more recent than the response.
                if device.poll_s == 0 and device.node == node:
                    self._reconcile(device, reply)
        finally:
            self._polled_nodes.discard(node)

    def _reconcile(self, device: _Tracked, reply: Reply) -> None:
        if isinstance(reply.get("ok"), bool):
            report = orjson.dumps(reply.body)
            self._courier.tell_health_checks(device.key, report)
            if _outcome(reply.body) != _outcome(json_object(device.state)):
                self.report(device.key, report)
            device.is_ok, device.is_readable, device.failures = reply.get("ok"), True, 0
            device.responds = True
        elif device.is_readable:
            device.failures += 1
            if device.failures >= BOUNDS["poll_failures"]:
                device.is_ok = device.responds = False
            if reply.status == HTTPStatus.OK:
                self._courier.tell_health_checks(device.key, orjson.dumps(invalid_report()))
        if not 0 < device.failures < BOUNDS["poll_failures"]:
            _postpone_poll(device)
        self._link.wake()

    def repeat(self) -> None:
        """Makes everything due again."""
        for device in self._tracked.values():
            device.availability = device.responding = ""
            device.is_state_due, device.is_config_due = bool(device.state), device.description is not None
        self._link.wake()

    def publish_due(self) -> None:
        """A reading replaces one that is still waiting."""
        for device in self._tracked.values():
            now = WORDS["online" if device.is_ready and device.is_ok else "offline"]
            if device.is_config_due:
                self._announce(device)
            if not device.availability or now == WORDS["offline"]:
                self._publish_availability(device, now)
            if device.is_state_due:
                self._retain(f"{self._link.settings.base}{device.key}/state", device.state)
            self._publish_availability(device, now)
            self._publish_responding(device)
            device.is_config_due = device.is_state_due = False

    def _publish_responding(self, device: _Tracked) -> None:
        now = WORDS["online" if device.is_ready and device.responds else "offline"]
        if device.has_own_driver and device.responding != now:
            device.responding = now
            self._retain(f"{self._link.settings.base}{device.key}/responding", now)

    def _publish_availability(self, device: _Tracked, now: str) -> None:
        if device.availability != now:
            device.availability = now
            self._retain(f"{self._link.settings.base}{device.key}/availability", now)

    def _announce(self, device: _Tracked) -> None:
        entities, is_complete = discovery.entities_of(device.description or {})
        messages = discovery.messages_of(
            self._link.settings, device.key, device.driver, entities, device.has_own_driver
        )
        for topic, payload in messages.items():
            self._retain(topic, payload)
        for topic in device.topics - messages.keys():
            self._retain(topic)
        device.topics = set(messages)
        if not is_complete:
            words = text.mqtt.skipped_entity(device=device.key, limit=BOUNDS["entities"])
            self._link.warn("InvalidDescription", words)

    def received(self, topic: str, payload: bytes, is_retained: bool) -> None:
        is_command, is_availability, is_config = (
            bool(payload) and covers(pattern, topic) for pattern in self.filters()[:3]
        )
        parent = topic.rpartition("/")[0]
        key = parent.removeprefix(self._link.settings.base)
        if is_command and not is_retained:
            self._command(key, topic, payload)
        elif is_availability and is_retained and key not in self._tracked:
            self._clear_topics(key)
        elif is_config and is_retained:
            self._found_config(topic, parent.rpartition("/")[2])

    def _found_config(self, topic: str, object_id: str) -> None:
        """`object_id` is "NAMESPACE_NAME_ENTITY". The first two contain no underscore."""
        device = self._tracked.get("/".join(object_id.split("_")[:2]))
        if device is not None and (device.description is None or device.is_config_due):
            device.topics.add(topic)  # _announce clears it, unless the driver still has that entity
        elif device is None or topic not in device.topics:
            self._retain(topic)

    def _command(self, key: str, topic: str, payload: bytes) -> None:
        device, limit = self._tracked.get(key), BOUNDS["report_bytes"]
        if len(payload) > limit:
            self._link.warn(
                "MessageTooLarge", text.mqtt.too_large(size=len(payload), topic=topic, limit=limit)
            )
        elif device is None or not device.node:
            self._link.warn("CommandFailed", text.mqtt.no_driver(device=key))
        else:
            action = COMMANDS.get(payload.strip().lower().decode(errors="replace"), "").encode()
            self._courier.add(f"Device {key}", len(payload), partial(self._send, device, action or payload))

    async def _ask(self, device: _Tracked, path: str, body: bytes | None = None) -> Reply:
        """Repeats a request that the driver has not seen, as long as it runs."""
        while device.node:
            reply = await self._courier.ask(device.node, f"/proxy/{device.key}-driver/{path}", body)
            if not reply.was_refused:
                return reply
            await self._courier.pause()
        return Reply()

    async def _send(self, device: _Tracked, body: bytes) -> None:
        reply = await self._ask(device, "", body)
        if not reply.status:
            self._link.warn("NotDelivered", text.mqtt.undelivered(target=f"Device {device.key}"))
        elif reply.status >= HTTPStatus.MULTIPLE_CHOICES:
            cause = reply.get("error") if isinstance(reply.get("error"), str) else f"HTTP {reply.status}"
            self._link.warn("CommandFailed", text.mqtt.command_failed(device=device.key, cause=cause))

    async def _describe(self, device: _Tracked, run: str) -> None:
        """Also fetches the current reading, because some drivers publish only changes."""
        described, current = await self._ask(device, "describe"), await self._ask(device, "")
        if device.run != run or not described.status or not current.status:
            return
        is_valid = described.status == HTTPStatus.OK and described.body is not None
        if not is_valid:
            self._link.warn("InvalidDescription", text.mqtt.bad_description(device=device.key))
        device.description = described.body if is_valid else {}
        device.ask_again_s, device.is_config_due = math.inf, True
        device.is_readable |= isinstance(current.get("ok"), bool)
        if not device.state and "ok" in (current.body or ()):
            self.report(device.key, orjson.dumps(current.body))
        self._link.wake()
