"""The messages between a test and its nodes, in the computer's byte order.

A node connects to the PORT:TOKEN of its environment, and sends HELLO. After that it runs only between a Turn and its
Report. firmware/platform/posix/node/test_clock.cpp has the same records.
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
TURN = struct.Struct("=6q")
REPORT = struct.Struct("=5q")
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


class Fault(IntEnum):
    """How a pod has held up the clock."""

    BUSY_WAIT = 1
    COMPUTING = 2
    CALLS = 3


class Report(NamedTuple):
    """The node has nothing to do until `due_ms`. The trailer has entries or, with a Fault, the name of the pod."""

    now_ms: int
    due_ms: int
    has_traffic: bool
    fault: int
    trailer_bytes: int


class Entry(NamedTuple):
    """`kind` is a Kind. `at_ms` is the time of the nodes' clock."""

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
