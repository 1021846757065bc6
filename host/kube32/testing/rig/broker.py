"""A test's MQTT broker: the part of MQTT 3.1.1 that a control plane's bridge uses, for that one client.

The broker runs on the test's event loop, so it follows the test's clock. It has QoS 0, clean sessions, retained
messages and the last will.
"""

import asyncio
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from enum import IntEnum
from io import BytesIO

from kube32.formats import leb128
from kube32.formats.mqtt_filters import covers

_HOST = "127.0.0.1"
_RETAIN, _HAS_WILL, _RETAINS_WILL = 0x01, 0x04, 0x20
_MORE_LENGTH = 0x80

type Publication = tuple[str, bytes, bool]
"""A topic, a payload, and whether the message is retained."""


class _Type(IntEnum):
    """The types of control packets (section 2.2.1)."""

    CONNECT = 1
    CONNACK = 2
    PUBLISH = 3
    SUBSCRIBE = 8
    SUBACK = 9
    UNSUBSCRIBE = 10
    UNSUBACK = 11
    PINGREQ = 12
    PINGRESP = 13
    DISCONNECT = 14


class _Client:
    """One connection and its session."""

    def __init__(self, writer: asyncio.StreamWriter) -> None:
        self.writer = writer
        self.filters: set[str] = set()
        self.will: Publication | None = None

    def send(self, kind: _Type, body: bytes = b"", flags: int = 0) -> None:
        if not self.writer.is_closing():
            self.writer.write(bytes([kind << 4 | flags]) + leb128.encode(len(body)) + body)

    def deliver(self, topic: str, payload: bytes, *, is_replay: bool) -> None:
        name = topic.encode()
        self.send(_Type.PUBLISH, len(name).to_bytes(2) + name + payload, _RETAIN if is_replay else 0)


class Broker:
    """`on_message` gets each message that the client publishes, including its last will."""

    def __init__(self, on_message: Callable[[str, bytes, bool], None]) -> None:
        self._on_message = on_message
        self._retained: dict[str, bytes] = {}
        self._is_deferred: Callable[[str], bool] = lambda _: False
        self._deferred: set[str] = set()
        self._client: _Client | None = None
        self._server: asyncio.Server | None = None

    async def start(self) -> str:
        """Listens on a free port of the loopback interface, and returns the URL."""
        self._server = await asyncio.start_server(self._serve, _HOST, 0)
        return f"mqtt://{_HOST}:{self._server.sockets[0].getsockname()[1]}"

    def close(self) -> None:
        """Closes the listener and the connection, without publishing the last will."""
        if self._client:
            self._client.will = None
        if self._server:
            self._server.close()
            self._server.abort_clients()

    @property
    def filters(self) -> set[str]:
        """The client's subscriptions. The set is empty while no client is connected."""
        return self._client.filters if self._client else set()

    def is_subscribed(self, topic: str) -> bool:
        return any(covers(pattern, topic) for pattern in self.filters)

    def publish(self, topic: str, payload: bytes, is_retained: bool) -> None:
        """Publishes as another client would. A retained message without a payload deletes the earlier one."""
        if is_retained and payload:
            self._retained[topic] = payload
        elif is_retained:
            self._retained.pop(topic, None)
        if self._client and self.is_subscribed(topic):
            self._client.deliver(topic, payload, is_replay=False)

    @contextmanager
    def deferring_replays(self, is_deferred: Callable[[str], bool]) -> Iterator[None]:
        """Meanwhile, a subscription gets no retained message on these topics. At the end, each is sent once, as new."""
        self._is_deferred = is_deferred
        try:
            yield
        finally:
            self._is_deferred = lambda _: False
            deferred, self._deferred = self._deferred, set()
        for topic, payload in self._retained.items():
            if topic in deferred:
                self.publish(topic, payload, False)

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        client = _Client(writer)
        # The connection ends with the stream, or at a packet that is malformed or has another type.
        with suppress(OSError, EOFError, ValueError):
            while not writer.is_closing():
                self._take(client, *await _read_packet(reader))
        self._end(client)

    def _end(self, client: _Client) -> None:
        client.writer.close()
        if client is self._client:
            self._client = None
            if client.will:
                self._accept(*client.will)

    def _take(self, client: _Client, first_byte: int, body: BytesIO) -> None:
        """Handles one packet. Raises ValueError if the broker does not expect it."""
        match _Type(first_byte >> 4):
            case _Type.CONNECT:
                self._connect(client, body)
            case _ if client is not self._client:
                raise ValueError("the client has no session")
            case _Type.PUBLISH:
                topic = _read_field(body).decode()
                self._accept(topic, body.read(), bool(first_byte & _RETAIN))
            case _Type.SUBSCRIBE:
                self._subscribe(client, body)
            case _Type.UNSUBSCRIBE:
                packet_id = body.read(2)
                while pattern := _read_field(body).decode():
                    client.filters.discard(pattern)
                client.send(_Type.UNSUBACK, packet_id)
            case _Type.PINGREQ:
                client.send(_Type.PINGRESP)
            case _Type.DISCONNECT:
                client.will = None
                self._end(client)
            case _:
                raise ValueError("only a broker sends this packet")

    def _connect(self, client: _Client, body: BytesIO) -> None:
        """A new connection replaces the earlier one (section 3.1.4)."""
        if _read_field(body) != b"MQTT":
            raise ValueError("the client has another protocol")
        _level, flags, *_keepalive = body.read(4)
        _read_field(body)  # the client's identifier
        if flags & _HAS_WILL:
            client.will = _read_field(body).decode(), _read_field(body), bool(flags & _RETAINS_WILL)
        if self._client:
            self._end(self._client)
        self._client = client
        client.send(_Type.CONNACK, bytes(2))

    def _subscribe(self, client: _Client, body: BytesIO) -> None:
        """Each filter gets its retained messages, also if the client had that filter before (section 3.8.4)."""
        packet_id, patterns = body.read(2), []
        while pattern := _read_field(body).decode():
            patterns.append(pattern)
            body.read(1)  # the requested QoS
        client.filters.update(patterns)
        client.send(_Type.SUBACK, packet_id + bytes(len(patterns)))
        for topic, payload in self._retained.items():
            if not any(covers(pattern, topic) for pattern in patterns):
                continue
            if self._is_deferred(topic):
                self._deferred.add(topic)
            else:
                client.deliver(topic, payload, is_replay=True)

    def _accept(self, topic: str, payload: bytes, is_retained: bool) -> None:
        self._on_message(topic, payload, is_retained)
        self.publish(topic, payload, is_retained)


async def _read_packet(reader: asyncio.StreamReader) -> tuple[int, BytesIO]:
    """Returns the first byte and the body of the next packet. Raises EOFError or OSError."""
    first_byte, *length = await reader.readexactly(2)
    while length[-1] & _MORE_LENGTH:
        length += await reader.readexactly(1)
    size, _ = leb128.read(bytes(length), 0)
    return first_byte, BytesIO(await reader.readexactly(size))


def _read_field(body: BytesIO) -> bytes:
    """Returns the bytes after a length of two bytes, or b"" at the end of the body."""
    return body.read(int.from_bytes(body.read(2)))
