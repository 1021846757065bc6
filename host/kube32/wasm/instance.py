"""A running pod: a module with memory, host functions and state; calls, deadlines, capture, restore.

Whoever runs a pod speaks of calls: `begin`, then `handle`, `event` and `tick` as far as the pod `takes` them, or
`run` if it has an entry point. Which exports these are is known to the folder `abi` alone.
"""

import errno
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any, Self

from wasmtime import TrapCode

from kube32.contract import ABI, CONSTANTS, K32S, Limits, text
from kube32.formats.k32s import Expectation, HeldEvent, Reader, Snapshot
from kube32.model.call_rules import CallRules
from kube32.model.footprint import reserved_bytes
from kube32.model.luggage import SECTIONS
from kube32.system import virtual_time
from kube32.wasm.abi import Interrupted, NotOffered, PodAbi, callback
from kube32.wasm.abi.callbacks import HostFunction
from kube32.wasm.abi.wasi import WasiFunctions
from kube32.wasm.engine import LoadedModule
from kube32.wasm.heap import NoMemory
from kube32.wasm.host import Call, HostServices, HttpCall, PodExit, Trap
from kube32.wasm.memory import PodMemory
from kube32.wasm.native import NEVER, NativeInstance, NativeTrap, new_trap
from kube32.wasm.plan import plan_memory
from kube32.wasm.rewrite import data_end
from kube32.wasm.state import InstanceState
from kube32.wasm.waits import Waits

START = "(start)"
"""What a Trap calls instantiation and the module's start function."""

_LOOK_TICKS = 10
"""How often, in ms, a running call looks whether it was interrupted. A nearer deadline is met to the ms."""

_QUICK_NS, _QUICK_CALLS = 3_000_000, 16
"""After so many calls in a row that took no more processor time, the next one keeps Python's lock: to hand that on and
to get it back for each host function is most of a short call's time."""

_HOLDING_BUDGET_MS = 100
"""A call with a nearer deadline does not keep the lock: the alarm would come too late for it."""

_NO_ADDRESS_SPACE = (
    "cannot reserve the 4 GiB of virtual address space that each pod needs; run ulimit -v unlimited"
)

_LET_GO_S = 0.001
_NS_PER_MS = 1_000_000
_MEMORY, _ARITHMETIC = CONSTANTS.pod_exit_memory, CONSTANTS.pod_exit_arithmetic
_TRAPS = {
    TrapCode.STACK_OVERFLOW.value: (text.traps.stack, _MEMORY),
    TrapCode.MEMORY_OUT_OF_BOUNDS.value: (text.traps.memory_bounds, _MEMORY),
    TrapCode.TABLE_OUT_OF_BOUNDS.value: (text.traps.table_bounds, _MEMORY),
    TrapCode.INDIRECT_CALL_TO_NULL.value: (text.traps.null_element, _MEMORY),
    TrapCode.BAD_SIGNATURE.value: (text.traps.signature, _MEMORY),
    TrapCode.INTEGER_OVERFLOW.value: (text.traps.integer_overflow, _ARITHMETIC),
    TrapCode.INTEGER_DIVISION_BY_ZERO.value: (text.traps.divide_by_zero, _ARITHMETIC),
    TrapCode.BAD_CONVERSION_TO_INTEGER.value: (text.traps.conversion, _ARITHMETIC),
    TrapCode.UNREACHABLE.value: (text.traps.unreachable, CONSTANTS.pod_exit_trap),
}
"""What each of the engine's traps is called, and the exit code of the container."""

_ALLOCATION_TRAPS = (TrapCode.UNREACHABLE.value, TrapCode.MEMORY_OUT_OF_BOUNDS.value)
"""How a program fails when its allocator gets no memory."""

_TOLD = ("trap", "deadline")
"""The kinds of traps that are the pod's own fault: it is told where."""


