"""The reasons for which a connection to a scripted broker ends."""

import asyncio
import threading
from contextlib import asynccontextmanager

import pytest

from kube32.contract.mqtt import BOUNDS
from kube32.mqtt.session import Failure, Session
from kube32.mqtt.settings import Settings

ACCEPT = b"\x20\x02\0\0"


@asynccontextmanager
async def session_with(script, receive=print):
    """`script` gets the broker's reader and writer after CONNECT. The broker closes the connection when it returns."""

    async def serve(reader, writer):
        try:
            await reader.read(1000)
            await script(reader, writer)
        finally:
            writer.close()

    async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
        url = f"mqtt://127.0.0.1:{server.sockets[0].getsockname()[1]}"
        session = Session(Settings.read({"url": url}), "test", receive)
        try:
            yield session
        finally:
            session.abort()


@pytest.mark.parametrize(
    ("sent", "reason"),
    [
        (b"", "ConnectionLost"),
        (ACCEPT, "ConnectionLost"),
        (b"\x20\x02\0\x01", "Refused"),  # the broker does not support MQTT 3.1.1
        (b"\x20\x02\0\x03", "Refused"),
        (b"HTTP/1.1 400 Bad Request\r\n".ljust(100), "ProtocolError"),
        (b"\x20\x02\0\x05", "NotAuthorized"),
        (ACCEPT + b"\x30\xff\xff\xff\xff\xff", "ProtocolError"),
        (ACCEPT + b"\x30\x04\0\x02\xff\xfe", "ProtocolError"),  # the topic is not UTF-8
    ],
)
async def test_the_reason_of_a_failure(sent, reason):
    async def script(reader, writer):
        writer.write(sent)

    async with session_with(script) as session:
        with pytest.raises(Failure) as caught:
            await session.open()
            await session.until_lost()
    assert caught.value.reason == reason


async def test_a_tls_handshake_gets_the_time_limit_of_a_connection():
    session = Session(Settings.read({"url": "mqtts://127.0.0.1"}), "test", print)
    assert session.client.paho.connect_timeout == BOUNDS["connect_ms"] / 1000


async def test_the_time_limit_includes_the_name_lookup(monkeypatch):
    released = threading.Event()

    def silent_resolver(*_):
        released.wait(5)
        raise OSError("no such host")

    monkeypatch.setitem(BOUNDS, "connect_ms", 20)
    monkeypatch.setattr("socket.getaddrinfo", silent_resolver)
    session = Session(Settings.read({"url": "mqtt://broker.invalid"}), "test", print)
    with pytest.raises(Failure) as caught:
        await session.open()
    released.set()
    session.abort()
    assert caught.value.reason == "Timeout"


@pytest.mark.parametrize(("is_orderly", "last_bytes"), [(True, b"\xe0\0"), (False, b"")])
async def test_a_message_larger_than_the_socket_buffer_arrives_whole_before_the_end(is_orderly, last_bytes):
    payload, received, got = b"x" * (8 << 20), [], asyncio.Future()

    async def script(reader, writer):
        writer.write(ACCEPT)
        subscribe = await reader.read(1000)
        writer.write(b"\x31\x05\0\x01ahi" + b"\x90\x04" + subscribe[2:4] + b"\0\x80")
        got.set_result(await reader.read())

    async with session_with(script, lambda *message: received.append(message)) as session:
        await session.open()
        assert await session.client.subscribe([("a", 0), ("b", 0)]) == [0, 0x80]
        await session.client.publish("a", payload)
        await session.disconnect() if is_orderly else session.abort()
        assert (await got)[5:] == b"\0\x01a" + payload + last_bytes
    assert received == [("a", b"hi", True)]
