"""The MQTT bridge, against mosquitto: Devices, Home Assistant's discovery, pods, and a broker that fails."""

import asyncio

import orjson

from kube32.conformance import agent, fault_steps, pods, stand_ins
from kube32.conformance.broker import self_signed
from kube32.conformance.helpers import migrate
from kube32.conformance.mqtt_site import _SECRET, CLUSTER, STATUS, Site, with_broker
from kube32.contract import NAMES, resource_of
from kube32.contract.mqtt import BOUNDS
from kube32.model.objects import annotation, is_true
from kube32.system import processes


@with_broker(board=True)
async def discovery_and_readings(site: Site) -> None:
    s, client = site.s, await site.client()
    await site.device("chip", "chip-temp", intervalMs=200)
    await site.connect()
    await site.lamp(client)
    sensor = site.config("sensor", "chip_temperature_c")
    await site.sees(client, sensor, lambda config: config["device_class"] == "temperature")
    await site.sees(client, f"{site.base}/chip/availability", "online")
    await site.sees(client, STATUS, "online")
    await site.sees(client, f"{site.base}/chip/state", lambda state: state["readings"]["temperature_c"] == 40)
    first = orjson.loads(client.latest[f"{site.base}/chip/state"])
    await site.sees(client, f"{site.base}/chip/state", lambda state: state["at"] > first["at"])
    retained = await site.retained()
    s.expect("number of retained topics", len(retained), 7)
    site.observe("retained", retained)

    del client.latest[sensor]
    await client.publish("homeassistant/status", "online")
    await site.sees(client, sensor, bool)

    await s.delete("Device", "lamp")
    await site.sees(client, f"{site.base}/lamp/availability", None)
    s.expect("topics of a deleted Device", [topic for topic in await site.retained() if "lamp" in topic], [])

    await s.gone("Pod", "lamp-driver")  # its pin may belong to the I2C bus
    await site.device("absent", "sht3x")
    await site.sees(client, f"{site.base}/absent/state", lambda state: state["ok"] is False)
    await site.sees(client, site.config("sensor", "absent_humidity_pct"), bool)
    s.expect(
        "availability messages of a Device whose sensor is missing",
        client.payloads(f"{site.base}/absent/availability"),
        ["offline"],
    )

    await site.disconnect()
    s.expect("topics after disconnecting", await site.retained(), {})


@with_broker(board=True)
async def commands(site: Site) -> None:
    s, client, topic = site.s, await site.client(), f"{site.base}/lamp/set"
    await site.connect()
    await site.lamp(client)
    config = orjson.loads(client.latest[site.config("switch", "lamp_on")])
    for payload, level in ((config["payload_on"], 1), (config["payload_off"], 0), ("ON", 1), ("toggle", 0)):
        await client.publish(config["command_topic"], payload)
        await site.sees(client, config["state_topic"], lambda state, on=level: state["readings"]["on"] == on)  # type: ignore[misc]
        s.expect(f"pin level after {payload}", await site.level(), level)

    await client.publish(f"{site.base}/nobody/set", "on")
    await site.problem("lastWarning", "CommandFailed", "nobody")
    await client.publish(topic, "x" * (BOUNDS["report_bytes"] + 1))
    await site.problem("lastWarning", "MessageTooLarge")

    await site.configure(password="wrong")
    await client.publish(topic, "on", retain=True)
    await client.flush()
    await site.connect()
    await site.status("the retained command", lambda status: status["received"] >= 3)
    await client.publish(topic, '{"action":"explode"}')  # it is handled after the retained one
    await site.problem("lastWarning", "CommandFailed", "refused")
    s.expect("pin level after a retained command", await site.level(), 0)


@with_broker(board=True)
async def burst(site: Site) -> None:
    """Each command runs once, and the state follows although a board drops some of the events."""
    client, topic = await site.client(), f"{site.base}/lamp"
    await site.connect()
    await site.lamp(client)
    before = (await site.connected())["warnings"]
    for payload in (*["toggle"] * 41, '{"action":"explode"}'):
        await client.publish(f"{topic}/set", payload)
    await site.status("a warning", lambda status: status["warnings"] > before)
    status = await site.problem("lastWarning", "CommandFailed", "refused")
    site.s.expect("new warnings and pin level", [status["warnings"] - before, await site.level()], [1, 1])
    await site.sees(client, f"{topic}/state", lambda state: state["readings"]["on"])


