"""How listeners reach pods: those of this node directly, others through the API server."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from http import HTTPStatus
from typing import Protocol
from urllib.parse import quote, unquote

from kube32.client.transport import ClientResponse, ConnectFailed, Transport
from kube32.contract import NAMES, resource_of
from kube32.net.generation import Attempt, Sender
from kube32.net.pod_failures import PodFailure


@dataclass(frozen=True, slots=True)
class PodRequest:
    """A request for a pod. `target` is the path with its query, percent-encoded, with a leading "/".

    `client` is the address that it came from, or the pod. `near_first`: pods of this node are asked before others.
    """

    method: str
    target: str
    headers: Mapping[str, str]
    body: bytes = b""
    client: str = ""
    near_first: bool = False
    # The pods that NetworkPolicy lets the client call; None: all.
    only: frozenset[str] | None = None
    # From rules, a page or a driver to a Device of their namespace, so ingress rules do not apply.
    is_exempt: bool = False


Lender = Callable[[], Awaitable[Callable[[bytes | memoryview], bytes] | None]]


class Body(Protocol):
    """A response's body that is still on its way."""

    def chunks(self) -> AsyncIterator[bytes]:
        """Yields it as it arrives."""
        ...

    async def close(self) -> None:
        """Frees what it takes."""


@dataclass(slots=True)
class PodAnswer:
    """A pod's response. Its body is `body`, or comes from `stream`. `closes`: the client's connection ends with it."""

    status: int
    headers: list[tuple[str, str]]
    body: bytes | bytearray = b""
    stream: Body | None = field(default=None)
    # Tells whoever makes the stream whom to ask for a way to the client, to write there itself; None if it cannot.
    borrow: Callable[[Lender], None] | None = None
    closes: bool = False
    # Writes the body itself, after the head. It gets the client's transport, and whether the body is in chunks.
    take_over: Callable[[asyncio.Transport, bool], Awaitable[None]] | None = None

    async def chunks(self) -> AsyncIterator[bytes]:
        """Yields the body as it arrives. Raises TransportError if it is cut off."""
        if self.stream is None:
            if self.body:
                yield bytes(self.body)
            return
        async for chunk in self.stream.chunks():
            yield chunk

    async def close(self) -> None:
        """Frees the connection."""
        if self.stream is not None:
            await self.stream.close()


def failed(failure: PodFailure, *, closes: bool = False) -> PodAnswer:
    """The answer in a pod's place."""
    return PodAnswer(failure.status, list(failure.headers.items()), failure.body, closes=closes)


class NotDelivered(Exception):
    """The pod has seen nothing of the request, so another one may be asked. str() says why.

    `soon` is True if the pod is frozen or being restored, so that it is worth waiting. `busy`: it has too many others,
    which a request does not wait for unless it had to wait anyway. `elsewhere`: this node does not have the pod.
    """

    def __init__(self, why: str, *, soon: bool = False, busy: bool = False, elsewhere: bool = False) -> None:
        super().__init__(why)
        self.soon = soon
        self.busy = busy
        self.elsewhere = elsewhere


class Pods(Protocol):
    """A way to reach pods."""

    async def call(self, namespace: str, pod: str, request: PodRequest) -> PodAnswer:
        """Returns the pod's response.

        Raises NotDelivered; or TransportError or TimeoutError, if the pod may have seen the request.
        """
        ...


class RemotePods:
    """Reaches pods of other nodes through the API server's proxy, with the credential of this node."""

    def __init__(self, transport: Transport, answer_s: float) -> None:
        self._transport = transport
        self._answer_s = answer_s
        self._sender = Sender()

    async def _send(self, path: str, headers: Mapping[str, str], request: PodRequest) -> ClientResponse:
        while True:
            with Attempt(self._sender) as attempt:
                answer = await self._transport.send(
                    request.method,
                    path,
                    headers={**headers, **attempt.headers},
                    body=request.body or None,
                    timeout_s=self._answer_s,
                )
                if not attempt.is_superseded(answer.headers):
                    return answer
            async with answer:
                await answer.read()  # this keeps the connection

    async def call(self, namespace: str, pod: str, request: PodRequest) -> PodAnswer:
        """As Pods.call."""
        base = resource_of("Pod").object_path(quote(namespace, safe=""), quote(pod, safe=""), "proxy")
        headers = (
            {**request.headers, "Content-Length": str(len(request.body))} if request.body else request.headers
        )
        try:
            answer = await self._send(base + request.target, headers, request)
        except ConnectFailed as error:
            raise NotDelivered(str(error)) from None
        soon = NAMES.header_frozen in answer.headers
        if soon or NAMES.header_not_delivered in answer.headers:
            await answer.close()
            soon = soon or answer.status == HTTPStatus.SERVICE_UNAVAILABLE
            raise NotDelivered(f"pod {pod} did not get the request", soon=soon)
        cookies = filter(None, answer.headers.get(NAMES.header_set_cookie, "").split(","))
        found = [("Set-Cookie", unquote(cookie, errors="surrogateescape")) for cookie in cookies]
        return PodAnswer(answer.status, [*answer.headers.items(), *found], stream=answer)
