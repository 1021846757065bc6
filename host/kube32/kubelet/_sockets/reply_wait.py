"""Tells from a pod's use of an outgoing socket whether the pod waits for its peer, so that a freeze should wait too.

A socket has no calls, so the node infers them. The pod waits while it opens the socket, while the peer takes no
more data, and while it asks for data after it has sent some. The node cannot see where a reply ends, so it waits
only a limited time after the reply has begun. A pod that sends again while it still asks for a reply uses the two
directions independently, as a publisher does; no freeze waits for such a socket.

It agrees with firmware/src/kubelet/sockets/reply_wait.hpp.
"""

import math
import time

from kube32.contract import ABI, Limits
from kube32.kubelet._sockets.connection import AGAIN, READABLE

_STREAM = ABI.constants["K32_NET_STREAM"]


class ReplyWait:
    """The `note_` methods take the results of the pod's host functions. `since_s` is for any thread."""

    def __init__(self, limits: Limits) -> None:
        self._limits = limits
        self._since_s = 0.0
        self._until_s = 0.0  # infinite while something that the pod has sent is unanswered
        self._is_blocked = False
        self._is_asking = False
        self._has_reply = False
        self._is_stream = False

    @property
    def since_s(self) -> float:
        """The monotonic time at which the present wait began, or infinity if the pod does not wait."""
        is_waiting = not self._is_stream and (self._is_blocked or self._is_asking)
        return self._since_s if is_waiting and time.monotonic() < self._until_s else math.inf

    def note_opening(self) -> None:
        """A connection or a handshake has begun."""
        self._since_s = time.monotonic()
        self._until_s = self._since_s + ABI.limits["net_connect_ms"] / 1000
        self._is_blocked = True

    def note_status(self, status: int, flags: int) -> None:
        self._is_stream = self._is_stream or bool(flags & _STREAM)
        self._is_blocked = self._is_blocked and status == 0
        self._is_asking = status >= 0 and bool(flags & READABLE)

    def note_send(self, result: int) -> None:
        if result > 0 and self._until_s == math.inf:
            self._is_stream = self._is_stream or self._is_asking
        elif result > 0:
            self._since_s = time.monotonic()
            self._until_s = math.inf
        self._is_blocked = result == AGAIN
        self._is_asking = False

    def note_receive(self, result: bytes | int) -> None:
        self._is_asking = result == AGAIN
        self._is_blocked = self._is_blocked and self._is_asking
        if not self._is_asking and self._until_s == math.inf:
            rest_ms = self._limits.pod_reply_rest_ms if self._has_reply else self._limits.pod_first_reply_ms
            self._until_s = time.monotonic() + rest_ms / 1000
            self._has_reply = True
