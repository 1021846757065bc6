"""The MQTT bridge with invalid settings, a broker that breaks the protocol, and drivers that misbehave."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from typing import Any

import orjson
import wasmtime

from kube32.conformance import pods
from kube32.conformance._entity_samples import DESCRIPTION
from kube32.conformance.broker import HOST
from kube32.conformance.mqtt_site import STATUS, Site, with_broker
from kube32.conformance.session import OCTETS
from kube32.contract.mqtt import BOUNDS, ENTITIES

_ACCEPTED = b"\x20\x02\x00\x00"
_SUBSCRIBE = 0x82
_PINGREQ = 0xC0


@with_broker()
async def settings(site: Site) -> None:
    for wrong in (
        {"url": "http://host"},
        {"url": "mqtt://host:0"},
        {"discovery-prefix": "a#"},
        *({"discovery-prefix": f"a{chr(code)}b"} for code in (0x01, 0x85, 0xFDD0, 0x1FFFE)),
        {"username": "", "password": "a"},
        {"ca.crt": site.broker.ca},
        {"url": site.broker.tls_url, "ca.crt": "not a certificate"},
    ):
        await site.configure(**wrong)
        await site.problem("lastError", "InvalidSettings")
    client = await site.client()
    await site.connect()
    await site.sees(client, STATUS, "online")
    await site.connect(cluster="other", url=f"{site.broker.url}/")
    await site.sees(client, "kube32/other/status", "online")
    site.s.expect("topics after renaming the cluster", [*await site.retained()], ["kube32/other/status"])


@with_broker()
async def protocol(site: Site) -> None:
    """Each malformed packet ends the connection with a reason."""
    writers, replies = [], [b""]

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writers.append(writer)
        await reader.read(1)
        writer.write(replies[-1])
        with suppress(OSError):  # the client may have closed the connection
            writer.write_eof()

    server = await asyncio.start_server(serve, HOST, 0)
    url = f"mqtt://{HOST}:{server.sockets[0].getsockname()[1]}"
    try:
        for number, (reason, reply) in enumerate(
            (
                ("Refused", b"\x20\x02\x00\x03"),
                ("NotAuthorized", b"\x20\x02\x00\x04"),
                ("ProtocolError", b"HTTP/1.1 400 Bad Request\r\n"),
                ("ProtocolError", _ACCEPTED + b"\x30\xff\xff\xff\xff\x01"),  # a length of five bytes
                ("ProtocolError", _ACCEPTED + b"\x30\x03\x00\x05a"),  # a topic beyond the packet
                ("ProtocolError", _ACCEPTED + b"\x30\x03\x00\x01#"),  # a wildcard in a topic
                ("ProtocolError", _ACCEPTED + b"\x30\x03\x00\x01\xff"),  # a topic that is not UTF-8
                ("ProtocolError", _ACCEPTED + b"\xd0\x01\x00"),  # a PINGRESP with content
                ("ProtocolError", _ACCEPTED + b"\xe0\x00"),  # a packet that only clients send
                ("ProtocolError", _ACCEPTED + b"\x90\x03\x00\x01\x07"),  # an unknown SUBACK code
            )
        ):
            replies.append(reply)
            await site.configure(url=url, keepalive=str(60 + number))
            status = await site.status("a failure", lambda status: status["lastError"])
            # The simulator's MQTT library does not tell a malformed packet from a lost connection.
            if reason != "ProtocolError" or site.s.side.nodes[0].is_firmware:
                site.s.expect(f"reason after {reply!r}", status["lastError"]["reason"], reason)
                site.s.expect(f"messages received from {reply!r}", status["received"], 0)
    finally:
        server.close()
        for writer in writers:
            writer.transport.abort()


def _refusal_of(subscribe: bytes) -> bytes:
    """The SUBACK that refuses each filter of a SUBSCRIBE packet. MQTT requires one return code for each."""
    packet_id, filters = subscribe[:2], subscribe[2:]
    codes = b""
    while filters:
        topic_bytes = int.from_bytes(filters[:2])
        filters = filters[2 + topic_bytes + 1 :]
        codes += b"\x80"
    return bytes([0x90, len(packet_id + codes)]) + packet_id + codes


async def _refusing_broker(site: Site, **settings: str) -> list[list[int]]:
    """Connects to a broker that refuses subscriptions. Returns a growing list of each connection's packet types."""
    connections: list[list[int]] = []

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        site.s.cleanup.callback(writer.transport.abort)
        kinds: list[int] = []
        connections.append(kinds)
        with suppress(asyncio.IncompleteReadError, OSError):
            while True:
                kind, size = await reader.readexactly(2)
                if size > 0x7F:
                    size = size & 0x7F | (await reader.readexactly(1))[0] << 7
                content = await reader.readexactly(size)
                kinds.append(kind)
                if kind == _SUBSCRIBE:
                    writer.write(_refusal_of(content))
                else:
                    writer.write({0x10: _ACCEPTED, _PINGREQ: b"\xd0\x00"}.get(kind, b""))

    server = await asyncio.start_server(serve, HOST, 0)
    site.s.cleanup.callback(server.close)
    await site.configure(url=f"mqtt://{HOST}:{server.sockets[0].getsockname()[1]}", **settings)
    return connections


