"""paho's MQTT 3.1.1 client, driven by asyncio. It connects once, uses QoS 0, and every failure is an OSError."""

import asyncio
import socket
import ssl
from collections.abc import Callable
from typing import Any, TypeVar

from paho.mqtt import client as paho
from paho.mqtt.enums import CallbackAPIVersion, MQTTErrorCode
from paho.mqtt.reasoncodes import ReasonCode

T = TypeVar("T")

# paho reports the return codes of MQTT 3.1.1 as the reason codes of MQTT 5.
_RETURN_CODES = {133: 2, 136: 3, 134: 4, 135: 5}
_UNSUPPORTED_VERSION = 1
_KEEPALIVE_TIMEOUT = 141
_KEEPALIVE_CHECK_S = 1
_KEEPALIVE_CHECKS = 30  # at most so many in one keep-alive interval


class Refused(OSError):
    """The broker's CONNACK had this return code."""

    def __init__(self, code: int) -> None:
        super().__init__(f"return code {code}")
        self.code = code


class Malformed(OSError):
    """The broker sent something that is not MQTT."""


class _WithoutFallback(paho.Client):
    """paho hides a refusal of the protocol version, and connects again with MQTT 3.1. This reports it."""

    def reconnect(self) -> MQTTErrorCode:
        if self.socket() is not None:
            raise Refused(_UNSUPPORTED_VERSION)
        return super().reconnect()


