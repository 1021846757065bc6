"""Counts a simulated board's calls to outside hosts, as firmware/src/proxy/outbound.cpp does."""

import math
import time
from collections.abc import Iterator
from contextlib import contextmanager

from kube32.contract import ABI
from kube32.net.service_call import ServiceCall


class NoFreeSlot(Exception):
    """The call fails with K32_ERR_BUSY."""


class Slots:
    """Each call takes one slot, and streams get all slots but one."""

    def __init__(self, count: float = math.inf) -> None:
        self._count = count
        self._taken: list[Slot] = []

    @contextmanager
    def take(self, call: ServiceCall) -> Iterator[Slot]:
        """Raises NoFreeSlot."""
        if len(self._taken) >= self._count:
            raise NoFreeSlot
        slot = Slot(self)
        self._taken.append(slot)
        try:
            if call.transfer and call.transfer.options.is_stream:
                slot.become_stream()
            yield slot
        finally:
            self._taken.remove(slot)

    @property
    def admits_stream(self) -> bool:
        return sum(slot.is_stream for slot in self._taken) + 1 < self._count


class Slot:
    """The slot of one call. Its methods raise NoFreeSlot."""

    def __init__(self, slots: Slots) -> None:
        self.is_stream = False
        self._slots = slots
        self._began_s = time.monotonic()

    def become_stream(self) -> None:
        if not (self.is_stream or self._slots.admits_stream):
            raise NoFreeSlot
        self.is_stream = True

    def note_body(self, size: int) -> None:
        """The response of a call of k32_http_open has at least this size. A long or slow one is a stream."""
        is_slow = time.monotonic() - self._began_s > ABI.limits["call_timeout_max_ms"] / 1000
        if size > ABI.limits["stream_bytes"] or is_slow:
            self.become_stream()
