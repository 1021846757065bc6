"""What a container's thread needs of the port at which its program accepts HTTP requests itself."""

from typing import Protocol

from kube32.kubelet.calls.queues import Waiting


class SocketRequests(Protocol):
    """The methods are for the event loop. `is_serving` is for any thread."""

    @property
    def is_full(self) -> bool: ...

    @property
    def is_serving(self) -> bool: ...

    def add(self, waiting: Waiting) -> None: ...

    def refuse_waiting(self, why: str) -> None: ...
