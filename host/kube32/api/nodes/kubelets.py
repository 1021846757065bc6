"""Sends requests from the API server to kubelets, over HTTPS with a client certificate and persistent connections.

The address comes from the Node's status, but the kubelet must prove its identity with the DNS name in its
certificate. A Node that claims the address of another one therefore receives no requests.
"""

import asyncio
import ipaddress
import ssl
import time
import weakref
from collections import defaultdict
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from contextlib import asynccontextmanager
from contextvars import ContextVar
from typing import Any

import aiohttp
from multidict import CIMultiDict, CIMultiDictProxy

from kube32.api.http import BodyCut
from kube32.api.listener.internals import has_unread_response, never_repeat
from kube32.api.nodes._reuse import Reuse
from kube32.api.nodes.names import node_server_name
from kube32.api.nodes.small_records import offer_small_records
from kube32.api.status import ApiFailure, not_found
from kube32.contract import NAMES, Limits, resource_of, text
from kube32.net.abandoned_requests import ResettingResponse
from kube32.net.generation import Attempt, Receiver, Sender
from kube32.net.http_errors import cause_of
from kube32.net.urls import exact_url
from kube32.store import Store

_CHUNK = 65536
# Must be less than limits.kubelet_answer_ms: on a reused connection, an old read deadline may still be running.
_KEEP_ALIVE_S = 60
_AUTOMATIC_HEADERS = ("Accept", "Accept-Encoding", "Content-Type", "User-Agent")
_FOR_PODS = ("/proxy/", "/events/")
# Whether the last request of this task took a connection that had been used before.
_IS_REUSED = ContextVar("is_reused", default=False)


class KubeletStream:
    """A kubelet's response with a body that is read as it arrives. It must be read to the end or closed.

    Iterating raises BodyCut if the kubelet disconnects early. `on_close` is called exactly once.
    """

    def __init__(self, response: aiohttp.ClientResponse, failure: Callable[[Exception], ApiFailure]) -> None:
        self.status = response.status
        self.headers: CIMultiDictProxy[str] = response.headers
        self.on_close: Callable[[], None] = _nothing
        self._response = response
        self._failure = failure

    def __aiter__(self) -> AsyncIterator[bytes]:
        return self

    async def __anext__(self) -> bytes:
        try:
            chunk = await self._response.content.readany()
        except (aiohttp.ClientError, TimeoutError, OSError) as error:
            await self.aclose()
            raise BodyCut(self._failure(error).message) from error
        except BaseException:
            await self.aclose()
            raise
        if not chunk:
            await self.aclose()
            raise StopAsyncIteration
        return chunk

    async def read(self, limit: int) -> bytes:
        """Returns the whole body. Raises BodyCut if it is incomplete or larger than `limit` bytes."""
        parts: list[bytes] = []
        size = 0
        try:
            async for chunk in self:
                size += len(chunk)
                if size > limit:
                    raise BodyCut(f"the response exceeds {limit} bytes")
                parts.append(chunk)
        finally:
            await self.aclose()
        return b"".join(parts)

    async def aclose(self) -> None:
        """Releases the connection for reuse if the body was read completely, and closes it otherwise."""
        finish, self.on_close = self.on_close, _nothing
        finish()
        if self._response.content.at_eof():
            self._response.release()
        else:
            self._response.close()


