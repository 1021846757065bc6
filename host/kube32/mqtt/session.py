"""One connection to a broker, on aiomqtt. Its failures become the reasons that the firmware reports."""

import asyncio
import logging
import socket
import ssl
from collections.abc import Callable
from contextlib import suppress
from typing import Any

import aiomqtt
from aiomqtt.exceptions import MqttConnectError
from paho.mqtt.reasoncodes import ReasonCode

from kube32.contract import text
from kube32.contract.mqtt import BOUNDS, WORDS
from kube32.mqtt.settings import Settings

# paho reports the return codes of MQTT 3.1.1 as the reason codes of MQTT 5.
_RETURN_CODES = {132: 1, 133: 2, 136: 3, 134: 4, 135: 5}
_KEEPALIVE_TIMEOUT = 141
# OpenSSL's X509_V_ERR codes for a certificate of another CA (2, 7, 18 to 21) or for another name (62, 64).
_UNTRUSTED = (2, 7, 18, 19, 20, 21, 62, 64)
# Failures are shown in the status instead.
_SILENT = logging.Logger(__name__, logging.CRITICAL + 1)


class Failure(Exception):
    """Why a connection ended."""

    def __init__(self, reason: str, message: str) -> None:
        super().__init__(message)
        self.reason = reason


class Session:
    """`receive` gets the topic, payload and retain flag of each message."""

    def __init__(
        self, settings: Settings, client_id: str, receive: Callable[[str, bytes, bool], None]
    ) -> None:
        class Unbuffered(asyncio.Queue[aiomqtt.Message]):
            """A queue would overflow when the broker sends many retained messages at once."""

            def put_nowait(self, item: aiomqtt.Message) -> None:
                receive(item.topic.value, bytes(item.payload), bool(item.retain))

        self._settings = settings
        self._opening: asyncio.Task[object] | None = None
        self.client = aiomqtt.Client(
            settings.host,
            settings.port,
            username=settings.username or None,
            password=settings.password or None,
            identifier=client_id,
            will=aiomqtt.Will(f"{settings.base}status", WORDS["offline"], retain=True),
            clean_session=True,
            keepalive=settings.keepalive_s,
            timeout=BOUNDS["connect_ms"] / 1000,
            tls_context=settings.tls_context(),
            socket_options=[(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)],
            queue_type=Unbuffered,
            logger=_SILENT,
        )

    async def open(self) -> None:
        """Raises Failure."""
        # aiomqtt overlooks a connection that ends before CONNACK, or directly after it.
        ended, on_disconnect = self.client._disconnected, self.client._on_disconnect

        def on_any_disconnect(*arguments: Any) -> None:
            if not self.client._connected.done():
                self.client._connected.set_exception(Failure("ConnectionLost", text.mqtt.lost()))
            on_disconnect(*arguments)

        self.client._client.on_disconnect = on_any_disconnect
        self._opening = asyncio.create_task(self.client.__aenter__())
        try:
            await asyncio.shield(self._opening)  # its thread cannot be cancelled
        except MqttConnectError as error:
            code = _RETURN_CODES.get(_code_of(error), _code_of(error))
            if code in (4, 5):
                raise Failure("NotAuthorized", text.mqtt.not_authorized()) from None
            raise Failure("Refused", text.mqtt.refused(code=code)) from None
        except (aiomqtt.MqttError, ValueError) as error:
            raise self._connect_failure(error.__context__ or error) from None
        if ended.done():
            raise _failure_from(ended.exception())

    def _connect_failure(self, cause: BaseException) -> Failure:
        settings = self._settings
        if isinstance(cause, TimeoutError):
            return Failure("Timeout", text.mqtt.no_answer())
        if isinstance(cause, ssl.SSLCertVerificationError):
            if cause.verify_code not in _UNTRUSTED:
                return Failure("TlsFailed", text.mqtt.bad_certificate(cause=cause.verify_message))
            return Failure("TlsFailed", text.mqtt.untrusted(host=settings.host))
        if settings.is_secure and isinstance(cause, ssl.SSLError | ConnectionResetError | BrokenPipeError):
            return Failure("TlsFailed", text.mqtt.tls_failed())
        why = (
            "no such host" if isinstance(cause, socket.gaierror) else getattr(cause, "strerror", "") or cause
        )
        return Failure("Unreachable", text.mqtt.unreachable(cause=f"{settings.host}:{settings.port}: {why}"))

    async def until_lost(self) -> None:
        """Raises Failure when the connection has ended."""
        try:
            await anext(self.client.messages)
        except aiomqtt.MqttError as error:
            raise failure_of(error) from None

    async def disconnect(self) -> None:
        """Sends DISCONNECT, so that the broker discards the last will."""
        await self.client.__aexit__(None, None, None)

    def abort(self) -> None:
        """Closes the socket without DISCONNECT, for which aiomqtt has no call."""
        if self._opening is not None and not self._opening.done():
            self._opening.add_done_callback(lambda _: self.abort())
            return
        self.client._client._sock_close()
        for future in (self._opening, self.client._disconnected):
            if future is not None and future.done():
                with suppress(asyncio.CancelledError):
                    future.exception()  # or asyncio logs it


def _code_of(error: aiomqtt.MqttCodeError) -> int:
    return error.rc.value if isinstance(error.rc, ReasonCode) else error.rc or 0


def failure_of(error: aiomqtt.MqttError) -> Failure:
    """For an error of an established connection."""
    return _failure_from(error.__cause__ or error.__context__ or error)


def _failure_from(cause: BaseException | None) -> Failure:
    code = _code_of(cause) if isinstance(cause, aiomqtt.MqttCodeError) else 0
    if isinstance(cause, TimeoutError) or code == _KEEPALIVE_TIMEOUT:
        return Failure("Timeout", text.mqtt.no_answer())
    if isinstance(cause, aiomqtt.MqttError | OSError):
        return Failure("ConnectionLost", text.mqtt.lost())
    return Failure("ProtocolError", text.mqtt.malformed())
