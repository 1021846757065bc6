"""The TCP port behind a listening socket."""

import gc

import _net
import uctypes
from _k32 import uptime_ms
from micropython import const

_FIRST_COLLECTION_MS = const(200)
_EADDRINUSE = const(98)
_ENOTCONN = const(107)
# The words of a guard, as in port/sockets.c.
_NEXT = const(1)
_ID = const(2)

owners = {}
"""For each port that has a listener, the id of that listener's guard."""


def _is_alive(owner: int) -> bool:
    """Whether a guard survives a collection. The loop allocates nothing, so the list cannot change."""
    words = uctypes.struct(0, (uctypes.ARRAY, uctypes.INT32 | 1 << 24))
    first = _net.Link()
    gc.collect()
    at = id(first.guard) >> 2
    while words[at + _ID] != owner:
        if not words[at + _NEXT]:
            return False
        at = ~words[at + _NEXT] >> 2
    return True


class Listener:
    def __init__(self, port: int) -> None:
        _net.check(_net.status(port))
        if port in owners and _is_alive(owners[port]):
            raise OSError(_EADDRINUSE)
        self.owner = _net.Link()
        owners[port] = self.owner.id
        self.port = port
        self.next = None  # a connection that `poll` had to accept
        self.start = self.step = 0

    def poll(self, mask: int) -> int:
        status = _net.status(self.port)
        if not status and _net.spare:  # the status hides a client for which no socket is free
            self.next = self.accept()
        if self.next:
            return 1
        # A connection that the program has dropped would keep its client and later ones waiting.
        is_collection_due = self.step and uptime_ms() - self.start >= self.step
        if is_collection_due and not status:
            self.step = 2 * (uptime_ms() - self.start)
            gc.collect()
        return status

    def accept(self) -> _net.Link | None:
        link, self.next = self.next, None
        if not link:
            link = _net.Link()
            if link.accept(self.port, 0):
                return None
        self.start, self.step = uptime_ms(), _FIRST_COLLECTION_MS
        return link

    def recv(self, buffer: bytearray) -> int:
        return -_ENOTCONN

    send = recv

    def close(self) -> None:
        del owners[self.port]
        if self.next:
            self.next.close()
