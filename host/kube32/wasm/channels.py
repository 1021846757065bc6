"""Channels: one queue for each name on each node and namespace, and who reads first gets the message.

What is published on a topic also lands in the queue of that name. Opening a channel twice gives two handles.
"""

import threading
from collections import deque
from collections.abc import Callable, Iterable

from kube32.contract import ABI, Limits
from kube32.formats.k32s import Channel
from kube32.wasm.interlocks import Interlocks

_MOST = ABI.limits
_AGAIN = ABI.errors["K32_ERR_AGAIN"]
_BADF = ABI.errors["K32_ERR_BADF"]
_INVAL = ABI.errors["K32_ERR_INVAL"]
_NOMEM = ABI.errors["K32_ERR_NOMEM"]


class ChannelHub:
    """All channels of a node. Thread-safe. A queue is there while a pod has it open."""

    def __init__(self, limits: Limits) -> None:
        self.limits = limits
        self.lock = threading.Lock()
        self._queues: dict[tuple[str, str], tuple[deque[bytes], list[ChannelTable]]] = {}
        self._waiting_bytes = 0
        self.interlocks = Interlocks()

    def attach(self, namespace: str) -> "ChannelTable":
        """A pod's channels, none open yet."""
        return ChannelTable(self, namespace)

    def is_open(self, namespace: str, name: str) -> bool:
        """Whether any pod has the channel open."""
        return (namespace, name) in self._queues

    def feed(self, namespace: str, name: str, message: bytes) -> bool:
        """Puts in what was published on the topic `name`; False if nobody has the channel open, or it is full."""
        with self.lock:
            return self.put(namespace, name, message)

    def put(self, namespace: str, name: str, message: bytes) -> bool:
        """Puts in a message if there is room. Called with the lock held."""
        queue, _ = self._queues.get((namespace, name), (None, None))
        if queue is None or len(queue) >= _MOST["channel_messages"]:
            return False
        if len(message) > _MOST["message_bytes"]:
            return False
        if self._waiting_bytes + len(message) > self.limits.node_channel_bytes:
            return False
        self._waiting_bytes += len(message)
        queue.append(message)
        return True

    def take(self, namespace: str, name: str) -> bytes | None:
        """Takes out the oldest message, None if there is none. Called with the lock held."""
        queue = self._queues[namespace, name][0]
        if not queue:
            return None
        self._waiting_bytes -= len(queue[0])
        return queue.popleft()

    def members(self, namespace: str, name: str) -> "list[ChannelTable]":
        """The pods that have an existing channel open. Called with the lock held."""
        return self._queues[namespace, name][1]

    def enter(self, name: str, pod: "ChannelTable") -> None:
        """A pod opened a channel. Called with the lock held."""
        self._queues.setdefault((pod.namespace, name), (deque(), []))[1].append(pod)

    def leave(self, name: str, pod: "ChannelTable") -> None:
        """A pod closed it; with the last one the messages go. Called with the lock held."""
        queue, pods = self._queues[pod.namespace, name]
        pods.remove(pod)
        if not pods:
            self._waiting_bytes -= sum(map(len, queue))
            del self._queues[pod.namespace, name]


class ChannelTable:
    """The channels that one pod has open, by handle. Results below zero are the ABI's errors."""

    def __init__(self, hub: ChannelHub, namespace: str) -> None:
        self.namespace = namespace
        self.max_open = _MOST["channels"]
        self._hub = hub
        self._open: dict[int, str] = {}
        self.on_claim: Callable[[], None] = lambda: None
        """Called on any thread when a claim has changed, once the pod has used k32_interlock."""

    @property
    def is_any_open(self) -> bool:
        """Whether the pod has a channel."""
        return bool(self._open)

    def open(self, name: str) -> int:
        """A new handle, the lowest free number from 1."""
        limits = self._hub.limits
        if not name or len(name.encode()) > limits.pod_channel_name_bytes:
            return _INVAL
        with self._hub.lock:
            if len(self._open) >= min(limits.pod_channels, self.max_open):
                return _NOMEM
            handle = next(h for h in range(1, len(self._open) + 2) if h not in self._open)
            self._add(handle, name)
            return handle

    def send(self, handle: int, message: bytes) -> int:
        """The message's length; -11 if it is too long, or the queue or the node is full."""
        with self._hub.lock:
            name = self._open.get(handle)
            if name is None:
                return _BADF
            return len(message) if self._hub.put(self.namespace, name, message) else _AGAIN

    def receive(self, handle: int) -> bytes | int:
        """The oldest message, which is gone then; -11 if there is none."""
        with self._hub.lock:
            name = self._open.get(handle)
            if name is None:
                return _BADF
            message = self._hub.take(self.namespace, name)
            return _AGAIN if message is None else message

    def close(self, handle: int) -> int:
        """Closes a channel: 0, or -9."""
        with self._hub.lock:
            name = self._open.pop(handle, None)
            if name is None:
                return _BADF
            self._hub.leave(name, self)
            return 0

    def interlock(self, name: bytes, operation: int) -> int:
        """k32_interlock, whose names have the scope of a channel's."""
        with self._hub.lock:
            self._hub.interlocks.listeners[self] = self.on_claim
            return self._hub.interlocks.operate(self, self.namespace, name, operation)

    def snapshot(self) -> list[Channel]:
        """The open channels by handle."""
        with self._hub.lock:
            return [Channel(handle, self._open[handle]) for handle in sorted(self._open)]

    def reopen(self, channels: Iterable[Channel]) -> None:
        """Opens a snapshot's channels under their handles, before the pod is called."""
        self.detach()
        with self._hub.lock:
            for channel in channels:
                self._add(channel.handle, channel.name)

    def detach(self) -> None:
        """The pod has ended: closes all, and withdraws its members of interlocks."""
        with self._hub.lock:
            for name in self._open.values():
                self._hub.leave(name, self)
            self._open.clear()
            self._hub.interlocks.forget(self)

    def _add(self, handle: int, name: str) -> None:
        self._open[handle] = name
        self._hub.enter(name, self)
