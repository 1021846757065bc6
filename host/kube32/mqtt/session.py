"""One connection to a broker. Its failures become the reasons that the firmware reports."""

import asyncio
import socket
import ssl
from collections.abc import Callable

from kube32.contract import text
from kube32.contract.mqtt import BOUNDS, WORDS
from kube32.mqtt.client import Client, Malformed, Refused
from kube32.mqtt.settings import Settings
from kube32.net.outside_tls import NoUsableRoot, Refusal, client_context


class Failure(Exception):
    """Why a connection ended."""

    def __init__(self, reason: str, message: str) -> None:
        super().__init__(message)
        self.reason = reason


class Session:
    """`receive` gets the topic, payload and retain flag of each message."""

    def __init__(
        self,
        settings: Settings,
        client_id: str,
        receive: Callable[[str, bytes, bool], None],
        *,
        is_board: bool = False,
    ) -> None:
        self._is_board = is_board
        self._settings = settings
        self.client = Client(client_id, BOUNDS["connect_ms"] / 1000, receive)
        self.client.paho.will_set(f"{settings.base}status", WORDS["offline"], retain=True)
        if settings.username:
            self.client.paho.username_pw_set(settings.username, settings.password or None)

    async def open(self) -> None:
        """Raises Failure. One time limit covers all steps, from the name lookup to CONNACK."""
        settings = self._settings
        if settings.is_secure:
            self._use_tls()
        deadline = asyncio.get_running_loop().time() + BOUNDS["connect_ms"] / 1000
        try:
            async with asyncio.timeout_at(deadline):
                await self.client.open(settings.host, settings.port, settings.keepalive_s)
        except (OSError, ValueError) as error:
            raise self._connect_failure(error) from None
        try:
            async with asyncio.timeout_at(deadline):
                await self.client.until_accepted()
        except OSError as error:
            raise failure_of(error) from None

    def _use_tls(self) -> None:
        """Trusts only the given CA, or without one the public roots."""
        ca = self._settings.ca.encode(errors="replace")
        try:
            context = client_context(
                ca, is_board=self._is_board, uses_public_roots=not ca, remedy=text.tls.broker_root()
            )
        except NoUsableRoot as error:
            raise Failure("InvalidSettings", str(error)) from None
        self.client.paho.tls_set_context(context)

    def _connect_failure(self, cause: BaseException) -> Failure:
        settings = self._settings
        if isinstance(cause, TimeoutError):
            return Failure("Timeout", text.mqtt.no_answer())
        if isinstance(cause, Refusal):
            return Failure("TlsFailed", str(cause))
        if settings.is_secure and isinstance(cause, ssl.SSLError | ConnectionResetError | BrokenPipeError):
            return Failure("TlsFailed", text.mqtt.tls_failed())
        why = (
            "no such host" if isinstance(cause, socket.gaierror) else getattr(cause, "strerror", "") or cause
        )
        return Failure("Unreachable", text.mqtt.unreachable(cause=f"{settings.host}:{settings.port}: {why}"))

    async def until_lost(self) -> None:
        """Raises Failure when the connection has ended."""
        raise failure_of(await self.client.until_ended())

    async def disconnect(self) -> None:
        """Sends DISCONNECT, so that the broker discards the last will."""
        await self.client.disconnect()

    def abort(self) -> None:
        """Closes the socket without DISCONNECT."""
        self.client.abort()


def failure_of(error: Exception) -> Failure:
    """For an error of an established connection."""
    if isinstance(error, Refused):
        if error.code in (4, 5):
            return Failure("NotAuthorized", text.mqtt.not_authorized())
        return Failure("Refused", text.mqtt.refused(code=error.code))
    if isinstance(error, TimeoutError):
        return Failure("Timeout", text.mqtt.no_answer())
    if isinstance(error, Malformed):
        return Failure("ProtocolError", text.mqtt.malformed())
    return Failure("ConnectionLost", text.mqtt.lost())
