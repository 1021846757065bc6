"""Events and channels: k32_event_emit, k32_publish, kube32_channel_*, k32_interlock."""

import time
from collections.abc import Callable
from functools import partial

from kube32.contract import ABI, Limits, text
from kube32.wasm.abi.grants import DENIED, Firewall
from kube32.wasm.abi.state import Interrupted, signed, utf8
from kube32.wasm.host import HostServices
from kube32.wasm.memory import PodMemory

_ERRORS, _MOST = ABI.errors, ABI.limits
_AGAIN, _FAULT, _INVAL = _ERRORS["K32_ERR_AGAIN"], _ERRORS["K32_ERR_FAULT"], _ERRORS["K32_ERR_INVAL"]
_TIMEOUT = _ERRORS["K32_ERR_TIMEOUT"]
_SLICE_S = 0.005


class EventFunctions:
    """All need the grant `ipc`; of a channel only its opening does."""

    def __init__(
        self,
        services: HostServices,
        memory: PodMemory,
        limits: Limits,
        firewall: Firewall,
        sleep: Callable[[float], bool],
    ) -> None:
        self._services = services
        self._channels = services.channels
        self._memory = memory
        self._name_bytes = limits.pod_channel_name_bytes
        self._payload_bytes = limits.pod_payload_bytes
        self._has_logged_size = False
        self._firewall = firewall
        self._sleep = sleep

    def functions(self) -> dict[str, Callable[..., int | None]]:
        """By ABI name."""
        return {
            "k32_event_emit": partial(self._publish, "k32_event_emit", _MOST["event_bytes"]),
            "k32_publish": partial(self._publish, "k32_publish", _MOST["message_bytes"]),
            "kube32_channel_open": self._open,
            "kube32_channel_send": self._send,
            "kube32_channel_recv": self._receive,
            "kube32_channel_close": self._channels.close,
            "k32_interlock": self._interlock,
        }

    def _publish(
        self, function: str, most: int, topic: int, topic_length: int, data: int, length: int
    ) -> int:
        """The message's length, also when nobody listens."""
        if self._firewall.denies("ipc", function):
            return DENIED
        if not 0 < topic_length <= _MOST["topic_bytes"] or length > most:
            return _INVAL
        if not (self._memory.holds(topic, topic_length) and self._memory.holds(data, length)):
            return _INVAL
        name = utf8(self._memory.read(topic, topic_length))
        if name is None:
            return _INVAL
        # The error is that of the rate limit, so only the log can tell the two apart.
        if length > self._payload_bytes and not self._has_logged_size:
            self._has_logged_size = True
            self._services.log(text.statuses.event_too_large(size=length, limit=self._payload_bytes))
        if self._services.guard and not self._services.guard.may_publish(name, length):
            return _AGAIN
        taken = self._services.publish(name, self._memory.read(data, length))
        return taken if taken < 0 else length

    def _interlock(self, name: int, length: int, operation: int) -> int:
        if self._firewall.denies("ipc", "k32_interlock"):
            return DENIED
        if not self._memory.holds(name, length):
            return _FAULT
        return self._channels.interlock(self._memory.read(name, length), operation)

    def _open(self, name: int, _flags: int) -> int:
        """The name ends with a 0 byte."""
        if self._firewall.denies("ipc", "kube32_channel_open"):
            return DENIED
        if not self._memory.holds(name, 1):
            return _FAULT
        raw = self._memory.read(name, min(self._name_bytes + 1, self._memory.size - name))
        found, end, _ = raw.partition(b"\0")
        if not end:
            return _INVAL if len(raw) > self._name_bytes else _FAULT
        shown = utf8(found)
        return _INVAL if shown is None else self._channels.open(shown)

    def _send(self, handle: int, data: int, length: int) -> int:
        if not self._memory.holds(data, length):
            return _FAULT
        return self._channels.send(handle, self._memory.read(data, length))

    def _receive(self, handle: int, buffer: int, capacity: int, timeout_ms: int) -> int:
        """Waits for a message, which is cut to the buffer."""
        if not self._memory.holds(buffer, capacity):
            return _FAULT
        waits = signed(timeout_ms) > 0
        until = time.monotonic() + signed(timeout_ms) / 1000
        while True:
            found = self._channels.receive(handle)
            if isinstance(found, bytes):
                self._memory.write(buffer, found[:capacity])
                return min(len(found), capacity)
            if found != _AGAIN or not waits:
                return found
            if time.monotonic() >= until:
                return _TIMEOUT
            if self._sleep(_SLICE_S):
                raise Interrupted
