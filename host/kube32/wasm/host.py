"""What an instance and its node exchange: services, the pod's clock, an HTTP call, how a call ends."""

import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from dataclasses import dataclass, field
from pathlib import Path
from typing import Literal, Protocol

from kube32.contract import ABI, CONSTANTS, text
from kube32.hardware.board import Board, Claim
from kube32.hardware.signals import EdgeQueue
from kube32.net.service_call import ServiceCall
from kube32.wasm.channels import ChannelTable
from kube32.wasm.files import FileTable
from kube32.wasm.guard import Guard
from kube32.wasm.heap import Heap
from kube32.wasm.idle import Idleness
from kube32.wasm.open_calls import OpenCalls
from kube32.wasm.sockets import Sockets

_NS_PER_MS = 1_000_000


Call = Literal["begin", "request", "event", "tick", "stop", "run"]
"""What a node asks of a pod. `run` is the one call of an entry point, between `begin` and its end."""


@dataclass(frozen=True, slots=True)
class Takes:
    """Which calls a pod takes after it has begun; one with an entry point takes none of them."""

    requests: bool
    events: bool
    ticks: bool
    stop: bool = False


@dataclass(frozen=True, slots=True)
class Place:
    """A place in a pod's source. `where` is "main.c:12", or a byte of the module. `own`: not in a library."""

    function: str
    where: str
    own: bool = True

    def __str__(self) -> str:
        return text.traps.place(function=self.function, where=self.where)


class Trap(Exception):
    """A call that did not return.

    `export` was called. `kind` is "trap" (the module's own fault), "deadline" (it took too long), "interrupted" (the
    node ended it) or "fault" (the node failed in a host function). `message` says it in words; `exit_code` is what the
    container ends with. `places` are the calls that were under way, the innermost first.
    """

    def __init__(
        self, export: str, kind: str, message: str, exit_code: int = CONSTANTS.pod_exit_trap
    ) -> None:
        super().__init__(f"{export}: {message}")
        self.export = export
        self.kind = kind
        self.message = message
        self.exit_code = exit_code
        self.places: tuple[Place, ...] = ()
        self.is_stack_overflow = False


class PodExit(Exception):
    """A pod with an entry point ended itself."""

    def __init__(self, code: int) -> None:
        super().__init__(f"exit code {code}")
        self.code = code


class NotStarted(Exception):
    """The pod said that it cannot begin. str() is the reason."""


class PodClock:
    """The pod's clock in ms: never backward, still while frozen, from 0 when it is made.

    It follows CLOCK_MONOTONIC: a wall clock that jumps does not move it.
    """

    __slots__ = ("_base_ns", "_lock", "_started_ns")

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._base_ns = 0
        self._started_ns: int | None = time.monotonic_ns()

    def now_ms(self) -> int:
        """Whole ms on the pod's clock."""
        with self._lock:
            return self._now_ns() // _NS_PER_MS

    def freeze(self) -> None:
        """Stops the clock, if it runs."""
        with self._lock:
            self._base_ns = self._now_ns()
            self._started_ns = None

    def thaw(self) -> None:
        """Lets the clock go on, if it stands."""
        with self._lock:
            if self._started_ns is None:
                self._started_ns = time.monotonic_ns()

    def now_us(self) -> int:
        """The same time in microseconds."""
        with self._lock:
            return self._now_ns() // 1000

    def offset_us(self) -> int:
        """The pod's clock minus CLOCK_MONOTONIC. It is constant while the clock runs."""
        with self._lock:
            return (self._base_ns - (self._started_ns or time.monotonic_ns())) // 1000

    def set(self, ms: int) -> None:
        """Sets the clock: to 0 at a start, to the pod time at a restore. It runs or stands as before."""
        with self._lock:
            self._base_ns = ms * _NS_PER_MS
            if self._started_ns is not None:
                self._started_ns = time.monotonic_ns()

    def _now_ns(self) -> int:
        if self._started_ns is None:
            return self._base_ns
        return self._base_ns + time.monotonic_ns() - self._started_ns


