"""What every kind of socket offers to the host functions."""

from abc import ABC, abstractmethod
from collections.abc import Callable

from kube32.contract import ABI

AGAIN, RESET = ABI.errors["K32_ERR_AGAIN"], ABI.errors["K32_ERR_CONNRESET"]
READABLE, WRITABLE = ABI.constants["K32_NET_READABLE"], ABI.constants["K32_NET_WRITABLE"]
Address = tuple[str, int]


class Connection(ABC):
    """`wake` gives the pod an early tick. Once `error` is set, only `status` and `close` are called."""

    def __init__(self, wake: Callable[[], None]) -> None:
        self.error = 0
        self.peer: Address = ("0.0.0.0", 0)
        self._wake = wake
        self._last_status = 0

    def status(self) -> int:
        """The error, or the bits READABLE and WRITABLE."""
        return self.error or READABLE * self.is_readable() | WRITABLE * self.is_writable()

    def refresh(self) -> None:
        """Follows each change. It wakes the pod if the socket has become ready or has failed."""
        before, self._last_status = self._last_status, self.status()
        if self._last_status & ~before:
            self._wake()

    def fail(self, error: int) -> None:
        """The first error stays."""
        self.error = self.error or error
        self.refresh()

    @abstractmethod
    def is_readable(self) -> bool: ...

    @abstractmethod
    def is_writable(self) -> bool: ...

    @abstractmethod
    def send(self, data: bytes) -> int:
        """Returns the count or an error."""

    @abstractmethod
    def recv(self, capacity: int) -> bytes | int:
        """Returns the data or an error."""

    @abstractmethod
    def close(self) -> None: ...


def take(buffer: bytearray, count: int) -> bytes:
    """Removes and returns the start of a buffer."""
    data = bytes(buffer[:count])
    del buffer[:count]
    return data
