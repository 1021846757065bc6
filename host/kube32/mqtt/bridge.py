"""Follows the Secret, and connects Devices and pods to the link."""

import asyncio
import math
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from functools import partial

from kube32.api.cluster import Cluster
from kube32.client.api import ApiClient
from kube32.client.events import EventRecorder
from kube32.client.tasks import Tasks
from kube32.contract import NAMES, resource_of, text
from kube32.contract.mqtt import BOUNDS, WORDS
from kube32.model.objects import Obj, annotation, is_true, metadata_of, name_of, uid_of
from kube32.mqtt.courier import Courier
from kube32.mqtt.devices import Devices
from kube32.mqtt.link import Link
from kube32.mqtt.pods import PREFIX, Pods, subscribes
from kube32.mqtt.settings import Settings, data_of
from kube32.net.outside_tls import is_board
from kube32.store import Change
from kube32.system import virtual_time

_SECRET = f"{WORDS['secret_namespace']}/{WORDS['secret_name']}"


@asynccontextmanager
async def bridging(
    cluster: Cluster, client: ApiClient, announce: Callable[[bool], None]
) -> AsyncIterator[None]:
    """Runs the cluster's bridge. `client` writes its Events. At the end, the broker publishes the last will.

    `announce` tells the nodes whether pods can publish, so that they refuse a message rather than lose it.
    """
    events = EventRecorder(client, WORDS["event_component"])
    cluster.mqtt = bridge = Bridge(cluster, events, announce)
    tasks = Tasks()
    try:
        tasks.spawn(bridge.run)
        yield
    finally:
        await tasks.close()
        await events.close()


