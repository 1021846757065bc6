"""The node's sockets. A result below 0 is a negated errno.

Each name takes heap unless the runtime has it, so the parameters have common ones.
"""

import gc

import uctypes
from _k32 import net, uptime_ms
from micropython import const

# As in port/sockets.c.
_NET_CONNECT = const(0)
_NET_ACCEPT = const(1)
_NET_SEND = const(2)
_NET_RECV = const(3)
_NET_STATUS = const(4)
_NET_CLOSE = const(6)
_NET_WAIT = const(7)
_NET_GUARD = const(8)
_EAGAIN = const(11)
_EMFILE = const(24)
_ETIMEDOUT = const(110)
_LONGEST_WAIT_MS = const(60000)
_LEAST_TIMEOUT_MS = const(100)  # the ESP32 port reports a shorter one as EAGAIN

_tick_request = net(_NET_GUARD, 0)  # while any guard exists, each tick ends a wait
_last_link = 0  # a snapshot has it, so no id is used again after a restore
spare = []
"""The ids of UDP peers, which are closed when the pod runs out of sockets. The least recently used is first."""


def check(value: int) -> int:
    if value == -1:
        raise OSError(1, "not granted: see the pod's log, and connect or listen in devices.yaml")
    if value < 0:
        raise OSError(-value)
    return value


def bytes_of(data: object) -> memoryview:
    """A view whose items are bytes. The caller must keep `data` alive."""
    view = memoryview(data)
    item_bytes = len(bytes(view[:1]))
    if item_bytes > 1:
        return memoryview(uctypes.bytearray_at(uctypes.addressof(view), item_bytes * len(view)))
    return view


def sleep(ms: int) -> None:
    """Ends early if a socket may have become ready."""
    if net(_NET_WAIT, ms):  # the VM suspends at this branch
        return


def wait(poll: object, mask: int, ms: int) -> int:
    """Returns 0 when `poll` gives a bit of the mask, or else the error. A negative timeout is endless.

    `poll` gets the bits that the program waits for, and 0 once it does not wait, so that a migration knows.
    """
    end = uptime_ms() + ms
    while True:
        status = poll(mask if ms else 0)
        if status < 0 or status & mask:
            return min(status, 0)
        left = _LONGEST_WAIT_MS if ms < 0 else end - uptime_ms()
        if left <= 0:
            if ms:
                poll(0)
            return -_EAGAIN if ms < _LEAST_TIMEOUT_MS else -_ETIMEDOUT
        sleep(min(int(float(left)), _LONGEST_WAIT_MS))  # a small integer, also if the uptime is a long one


def status(port: int) -> int:
    return net(_NET_STATUS, 0, port)


class Link:
    """One socket of the node, which is closed when this object is collected."""

    def __init__(self) -> None:
        global _last_link
        self.id = _last_link = _last_link + 1
        self.guard = net(_NET_GUARD, self.id)

    def open(self, key: int, *arguments: object) -> int:
        """`key` is one of the operations."""
        while (result := net(key, self.id, *arguments)) == -_EMFILE and spare:
            net(_NET_CLOSE, spare.pop(0))
        return result

    def connect(self, address: tuple[str, int], flags: int) -> None:
        self.address = address
        gc.collect()  # closes the dropped sockets, before the node would log that none is left
        check(self.open(_NET_CONNECT, *address, flags))

    def accept(self, port: int, flags: int) -> int:
        peer = bytearray(6)
        result = self.open(_NET_ACCEPT, port, flags, peer)
        if not result:
            self.address = "{}.{}.{}.{}".format(*peer), peer[4] << 8 | peer[5]
        return result

    def poll(self, mask: int) -> int:
        return net(_NET_STATUS, self.id, mask)

    def send(self, data: memoryview) -> int:
        return net(_NET_SEND, self.id, data)

    def recv(self, data: bytearray) -> int:
        return net(_NET_RECV, self.id, data)

    def close(self) -> None:
        net(_NET_CLOSE, self.id)