class Client:
    """Configure `paho` before `open`. `timeout_s` limits each wait for the broker."""

    def __init__(self, client_id: str, timeout_s: float, receive: Callable[[str, bytes, bool], None]) -> None:
        self.paho: paho.Client = _WithoutFallback(CallbackAPIVersion.VERSION2, client_id)
        self.paho.connect_timeout = timeout_s
        self._loop = asyncio.get_running_loop()
        self._timeout_s = timeout_s
        self._receive = receive
        self._opening: asyncio.Future[Any] | None = None
        self._descriptor: int | None = None
        self._keepalive_check: asyncio.TimerHandle | None = None
        self._awaited: dict[int, asyncio.Future[list[int]]] = {}
        self._accepted: asyncio.Future[None] = self._loop.create_future()
        self._drained: asyncio.Future[None] = self._loop.create_future()
        self._ended: asyncio.Future[OSError] = self._loop.create_future()

    async def open(self, host: str, port: int, keepalive_s: int) -> None:
        """Connects and sends CONNECT. An invalid host name raises ValueError."""
        # Resolving the name and the TLS handshake block, and their thread cannot be cancelled.
        self._opening = self._loop.run_in_executor(None, self.paho.connect, host, port, keepalive_s)
        await asyncio.shield(self._opening)
        # From here on, paho runs only on the event loop.
        self.paho.on_connect = lambda _client, _data, _flags, code, _properties: self._connected(code)
        self.paho.on_disconnect = lambda _client, _data, _flags, code, _properties: self._disconnected(code)
        self.paho.on_subscribe = lambda _client, _data, key, codes, _properties: self._acknowledged(
            key, codes
        )
        self.paho.on_unsubscribe = lambda _client, _data, key, _codes, _properties: self._acknowledged(
            key, []
        )
        self.paho.on_message = lambda _client, _data, message: self._deliver(message)
        self.paho.on_socket_close = lambda *_: self._unwatch()
        if isinstance(connection := self.paho.socket(), socket.socket):
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self._descriptor = connection.fileno()
            self._loop.add_reader(self._descriptor, self._read)
        self._check_keepalive()

    async def until_accepted(self) -> None:
        """Waits for CONNACK."""
        await self._wait(self._accepted)

    async def publish(self, topic: str, payload: bytes | str, *, retain: bool = False) -> None:
        """Returns once the socket has taken the message."""
        self._send(lambda: self.paho.publish(topic, payload, retain=retain))
        await self._wait(self._drained)

    async def subscribe(self, filters: list[tuple[str, int]]) -> list[int]:
        """Takes pairs of a filter and a QoS, and returns the broker's return code for each."""
        return await self._acknowledgement(self._send(lambda: self.paho.subscribe(filters))[1])

    async def unsubscribe(self, filters: list[str]) -> None:
        await self._acknowledgement(self._send(lambda: self.paho.unsubscribe(filters))[1])

    async def disconnect(self) -> None:
        """Sends DISCONNECT, after which paho closes the socket."""
        self._send(self.paho.disconnect)
        await asyncio.wait([self._ended], timeout=self._timeout_s)

    async def until_ended(self) -> OSError:
        """Returns why the connection has ended."""
        return await asyncio.shield(self._ended)

    def abort(self) -> None:
        """Closes the socket without DISCONNECT, so that the broker publishes the last will."""
        if self._opening is not None and not self._opening.done():
            self._opening.add_done_callback(lambda _: self.abort())
            return
        if self._opening is not None and not self._opening.cancelled():
            self._opening.exception()  # or asyncio logs it
        self._end(ConnectionAbortedError())
        if (connection := self.paho.socket()) is not None:
            connection.close()

    def _send(self, queue_packet: Callable[[], T]) -> T:
        """paho writes at once as much as the socket takes."""
        if self._ended.done():
            raise self._ended.result()
        result = queue_packet()
        self._run(lambda: MQTTErrorCode.MQTT_ERR_SUCCESS)
        return result

    async def _acknowledgement(self, key: int | None) -> list[int]:
        if key is None:
            raise ConnectionError
        self._awaited[key] = self._loop.create_future()
        try:
            return await self._wait(self._awaited[key])
        finally:
            del self._awaited[key]

    async def _wait(self, future: asyncio.Future[T]) -> T:
        either: list[asyncio.Future[Any]] = [future, self._ended]
        await asyncio.wait(either, timeout=self._timeout_s, return_when=asyncio.FIRST_COMPLETED)
        if future.done():
            return future.result()
        raise self._ended.result() if self._ended.done() else TimeoutError()

    def _acknowledged(self, key: int, codes: list[ReasonCode]) -> None:
        if (future := self._awaited.get(key)) is not None and not future.done():
            future.set_result([code.value for code in codes])

    def _deliver(self, message: paho.MQTTMessage) -> None:
        if not message.topic or "#" in message.topic or "+" in message.topic:
            raise Malformed
        self._receive(message.topic, bytes(message.payload), bool(message.retain))

    def _connected(self, code: ReasonCode) -> None:
        if code.is_failure:
            self._end(Refused(_RETURN_CODES.get(code.value, code.value)))
        elif not self._accepted.done():
            self._accepted.set_result(None)

    def _disconnected(self, code: ReasonCode) -> None:
        if code.value == _KEEPALIVE_TIMEOUT:
            self._end(TimeoutError())

    def _read(self) -> None:
        self._run(self.paho.loop_read)
        # Data that TLS has already decrypted does not make the socket readable.
        while (
            not self._ended.done() and isinstance(tls := self.paho.socket(), ssl.SSLSocket) and tls.pending()
        ):
            self._run(self.paho.loop_read)

    def _check_keepalive(self) -> None:
        period_s = max(_KEEPALIVE_CHECK_S, self.paho.keepalive / _KEEPALIVE_CHECKS)
        self._keepalive_check = self._loop.call_later(period_s, self._check_keepalive)
        self._run(self.paho.loop_misc)

    def _run(self, step: Callable[[], MQTTErrorCode]) -> None:
        """Runs one step of paho's network loop, and then waits for what paho needs next."""
        try:
            if step() == MQTTErrorCode.MQTT_ERR_PROTOCOL:
                self._end(Malformed())
        except OSError as error:
            self._end(error)
        except Exception:  # paho's parser raises various errors
            self._end(Malformed())
        if self._descriptor is None:
            self._end(ConnectionError())
        elif self.paho.want_write():
            self._loop.add_writer(self._descriptor, self._run, self.paho.loop_write)
            if self._drained.done():
                self._drained = self._loop.create_future()
        else:
            self._loop.remove_writer(self._descriptor)
            if not self._drained.done():
                self._drained.set_result(None)

    def _end(self, cause: OSError) -> None:
        """The first cause counts."""
        if not self._ended.done():
            self._ended.set_result(cause)
        if self._keepalive_check is not None:
            self._keepalive_check.cancel()
        self._unwatch()

    def _unwatch(self) -> None:
        if self._descriptor is not None:
            self._loop.remove_reader(self._descriptor)
            self._loop.remove_writer(self._descriptor)
            self._descriptor = None
