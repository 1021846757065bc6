"""What a node provides for the host functions k32_net_*."""

from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    import asyncio


class Sockets(Protocol):
    """The sockets of one container. The methods run on `loop`, get checked arguments, and return ABI results."""

    loop: "asyncio.AbstractEventLoop"
    charged_bytes: int

    def connect(self, id_: int, host: str, port: int, is_udp: bool) -> int: ...

    def accept(self, id_: int, port: int, is_udp: bool) -> tuple[str, int] | int:
        """Returns the peer's address and port, or an error."""

    def port_status(self, port: int, is_udp: bool) -> int: ...

    def status(self, id_: int) -> int: ...

    def send(self, id_: int, data: bytes) -> int: ...

    def recv(self, id_: int, capacity: int) -> bytes | int: ...

    def tls(self, id_: int, name: str, roots: bytes, verifies: bool) -> int: ...

    def close(self, id_: int) -> int: ...

    def release(self) -> None:
        """Closes everything, because the container has ended. Any thread."""
