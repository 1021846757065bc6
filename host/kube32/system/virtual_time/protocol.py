"""The messages between a test and its nodes, in the computer's byte order.

A node connects to the PORT:TOKEN of its environment, and sends HELLO. After that it runs only between a Turn and its
Report. A Report with a transfer interrupts the turn, and a Turn with the answer resumes it.
firmware/platform/posix/node/test_clock.cpp has the same records.
"""

import struct
from collections.abc import Iterator
from enum import IntEnum, IntFlag
from typing import NamedTuple

HOST = "127.0.0.1"
NEVER = 1 << 62
DEVICE_TOPICS = "device."

HELLO = struct.Struct("=2Q")
"""The token and the process ID."""
TURN = struct.Struct("=5q2i")
REPORT = struct.Struct("=3q2iq")
TRANSFER = struct.Struct("=HHI")
"""The Bus, the part's number on that bus, and an argument that depends on the bus. The written bytes follow."""
ANSWER = struct.Struct("=iI")
"""0 or an error of the pod ABI, and the milliseconds for which the part holds the bus. The read bytes follow."""
SPI_CHUNK_BYTES = 64
"""The size of the SPI controller's FIFO. A node forwards a longer transfer in several chunks."""
_ENTRY = struct.Struct("=qHHI")


class Kind(IntFlag):
    """What an entry of the test's record describes."""

    EVENT = 1
    """A Device's event. The source is NAMESPACE/DEVICE."""
    LINE = 2
    """A line of a pod's log. The source is NAMESPACE/POD."""
    EXIT = 4
    """A container's exit, with the payload "CODE MESSAGE". The source is NAMESPACE/POD."""
    PIN = 8
    """The pin history has a new line. A node sends this entry only if its Turn stops at it."""


class Bus(IntEnum):
    """Where one of the test's parts is attached."""

    I2C = 0
    """The part's number is its address. A transfer's argument is the number of bytes to read."""
    SPI = 1
    """The part's number is its chip select. A transfer's argument is 1 if that pin has fallen since the last one."""
    UART = 2
    """The part's number is its port. A transfer's argument is its time on the wire, in milliseconds."""


class Order(IntEnum):
    """The kind of an entry in the trailer of a Turn. The entry's source names the node whose board it concerns."""

    PARTS = 1
    """The payload has two bytes for each attached part: its Bus and its number. It replaces the earlier list."""
    UART_INPUT = 2
    """The payload has one byte for the port, followed by the bytes that arrive there."""
    ANSWER = 3
    """The payload is the ANSWER to the node's transfer. The source is empty."""


class Turn(NamedTuple):
    """The node may move its clock from `now_ms` up to `until_ms`. Adding an offset gives a Unix time.

    The node reports early after an entry whose kind is in `stops_at`, after an exit, and after a handler's exception.
    """

    now_ms: int
    until_ms: int
    unix_offset_ms: int
    pod_offset_ms: int
    holds_pods: bool
    stops_at: int
    trailer_bytes: int


class Fault(IntEnum):
    """How a pod has held up the clock."""

    BUSY_WAIT = 1
    COMPUTING = 2
    CALLS = 3


class Report(NamedTuple):
    """The node has nothing to do until `due_ms`. The trailer has entries or, with a Fault, the name of the pod.

    If `transfer_bytes` is not 0, the trailer ends with a TRANSFER of that size, and only `now_ms` is valid besides.
    """

    now_ms: int
    due_ms: int
    has_traffic: bool
    fault: int
    transfer_bytes: int
    trailer_bytes: int


class Entry(NamedTuple):
    """`kind` is a Kind in a Report, and an Order in a Turn. `at_ms` is the time of the nodes' clock."""

    at_ms: int
    kind: int
    source: str
    payload: bytes

    def packed(self) -> bytes:
        source = self.source.encode()
        return _ENTRY.pack(self.at_ms, self.kind, len(source), len(self.payload)) + source + self.payload


def entries_in(trailer: bytes) -> Iterator[Entry]:
    end = 0
    while end < len(trailer):
        at_ms, kind, source_bytes, payload_bytes = _ENTRY.unpack_from(trailer, end)
        source_at = end + _ENTRY.size
        payload_at = source_at + source_bytes
        end = payload_at + payload_bytes
        source = trailer[source_at:payload_at].decode(errors="replace")
        yield Entry(at_ms, kind, source, trailer[payload_at:end])