@with_broker(board=True)
async def wiped_broker(site: Site) -> None:
    """Clearing the cluster's status brings every retained message back."""
    client = await site.client()
    await site.connect()
    await site.lamp(client)
    await site.sees(client, STATUS, "online")
    topics = sorted(await site.retained(), key=lambda topic: topic == STATUS)
    for topic in topics:
        await client.publish(topic, "", retain=True)
    await client.flush()
    await site.s.until("the retained messages", site.retained, lambda found: found.keys() == {*topics})
    await site.sees(client, f"{site.base}/lamp/availability", "online")


@with_broker(pods=1)
async def pod_messages(site: Site) -> None:
    """They are not retained, and a grant for a topic with spaces does not cover its words."""
    client, door, alarm = await site.client(), "home/Front Door", "home/alarm"
    await site.connect()
    await site.pod(
        "guard", f"mqtt.{door}, mqtt.a mqtt.b", subscribe=f"{door}, a\nb", publish=f"{alarm}, hall lamp"
    )
    status = await site.status("the subscriptions", lambda status: "a" in status["subscriptions"])
    subscribed = {door, *door.split(), "a", "b"}.intersection(status["subscriptions"])
    site.s.expect("subscribed topics", sorted(subscribed), ["a", "b", door])
    for word in ("hall", "lamp"):
        await site.post("guard", word, "refused", status=503)
    await site.post("guard", alarm, "armed")
    await site.sees(client, alarm, "armed")
    site.s.expect("messages on a word of the grant", client.payloads("hall") + client.payloads("lamp"), [])
    site.s.expect("retained topics", [*await site.retained()], [STATUS])
    await client.publish(door, "open")
    site.s.expect("topic", (await site.heard("guard", "open"))["events"][0]["topic"], f"mqtt.{door}")


@with_broker(board=True, power_cycle=True)
async def last_will(site: Site) -> None:
    """A Device that was deleted without a connection is removed after the power cut, from the broker's record."""
    s, client = site.s, await site.client()
    await site.device("chip", "chip-temp")
    await site.connect()
    await site.lamp(client)
    sensor = site.config("sensor", "chip_temperature_c")
    await site.sees(client, sensor, bool)
    await site.sees(client, STATUS, "online")
    foreign = "homeassistant/sensor/kube32_other/a_b_c/config"
    await client.publish(foreign, "{}", retain=True)
    await client.publish(site.config("sensor", "lamp_former"), "{}", retain=True)
    await client.flush()

    site.broker.send_signal(processes.PAUSE)
    try:
        await fault_steps.cut_control_plane_power(s)
        await s.delete("Device", "chip")
        await fault_steps.cut_control_plane_power(s)
    finally:
        site.broker.send_signal(processes.RESUME)
    await site.connected()
    for topic in (sensor, site.config("sensor", "lamp_former"), f"{site.base}/chip/availability"):
        await site.sees(client, topic, None)
    await site.sees(client, STATUS, "online")
    await site.sees(client, f"{site.base}/lamp/availability", "online")
    s.expect("the broker publishes the last will", "offline" in client.payloads(STATUS))
    retained = await site.retained()
    s.expect("retained payload of another cluster's entity", retained.pop(foreign), "{}")
    s.expect("number of retained topics", len(retained), 4)
    site.observe("retained", retained)


@with_broker()
async def wrong_password(site: Site) -> None:
    await site.configure(password="wrong")
    await site.problem("lastError", "NotAuthorized")
    status = await site.status("a longer retry delay", lambda now: now["retryMs"] > BOUNDS["retry_first_ms"])
    delay_ms = BOUNDS["retry_first_ms"] * 2 ** (status["failures"] - 1)
    site.s.expect("retry delay in ms", status["retryMs"], min(delay_ms, BOUNDS["retry_max_ms"]))
    site.s.expect("the status shows no password", "wrong" not in str(status))
    for wrong in ({"url": "mqtt://me:secret@host"}, {"cluster": "a/b"}, {"keepalive": "0"}, {"user": "me"}):
        await site.configure(**wrong)
        await site.problem("lastError", "InvalidSettings")
    status = await site.connect()
    site.s.expect("valid settings clear lastError", "lastError" not in status)
    site.s.observe("subscriptions", status["subscriptions"])


