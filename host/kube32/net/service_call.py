"""What a pod asks of a Service or of the API server."""

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass
from urllib.parse import urlsplit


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

    @property
    def target(self) -> str:
        """The path and the query."""
        url = urlsplit(self.url)
        return f"{url.path or '/'}{'?' if '?' in self.url else ''}{url.query}"
