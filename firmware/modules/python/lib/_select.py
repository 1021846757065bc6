"""The rest of `select`, for programs that have sockets or name `select.select`."""

import select as _basic
import sys

from micropython import const

_ENOENT = const(2)
_IOCTL_POLL = const(3)
_ONE_SHOT = const(1)
_MASKS = (1, 4, 8 | 16)  # of the three lists


class poll(_basic.poll):
    def __init__(self) -> None:
        from collections import OrderedDict

        self._masks = OrderedDict()

    def modify(self, stream: object, mask: int) -> None:
        if stream not in self._masks:
            raise OSError(_ENOENT)
        self._masks[stream] = mask

    def _wait_once(self, ms: int) -> list:
        """The node wakes the pod for a socket, whereas other streams are polled."""
        ready = []
        for stream, mask in self._masks.items():
            if not hasattr(stream, "_is_udp"):
                return super()._wait_once(ms)
            if events := stream.ioctl(_IOCTL_POLL, mask):
                ready.append((stream, events))
        if not self._masks:
            return super()._wait_once(ms)
        sys.modules["_net"].sleep(0 if ready else ms)
        return ready

    def poll(self, ms: int | None = -1) -> list:
        return super().poll(-1 if ms is None else ms)

    def ipoll(self, ms: int | None = -1, flags: int = 0) -> list:
        ready = super().ipoll(ms)
        if flags & _ONE_SHOT:
            for stream, _ in ready:
                self.modify(stream, 0)
        return ready


def select(rlist: list, wlist: list, xlist: list, timeout: float | None = None) -> tuple[list, list, list]:
    """The streams that are readable, writable and failed. `timeout` is in seconds."""
    poller = poll()
    for index, streams in enumerate((rlist, wlist, xlist)):
        for stream in streams:
            poller.register(stream, poller._masks.get(stream, 0) | _MASKS[index])
    found = [], [], []
    for stream, events in poller.poll(None if timeout is None else int(timeout * 1000)):
        for index, mask in enumerate((1, 4, ~5)):
            if events & mask:
                found[index].append(stream)
    return found


_basic.poll, _basic.select = poll, select
