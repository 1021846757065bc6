"""The pod ABI of one instance: the host functions that its module may import, and the calls that the node makes.

`Instance` says what a call means. How it is made is known only here: the export's name, its arguments and its result.
"""

from collections.abc import Callable
from http import HTTPStatus
from typing import Protocol

from kube32.contract import ABI, Limits, text
from kube32.formats.k32s import HeldEvent
from kube32.formats.wasm_module import ModuleInfo
from kube32.model.call_rules import CallRules
from kube32.wasm.abi._sockets import SocketFunctions
from kube32.wasm.abi.assets import Assets
from kube32.wasm.abi.blobs import BlobFunctions
from kube32.wasm.abi.calls import CallFunctions
from kube32.wasm.abi.devices import device_functions
from kube32.wasm.abi.events import EventFunctions
from kube32.wasm.abi.files import FileFunctions
from kube32.wasm.abi.grants import Firewall
from kube32.wasm.abi.http import ResponseFunctions, request_block
from kube32.wasm.abi.node import NodeFunctions
from kube32.wasm.host import Call, HostServices, HttpCall, NotStarted, PodExit, Takes, Trap
from kube32.wasm.memory import PodMemory
from kube32.wasm.waits import Waits

_ALLOC, _HANDLE, _EVENT, _TICK = "k32_alloc", "k32_handle", "k32_event", "k32_tick"
TICK_EXPORT = _TICK
"""The export in which a pod continues its open outbound calls."""
_INIT, _RESTORED, _STOP = "k32_init", "k32_restored", "k32_stop"
_MOST = ABI.limits
_WITH_EXIT_CODE = ("main", "app_main")


class CallExport(Protocol):
    """Calls an export by name; returns its i32, None if it has no result. `timeout_ms` None: no deadline."""

    def __call__(self, export: str, *arguments: int, timeout_ms: int | None) -> int | None: ...


