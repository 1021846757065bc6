"""A test's MQTT broker, with the simulator's client in the place of a control plane."""

import asyncio
from urllib.parse import urlsplit

import pytest
from tests.support.waiting import until

from kube32.mqtt.client import Client
from kube32.testing.rig.broker import Broker


class Parties:
    """`published` has what the broker got from its client, and `received` what that client got."""

    def __init__(self):
        self.published, self.received, self.clients = [], [], []
        self.broker = Broker(lambda *message: self.published.append(message))

    async def connect(self):
        client = Client("bridge", 60, lambda *message: self.received.append(message))
        self.clients.append(client)
        client.paho.will_set("status", "offline", retain=True)
        await client.open("127.0.0.1", self.port, 60)
        await client.until_accepted()
        return client

    async def flush(self, client):
        await client.unsubscribe(["nothing"])


@pytest.fixture
async def parties():
    found = Parties()
    found.port = urlsplit(await found.broker.start()).port
    yield found
    for client in found.clients:
        client.abort()
    found.broker.close()
    await asyncio.sleep(0.01)  # the transports close in the loop's next turns


async def test_messages_pass_in_both_directions(parties):
    client, large = await parties.connect(), bytes(range(256)) * 70
    await client.subscribe([("a/+", 0), ("b/#", 0)])
    await client.publish("a/ü", large)
    await parties.flush(client)
    parties.broker.publish("b/c/d", b"", False)
    parties.broker.publish("c", b"unwanted", False)
    await client.unsubscribe(["b/#"])
    parties.broker.publish("b/c", b"too late", False)
    await parties.flush(client)
    assert parties.published == [("a/ü", large, False)]
    assert parties.received == [("a/ü", large, False), ("b/c/d", b"", False)]


async def test_each_subscription_replays_the_last_retained_messages(parties):
    for topic, payload in (("a", b"old"), ("a", b"new"), ("b", b"deleted"), ("b", b"")):
        parties.broker.publish(topic, payload, True)
    client = await parties.connect()
    for _ in range(2):
        await client.subscribe([("#", 0)])
    await parties.flush(client)
    parties.broker.publish("c", b"live", True)
    await parties.flush(client)
    assert parties.received == [("a", b"new", True), ("a", b"new", True), ("c", b"live", False)]


async def test_a_deferred_replay_is_sent_once(parties):
    for topic in "abc":
        parties.broker.publish(topic, b"1", True)
    client = await parties.connect()
    with parties.broker.deferring_replays(lambda topic: topic != "b"):
        await client.subscribe([("a", 0), ("b", 0)])
        await client.subscribe([("a", 0)])
    await parties.flush(client)
    assert parties.received == [("b", b"1", True), ("a", b"1", False)]


@pytest.mark.parametrize("end", ["abort", "disconnect", "replace"])
async def test_only_a_disconnect_discards_the_last_will(parties, end):
    client = await parties.connect()
    await client.subscribe([("a", 0)])
    if end == "abort":
        client.abort()
    else:
        await (client.disconnect() if end == "disconnect" else parties.connect())
    await until(lambda: not parties.broker.filters)
    assert parties.published == ([] if end == "disconnect" else [("status", b"offline", True)])


async def test_another_protocol_does_not_disturb_the_client(parties):
    client = await parties.connect()
    await client.subscribe([("a", 0)])
    reader, writer = await asyncio.open_connection("127.0.0.1", parties.port)
    writer.write(b"\x30\x03\x00\x01a")  # PUBLISH without CONNECT
    assert await reader.read() == b""
    writer.close()
    await writer.wait_closed()
    assert parties.broker.is_subscribed("a") and not parties.published