class KubeletConnector:
    """Sends requests to the kubelets of a cluster, including the one in the control plane.

    `near` has the hosts of nodes that are on this computer, whatever address they have for others. `proof_of` tells
    for a node without TLS what proves this server to it; "" for all others.
    """

    def __init__(self, store: Store, limits: Limits, context: ssl.SSLContext) -> None:
        self._store = store
        self._limits = limits
        self._context = context
        offer_small_records(context)
        # One session for each node, so that nodes which claim the same address never share a connection.
        self._sessions: dict[str, aiohttp.ClientSession] = {}
        self._lanes: dict[tuple[str, str], _Lane] = {}
        self._resting: dict[str, float] = {}
        self._senders: defaultdict[str, Sender] = defaultdict(Sender)
        self._origins: defaultdict[str, Receiver] = defaultdict(lambda: Receiver(limits))
        self.near: dict[str, str] = {}
        self.proof_of: Callable[[str], str] = _no_proof

    async def close(self) -> None:
        """Closes all connections."""
        sessions, self._sessions = list(self._sessions.values()), {}
        for session in sessions:
            await session.close()

    async def request(
        self,
        node: str,
        method: str,
        path: str,
        *,
        query: str = "",
        headers: Mapping[str, str] | None = None,
        body: bytes | AsyncIterator[bytes] | None = None,
        answer_ms: int | None = None,
        endless: bool = False,
        origin: str = "",
    ) -> KubeletStream:
        """Sends a request. `path` and `query` must already be percent-encoded; `path` may have its query with it.

        `answer_ms` limits how long the kubelet may be silent (default: limits.kubelet_answer_ms). With
        `endless`, this applies only until the headers arrive. Raises ApiFailure 404 for an unknown node, 502 if
        the peer is not this node's kubelet, 503 if it is unreachable, 504 if it does not answer in time. If
        nothing was sent, the failure has the header "not delivered".

        A request for a pod never runs after a later one once it was abandoned, unless its body is streamed.
        `origin` is the node on whose behalf it is forwarded.
        """
        address = await self._address(node)
        proof = self.proof_of(node)
        scheme = "http" if proof else "https"
        url = exact_url(f"{scheme}://{address}", f"{path}?{query}" if query else path)
        outgoing = CIMultiDict(headers or {})
        origin_generation = outgoing.popall(NAMES.header_generation, [None])[0]
        if proof:
            outgoing["Authorization"] = f"Bearer {proof}"
        silence_s = (answer_ms or self._limits.kubelet_answer_ms) / 1000
        timeout = aiohttp.ClientTimeout(
            total=None,
            sock_connect=self._limits.kubelet_connect_ms / 1000,
            sock_read=None if endless else silence_s,
        )

        def failure(error: Exception) -> ApiFailure:
            return _failure(node, address, error)

        def send() -> Awaitable[aiohttp.ClientResponse]:
            return self._session(node).request(
                method,
                url,
                headers=outgoing,
                data=body,
                timeout=timeout,
                allow_redirects=False,
                server_hostname=node_server_name(node),
            )

        async def send_in_order() -> aiohttp.ClientResponse:
            while True:
                self._admit(origin, origin_generation)
                with Attempt(self._senders[node]) as attempt:
                    outgoing.update(attempt.headers)
                    response = await send()
                    if not attempt.is_superseded(response.headers):
                        return response
                response.release()

        is_for_pod, is_streamed = path.startswith(_FOR_PODS), not isinstance(body, bytes | None)
        try:
            async with asyncio.timeout(silence_s if endless else None):
                if is_for_pod or is_streamed or method != "GET":
                    response = await (send_in_order() if is_for_pod and not is_streamed else send())
                else:
                    response = await _past_stale_connections(send)
        except (aiohttp.ClientError, TimeoutError, OSError) as error:
            raise failure(error) from error
        return KubeletStream(response, failure)

    def _admit(self, origin: str, generation: str | None) -> None:
        """A node's generation rises when it has abandoned a request, which may be on its way to a kubelet."""
        if not origin:
            return
        receiver = self._origins[origin]
        before, is_admitted = receiver.least, receiver.admits(generation)
        if receiver.least != before:
            for sender in self._senders.values():
                sender.abandon_all()
        if not is_admitted:
            refusal = ApiFailure(503, text.answers.superseded())
            refusal.headers.update(receiver.refusal_headers)
            raise refusal

    def rest(self, node: str) -> None:
        """Records that a node let an event time out. `is_resting` is true for the same time again."""
        now = time.monotonic()
        self._resting = {name: until for name, until in self._resting.items() if until > now}
        self._resting[node] = now + self._limits.topic_delivery_ms / 1000

    def is_resting(self, node: str) -> bool:
        """Whether a node has recently let an event time out."""
        return self._resting.get(node, 0.0) > time.monotonic()

    @asynccontextmanager
    async def lane(self, sender: str, node: str) -> AsyncIterator[None]:
        """Lets only one request at a time through from a sender to a node, in the order of arrival."""
        lane = self._lanes.setdefault((sender, node), _Lane())
        lane.users += 1
        try:
            async with lane.lock:
                yield
        finally:
            lane.users -= 1
            if not lane.users:
                del self._lanes[sender, node]

    def _session(self, node: str) -> aiohttp.ClientSession:
        session = self._sessions.get(node)
        if session is None:
            keep_s = min(_KEEP_ALIVE_S, self._limits.kubelet_answer_ms / 2000)
            session = self._sessions[node] = aiohttp.ClientSession(
                connector=_CheckedConnector(ssl=self._context, limit=0, keepalive_timeout=keep_s),
                cookie_jar=aiohttp.DummyCookieJar(),
                auto_decompress=False,
                skip_auto_headers=_AUTOMATIC_HEADERS,
                read_bufsize=_CHUNK,
                response_class=ResettingResponse,
            )
            # By default aiohttp repeats a GET, PUT or DELETE if the connection breaks, but a pod may have seen
            # the first one.
            never_repeat(session)
        return session

    async def _address(self, node: str) -> str:
        """Returns host:port of a node's kubelet."""
        resource = resource_of("Node")
        entry = self._store.get(resource.object_key("", node))
        if entry is None:
            self._senders.pop(node, None)
            self._origins.pop(node, None)
            if session := self._sessions.pop(node, None):
                await session.close()
            raise _never_sent(not_found(resource, node))
        status: dict[str, Any] = entry.obj.get("status") or {}
        rows = [a for a in status.get("addresses") or [] if a.get("type") == "InternalIP"]
        endpoint = (status.get("daemonEndpoints") or {}).get("kubeletEndpoint") or {}
        # Kubernetes spells it Port, and so do Go clients.
        port = endpoint.get("Port") or endpoint.get("port")
        try:
            host = ipaddress.ip_address(str(rows[0].get("address")))
        except IndexError, ValueError:
            host = None
        if node in self.near:
            host = ipaddress.ip_address(self.near[node])
        if host is None or not isinstance(port, int) or not 0 < port < 65536:
            raise _never_sent(ApiFailure(503, text.answers.node_unknown_address(node=node)))
        return f"[{host}]:{port}" if host.version == 6 else f"{host}:{port}"


