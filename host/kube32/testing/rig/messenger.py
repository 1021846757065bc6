"""Connects a test's cluster to the test's own broker, and sends MQTT messages as an outside client would."""

import asyncio
import base64
from collections.abc import AsyncIterator, Collection, Iterable
from contextlib import asynccontextmanager
from functools import partial

from kube32.console.errors import UserError
from kube32.contract import CONSTANTS, NAMES
from kube32.contract.mqtt import BOUNDS, STATUS_PATH, WORDS
from kube32.formats.mqtt_filters import is_filter
from kube32.model.objects import Obj, annotation
from kube32.model.topics import entries_of, topics_of
from kube32.operations.users import ask
from kube32.system.virtual_time import PODS_ONLY_ANNOTATION
from kube32.testing.cluster import NAME
from kube32.testing.history.messages import Message, is_reserved, selects
from kube32.testing.not_yet import NotYet
from kube32.testing.rig.broker import Broker
from kube32.testing.rig.context import STARTS_S, Context

# In virtual time, the clock moves only after the nodes have delivered a message.
_VIRTUAL_DELIVERY_S, _REAL_DELIVERY_S = 0.001, 0.2
# The reasons of the bridge's warnings about a message that it has received.
_DROPS = ("MessageTooLarge", "NotDelivered", "CommandFailed", "QueueFull")


def granted_topics(pods: Iterable[Obj]) -> list[str]:
    """Returns the MQTT filters to which these pods may subscribe or publish."""
    names = (NAMES.ann_mqtt_subscribe, NAMES.ann_mqtt_publish)
    return [entry for pod in pods for name in names for entry in entries_of(annotation(pod, name) or "")]


