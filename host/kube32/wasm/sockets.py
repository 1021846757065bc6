"""What a node provides for the host functions k32_net_*."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    import asyncio


@dataclass(frozen=True, slots=True)
class TlsRequest:
    """How the pod wants its server checked. Without `roots`, those of the node apply, and without `suites`, all."""

    name: str
    roots: bytes
    suites: tuple[int, ...]
    verifies: bool
    keeps_certificates: bool


class Sockets(Protocol):
    """The sockets of one container. The methods run on `loop`, get checked arguments, and return ABI results."""

    loop: "asyncio.AbstractEventLoop"
    charged_bytes: int

    def connect(self, id_: int, host: str, port: int, is_udp: bool) -> int: ...

    def accept(self, id_: int, port: int, is_udp: bool) -> tuple[str, int] | int:
        """Returns the peer's address and port, or an error."""

    def port_status(self, port: int, is_udp: bool) -> int: ...

    def status(self, id_: int, flags: int) -> int: ...

    def send(self, id_: int, data: bytes) -> int: ...

    def recv(self, id_: int, capacity: int) -> bytes | int: ...

    def tls(self, id_: int, request: TlsRequest) -> int: ...

    def report_tls(self, id_: int, report: int, index: int) -> bytes | int:
        """`report` is one of K32_NET_TLS_*."""

    def close(self, id_: int) -> int: ...

    def awaited_since_s(self) -> float:
        """When the pod's oldest wait for the peer of an outgoing socket began, or infinity. Any thread."""

    def end_awaited(self) -> None:
        """Resets the sockets that the pod waits for."""

    def release(self) -> None:
        """Closes everything, because the container has ended. Any thread."""