class _CheckedConnector(aiohttp.TCPConnector):
    """Discards a connection that received data while it was idle. aiohttp would take that for the next response."""

    def __init__(self, **options: Any) -> None:
        super().__init__(**options)
        self._reuse = Reuse()
        self._used: weakref.WeakSet[object] = weakref.WeakSet()

    async def connect(self, *arguments: Any, **options: Any) -> aiohttp.connector.Connection:
        _IS_REUSED.set(False)
        while True:
            async with self._reuse.turn():
                connection = await super().connect(*arguments, **options)
            if connection.protocol is None or not has_unread_response(connection.protocol):
                self._reuse.watch(connection)
                if connection.protocol is not None:
                    _IS_REUSED.set(connection.protocol in self._used)
                    self._used.add(connection.protocol)
                return connection
            connection.close()


class _Lane:
    """The queue for requests from one sender to one node."""

    __slots__ = ("lock", "users")

    def __init__(self) -> None:
        self.lock = asyncio.Lock()
        self.users = 0


async def _past_stale_connections(
    send: Callable[[], Awaitable[aiohttp.ClientResponse]],
) -> aiohttp.ClientResponse:
    """Repeats a safe request while reused connections break, as they do after a node has lost power."""
    while True:
        try:
            return await send()
        except aiohttp.ServerDisconnectedError, aiohttp.ClientOSError, ConnectionResetError:
            if not _IS_REUSED.get():
                raise


def _nothing() -> None:
    return None


def _no_proof(node: str) -> str:
    return ""


def _failure(node: str, address: str, error: Exception) -> ApiFailure:
    """Converts a connection error to an ApiFailure."""
    code = 503
    cause = cause_of(error)
    if isinstance(error, TimeoutError):
        connecting = isinstance(error, aiohttp.ConnectionTimeoutError)
        code, cause = (503, "connection timed out") if connecting else (504, text.migration.no_answer())
    elif isinstance(error, aiohttp.ClientConnectorCertificateError):
        code, cause = 502, str(error.certificate_error)
    elif isinstance(error, (aiohttp.ClientSSLError, aiohttp.ClientResponseError)):
        code = 502
    elif isinstance(error, aiohttp.ServerDisconnectedError):
        cause = text.migration.closed()
    message = text.answers.node_unreachable(node=node, address=address, cause=cause)
    reason = "ServiceUnavailable" if code != 504 else None
    failed = ApiFailure(code, message, reason=reason)
    connected = not isinstance(error, (aiohttp.ClientConnectorError, aiohttp.ConnectionTimeoutError))
    return failed if connected else _never_sent(failed)


def _never_sent(failure: ApiFailure) -> ApiFailure:
    """Marks a failure as "not delivered": the kubelet has seen nothing, so the request may go to another node."""
    failure.headers[NAMES.header_not_delivered] = "true"
    return failure
