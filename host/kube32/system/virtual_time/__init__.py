"""The clock that `kube32-cli test` controls (docs/internals/testing.md), as the code of a simulator node sees it.

A thread that runs a pod must come from `start_thread`, and wait only for an event from `new_event`.
"""

import os
import threading
import time
from collections.abc import Callable
from functools import cache
from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from kube32.system.virtual_time.node import NodeClock

VARIABLE = "KUBE32_TEST_CLOCK"

STEADY_VARIABLE = "KUBE32_STEADY_CLUSTER"
"""The runner sets this to 1 if the test never stops its control plane and cannot lose one node alone."""
PODS_ONLY_ANNOTATION = "test.kube32.io/mqtt-pods-only"
"""While the namespace kube-system has it, the MQTT bridge of a test leaves out the Devices, whose polls are costly.

firmware/src/mqtt/bridge.cpp has the same name.
"""

_STEADY_S = 10 * 365 * 24 * 3600.0

current: NodeClock | None = None
"""Set while this process is a node of such a test."""


class Event(Protocol):
    """The part of threading.Event that one waiting thread needs."""

    def is_set(self) -> bool: ...
    def set(self) -> None: ...
    def clear(self) -> None: ...
    def wait(self, timeout: float | None = None) -> bool: ...


def is_steady() -> bool:
    """Whether this process is a node of a test that cannot lose a node."""
    return current is not None and os.environ.get(STEADY_VARIABLE) == "1"


def stretched(seconds: float) -> float:
    """Returns the period of a heartbeat, or the time for which one may be missed. In a steady test, neither ends."""
    return _STEADY_S if is_steady() else seconds


def new_event() -> Event:
    return current.threads.new_event() if current else threading.Event()


def start_thread(target: Callable[[], None], name: str, pod: str = "") -> None:
    """`pod` is the name that an error shows if the thread holds up the clock."""
    if current:
        current.threads.start(target, name, pod)
    else:
        threading.Thread(target=target, name=name, daemon=True).start()


@cache
def prepare() -> None:
    """Makes the functions of `time` follow `current`. Call it first, because modules keep references to them."""
    monotonic, monotonic_ns, unix, unix_ns = time.monotonic, time.monotonic_ns, time.time, time.time_ns
    time.monotonic = lambda: current.now_ms / 1000 if current else monotonic()
    time.monotonic_ns = lambda: current.now_ms * 1_000_000 if current else monotonic_ns()
    time.time = lambda: current.unix_ms / 1000 if current else unix()
    time.time_ns = lambda: current.unix_ms * 1_000_000 if current else unix_ns()