class Bridge:
    def __init__(self, cluster: Cluster, events: EventRecorder, announce: Callable[[bool], None]) -> None:
        self._announce = announce
        self._store = cluster.store.settled
        self._loop = asyncio.get_running_loop()
        self._link = Link(self, is_board=is_board(cluster.limits))
        self._courier = Courier(cluster, self._link)
        self._devices = Devices(self._link, self._courier)
        self._pods = Pods(self._link, self._courier, events)
        self._session = Tasks()
        self._changed = asyncio.Event()
        self._revision = ""
        self._is_active = self._is_online = False
        self._echo_due_s = math.inf

    async def run(self) -> None:
        async with AsyncExitStack() as stack:
            stack.push_async_callback(self._courier.cancel)
            stack.push_async_callback(self._session.close)
            for kind in ("Secret", "Device", "Pod", "Node", "Namespace"):
                stack.callback(
                    self._store.subscribe(resource_of(kind).prefix, partial(self._on_change, kind))
                )
            while True:
                self._changed.clear()
                secret = self._courier.get("Secret", _SECRET)
                if metadata_of(secret).get("resourceVersion", "") != self._revision:
                    await self._configure(secret)
                if self._is_active:
                    self._sync()
                await self._poll_until_changed()

    async def _poll_until_changed(self) -> None:
        """While it follows Devices, it returns after `resync_ms` at the latest."""
        if not (self._is_active and self._follows_devices()):
            await self._changed.wait()
        for _ in range(BOUNDS["resync_ms"] // BOUNDS["sync_ms"]):
            self._devices.poll()
            if self._link.is_connected and self._loop.time() >= self._echo_due_s:
                self._echo_due_s = math.inf
                self._link.warn("NotPublished", text.mqtt.no_echo(topic=f"{self._link.settings.base}status"))
            with suppress(TimeoutError):
                async with asyncio.timeout(BOUNDS["sync_ms"] / 1000):
                    await self._changed.wait()
                    return

    def _follows_devices(self) -> bool:
        if virtual_time.current is None:
            return True
        namespace = self._courier.get("Namespace", WORDS["secret_namespace"])
        return not annotation(namespace, virtual_time.PODS_ONLY_ANNOTATION)

    def _on_change(self, kind: str, change: Change) -> None:
        """Runs in the thread of the writer."""
        if change.key.endswith(_SECRET) if kind == "Secret" else self._is_active and _matters(kind, change):
            self._loop.call_soon_threadsafe(self._changed.set)

    async def _configure(self, secret: Obj) -> None:
        """Retained messages stay, unless the bridge is removed or will use other topics."""
        now, new = self._link.settings, Settings.read(data_of(secret))
        has_moved = (new.base, new.discovery_prefix) != (now.base, now.discovery_prefix)
        withdraws = not secret or (not new.fault and has_moved)
        self._is_active = False
        await self._courier.cancel()
        self._devices.clear(withdraws=withdraws)
        self._pods.clear()
        if self._link.is_connected:
            self._link.publish(f"{now.base}status", "" if withdraws else WORDS["offline"], is_retained=True)
        await self._link.finish()
        await self._session.close()
        self._link.reset(new)
        self._revision = metadata_of(secret).get("resourceVersion", "")
        self._is_active = not new.fault
        # `kube32-cli test` creates an empty Secret, so that programs can publish without a broker.
        self._announce(bool(secret) and not secret.get("data"))
        if self._is_active:
            self._session.spawn(self._link.run, self._client_id())
        elif secret:
            self._link.fail("InvalidSettings", new.fault)

    def _client_id(self) -> str:
        """The same after a restart, so that the broker ends the old session.

        Every broker must accept up to 23 letters and digits (MQTT 3.1.1, section 3.1.3.1).
        """
        return (WORDS["root"] + uid_of(self._courier.get("Namespace", "kube-system"))).replace("-", "")[:23]

    def _sync(self) -> None:
        if self._follows_devices():
            self._devices.sync()
        filters = self._devices.filters()
        replay: list[str] = []
        self._pods.sync(filters, replay)
        self._link.subscribe(filters, replay)

    def takes(self, namespace: str, topic: str, payload: bytes, node: str, publisher: str) -> bool:
        """See kube32.api.cluster.MqttBridge."""
        if self._is_active and topic.startswith(NAMES.device_topic_prefix):
            self._devices.report(f"{namespace}/{topic.removeprefix(NAMES.device_topic_prefix)}", payload)
        elif self._is_active and node and topic.startswith(PREFIX):
            return self._pods.publish(namespace, node, publisher, topic.removeprefix(PREFIX), payload)
        return False

    def status(self) -> Obj:
        """Empty without a broker."""
        found = {**self._link.status(), "revision": self._revision, "devices": len(self._devices)}
        return found if self._revision else {}

    def connected(self) -> None:
        self._is_online, self._echo_due_s = False, math.inf
        if self._is_active:
            self._announce(True)
            self._pods.clear()
            self._devices.repeat()
            self._sync()

    def disconnected(self) -> None:
        self._announce(False)

    def received(self, topic: str, payload: bytes, is_retained: bool) -> None:
        if self._is_active:
            self._check_status(topic, payload == WORDS["online"].encode(), is_retained)
            self._devices.received(topic, payload, is_retained)
            self._pods.received(topic, payload, is_retained)

    def _check_status(self, topic: str, is_online: bool, is_retained: bool) -> None:
        """Publishes everything again when Home Assistant starts, or somebody overwrites the cluster's status."""
        settings = self._link.settings
        is_own = topic == f"{settings.base}status"
        is_birth = topic in (WORDS["birth_topic"], f"{settings.discovery_prefix}/status")
        if is_retained:  # from before this connection
            return
        if is_own and is_online:
            self._echo_due_s = math.inf
        elif is_own or (is_birth and is_online):
            self._is_online = False
            self._devices.repeat()

    def writable(self) -> None:
        """The cluster goes online last, so that no Device's availability from before counts."""
        self._devices.publish_due()
        if not self._is_online:
            status = f"{self._link.settings.base}status"
            self._is_online = self._link.publish(status, WORDS["online"], is_retained=True)
            self._echo_due_s = self._loop.time() + BOUNDS["connect_ms"] / 1000


def _matters(kind: str, change: Change) -> bool:
    old, now = change.old.obj if change.old else {}, change.entry.obj
    if kind == "Node":
        return change.type == "DELETED" or is_true(old, "Ready") != is_true(now, "Ready")
    return kind != "Pod" or subscribes(old) or subscribes(now) or name_of(now).endswith("-driver")
