"""What a pod asks of a Service or of the API server."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass, replace
from urllib.parse import urlsplit

from kube32.net.transfer import Transfer


@dataclass(frozen=True, slots=True)
class Caller:
    """The pod that asks. `token` returns the one of its ServiceAccount, "" if it has none."""

    namespace: str
    name: str
    token: Callable[[], Awaitable[str]]
    # The node asks for the pod, in a lifecycle hook. Egress rules do not apply, and only Services are reached.
    is_node: bool = False
    # Returns the pod's present labels.
    labels: Callable[[], Mapping[str, str]] = dict
    # That of the pod's first container.
    image: str = ""
    uid: str = ""


@dataclass(frozen=True, slots=True)
class ServiceCall:
    """A pod's request, how long it waits for the answer, and how much of it it takes."""

    method: str
    url: str
    headers: tuple[tuple[str, str], ...]
    body: bytes
    timeout_s: float
    # Bytes of the answer that the pod takes.
    capacity: int
    # The pods that the request came through which the pod serves now, NAMESPACE/NAME with commas.
    chain: str = ""
    # For k32_http_open. It replaces `body` and `capacity`, and `timeout_s` is then for each wait for the server.
    transfer: Transfer | None = None

    def limited(self) -> AbstractAsyncContextManager[object]:
        """Raises TimeoutError when the call's time is over."""
        return self.transfer.limited(self.timeout_s) if self.transfer else asyncio.timeout(self.timeout_s)

    async def with_whole_body(self, most_bytes: int) -> ServiceCall | None:
        """The call with its transfer's body as `body`, or None if that is larger."""
        if self.transfer is None:
            return self
        if (self.transfer.options.body_bytes or 0) > most_bytes:
            return None
        body = bytearray()
        async for part in self.transfer.body():
            body += part
            if len(body) > most_bytes:
                return None
        return replace(self, body=bytes(body))

    @property
    def target(self) -> str:
        """The path and the query."""
        url = urlsplit(self.url)
        return f"{url.path or '/'}{'?' if '?' in self.url else ''}{url.query}"
