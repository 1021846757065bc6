"""Opens a container's outgoing sockets: the control plane's review, the connection, and the TLS handshake."""

import asyncio
import errno
import ssl
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from functools import partial
from typing import Protocol

from kube32.contract import ABI, text
from kube32.kubelet._sockets import tls_report
from kube32.kubelet._sockets.datagrams import Exchange
from kube32.kubelet._sockets.stream import Stream
from kube32.model.objects import Obj
from kube32.model.sockets import HostPort
from kube32.net.outside_tls import NoUsableRoot, OutsideContext, Refusal, client_context
from kube32.wasm.sockets import TlsRequest

_ERRORS, _MOST = ABI.errors, ABI.limits


class Gateway(Protocol):
    """What decides where a node's pods may connect, and whom they trust."""

    async def review_socket(self, pod: str, host: str, port: int, protocol: str) -> Obj | None:
        """The verdict: `address` and `port`, or `error` and `cause`. None if the control plane is unreachable."""

    def admits(self, pod: Obj, port: HostPort, address: str) -> bool:
        """Whether NetworkPolicy lets this peer reach a host port of the pod."""
        ...

    def trusted(self, is_shared: bool) -> OutsideContext:
        """A context that verifies against the node's roots. It may read files. A shared one must not change."""


@dataclass(frozen=True, slots=True)
class Target:
    host: str
    port: int
    is_udp: bool

    def __str__(self) -> str:
        return f"{self.host}:{self.port}{'/udp' if self.is_udp else ''}"


class _Failed(Exception):
    def __init__(self, error: int, cause: str) -> None:
        super().__init__(cause)
        self.error = error


class Reviews:
    """Asks for one verdict at a time, and remembers the last approvals for when the control plane is unreachable."""

    def __init__(self, gateway: Gateway, pod: str) -> None:
        self.gateway = gateway
        self._pod = pod
        self._turn = asyncio.Lock()
        self._next_s = 0.0
        self._approved: dict[Target, Obj] = {}

    async def approve(self, target: Target) -> Obj:
        fresh = await self._ask(target)
        remembered = self._approved.pop(target, None)
        verdict = fresh or remembered
        if verdict is None:
            raise _Failed(_ERRORS["K32_ERR_HOSTUNREACH"], text.egress.unreachable())
        if "error" in verdict:
            raise _Failed(verdict["error"], verdict["cause"])
        self._approved[target] = verdict
        if len(self._approved) > _MOST["net_destinations"]:
            del self._approved[next(iter(self._approved))]
        return verdict

    async def _ask(self, target: Target) -> Obj | None:
        loop = asyncio.get_running_loop()
        protocol = "UDP" if target.is_udp else "TCP"
        async with self._turn:
            await asyncio.sleep(self._next_s - loop.time())
            self._next_s = loop.time() + _MOST["net_review_gap_ms"] / 1000
            try:
                async with asyncio.timeout(_MOST["net_review_ms"] / 1000):
                    return await self.gateway.review_socket(self._pod, target.host, target.port, protocol)
            except TimeoutError:
                return None


class Outgoing:
    """Opens one socket in the background. A failure becomes the socket's error, and a line for `log`."""

    def __init__(
        self, connection: Stream | Exchange, target: Target, reviews: Reviews, log: Callable[[str], None]
    ) -> None:
        self.has_tls = False
        self._connection = connection
        self._target = target
        self._reviews = reviews
        self._log = log
        self._is_mock = False
        self._report = tls_report.TlsReport()
        self._error = 0
        self._steps: list[Callable[[], Awaitable[None]]] = [self._connect]
        self._task = asyncio.create_task(self._open())

    def start_tls(self, stream: Stream, request: TlsRequest, is_board: bool) -> None:
        """The handshake follows the connection, if that is still being made."""
        self.has_tls = True
        stream.is_open = False
        stream.refresh()
        self._steps.append(partial(self._secure, stream, request, is_board))
        if self._task.done():
            self._task = asyncio.create_task(self._open())

    def report_tls(self, report: int, index: int) -> bytes | int:
        """`report` is one of K32_NET_TLS_*, other than the suites."""
        if not self._task.done():
            return _ERRORS["K32_ERR_AGAIN"]
        if report == ABI.constants["K32_NET_TLS_FAILURE"]:
            return self._report.failure
        if self._error:
            return self._error
        if report == ABI.constants["K32_NET_TLS_CIPHER"]:
            return self._report.cipher
        chain = self._report.certificates
        return chain[index] if index < len(chain) else b""

    def cancel(self) -> None:
        self._task.cancel()

    async def _open(self) -> None:
        try:
            while self._steps:
                step = self._steps.pop(0)
                async with asyncio.timeout(_MOST["net_connect_ms"] / 1000):
                    await step()
        except TimeoutError:
            self._fail(_ERRORS["K32_ERR_TIMEOUT"], text.egress.timeout())
        except _Failed as failed:
            self._fail(failed.error, str(failed))
        else:
            if isinstance(self._connection, Stream):
                self._connection.is_open = True
            self._connection.refresh()

    def _fail(self, error: int, cause: str) -> None:
        self._log(text.sockets.failed(target=self._target, error=error, cause=cause))
        self._error = error
        self._connection.fail(error)

    async def _connect(self) -> None:
        verdict = await self._reviews.approve(self._target)
        self._is_mock = bool(verdict.get("mock"))
        try:
            await self._connection.connect((verdict["address"], verdict["port"]))
        except ConnectionRefusedError:
            raise _Failed(_ERRORS["K32_ERR_CONNREFUSED"], text.egress.refused()) from None
        except OSError as error:
            is_broadcast = self._target.is_udp and error.errno == errno.EACCES
            if is_broadcast:
                raise _Failed(_ERRORS["K32_ERR_PERM"], text.sockets.reserved()) from None
            raise _Failed(_ERRORS["K32_ERR_HOSTUNREACH"], text.egress.unreachable()) from None

    async def _secure(self, stream: Stream, request: TlsRequest, is_board: bool) -> None:
        if self._is_mock:
            return
        try:
            context = await asyncio.to_thread(self._context, request, is_board)
        except NoUsableRoot as error:
            raise _Failed(_ERRORS["K32_ERR_CERT"], str(error)) from None
        try:
            _restrict(context, request.suites)
            session = await stream.secure(context, request.name)
        except (OSError, ValueError) as error:
            self._report = tls_report.of_failure(error)
            if isinstance(error, Refusal):
                raise _Failed(_ERRORS["K32_ERR_CERT"], str(error)) from None
            raise _Failed(_ERRORS["K32_ERR_TLS"], text.egress.no_tls()) from None
        self._report = tls_report.of_session(
            session, context.chain_of(session) if request.keeps_certificates else []
        )

    def _context(self, request: TlsRequest, is_board: bool) -> OutsideContext:
        if request.verifies and not request.roots:
            return self._reviews.gateway.trusted(is_shared=not request.suites)
        roots = request.roots if request.verifies or request.keeps_certificates else b""
        return client_context(
            roots, is_board=is_board, remedy=text.tls.program_root(), verifies=request.verifies
        )


def _restrict(context: OutsideContext, suites: tuple[int, ...]) -> None:
    """Leaves out the unknown suites, as mbedTLS does. Raises SSLError if none remains."""
    if suites:
        known = tls_report.suites(context.is_board)
        context.maximum_version = ssl.TLSVersion.TLSv1_2  # TLS 1.3 would ignore the list
        context.set_ciphers(":".join(known[number] for number in suites if number in known))
