"""The messages between a test and its nodes, in the computer's byte order.

A node connects to the PORT:TOKEN of its environment, and sends HELLO. After that it runs only between a Turn and its
Report. firmware/platform/posix/node/test_clock.cpp has the same records.
"""

import struct
from collections.abc import Iterator
from enum import IntEnum
from typing import NamedTuple

HOST = "127.0.0.1"
NEVER = 1 << 62
DEVICE_TOPICS = "device."

HELLO = struct.Struct("=2Q")
"""The token and the process ID."""
TURN = struct.Struct("=5q")
REPORT = struct.Struct("=6q")
_EVENT = struct.Struct("=qHHI")


class Turn(NamedTuple):
    """The node may move its clock from `now_ms` up to `until_ms`. Adding an offset gives a Unix time."""

    now_ms: int
    until_ms: int
    unix_offset_ms: int
    pod_offset_ms: int
    holds_pods: bool


class Fault(IntEnum):
    """How a pod has held up the clock."""

    BUSY_WAIT = 1
    COMPUTING = 2
    CALLS = 3


class Report(NamedTuple):
    """The node has nothing to do until `due_ms`. The trailer has events or, with a Fault, the name of the pod."""

    now_ms: int
    due_ms: int
    has_traffic: bool
    has_logged: bool
    fault: int
    trailer_bytes: int


class Published(NamedTuple):
    """An event on a Device's topic."""

    at_ms: int
    namespace: str
    topic: str
    payload: bytes

    def packed(self) -> bytes:
        namespace, topic = self.namespace.encode(), self.topic.encode()
        head = _EVENT.pack(self.at_ms, len(namespace), len(topic), len(self.payload))
        return head + namespace + topic + self.payload


def events_in(trailer: bytes) -> Iterator[Published]:
    end = 0
    while end < len(trailer):
        at_ms, namespace_bytes, topic_bytes, payload_bytes = _EVENT.unpack_from(trailer, end)
        namespace_at = end + _EVENT.size
        topic_at = namespace_at + namespace_bytes
        payload_at = topic_at + topic_bytes
        end = payload_at + payload_bytes
        topic = trailer[topic_at:payload_at].decode(errors="replace")
        yield Published(at_ms, trailer[namespace_at:topic_at].decode(), topic, trailer[payload_at:end])
