"""Sends a pod's request to a host outside the cluster.

The name is resolved once. That address is checked and connected to, and redirects are not followed.
"""

import asyncio
import errno
import inspect
import logging
import socket
from collections.abc import Awaitable, Callable, Sequence
from functools import cached_property
from typing import Any
from urllib.parse import urlsplit

import aiohttp

from kube32.contract import ABI, CONSTANTS, NAMES, text
from kube32.egress.mocks import mocked
from kube32.egress.policy import covers
from kube32.egress.response import Response
from kube32.egress.slots import NoFreeSlot, Slot, Slots
from kube32.model.objects import Obj
from kube32.net.headers import is_for_servers
from kube32.net.outside_tls import NoUsableRoot, OutsideContext, Refusal, client_context
from kube32.net.service_call import ServiceCall
from kube32.net.transfer import Transfer, head_of
from kube32.net.urls import exact_url

_LOG = logging.getLogger(__name__)
_ERRORS = ABI.errors
# Older versions of aiohttp lack max_headers, and do not limit the number.
_HEAD_LIMITS: dict[str, Any] = {
    name: value
    for name, value in (
        ("max_line_size", CONSTANTS.pod_call_header_bytes),
        ("max_field_size", CONSTANTS.pod_call_header_bytes),
        ("max_headers", CONSTANTS.pod_call_header_count),
    )
    if name in inspect.signature(aiohttp.ClientSession).parameters
}
Review = Callable[[str, int], Awaitable[Obj]]
"""What the control plane says of an address and a port: {"allowed": by NetworkPolicy, "node": it is a node's}."""


def is_protected(address: str, allowed: Sequence[str], *, is_node: bool) -> bool:
    """Whether pods are kept from an IPv4 address, whatever NetworkPolicy says."""
    if any(covers(cidr, f"{address}/32") for cidr in allowed):
        return False
    return is_node or any(covers(cidr, f"{address}/32") for cidr in NAMES.egress_protected.split())


def is_own_address(address: str) -> bool:
    with socket.socket() as probe:
        try:
            probe.bind((address, 0))
        except OSError:
            return False
    return True