class BodySink(Protocol):
    """Takes a response's body while the pod writes it. Called on the pod's thread.

    It calls `on_room`, on any thread, when `has_room` may have become true.
    """

    on_room: Callable[[], None]

    def has_room(self) -> bool:
        """Whether `write` should be called now. If not, the client has much to read yet."""

    def write(self, data: bytes | memoryview) -> bool:
        """Takes a piece; False if nobody reads any more. It may wait for others, to go out with them.

        A memoryview is of the pod's memory: it is read before this returns.
        """

    def push(self) -> None:
        """The call goes on for a while: what was written goes out now."""

    def end(self) -> None:
        """Nothing more comes, although the call goes on."""


@dataclass(slots=True)
class HttpCall:
    """A request to a pod, and the response that the pod makes.

    `target` is the path with its query, as it came. The response's headers are as the pod set them; none
    of them frames a body or a connection.
    """

    method: str
    target: str
    headers: list[tuple[str, str]] = field(default_factory=list)
    body: bytes = b""
    response_status: int = 200
    response_headers: list[tuple[str, str]] = field(default_factory=list)
    response_body: bytearray = field(default_factory=bytearray)
    # Whether there is a response although the call trapped.
    answered: bool = False
    # Where the body goes while the pod writes it; what is left at the end is in `response_body`. None: all of it.
    sink: BodySink | None = None
    # Whether the node has ended the response in the middle of its body.
    is_cut_off: bool = False
    # Whether a part of the body has gone to the sink.
    is_streaming: bool = False
    is_closed: bool = False

    def close(self) -> None:
        """Stops waiting for the client: a further write fails, and leaves the response cut off. Any thread."""
        self.is_closed = True
        if self.sink is not None:
            self.sink.on_room()


@dataclass(slots=True)
class HostServices:
    """What the host functions of one instance use. They call these on the instance's thread, so none may block.

    `log` takes what the pod logs at once, cut to the contract's length, without its last line end. `unix_ms` returns
    0 if the wall clock is unset. `publish` takes topic and payload, which are within the contract's limits, and
    returns the number of receivers on this node, or an error of the ABI. `call_service` returns the status of the
    answer, or an error of the ABI, and the body. `bundle` is the folder with the files of the image, there or not;
    `blobs` the one with the node's blobs, None if it keeps none, of which the pod may open `blob_names`. `heap` is the
    node's memory for pods. `args` is the argv of a WASI program. `outputs` collects the pins that the pod sets.
    `save_state` and `load_state` use the workload's saved state, and may return an error of the ABI.
    `is_stopping` is set when k32_stop is called.
    `guards` returns the present value of the annotation kube32.io/guards. `pod_serial` is k32_pod_serial for a
    pod, and `report_serial` for a Device.
    """

    log: Callable[[str], None]
    clock: PodClock
    unix_ms: Callable[[], int]
    env: dict[str, str]
    channels: ChannelTable
    files: FileTable
    publish: Callable[[str, bytes], int]
    grants: frozenset[str] = frozenset()
    call_service: "Callable[[ServiceCall], Future[tuple[int, bytes]]] | None" = None
    bundle: Path | None = None
    blobs: Path | None = None
    blob_names: frozenset[str] = frozenset()
    heap: Heap = field(default_factory=Heap)
    args: list[str] = field(default_factory=list)
    board: Board | None = None
    claim: Claim | None = None
    outputs: set[int] = field(default_factory=set)
    save_state: Callable[[bytes], int] = lambda _value: ABI.errors["K32_ERR_NODEV"]
    load_state: Callable[[], bytes | int] = lambda: ABI.errors["K32_ERR_NODEV"]
    is_stopping: bool = False
    edges: EdgeQueue = field(default_factory=EdgeQueue)
    guard: Guard | None = None
    sockets: Sockets | None = None
    open_calls: OpenCalls = field(default_factory=OpenCalls)
    guards: Callable[[], str] = lambda: ""
    idleness: Idleness = field(default_factory=Idleness)
    pod_serial: Callable[[str], int] = lambda _name: 0
    report_serial: Callable[[str], int] = lambda _device: 0