@with_broker(pods=1)
async def publish_without_broker(site: Site) -> None:
    s = site.s
    pod = await agent.start(s, "sender", annotations={NAMES.ann_mqtt_publish: "news"}, grants=["IPC"])

    async def becomes(what: str, result: int) -> None:
        await s.until(
            what, lambda: pod.result("k32_publish", "mqtt.news", "abc"), lambda found: found == result
        )

    await becomes("a refusal without a broker", agent.Errors.AGAIN)
    await pod.expect("an ordinary topic", (("k32_publish", "news", "abc"), 3))
    await pod.expect("a topic without a grant", (("k32_publish", "mqtt.news/a", "abc"), agent.Errors.PERM))
    client = await site.client()
    await site.connect()
    await becomes("the node to take the message", 3)
    await site.sees(client, "news", "abc")
    await site.broker.stop()
    await becomes("a refusal while the broker is down", agent.Errors.AGAIN)
    await site.broker.start()
    await becomes("the node to take the message again", 3)
    await s.call("DELETE", _SECRET)
    await becomes("a refusal after the broker's removal", agent.Errors.AGAIN)


@with_broker()
async def tls(site: Site) -> None:
    broker, client = site.broker, await site.client()
    for url, ca, part in (
        (broker.tls_url, "", "for a private broker, give its root"),
        (broker.tls_url, self_signed("localhost")[0], "not trusted"),
        (broker.tls_url.replace("localhost", "127.0.0.1"), broker.ca, "not for the name 127.0.0.1"),
        (f"mqtts://localhost:{broker.port}", broker.ca, "handshake"),
    ):
        await site.configure(url=url, **{"ca.crt": ca})
        await site.problem("lastError", "TlsFailed", part)
    site.s.expect("messages after failed TLS handshakes", client.messages, [])
    await site.connect(url=broker.tls_url, **{"ca.crt": broker.ca})
    await site.sees(client, STATUS, "online")
    await client.publish(f"{site.base}/nobody/set", "on")
    await site.problem("lastWarning", "CommandFailed")


@with_broker(board=True)
async def broker_restart(site: Site) -> None:
    await site.connect()
    async with site.broker.client() as client:
        await site.lamp(client)
    await site.broker.stop()
    status = await site.problem("lastError", "Unreachable")
    site.s.expect("status.connected while the broker is down", status["connected"], False)
    await site.s.call("POST", site.s.path("Pod", "lamp-driver", "proxy/"), {"action": "toggle"})
    await site.broker.start()
    client = await site.client()
    await site.sees(client, site.config("switch", "lamp_on"), bool)
    await site.sees(client, f"{site.base}/lamp/state", lambda state: state["readings"]["on"])
    await site.sees(client, STATUS, "online")
    await client.publish(f"{site.base}/lamp/set", "off")
    await site.sees(client, f"{site.base}/lamp/state", lambda state: not state["readings"]["on"])


@with_broker(pods=1)
async def broker_stops_reading(site: Site) -> None:
    s = site.s
    lease = resource_of("Lease").object_path(NAMES.lease_namespace, s.nodes[0])
    await site.pod("talker", publish="talk")
    await site.connect(keepalive="2")
    await site.post("talker", "talk", "first")
    site.broker.send_signal(processes.PAUSE)
    try:
        renewed = (await s.call("GET", lease))["spec"]["renewTime"]
        for _ in range(10):
            await site.offer("talker", "talk", "x" * 1000)
        await site.problem("lastError", "Timeout")
        await site.post("talker", "talk", "refused", status=503)
        await s.until(
            "a renewed Lease", lambda: s.call("GET", lease), lambda now: now["spec"]["renewTime"] != renewed
        )
    finally:
        site.broker.send_signal(processes.RESUME)
    await site.status("a second connection", lambda status: status["connected"] and status["connections"] > 1)


@with_broker(pods=1)
async def oversized_packet(site: Site) -> None:
    """It is skipped. Reconnecting would only bring a retained one again."""
    client = await site.client()
    await client.publish("in/large", "x" * 1_000_000, retain=True)
    await site.pod("ears", "mqtt.in/#", subscribe="in/#")
    await site.connect()
    await site.problem("lastWarning", "MessageTooLarge", "in/large")
    await client.publish(f"in/{'t' * 57}", "long")
    await site.problem("lastWarning", "MessageTooLarge", "ttt")
    await client.publish(f"in/{'t' * 56}", "small")
    site.s.expect(
        "number of events that the pod received", (await site.heard("ears", "small"))["received"], 1
    )
    site.s.expect("number of connection failures", (await site.connected())["failures"], 0)


