"""Socket options and errors."""

import errno
import os
import re
import socket
import struct
import sys
from collections.abc import Iterable
from contextlib import suppress
from random import SystemRandom

NO_LINGER = struct.pack("HH" if sys.platform == "win32" else "ii", 1, 0)
"""The value of SO_LINGER with which closing a socket resets its connection."""
CAN_SEND_NOW = sys.platform != "win32"
_STABLE_PORTS = range(20_000, 30_000)
_ALLOWS_OVERLAP = sys.platform != "linux"
_IN_USE = re.compile(r":(\d+)(?::| is)(?: .*)? in use")

# Windows' default event loop reports its own numbers, and os.strerror knows none of Winsock's.
_WINDOWS_NUMBERS = {
    121: errno.ETIMEDOUT,
    1225: errno.ECONNREFUSED,
    1231: errno.ENETUNREACH,
    1232: errno.EHOSTUNREACH,
}
_WINDOWS_CAUSES = {
    errno.EADDRINUSE: "Address already in use",
    errno.EADDRNOTAVAIL: "Cannot assign requested address",
    errno.ECONNABORTED: "Software caused connection abort",
    errno.ECONNREFUSED: "Connection refused",
    errno.ECONNRESET: "Connection reset by peer",
    errno.EHOSTUNREACH: "No route to host",
    errno.ENETUNREACH: "Network is unreachable",
    errno.ETIMEDOUT: "Connection timed out",
}


def error_number(error: BaseException) -> int | None:
    """The errno of a socket error, None if it has none."""
    return _WINDOWS_NUMBERS.get(getattr(error, "winerror", 0)) or getattr(error, "errno", None)


def cause(error: OSError) -> str:
    """The system's short text for a socket error, such as "Connection refused", without asyncio's additions."""
    number = error_number(error) or 0
    if sys.platform == "win32":
        return _WINDOWS_CAUSES.get(number) or error.strerror or str(error)
    else:
        return os.strerror(number) if number > 0 else error.strerror or str(error)


def keep_alive(sock: socket.socket, idle_s: int, interval_s: int, probes: int, timeout_ms: int) -> None:
    """Enables TCP keep-alive, with those of the settings that the system and the socket support."""
    with suppress(OSError):
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for name, value in (
        ("TCP_KEEPALIVE" if sys.platform == "darwin" else "TCP_KEEPIDLE", idle_s),
        ("TCP_KEEPINTVL", interval_s),
        ("TCP_KEEPCNT", probes),
        ("TCP_USER_TIMEOUT", timeout_ms),
    ):
        try:
            sock.setsockopt(socket.IPPROTO_TCP, getattr(socket, name), value)
        except AttributeError, OSError:
            pass


def send_now(sock: socket.socket, parts: Iterable[bytes | memoryview]) -> int:
    """Sends what fits without blocking, and returns its size. Only where CAN_SEND_NOW. Raises BlockingIOError."""
    if sys.platform != "win32":
        return sock.sendmsg(parts, (), socket.MSG_DONTWAIT)
    raise NotImplementedError


def unix_socket() -> socket.socket:
    """A new Unix domain socket. Raises OSError on Windows."""
    if sys.platform != "win32":
        return socket.socket(socket.AF_UNIX)
    raise OSError(errno.EAFNOSUPPORT, "Unix domain sockets need Linux or macOS")


def bind_as_server(sock: socket.socket, address: tuple[str, int]) -> None:
    """Binds unless the port has a listener; connections that have just closed do not count. Raises OSError."""
    if sys.platform == "win32":  # there, SO_REUSEADDR would take a port that is in use
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_EXCLUSIVEADDRUSE, 1)
    else:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    sock.bind(address)


def check_no_overlap(host: str, port: int) -> None:
    """Raises OSError if a listener on this address would share its port with another.

    Linux refuses that itself. macOS and Windows allow a listener on one address beside one on all addresses, and
    give the former its connections.
    """
    if not (_ALLOWS_OVERLAP and port):
        return
    is_ipv6 = ":" in host
    wildcard, loopback = ("::", "::1") if is_ipv6 else ("0.0.0.0", "127.0.0.1")
    with socket.socket(socket.AF_INET6 if is_ipv6 else socket.AF_INET) as probe:
        bind_as_server(probe, (loopback if host in (wildcard, "") else wildcard, port))


def is_free(host: str, port: int, *, with_udp: bool = False) -> bool:
    """Whether a listener can have this address and, `with_udp`, a UDP socket too."""
    family = socket.AF_INET6 if ":" in host else socket.AF_INET
    try:
        check_no_overlap(host, port)
        with socket.socket(family) as probe:
            bind_as_server(probe, (host, port))
        if with_udp:
            with socket.socket(family, socket.SOCK_DGRAM) as probe:
                probe.bind((host, port))
    except OSError:
        return False
    return True


def port_in_use(message: str) -> int | None:
    """Returns the port of a node's error "HOST:PORT ... in use", or None for another message."""
    found = _IN_USE.search(message)
    return int(found[1]) if found else None


def stable_ports() -> list[int]:
    """Random ports that no outgoing connection gets, so that a server finds its port free after a restart."""
    return SystemRandom().sample(_STABLE_PORTS, 100)


def free_port(host: str = "127.0.0.1", ports: Iterable[int] | None = None, *, with_udp: bool = False) -> int:
    """The first of `ports` that is free, by default of `stable_ports`. Raises OSError if none is."""
    for port in stable_ports() if ports is None else ports:
        if is_free(host, port, with_udp=with_udp):
            return port
    raise OSError(f"no free port was found on {host}")


def bind_shared(sock: socket.socket, group: tuple[str, int]) -> None:
    """Binds a UDP socket to a port that other programs use too. Windows cannot bind to a multicast address."""
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    if sys.platform == "win32":
        is_multicast = socket.inet_aton(group[0])[0] >> 4 == 0xE
        sock.bind(("", group[1]) if is_multicast else group)
    else:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
        sock.bind(group)
