"""Steps of the MQTT scenarios: a cluster's bridge, with a broker of its own."""

import base64
from collections.abc import Awaitable, Callable
from functools import wraps
from typing import Any

import orjson

from kube32.conformance import pods
from kube32.conformance._conditions import Needs
from kube32.conformance.broker import USERNAME, Broker, Recorder, find_mosquitto
from kube32.conformance.errors import Skipped
from kube32.conformance.normalize import without
from kube32.conformance.scenario import Scenario, scenario
from kube32.conformance.session import OCTETS, Session
from kube32.conformance.side import Side
from kube32.contract import NAMES, resource_of
from kube32.contract.mqtt import STATUS_PATH, WORDS
from kube32.model.objects import Obj, status_of
from kube32.net.hosts import is_loopback
from kube32.system import needs_unix

CLUSTER = "lab"
STATUS = f"kube32/{CLUSTER}/status"
_SECRETS = resource_of("Secret").collection_path(WORDS["secret_namespace"])
_SECRET = f"{_SECRETS}/{WORDS['secret_name']}"


class Site:
    """One cluster in one scenario. `base` starts the topics of its namespace."""

    def __init__(self, s: Session, broker: Broker) -> None:
        self.s = s
        self.broker = broker
        self.base = f"kube32/{CLUSTER}/{s.namespace}"

    async def configure(self, **changes: str) -> None:
        """Writes the Secret, and waits until the control plane has read it."""
        data = {
            "url": self.broker.url,
            "username": USERNAME,
            "password": self.broker.password,
            "cluster": CLUSTER,
        }
        encoded = {key: base64.b64encode(value.encode()).decode() for key, value in (data | changes).items()}
        secret = self.s._shared_manifest("Secret", WORDS["secret_name"], data=encoded)
        exists = (await self.s.send("GET", _SECRET)).code == 200
        stored = await self.s.call(*(("PUT", _SECRET) if exists else ("POST", _SECRETS)), secret)
        revision = stored["metadata"]["resourceVersion"]
        await self.status("the new settings", lambda status: status["revision"] == revision)

    async def connect(self, **changes: str) -> Any:
        await self.configure(**changes)
        return await self.connected()

    async def connected(self) -> Any:
        return await self.status("the connection", lambda status: status["connected"])

    async def disconnect(self) -> None:
        await self.s.send("DELETE", _SECRET)
        await self.status("configured=false", lambda status: not status["configured"])

    async def status(self, what: str, holds: Callable[[Any], Any] = bool) -> Any:
        return await self.s.until(
            f"{what} in the MQTT status", lambda: self.s.call("GET", STATUS_PATH), holds
        )

    async def problem(self, key: str, reason: str, part: str = "") -> Any:
        """Waits for a lastError or lastWarning, and observes it. Returns the status."""
        status = await self.status(
            f"{reason} {part}", lambda now: now[key]["reason"] == reason and part in now[key]["message"]
        )
        self.s.observe(key, status[key]["message"].replace(f":{self.broker.port}", ":PORT"))
        return status

    async def client(self) -> Recorder:
        """A client that lasts until the scenario ends."""
        return await self.s.cleanup.enter_async_context(self.broker.client())

    async def retained(self) -> dict[str, str]:
        async with self.broker.client() as client:
            return client.latest

    async def sees(self, client: Recorder, topic: str, wanted: str | Callable[[Any], Any] | None) -> None:
        """Waits for a topic's last message: this text, JSON of which `wanted` is true, or None if it is cleared."""

        async def read() -> str | None:
            return client.latest.get(topic)

        def holds(found: str | None) -> Any:
            return (found and wanted(orjson.loads(found))) if callable(wanted) else found == wanted

        await self.s.until(f"the message on {topic}", read, holds)

    def config(self, component: str, name: str) -> str:
        """The discovery topic of an entity, such as "lamp_on"."""
        return f"homeassistant/{component}/kube32_{CLUSTER}/{self.s.namespace}_{name}/config"

    def observe(self, step: str, messages: dict[str, str]) -> None:
        found = {
            topic: orjson.loads(text) if text.startswith("{") else text for topic, text in messages.items()
        }
        # A state comes from an event or from a read of the driver, whichever is first. Events omit these.
        of_a_read = ("uptime_ms", "manual_at", "on_at", "off_at", "node", "protocol")
        of_a_decision = ("serial", "stop_serial", "reason", "by")
        self.s.observe(step, sorted(without(found, "at", *of_a_read, *of_a_decision).items()))

    @property
    def board(self) -> str:
        """The last node with simulated pins, so a worker if there is one."""
        return _boards(self.s.side)[-1]

    async def device(self, name: str, driver: str, **spec: Any) -> None:
        """Creates a Device on the board."""
        await self.s.create("Device", name, spec={"driver": driver, "nodeName": self.board, **spec})

    async def lamp(self, client: Recorder) -> None:
        """Creates the switch "lamp", and waits until it is announced."""
        await self.device("lamp", "switch", pins={"pin": self.pin})
        await self.sees(client, f"{self.base}/lamp/availability", "online")
        await self.sees(client, self.config("switch", "lamp_on"), bool)

    @property
    def pin(self) -> int:
        return int(next(node for node in self.s.side.nodes if node.name == self.board).layout.free[0])

    async def level(self) -> Any:
        """Of the lamp's pin."""
        state = await self.s.call("GET", self.s.path("Node", self.board, "proxy/hardware"))
        return next(pin["level"] for pin in state["pins"] if pin["pin"] == self.pin)

    async def pod(self, name: str, topics: str = "", *, subscribe: str = "", publish: str = "") -> None:
        """Runs the example pod that publishes what is posted to it, and lists the last events."""
        annotations = {
            NAMES.ann_topics: topics,
            NAMES.ann_mqtt_subscribe: subscribe,
            NAMES.ann_mqtt_publish: publish,
        }
        await pods.run_pod(self.s, name, annotations, module="events", memory="64Ki")

    async def offer(self, pod: str, topic: str, payload: str) -> int:
        """Has a pod publish once, and returns the status of its response."""
        path = self.s.path("Pod", pod, f"proxy/publish?topic=mqtt.{topic}")
        return (await self.s.send("POST", path, payload.encode(), OCTETS)).code

    async def post(self, pod: str, topic: str, payload: str, status: int = 200) -> None:
        """Repeats `offer` until it gives `status`, because a node learns of the broker's state from its route table."""
        await self.s.until(
            f"status {status} for pod {pod}'s message on {topic}",
            lambda: self.offer(pod, topic, payload),
            lambda code: code == status,
        )

    async def heard(self, pod: str, last: str = "") -> Obj:
        """What a pod has received. With `last`, it waits until that is its newest payload."""
        found: Obj = await self.s.until(
            f'pod {pod} to receive "{last}"',
            lambda: self.s.call("GET", self.s.path("Pod", pod, "proxy/")),
            lambda found: not last or found["events"][0]["payload"] == last,
        )
        return found