@with_broker(pods=2)
async def grants(site: Site) -> None:
    s, client, other = site.s, await site.client(), f"kube32/{CLUSTER}/other"
    await site.connect()
    await site.pod("wide", f"mqtt.#,mqtt.home/+,mqtt.{other}/#", subscribe="#,kube32/#", publish="#")
    await site.pod(
        "narrow",
        f"mqtt.home/door,mqtt.home/#,mqtt.{site.base}/+/set",
        subscribe="home/door, kube32/#",
        publish="home/+/alarm, kube32/#, homeassistant/#, $SYS/#",
    )
    await site.status("the subscriptions", lambda status: status["subscriptions"] == ["#"])
    await pods.observe_event(s, "narrow", "MqttDenied")
    reserved = [
        f"{other}/lamp/set",
        f"{site.base}/lamp/state",
        STATUS,
        "homeassistant/switch/a/config",
    ]
    # The node refuses what the pod's annotation does not cover, and the control plane drops the reserved topics.
    for pod, dropped, refused, last in (
        ("wide", [*reserved, f"{site.base}/lamp/set"], ["$SYS/a", "a/+"], "news"),
        ("narrow", [*reserved, "$SYS/a"], ["home/alarm", "home/a/b/alarm"], f"{site.base}/lamp/set"),
    ):
        for topic in dropped:
            await site.post(pod, topic, "refused")
        for topic in refused:
            await site.post(pod, topic, "refused", status=503)
        await site.post(pod, last, pod)
        await site.sees(client, last, pod)
    s.expect(
        "topics on which a refused message was published",
        [topic for topic, payload in client.messages if payload == "refused"],
        [],
    )

    for topic in (f"{other}/lamp/state", "homeassistant/a/config", "home/window", "home/door"):
        await client.publish(topic, topic)
    for pod, expected in (
        ("wide", ["news", "home/window", "home/door"]),
        ("narrow", [f"{site.base}/lamp/set", "home/door"]),
    ):
        events = (await site.heard(pod, "home/door"))["events"]
        s.expect(
            f"topics of {pod}", [event["topic"] for event in events[::-1]], [f"mqtt.{t}" for t in expected]
        )

    await s.patch("Namespace", s.namespace, metadata={"annotations": {NAMES.ann_mqtt_publish: "team/#"}})
    await site.post("wide", "news", "refused")
    await site.post("wide", "team/news", "allowed")
    await site.sees(client, "team/news", "allowed")
    s.expect("payloads on a topic that the namespace no longer allows", client.payloads("news"), ["wide"])


@with_broker(nodes=2, pods=1)
async def migration(site: Site) -> None:
    """A subscriber gets the retained message once, and every later message once."""
    s, client = site.s, await site.client()
    await client.publish("count", "retained", retain=True)
    await site.connect()
    await site.pod("counter", "mqtt.count", subscribe="count", publish="reply")
    await site.heard("counter", "retained")
    moving, sent = asyncio.ensure_future(migrate(s, "counter", s.nodes[1])), 0
    while not moving.done() and sent < 6:  # a frozen pod holds eight
        sent += 1
        await client.publish("count", str(sent))
        await asyncio.wait([moving], timeout=0.02 * sent)
    await moving
    await client.publish("count", "last")
    await s.until(
        "the pod to receive all messages",
        lambda: site.heard("counter"),
        lambda found: found["received"] >= sent + 2,
    )
    payloads = [event["payload"] for event in (await site.heard("counter"))["events"]]
    s.expect("messages", sorted(payloads), sorted(["retained", *map(str, range(1, sent + 1)), "last"]))
    await site.post("counter", "reply", "moved")
    await site.sees(client, "reply", "moved")


@with_broker(pods=1)
async def rollbacks(site: Site) -> None:
    """A pod keeps its grant to publish, also when the control plane has forgotten its first UID."""
    s, client = site.s, await site.client()
    (target,) = await stand_ins.stand_ins(s, "a")
    await site.connect()
    grant = {NAMES.ann_mqtt_publish: "reply"}
    await pods.run_pod(
        s, "sender", grant, module="events", memory="64Ki", tolerations=stand_ins.tolerations(s)
    )
    move = {"podName": "sender", "action": "Move", "target": {"nodeName": target.name}}
    for name in "abcde":  # each gives the pod two new UIDs, and it remembers eight
        await s.create("Checkpoint", name, spec=move)
        await pods.in_phase(s, "Checkpoint", name, "Moving")
        await s.patch("Checkpoint", name, spec={"cancel": True})
        await pods.in_phase(s, "Checkpoint", name, "Failed")
        await s.wait(
            "Pod",
            "sender",
            "to return",
            lambda pod: is_true(pod, "Ready") and not annotation(pod, NAMES.ann_restore_from),
        )
    await site.post("sender", "reply", "back")
    await site.sees(client, "reply", "back")