class Instance:
    """A module in a container. One thread at a time; only `interrupt` may come from another.

    Make it with `start`. Calls raise Trap, and PodExit when the pod ends itself. After a Trap the instance can be
    called again, with half-done state, as the module left it.
    """

    def __init__(
        self,
        module: LoadedModule,
        limits: Limits,
        memory_limit: int | None,
        services: HostServices,
        *,
        restored: bool,
        rules: CallRules,
    ) -> None:
        self.module = module
        self.services = services
        self.restored = restored
        self.rules = rules
        self._limits = limits
        self._plan = plan_memory(module.info, memory_limit, limits)
        self._interrupted = virtual_time.new_event()
        self._waits = Waits(self._aside)
        self.is_sleeping = False
        self._deadline_ns: int | None = None
        self._fault: tuple[str, BaseException] | None = None
        self._ticker, self._alarm = module.engine.ticker, module.engine.alarm
        # The message for a trap, if the running call's last memory.grow was refused.
        self._out_of_memory: Callable[..., str] | None = None
        self._quick_calls = 0
        # Whether the last call took long, but perhaps not by its own work.
        self._in_doubt = False
        # When the call began that keeps the lock; None: it is free.
        self._held_since: int | None = None
        self._exports: dict[str, tuple[Any, bool]] = {}
        constants = module.info.constants
        added_bytes = module.counters.memory_bytes if module.counters else 0
        largest_memory = max(self._plan.limit_bytes, constants.length if constants else 0, added_bytes)
        self._native = NativeInstance(
            module.engine.native, largest_memory, limits.pod_table_elements, self._on_epoch
        )
        pod_memory = PodMemory()
        self._abi = self._make_abi(pod_memory)
        uses_wasi = module.info.imported(ABI.wasi.module)
        self._wasi = WasiFunctions(services, pod_memory, limits, self._sleep) if uses_wasi else None
        self.takes = self._abi.takes
        self._names = self._abi.names
        imports = self._imports()
        try:
            self._native.instantiate(module.compiled(self._plan.sub_page), imports)
        except NativeTrap as trap:
            if "mmap failed to reserve" in trap.message:
                raise OSError(errno.ENOMEM, _NO_ADDRESS_SPACE) from None
            raise self._trap(START, trap, None) from None
        self._memory = self._native.memory(self._native.export(module.hidden.name("m", 0)))
        if self._plan.sub_page:
            self._memory.grow(self._plan.limit_bytes - data_end(module.info))
        pod_memory.attach(self._memory)
        self._let_grow()
        try:
            reserved = reserved_bytes(memory_limit, module.info.memory_maximum)
            self._share = services.heap.open(module.digest, module.info.size, self._memory.size, reserved)
        except NoMemory:
            self._memory.close()
            self._native.close()
            raise
        self._state = InstanceState(module, self._native, self._memory, self._plan, self._share)

    @classmethod
    def start(
        cls,
        module: LoadedModule,
        *,
        limits: Limits,
        memory_limit: int | None,
        services: HostServices,
        restore: bool = False,
        rules: CallRules | None = None,
    ) -> Self:
        """A new instance. Its start function is run, unless the instance is to be restored. Compiles the module if
        the cache does not have it.

        `memory_limit` is in bytes; `rules` None are the contract's. Raises ModuleRefused if the module needs
        more memory, NoMemory if the node has none left, Trap if a segment does not fit the module's own memory or
        table, or if the start function fails. The caller sets the pod's clock.
        """
        instance = cls(
            module,
            limits,
            memory_limit,
            services,
            restored=restore,
            rules=rules or CallRules(limits.pod_call_timeout_ms),
        )
        if not restore and module.hidden.start is not None:
            function = instance._native.export(module.hidden.name("s", 0))
            try:
                instance._run(START, function, limits.pod_call_timeout_ms)
            except BaseException:
                instance.close()
                raise
        return instance

    @property
    def memory_bytes(self) -> int:
        """The size of linear memory now."""
        self._memory.refresh()
        return self._memory.size

    @property
    def serves_assets(self) -> bool:
        """Whether the module can respond with the files of its image."""
        return any(entry.name == "k32_resp_asset" for entry in self.module.info.imports)

    @property
    def heap_bytes(self) -> int:
        """What it takes of its node's memory for pods, without the module."""
        sockets = self.services.sockets
        return self._share.size + (sockets.charged_bytes if sockets else 0)

    def has(self, export: str) -> bool:
        """Whether the module has an export of the pod ABI."""
        return export in self.module.info.abi_exports

    @property
    def entry_point(self) -> str | None:
        """The name of the entry point; None for a pod that takes calls."""
        return self.module.info.entry_point

    def name_of(self, call: Call) -> str:
        """The name of a call's export, for messages."""
        return self._names[call]

    # --- calls, one at a time ---

    def begin(self) -> None:
        """Tells the pod that it has started or, in a restored instance, that it goes on. Before all others."""
        self._abi.begin()

    def handle(self, request: HttpCall) -> None:
        """Has the pod answer a request. The response is in `request` afterwards."""
        self._abi.handle(request)

    def event(self, event: HeldEvent) -> None:
        """Has the pod handle an event."""
        self._abi.event(event)

    def tick(self) -> int | None:
        """Lets the pod do something on its own; returns the ms until its next tick, None for its interval."""
        return self._abi.tick()

    def before_stop(self) -> None:
        """Tells the pod that its memory is about to be discarded."""
        self.services.is_stopping = True
        self._abi.before_stop()

    def run(self) -> int:
        """Runs the entry point to its end, without a deadline; returns the exit code."""
        return self._abi.run()

    def call(self, export: str, *arguments: int, timeout_ms: int | None) -> int | None:
        """Calls an export of the pod ABI by name; returns its i32, None if it has no result. For `abi`, benches and
        tests.

        `timeout_ms` None: no deadline. Raises Trap, PodExit, and KeyError if the module does not have the export.
        """
        known = self._exports.get(export)
        if known is None:
            known = self._exports[export] = self._abi_export(export)
        function, has_result = known
        result = self._run(export, function, timeout_ms, arguments)
        if not has_result:
            return None
        return result - 0x100000000 if result & 0x80000000 else result

    def interrupt(self) -> None:
        """Ends the running call, within 10 ms or when its host function returns, and all later ones. Any thread."""
        self._interrupted.set()
        self._waits.interrupt()

    def blockers(self) -> list[str]:
        """Why the pod cannot move, as far as the instance knows: open files, dropped segments."""
        self._native.set_deadline(NEVER)
        return [*self.services.files.blockers(), *self._state.blockers(self._native.call)]

    def capture(self, unix_ms: int, events: list[HeldEvent]) -> Snapshot:
        """The state of the frozen pod. Each snapshot of the same freeze is the same.

        Its memory is the pod's own: it may be read until the pod is called again, also after `close`.
        """
        return self._state.capture(self.services, unix_ms, events)

    def accepts(self, event: HeldEvent) -> bool:
        """Whether the module handles events of this size."""
        fits = (
            len(event.payload) <= self._limits.pod_payload_bytes
            and len(event.topic.encode()) <= self._limits.pod_topic_bytes
        )
        if not (self.takes.events and fits):
            return False
        guard = self.services.guard
        return guard is None or guard.may_receive(event.topic, len(event.payload))

    def expectation(self) -> Expectation:
        """What a snapshot must be to be restored here."""
        return self._state.expectation()

    def restorer(self) -> Reader:
        """A reader that writes memory into this instance while it is fed. After a refusal, close the instance."""
        return Reader(
            limits=self._limits,
            expect=self._state.expectation(),
            memory_sink=self._state.write_memory,
            on_header=self._state.begin_memory,
            own=SECTIONS,
        )

    def apply(self, snapshot: Snapshot) -> None:
        """Sets globals, tables, clock and channels from what `restorer` read. The clock runs or stands as before."""
        self._state.apply(snapshot, self.services)

    def close(self) -> None:
        """Frees everything, open files, channels and sockets too. Nothing may be called afterwards."""
        self.services.files.close_all()
        self.services.channels.detach()
        self.services.open_calls.close_all()
        if self.services.sockets:
            self.services.sockets.release()
        self._exports.clear()
        del self._abi, self._wasi
        self._memory.close()
        self._native.close()
        self._share.close()

    def _make_abi(self, memory: PodMemory) -> PodAbi:
        return PodAbi(
            self.module.info,
            self.services,
            memory,
            self._limits,
            call=self.call,
            sleep=self._sleep,
            waits=self._waits,
            memory_limit=self._plan.limit_bytes,
            restored=self.restored,
            rules=self.rules,
        )

    def _abi_export(self, name: str) -> tuple[Any, bool]:
        """The function of an ABI export, and whether it has a result."""
        if not self.has(name) and name != self.module.info.constructor:
            raise KeyError(name)
        info = self.module.info
        return self._native.export(name), bool(info.type_of(info.exports[name].index).result_codes)

    def _run(
        self, export: str, function: Any, timeout_ms: int | None, arguments: tuple[int, ...] = ()
    ) -> int:
        """Calls a function under a deadline."""
        if self._interrupted.is_set():
            raise Trap(export, "interrupted", text.traps.interrupted())
        begun = time.monotonic_ns()
        self._waits.failed_calls = 0
        # To ask for the thread's own time costs as much as a short call, so that only a doubt is worth it.
        used_ns = time.thread_time_ns() if self._in_doubt else 0
        ticks = _LOOK_TICKS
        self._deadline_ns = None
        if timeout_ms is not None:
            self._deadline_ns = begun + timeout_ms * _NS_PER_MS
            ticks = min(timeout_ms, _LOOK_TICKS)
        try:
            if self._alarm and self._quick_calls >= _QUICK_CALLS and (timeout_ms or 0) >= _HOLDING_BUDGET_MS:
                self._held_since = begun
                self._native.set_deadline(1)
                self._alarm.arm()
                return self._native.call(function, arguments, holding=True)
            self._native.set_deadline(ticks)
            self._ticker.enter(self)
            return self._native.call(function, arguments)
        except NativeTrap as trap:
            raise self._trap(export, trap, timeout_ms) from None
        finally:
            self._held_since = self._out_of_memory = None
            self._ticker.leave(self)
            if self._wasi is not None:
                self._wasi.flush()
            self._judge(time.monotonic_ns() - begun, used_ns)

    def _judge(self, taken_ns: int, used_ns: int) -> None:
        """Counts quick calls. One that took long may have waited for others: then the next one tells."""
        if taken_ns >= _QUICK_NS and not self._in_doubt:
            self._in_doubt = True
            return
        quick = taken_ns < _QUICK_NS or time.thread_time_ns() - used_ns < _QUICK_NS
        self._quick_calls = self._quick_calls + 1 if quick else 0
        self._in_doubt = taken_ns >= _QUICK_NS

    def _on_epoch(self) -> int:
        """Called while a call runs: the ms until the next look, 0 to end the call."""
        if self._held_since is not None:
            return self._on_alarm(self._held_since)
        if self._interrupted.is_set():
            return 0
        self._abi.flush()
        if self._deadline_ns is None:
            return _LOOK_TICKS
        left_ns = self._deadline_ns - time.monotonic_ns()
        if left_ns <= 0:
            return 0
        return min(_LOOK_TICKS, 1 + left_ns // _NS_PER_MS)

    def _on_alarm(self, held_since: int) -> int:
        """As _on_epoch, for a call that keeps Python's lock: it lets the others have it, and goes on."""
        now = time.monotonic_ns()
        if now - held_since > _QUICK_NS:
            self._abi.flush()
            time.sleep(_LET_GO_S)
            if self._deadline_ns is not None:  # that was not the call's time
                self._deadline_ns += time.monotonic_ns() - now
        if self._interrupted.is_set() or (self._deadline_ns or now) < now:
            return 0
        assert self._alarm is not None
        self._alarm.arm()
        return 1

    def _sleep(self, seconds: float) -> bool:
        """Sleeps for the pod; returns whether the call is to end: it was interrupted, or has taken its time."""
        late = False
        if self._deadline_ns is not None:
            left = max(self._deadline_ns - time.monotonic_ns(), 0) / 1e9
            late, seconds = left <= seconds, min(seconds, left)
        self._abi.flush()
        self._ticker.leave(self)  # sleeping needs no ticks
        self.is_sleeping = True
        try:
            return self._interrupted.wait(seconds) or late
        finally:
            self.is_sleeping = False
            self._go_on()

    @contextmanager
    def _aside(self) -> Iterator[None]:
        """Entered while the pod waits for others: that does not count as the call's time.

        It does for a call that keeps repeating a failed HTTP call, which would otherwise never end.
        """
        begun = time.monotonic_ns()
        is_retry = self._waits.failed_calls >= self._limits.pod_failed_calls
        if is_retry and self._deadline_ns is not None and begun >= self._deadline_ns:
            raise Interrupted
        self._abi.flush()
        self._ticker.leave(self)
        try:
            yield
        finally:
            self._go_on()
            if self._deadline_ns is not None and not is_retry:
                self._deadline_ns += time.monotonic_ns() - begun

    def _go_on(self) -> None:
        """The call has waited, and others had the lock. If it keeps that, the alarm looks after it, else the ticker."""
        if self._held_since is not None:
            self._held_since = time.monotonic_ns()
        else:
            self._ticker.enter(self)

    def _imports(self) -> list[Any]:
        """The host functions in the order in which the module imports them."""
        functions = {
            ABI.module: self._abi.functions,
            ABI.wasi.module: self._wasi.functions() if self._wasi else {},
        }
        types = self.module.engine.func_types
        imports = []
        for declared in self.module.info.imports:
            found = self.module.info.types[declared.type_index]
            function = functions[declared.module].get(declared.name) or partial(_not_offered, declared.module)
            run = callback(
                self._imported(function),
                len(found.params),
                bool(found.results),
                partial(self._on_fault, declared.name),
            )
            signature = found.params, found.results
            imports.append(
                self._native.host_function(types.address(signature), run, found.results == ("i64",))
            )
        return imports

    def _imported(self, function: HostFunction) -> HostFunction:
        """Returns what the module imports for a host function. A subclass may wrap it."""
        return function

    def _let_grow(self) -> None:
        """The module's memory.grow becomes `_grow` (rewrite.py)."""
        table = self._native.export(self.module.hidden.name("r", 0))
        if table is not None:
            run = callback(self._grow, 1, True, partial(self._on_fault, "memory.grow"))
            signature = self.module.engine.func_types.address((("i32",), ("i32",)))
            self._native.put_function(table, self._native.host_function(signature, run, False))

    def _grow(self, pages: int) -> int:
        """Returns the pages before, -1 if the pod may not have so many, or the node has no memory left."""
        self._memory.refresh()
        limit, most = self._plan.limit_bytes, self.module.info.memory_maximum
        before = 1 if self._plan.sub_page else self._memory.size // K32S.page_bytes
        if pages == 0:
            return before
        if most is not None and not self._plan.sub_page:
            limit = min(limit, most * K32S.page_bytes)
        if (before + pages) * K32S.page_bytes > limit:
            self._out_of_memory = partial(text.traps.memory_limit, limit=limit)
            return -1
        if self.services.guard and not self.services.guard.may_grow_memory(
            (before + pages) * K32S.page_bytes
        ):
            self._out_of_memory = text.traps.memory_node
            return -1
        try:
            self._share.grow(pages * K32S.page_bytes)
            self._memory.grow(pages)
        except NoMemory, NativeTrap:  # of the node, or of the system
            self._out_of_memory = text.traps.memory_node
            return -1
        self._out_of_memory = None
        return before

    def _on_fault(self, function: str, fault: BaseException) -> int:
        """A host function raised: the call ends with a trap, and the node goes on."""
        self._fault = (function, fault)
        return new_trap()

    def _trap(self, export: str, trap: NativeTrap, timeout_ms: int | None) -> Exception:
        """The exception for a failed call, with the places where the module was."""
        failed = self._failure(export, trap, timeout_ms)
        if isinstance(failed, Trap) and failed.kind in _TOLD:
            failed.places = self.module.places(trap.frames, self._plan.sub_page, trap.code)
        return failed

    def _failure(self, export: str, trap: NativeTrap, timeout_ms: int | None) -> Exception:
        fault, self._fault = self._fault, None
        if fault is not None:
            return self._faulted(export, *fault, timeout_ms)
        if trap.code in _TRAPS:
            words, exit_code = _TRAPS[trap.code]
            if self._out_of_memory is not None and trap.code in _ALLOCATION_TRAPS:
                return Trap(export, "trap", self._out_of_memory(cause=words()), exit_code)
            failure = Trap(export, "trap", words(), exit_code)
            failure.is_stack_overflow = trap.code == TrapCode.STACK_OVERFLOW.value
            return failure
        if self._interrupted.is_set():
            return Trap(export, "interrupted", text.traps.interrupted())
        if self._deadline_ns is not None and time.monotonic_ns() >= self._deadline_ns:
            return Trap(export, "deadline", text.traps.deadline(ms=timeout_ms), CONSTANTS.pod_exit_budget)
        return Trap(export, "trap", text.traps.other(cause=" ".join(trap.message.split())))

    def _faulted(self, export: str, function: str, fault: BaseException, timeout_ms: int | None) -> Exception:
        if isinstance(fault, PodExit):
            return fault
        if isinstance(fault, NotOffered):
            return Trap(export, "trap", text.traps.not_offered(function=f"{fault}.{function}"))
        if isinstance(fault, Interrupted):
            if not self._interrupted.is_set():
                return Trap(export, "deadline", text.traps.deadline(ms=timeout_ms), CONSTANTS.pod_exit_budget)
            return Trap(export, "interrupted", text.traps.interrupted())
        if not isinstance(fault, Exception):
            raise fault
        cause = f"{type(fault).__name__}: {fault}"
        return Trap(export, "fault", text.traps.fault(function=function, cause=cause))


def _not_offered(module: str, *_: int) -> int:
    """In the place of a function that the node does not have: the pod runs as long as it does not call it."""
    raise NotOffered(module)
