"""What a program's code does with sockets."""

from dataclasses import dataclass, field

from kube32.console.findings import Place


@dataclass(frozen=True, slots=True)
class Address:
    """That of one call. `host` is "" and `port` is 0 if they are not constants."""

    place: Place
    text: str
    host: str
    port: int
    is_udp: bool


@dataclass(slots=True)
class SocketUse:
    """Only live code counts."""

    first_place: Place | None = None
    """Where it first opens a socket, or "" if it opens none."""
    has_streams: bool = False
    """Whether it calls asyncio's start_server or open_connection."""
    bound: list[Address] = field(default_factory=list)
    reached: list[Address] = field(default_factory=list)
    """The destinations of connect, sendto and open_connection."""
    has_tls: bool = False
    """Whether a call may start TLS as a client."""
    tls_servers: list[Place] = field(default_factory=list)
    """The place of each call that starts TLS as a server."""
