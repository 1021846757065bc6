"""Legacy channels: every other legacy pod that has the channel open gets a copy of a message.

A current channel is one shared queue, so the two kinds are separate even if they have the same name.
"""

from collections import defaultdict, deque

from kube32.wasm.abi.legacy.common import EBADF, EINVAL, ENOMEM, Functions, copy_out, text_of
from kube32.wasm.channels import ChannelTable

_CHANNELS, _NAME_BYTES, _MESSAGE_BYTES, _QUEUE_MESSAGES, _POD_BYTES = 64, 64, 65536, 64, 1 << 20


class BroadcastChannels(ChannelTable):
    """Replaces a pod's empty ChannelTable. Snapshots carry its handles in the same way."""

    def __init__(self, table: ChannelTable) -> None:
        super().__init__(table._hub, f"{table.namespace}/legacy")
        self.max_open = _CHANNELS
        self._queues: defaultdict[str, deque[bytes]] = defaultdict(deque)
        self._queued_bytes = 0

    def functions(self) -> Functions:
        """By ABI name."""
        return {
            "kube32_channel_open": ("b", self._open_once),
            "kube32_channel_send": ("ib", self._broadcast),
            "kube32_channel_recv": ("ib", self._receive),
            "kube32_channel_close": ("i", self.close),
        }

    def _open_once(self, buffer: memoryview) -> int:
        name = text_of(buffer, _NAME_BYTES)
        return next((handle for handle, known in self._open.items() if known == name), 0) or self.open(name)

    def _broadcast(self, handle: int, message: memoryview) -> int:
        """Returns the number of pods that got the message, or ENOMEM if the queues of all receivers are full."""
        if (name := self._open.get(handle)) is None:
            return EBADF
        if not 0 < len(message) <= _MESSAGE_BYTES:
            return EINVAL
        data = bytes(message)
        with self._hub.lock:
            pods = self._hub.members(self.namespace, name)
            queued = [
                p._enqueue(name, data) for p in pods if isinstance(p, BroadcastChannels) and p is not self
            ]
        return ENOMEM if queued and not any(queued) else sum(queued)

    def _enqueue(self, name: str, message: bytes) -> bool:
        if len(self._queues[name]) >= _QUEUE_MESSAGES or self._queued_bytes + len(message) > _POD_BYTES:
            return False
        self._queues[name].append(message)
        self._queued_bytes += len(message)
        return True

    def _receive(self, handle: int, out: memoryview) -> int:
        """Returns the length of the oldest message, or 0. A message longer than the buffer stays queued."""
        if (name := self._open.get(handle)) is None:
            return EBADF
        with self._hub.lock:
            queue = self._queues[name]
            length = copy_out(queue[0], out) if queue else 0
            if 0 < length <= len(out):
                self._queued_bytes -= len(queue.popleft())
        return length

    def close(self, handle: int) -> int:
        """Closes a channel and drops its messages."""
        name = self._open.get(handle, "")
        result = super().close(handle)
        with self._hub.lock:
            self._queued_bytes -= sum(map(len, self._queues.pop(name, ())))
        return result