@with_broker()
async def refused_subscription(site: Site) -> None:
    await _refusing_broker(site)
    await site.status("the refusal", lambda status: status["lastWarning"]["reason"] == "SubscriptionRefused")


@with_broker()
async def keepalive(site: Site) -> None:
    """A connection whose ping is answered lasts until the next one."""
    connections = await _refusing_broker(site, keepalive="2")

    async def pings() -> list[int]:
        return [kinds.count(_PINGREQ) for kinds in connections]

    await site.s.until("two pings on one connection", pings, lambda counts: max(counts, default=0) >= 2)


def _driver(description: Any, report: Any) -> bytes:
    """A module that answers /describe with one text, and every other request with another."""
    texts = [orjson.dumps(one) for one in (description, report)]
    data = "".join(f"\\{byte:02x}" for byte in b"".join(texts))
    source = f"""(module
      (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
      (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
      (memory 1)
      (data (i32.const 0) "{data}")
      (func (export "k32_alloc") (param i32) (result i32) (i32.const {len(data) // 3}))
      (func (export "k32_handle") (param $request i32) (param i32) (result i32)
        (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
        (if (result i32) (i32.eq (i32.load8_u offset=5 (local.get $request)) (i32.const {ord("d")}))
          (then (call $write (i32.const 0) (i32.const {len(texts[0])})))
          (else (call $write (i32.const {len(texts[0])}) (i32.const {len(texts[1])}))))))"""
    return bytes(wasmtime.wat2wasm(source))