def _boards(side: Side) -> list[str]:
    """Never physical ones: anything may be wired to their pins."""
    return [node.name for node in side.schedulable if node.built_in_board and node.hardware["simulated"]]


def _is_local(side: Side) -> bool:
    """Whether the control plane runs on this computer, so that it reaches the broker."""
    if side.nodes[0].is_on_usb_link:
        return False
    addresses = status_of(side.nodes[0].obj).get("addresses") or ()
    return any(one["type"] == "InternalIP" and is_loopback(one["address"]) for one in addresses)


def with_broker(
    *, board: bool = False, **conditions: Any
) -> Callable[[Callable[[Site], Awaitable[None]]], Scenario]:
    """Makes a scenario of steps that get a running broker. With `board`, they need simulated pins."""

    def make(steps: Callable[[Site], Awaitable[None]]) -> Scenario:
        @wraps(steps)
        async def run(s: Session) -> None:
            if refusal := needs_unix("this scenario's MQTT client"):
                raise Skipped(refusal)
            if find_mosquitto() is None:
                raise Skipped("mosquitto is not installed")
            status = await s.send("GET", STATUS_PATH)
            if status.code == 404 or status.body["configured"]:
                has = "no MQTT client" if status.code == 404 else "an existing MQTT broker configuration"
                raise Skipped(f"the {s.side.label} cluster has {has}")
            site = Site(s, Broker(s.folder))
            s.cleanup.push_async_callback(site.broker.stop)
            await site.broker.start()
            s.cleanup.push_async_callback(site.disconnect)
            await steps(site)

        def applies(side: Side) -> bool:
            return _is_local(side) and (not board or bool(_boards(side)))

        needs = Needs("a control plane on this computer" + ", and a simulated board" * board, applies)
        return scenario("Device", disruptive=True, may_skip=True, only_if=needs, **conditions)(run)

    return make