class Messenger:
    """The record gets each message that the cluster publishes after `start`.

    The methods raise UserError or ApiError if a step fails.
    """

    def __init__(self, test: Context) -> None:
        self._test = test
        self._client = test.cluster.client
        self._record = test.nodes.record
        self._broker = Broker(self._record.add_message)
        self._is_started = self._has_devices = self._has_retained = False
        self._unheard: list[str] = []
        """The topics of retained messages to which nothing has subscribed yet."""

    def follows(self, topic: str) -> bool:
        """Returns whether the cluster is prepared for a topic or a filter."""
        return self._has_devices if is_reserved(topic) else self._is_started

    async def start(self, topics: Collection[str]) -> None:
        """Prepares the cluster for these topics or filters. It does nothing without any, or if it is prepared.

        In virtual time, Devices have topics only once a reserved topic has been named, because their polls are costly.
        """
        if all(map(self.follows, topics)):
            return
        self._has_devices = any(map(is_reserved, topics))
        metadata = {"annotations": {PODS_ONLY_ANNOTATION: None if self._has_devices else "true"}}
        await self._client.patch("Namespace", WORDS["secret_namespace"], {"metadata": metadata})
        if self._is_started:
            await self._let_deliver()
        else:
            await self._connect()

    async def _connect(self) -> None:
        """Starts the broker, and stores its address as `kube32-cli mqtt connect` does."""
        settings = {
            "url": await self._broker.start(),
            "cluster": NAME,
            "keepalive": BOUNDS["keepalive_max_s"],
        }
        self._is_started = True
        data = {key: base64.b64encode(str(value).encode()).decode() for key, value in settings.items()}
        await self._client.patch("Secret", WORDS["secret_name"], {"data": data}, WORDS["secret_namespace"])
        await self.until_connected()

    def close(self) -> None:
        self._broker.close()

    async def until_connected(self) -> None:
        """Waits until a control plane that has just started delivers messages, if the test has a broker."""
        if self._is_started:
            await self._let_deliver()  # both kinds of node then pass at the first attempt
            await self._test.until(self._check_connected, STARTS_S)
            await asyncio.sleep(BOUNDS["announce_ms"] / 1000)

    @asynccontextmanager
    async def restarting(self) -> AsyncIterator[None]:
        """Wraps a restart of all nodes, after which their containers start at the next whole second.

        The control plane requests a pod's retained messages when it connects, and again when that pod restarts. Whether
        the first copy arrives depends on the computer's speed, so in virtual time the pod gets one copy at the end.
        """
        if not (self._has_retained and self._record.time.is_virtual):
            yield
            return
        with self._broker.deferring_replays(lambda topic: not is_reserved(topic)):
            yield
            await asyncio.sleep(CONSTANTS.virtual_start_step_ms / 1000)
            await self._let_deliver()

    async def send(self, topic: str, payload: bytes, *, is_retained: bool) -> None:
        """Waits for a subscriber, and sends a message. It fails if the control plane drops that message."""
        await self.start([topic])
        await self._test.until(partial(self._check_subscribed, topic))
        warnings = (await self._status())["warnings"]
        self._publish(topic, payload, is_retained)
        await self._check_delivery(warnings)

    def retain(self, topic: str, payload: bytes) -> None:
        """Stores a message while no subscriber can exist. `check_retained` later expects one."""
        self._publish(topic, payload, True)
        self._unheard.append(topic)

    async def check_retained(self) -> None:
        """Fails unless each message of `retain` has found a subscriber. Call it when the project runs."""
        if not self._unheard or self._test.bypass.kubelet:
            return
        topics, self._unheard = self._unheard, []
        for topic in topics:
            await self._test.until(partial(self._check_subscribed, topic))
        await self._check_delivery(0)

    async def last_warning(self) -> str:
        """Returns why the control plane has last dropped a message, or ""."""
        return str((await self._status()).get("lastWarning", {}).get("message", ""))

    def _publish(self, topic: str, payload: bytes, is_retained: bool) -> None:
        message = Message(self._record.time.test_ms, topic, payload, is_retained)
        self._record.note(f"MQTT from the test: {message}")
        self._has_retained |= is_retained
        self._broker.publish(topic, payload, is_retained)

    async def _let_deliver(self) -> None:
        await asyncio.sleep(_VIRTUAL_DELIVERY_S if self._record.time.is_virtual else _REAL_DELIVERY_S)

    async def _check_delivery(self, earlier_warnings: int) -> None:
        await self._let_deliver()
        status = await self._status()
        if status["warnings"] > earlier_warnings and status["lastWarning"]["reason"] in _DROPS:
            raise UserError(f"the control plane reports: {status['lastWarning']['message']}", 1)

    async def _check_connected(self) -> None:
        if not self._broker.filters:
            cause = (await self._status()).get("lastError", {}).get("message", "it has not tried yet")
            raise NotYet(f"the control plane has not connected to the test's MQTT broker: {cause}")

    async def _check_subscribed(self, topic: str) -> None:
        """The control plane merges overlapping filters, so the broker alone may know of too many topics."""
        await self._check_connected()
        filters = await self._filters_of_pods()
        has_pod = any(selects(pattern, topic) for pattern in filters)
        if self._broker.is_subscribed(topic) and (has_pod or is_reserved(topic)):
            return
        if has_pod:
            raise NotYet(f"the pod that subscribes to {topic} is not running, or has no grant for that topic")
        pods = f"pods subscribe to {', '.join(filters)}" if filters else "no pod subscribes to any topic"
        commands = f"{WORDS['root']}/{NAME}/{self._test.cluster.namespace}/DEVICE/set"
        raise NotYet(f"nothing subscribes to {topic}; {pods}, and a Device takes commands on {commands}")

    async def _filters_of_pods(self) -> list[str]:
        """A space in the annotation may separate two topics or belong to one, so both readings count."""
        prefix, topics = WORDS["pod_prefix"], set()
        for pod in (await self._client.list("Pod")).items:
            listed = annotation(pod, NAMES.ann_topics) or ""
            topics.update(topics_of({NAMES.ann_topics: listed}))
            topics.update(entry for entry in entries_of(listed) if f" {prefix}" not in entry)
        patterns = (topic.removeprefix(prefix) for topic in topics if topic.startswith(prefix))
        return sorted(filter(is_filter, patterns))

    async def _status(self) -> Obj:
        return await ask(self._test.cluster, "GET", STATUS_PATH)