class PodAbi:
    """One instance's ABI. `functions` are the host functions by name.

    `call` calls an export; `sleep` sleeps for some seconds and returns whether the pod was interrupted. `rules` are for
    each call, but an entry point has no deadline. `memory_limit` is what the pod may have at most, in bytes.
    """

    def __init__(
        self,
        info: ModuleInfo,
        services: HostServices,
        memory: PodMemory,
        limits: Limits,
        *,
        call: CallExport,
        sleep: Callable[[float], bool],
        waits: Waits,
        memory_limit: int,
        restored: bool,
        rules: CallRules,
    ) -> None:
        exports, entry_point = info.abi_exports, info.entry_point
        serves = entry_point is None
        self.takes = Takes(
            requests=serves and _HANDLE in exports,
            events=serves and _EVENT in exports,
            ticks=serves and _TICK in exports,
            stop=serves and _STOP in exports,
        )
        first = _RESTORED if restored else _INIT
        self.names: dict[Call, str] = {
            "begin": first,
            "request": _HANDLE,
            "event": _EVENT,
            "tick": _TICK,
            "stop": _STOP,
            "run": entry_point or "",
        }
        self._info = info
        self._services = services
        self._exports = exports
        self._restored = restored
        self._clock = services.clock
        self._log = services.log
        self._memory = memory
        self._call = call
        self._timeout_ms = rules.timeout_ms
        self._request_bytes = rules.request_bytes
        self._response = ResponseFunctions(memory, limits, waits, Assets(services.bundle))
        firewall = Firewall(services)
        self.functions = {
            **self._response.functions(),
            **NodeFunctions(services, memory, limits, memory_limit, sleep).functions(),
            **EventFunctions(services, memory, limits, firewall, sleep).functions(),
            **FileFunctions(services.files, memory).functions(),
            **CallFunctions(services, memory, firewall, waits, self._response.chain).functions(),
            **BlobFunctions(services, memory).functions(),
            **SocketFunctions(services, memory, limits, firewall).functions(),
            **device_functions(services, memory, firewall, waits),
        }

    def flush(self) -> None:
        """The call goes on for a while: what it has written so far goes to the client."""
        self._response.flush()

    def begin(self) -> None:
        """Constructors and k32_init, or k32_restored. A result other than 0 says that the pod cannot begin."""
        if not self._restored:
            if len(self._services.args) > 1 and "args_get" not in self._info.imported(ABI.wasi.module):
                self._log(text.statuses.args_unused())
            if self._info.constructor is not None:
                self._call(self._info.constructor, timeout_ms=self._timeout_ms)
        name = self.names["begin"]
        if name not in self._exports:
            return
        result = self._call(name, timeout_ms=self._timeout_ms)
        if result and self._restored:
            raise Trap(name, "trap", text.traps.returned(export=name, result=result))
        if result:
            raise NotStarted(text.traps.returned(export=name, result=result))

    def handle(self, request: HttpCall) -> None:
        """Writes the request into the pod's memory and calls k32_handle. The client gets an answer in any case."""
        block = request_block(request)
        if len(block) > self._request_bytes:
            answer(request, "too_large", self._request_bytes)
            return
        self._response.open(request)
        failure = "no_buffer"
        try:
            place = self._place(block)
            if place is not None:
                failure = "no_response"
                self._call(_HANDLE, place, len(block), timeout_ms=self._timeout_ms)
            if not self._response.begun:
                answer(request, failure)
                self._log(text("statuses", failure, method=request.method, target=request.target))
        except PodExit:
            if self._response.begun:
                request.answered = True
            else:
                answer(request, failure)
            raise
        except Trap as trap:
            # What the pod had begun to say, and nobody has seen, is worth nothing: it may be half of it.
            if self._response.stands:
                request.answered = True
            elif trap.kind != "interrupted":
                answer(request, failure)
            raise
        finally:
            self._response.close()

    def event(self, event: HeldEvent) -> None:
        """Writes topic and payload into one buffer and calls k32_event. Without a buffer the event is lost."""
        topic = event.topic.encode()
        place = self._place(topic + event.payload)
        if place is not None:
            behind = place + len(topic)
            self._call(_EVENT, place, len(topic), behind, len(event.payload), timeout_ms=self._timeout_ms)

    def tick(self) -> int | None:
        """k32_tick. A result above 0 asks for the next one soon."""
        result = self._call(_TICK, self._clock.now_ms() & 0xFFFFFFFF, timeout_ms=self._timeout_ms)
        return _MOST["tick_again_ms"] if result is not None and result > 0 else None

    def before_stop(self) -> None:
        """k32_stop."""
        self._call(_STOP, timeout_ms=self._timeout_ms)

    def run(self) -> int:
        """The entry point; its i32 is the exit code, but for _start."""
        name = self.names["run"]
        params = self._info.type_of(self._info.exports[name].index).params
        result = self._call(name, *[0] * len(params), timeout_ms=None)
        return result if name in _WITH_EXIT_CODE and result is not None else 0

    def _place(self, data: bytes) -> int | None:
        """Asks the pod for room and writes the data there, with a 0 byte behind it. None if it gives no room."""
        if _ALLOC not in self._exports:
            return None
        place = self._call(_ALLOC, len(data) + 1, timeout_ms=self._timeout_ms)
        if place is None or place <= 0 or not self._memory.holds(place, len(data) + 1):
            return None
        self._memory.write(place, data + b"\0")
        return place


def answer(request: HttpCall, failure: str, limit: int = 0) -> None:
    """The answer that the node gives in the pod's place; `limit` is what a request may have, if it was too large."""
    status, body = ABI.answers[failure]
    request.response_status = HTTPStatus(status)
    request.response_headers = [("Content-Type", "application/json")]
    request.response_body = bytearray(body.replace(b" 16 KiB", f" {limit // 1024} KiB".encode()))
    request.answered = True