@with_broker(pods=1)
async def own_drivers(site: Site) -> None:
    """Invalid parts of a description or report are skipped with a warning, and stale topics are cleared."""
    s, client, state = site.s, await site.client(), f"{site.base}/odd/state"
    report = {"ok": True, "readings": {"on": True, "level": 2, "text": "a", 'a"b': 1}}

    async def run(title: str, description: Any, write: Callable[..., Any]) -> None:
        image = await pods.uploaded(s, title, _driver(description, report))
        await write("Device", "odd", spec={"driver": "own", "image": image, "nodeName": s.nodes[0]})

    stale = [
        site.config("sensor", "gone_a"),
        f"{site.base}/gone/availability",
        site.config("sensor", "odd_former"),
    ]
    for topic in stale:
        await client.publish(topic, "{}", retain=True)
    await client.flush()
    readings = {
        "on": "bool",
        "brightness_pct": "%",
        "level": "furlong",
        "stock_l": "L",
        "not valid": "",
        "rate": 1,
    }
    actions = [
        {"action": "set", "on": True, "brightness_pct": 1},
        {"action": "toggle"},
        {"action": "self_test"},
    ]
    classes = {"level": "volume_storage", "on": "running"}
    await run(
        "odd",
        {"readings": readings, "actions": actions, "levels": {"stock_l": "L"}, "classes": classes},
        s.create,
    )
    await site.connect()
    await site.problem("lastWarning", "InvalidDescription")
    await site.sees(client, f"{site.base}/odd/availability", "online")
    for topic in stale:
        await site.sees(client, topic, None)
    await site.sees(client, site.config("button", "odd_self_test"), bool)
    site.observe("retained", await site.retained())
    await s.wait("Device", "odd", "to be Healthy", lambda device: device["status"]["health"] == "Healthy")
    page = await s.call("GET", "/metrics/devices")
    s.observe("metrics", [line for line in page.splitlines() if s.namespace in line])

    events = f"/apis/kube32.io/v1/namespaces/{s.namespace}/topics/device.odd"
    await s.call("POST", events, b"x" * (BOUNDS["report_bytes"] // 2), OCTETS)
    await site.problem("lastWarning", "InvalidReading")
    await s.call("POST", events, b'{"ok":false,"error":"forged"}', OCTETS)
    await s.until("the event", client.flush, lambda _: "forged" in "".join(client.payloads(state)))
    await site.sees(client, state, lambda found: found == report)  # the bridge reads the driver again
    await site.sees(client, f"{site.base}/odd/availability", "online")
    s.expect("health after a forged event", (await s.get("Device", "odd"))["status"]["health"], "Healthy")

    await run("mute", [], s.patch)
    await site.problem("lastWarning", "InvalidDescription", "describe")
    await site.sees(client, site.config("light", "odd_on"), None)


@with_broker(pods=1)
async def entity_types(site: Site) -> None:
    """Each type is announced, up to the limit. A total keeps its digits, also in a report too large for an event."""
    s, client, state = site.s, await site.client(), f"{site.base}/all/state"
    report = {"ok": True, "readings": dict.fromkeys(DESCRIPTION["readings"], 1431649.718)}
    image = await pods.uploaded(s, "all", _driver(DESCRIPTION, report))
    # The built-in `cover` needs a pin and takes no calibration, but a user's own driver may have that name.
    spec = {
        "driver": "cover",
        "image": image,
        "nodeName": s.nodes[0],
        "memory": "12Ki",
        "calibration": {"level_l": {"offset": 1}},
    }
    await s.create("Device", "all", spec=spec)
    await site.connect()
    await site.problem("lastWarning", "InvalidDescription", "only some")
    await site.sees(client, site.config("switch", "all_ionizer"), bool)  # the last that fits
    await site.sees(client, f"{site.base}/all/availability", "online")
    configs = {topic: text for topic, text in (await site.retained()).items() if topic.endswith("/config")}
    s.expect("number of entities", len(configs), BOUNDS["entities"])
    s.expect("types", {topic.split("/")[1] for topic in configs}, {*ENTITIES["types"], "binary_sensor"})
    site.observe("entities", configs)

    events = f"/apis/kube32.io/v1/namespaces/{s.namespace}/topics/device.all"
    await s.call("POST", events, b'{"ok":true,"readings":{}}', OCTETS)
    await s.until("the event", client.flush, lambda _: '"readings":{}' in "".join(client.payloads(state)))
    await s.call("POST", events, b'{"ok":true,"more":true}', OCTETS)
    await site.sees(client, state, lambda found: found == report)
    s.expect("states without readings", [text for text in client.payloads(state) if "more" in text], [])
    await s.delete("Device", "all")
    await site.sees(client, f"{site.base}/all/availability", None)
    s.expect("entities of a deleted Device", configs.keys() & await site.retained(), set())


@with_broker(pods=1)
async def filters(site: Site) -> None:
    """An invalid filter grants nothing, and a leading wildcard is not merged with a filter for system topics."""
    wanted = ["+/a", "$SYS/a", "b+/c", "b/#/c", "räume/€"]
    await site.connect()
    await site.pod("pod", ",".join(f"mqtt.{one}" for one in [*wanted, "+/a"]), subscribe="#,$SYS/#")
    status = await site.status("the subscriptions", lambda status: status["subscriptions"])
    site.s.observe("subscriptions", status["subscriptions"])
    site.s.expect("invalid filters", {"b+/c", "b/#/c"} & set(status["subscriptions"]), set())