class Dialer:
    """`allowed` are the CIDRs of --egress-allow; `roots` is PEM that is trusted beside the public roots.

    `slots` limit the calls of a simulated board.
    """

    def __init__(
        self,
        allowed: Sequence[str] = (),
        roots: str = "",
        *,
        is_board: bool = False,
        slots: Slots | None = None,
    ) -> None:
        self._slots = slots or Slots()
        self._allowed = allowed
        self._roots = roots
        self._is_board = is_board
        self._last_denial = ""

    async def call(self, pod: str, call: ServiceCall, review: Review) -> tuple[int, bytes]:
        """Returns the status and at most one byte more than the pod takes, or an error of the pod ABI.

        With an error, the bytes are empty or tell its cause. The call's transfer, if it has one, gets the response.
        """
        try:
            with self._slots.take(call) as slot:
                return await self._call(pod, call, review, slot)
        except NoFreeSlot:
            return _ERRORS["K32_ERR_BUSY"], b""

    async def _call(self, pod: str, call: ServiceCall, review: Review, slot: Slot) -> tuple[int, bytes]:
        url = urlsplit(call.url)
        port = url.port or (443 if url.scheme == "https" else 80)
        if response := await mocked(call, slot):
            return response
        address = await self.approve(pod, url.hostname or "", port, review)
        if not isinstance(address, str):
            return address
        try:
            return await self._send(call, f"{url.scheme}://{address}:{port}", slot)
        except NoUsableRoot as error:
            return _ERRORS["K32_ERR_CERT"], str(error).encode()
        except (aiohttp.ClientError, OSError, ValueError) as error:
            refusal = getattr(error, "certificate_error", None)
            return _ERRORS[_error_name(error)], str(refusal).encode() if isinstance(refusal, Refusal) else b""

    async def approve(self, pod: str, host: str, port: int, review: Review) -> str | tuple[int, bytes]:
        """The address to connect to, or an error of the pod ABI with its cause."""
        try:
            found = await asyncio.get_running_loop().getaddrinfo(
                host, port, family=socket.AF_INET, type=socket.SOCK_STREAM
            )
        except OSError, UnicodeError:
            return _ERRORS["K32_ERR_NOENT"], b""
        address = str(found[0][4][0])
        verdict = await review(address, port)
        if not verdict["allowed"]:
            return _ERRORS["K32_ERR_PERM"], text.egress.policy().encode()
        if is_protected(address, self._allowed, is_node=verdict["node"] or is_own_address(address)):
            cause = text.egress.guarded(setting="--egress-allow")
            self.log_denial(pod, f"{address}:{port}", cause)
            return _ERRORS["K32_ERR_PERM"], cause.encode()
        return address

    def log_denial(self, pod: str, target: str, reason: str) -> None:
        """Repeats are dropped, so that a pod that retries does not flood the log."""
        line = text.egress.denied(pod=pod, target=target, reason=reason)
        if line != self._last_denial:
            self._last_denial = line
            _LOG.warning("%s", line)

    @cached_property
    def _tls(self) -> OutsideContext:
        return self._new_tls()

    def _new_tls(self) -> OutsideContext:
        return client_context(
            self._roots.encode(),
            is_board=self._is_board,
            uses_public_roots=True,
            remedy=text.tls.cluster_root(),
        )

    def _tls_for(self, transfer: Transfer | None) -> OutsideContext:
        if transfer is None or (transfer.options.verifies and not transfer.options.roots):
            return self._tls
        return client_context(
            transfer.options.roots,
            is_board=self._is_board,
            remedy=text.tls.program_root(),
            verifies=transfer.options.verifies,
        )

    async def _send(self, call: ServiceCall, base: str, slot: Slot) -> tuple[int, bytes]:
        url, transfer = urlsplit(call.url), call.transfer
        tls = await asyncio.to_thread(self._tls_for, transfer) if url.scheme == "https" else None
        automatic = ("Accept", "Accept-Encoding", "Content-Type", "User-Agent")
        has_streamed_body = transfer is not None and transfer.options.body_bytes != 0
        async with (
            aiohttp.ClientSession(
                auto_decompress=False,
                response_class=Response,
                skip_auto_headers=automatic,
                timeout=aiohttp.ClientTimeout(),
                **_HEAD_LIMITS,
            ) as session,
            session.request(
                call.method,
                exact_url(base, call.target),
                headers=_headers_of(call),
                data=transfer.body() if transfer and has_streamed_body else call.body or None,
                allow_redirects=False,
                ssl=tls or True,
                server_hostname=url.hostname if tls else None,
            ) as response,
        ):
            assert isinstance(response, Response)
            if transfer:
                slot.note_body(response.content_length or 0)
                reason = (response.reason or "").encode(errors="surrogateescape")
                await transfer.write(head_of(response.status, reason, response.raw_headers))
                size = 0
                async for chunk in response.content.iter_any():
                    size += len(chunk)
                    slot.note_body(size)
                    await transfer.write(chunk)
                response.check_end()
                return response.status, b""
            try:
                return response.status, await response.content.readexactly(call.capacity + 1)
            except asyncio.IncompleteReadError as ended:
                response.check_end()
                return response.status, ended.partial


def _headers_of(call: ServiceCall) -> list[tuple[str, str]]:
    """Only a call of k32_http_open may choose its Host."""
    chosen = [value for name, value in call.headers if call.transfer and name.lower() == "host"]
    headers = [("Host", chosen[-1] if chosen else urlsplit(call.url).netloc)]
    headers += [row for row in call.headers if is_for_servers(row[0])]
    if call.transfer and call.transfer.options.body_bytes:
        headers.append(("Content-Length", str(call.transfer.options.body_bytes)))
    return headers


def _error_name(error: Exception) -> str:
    if isinstance(error, aiohttp.ClientConnectorCertificateError):
        return "K32_ERR_CERT"
    if isinstance(error, aiohttp.ClientSSLError):
        return "K32_ERR_TLS"
    if isinstance(error, aiohttp.ClientConnectorError):
        return "K32_ERR_CONNREFUSED" if error.errno == errno.ECONNREFUSED else "K32_ERR_HOSTUNREACH"
    return "K32_ERR_INVAL" if isinstance(error, ValueError) else "K32_ERR_IO"
