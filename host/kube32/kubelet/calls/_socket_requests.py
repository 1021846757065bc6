"""What a container's thread needs of the port at which its program accepts HTTP requests itself."""

from typing import Protocol

from kube32.kubelet.calls.queues import Waiting


class SocketRequests(Protocol):
    """The methods are for the event loop. `has_open_request` is for any thread."""

    @property
    def is_full(self) -> bool: ...

    def has_open_request(self, accepted_since: float) -> bool: ...

    def add(self, waiting: Waiting) -> None: ...

    def refuse_waiting(self, why: str) -> None: ...

    def end_accepted(self) -> None: ...
