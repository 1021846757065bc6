"""An instance of a module with counters, which records what its calls cost."""

import ctypes
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property
from heapq import nlargest
from typing import Any

from kube32.formats.k32s import HeldEvent
from kube32.wasm.borrowed import ffi, global_get
from kube32.wasm.costs import records, weights
from kube32.wasm.costs.counters import Counters, python_thread
from kube32.wasm.host import HttpCall
from kube32.wasm.instance import Instance
from kube32.wasm.native import NEVER
from kube32.wasm.places import _plain

_SLOW_UNITS = records.SLOW_S / weights.seconds(1)
_UNRECORDED_SHARE = 16
"""Fewer than one in so many calls of a kind are not in the file yet, so a killed node loses little."""
_MOST_WITH_CALLEES, _MOST_OWN = 5, 3


@dataclass(slots=True)
class _Tally:
    """The calls of one kind. `count` and `sum_units` are for those since the last record."""

    recorded: int = 0
    most_units: int = -1
    count: int = 0
    sum_units: int = 0


class CountedInstance(Instance):
    """For a module that is loaded `with_counters`. Call `record_as` before `begin`."""

    def record_as(self, workload: str, settings: records.Settings, *, is_driver: bool) -> None:
        """The node polls a driver, so its requests are summed up as ticks are."""
        assert isinstance(self.module.counters, Counters)
        self._workload = workload
        self._settings = settings
        self._is_driver = is_driver
        self._tallies: defaultdict[str, _Tally] = defaultdict(_Tally)
        self._slots = self.module.counters.slots(self.module.info)
        self._value = ffi.wasmtime_val_t()
        self._value_address, self._fields = ctypes.addressof(self._value), self._value.of
        self._total = self._counter(self._slots.total)
        thread = python_thread(self.module.info)
        self._thread = None if thread is None else self._counter(self._slots.functions[thread][0])
        self._total_before = self._thread_before = 0
        self._has_functions = thread is None and bool(self._slots.functions)
        self._clear = self._native.export(self.module.hidden.name("z", 0))

    def begin(self) -> None:
        self._counted("restore" if self.restored else "start", super().begin)

    def handle(self, request: HttpCall) -> None:
        path = request.target.partition("?")[0]  # a query may hold a secret
        self._counted(f"{request.method} {path}", super().handle, request, is_request=not self._is_driver)

    def event(self, event: HeldEvent) -> None:
        self._counted(f"event {event.topic}", super().event, event)

    def tick(self) -> int | None:
        return self._counted("tick", super().tick)

    def before_stop(self) -> None:
        self._counted("stop", super().before_stop)

    def run(self) -> int:
        return self._counted(self.name_of("run"), super().run)

    def _counted[T](self, call: str, work: Callable[..., T], *arguments: Any, is_request: bool = False) -> T:
        try:
            return work(*arguments)
        finally:
            self._account(call, is_request)

    def _account(self, call: str, is_request: bool) -> None:
        total = self._read(self._total)
        units = blocking_units = total - self._total_before
        self._total_before = total
        if self._thread is not None:
            in_thread = self._read(self._thread)
            blocking_units -= in_thread - self._thread_before
            self._thread_before = in_thread
        if blocking_units > _SLOW_UNITS and self.entry_point is not None:
            blocking_units = 0  # such a program is one long call by design
        is_slow = blocking_units > _SLOW_UNITS
        if not (is_slow or self._settings.is_profile):
            return
        tally = _Tally() if is_request else self._tallies[call]
        tally.count += 1
        tally.sum_units += units
        if is_slow or units > tally.most_units or tally.count * _UNRECORDED_SHARE > tally.recorded:
            self._record(call, units, blocking_units, tally, is_request)
        if self._has_functions:
            self._native.set_deadline(NEVER)
            self._native.call(self._clear)

    def _record(self, call: str, units: int, blocking_units: int, tally: _Tally, is_request: bool) -> None:
        settings = self._settings
        record = records.Record(
            *(self._workload, settings.board, settings.is_native, _plain(call), units, blocking_units),
            count=tally.count,
            sum_units=tally.sum_units,
            is_request=is_request,
            functions=self._costliest() if self._has_functions and units > tally.most_units else [],
        )
        records.append(settings.file, record)
        tally.recorded += tally.count
        tally.most_units = max(tally.most_units, units)
        tally.count = tally.sum_units = 0

    def _costliest(self) -> list[tuple[str, int, int]]:
        """Those that take the most with their callees, and those that take the most themselves."""
        called = [
            (function, units, self._read(own))
            for function, (whole, own) in self._function_counters.items()
            if (units := self._read(whole))
        ]
        chosen = {
            *nlargest(_MOST_WITH_CALLEES, called, key=lambda row: row[1]),
            *nlargest(_MOST_OWN, called, key=lambda row: row[2]),
        }
        names = self.module.function_names
        return [(names[function], whole, own) for function, whole, own in sorted(chosen)]

    @cached_property
    def _function_counters(self) -> dict[int, tuple[Any, Any]]:
        pairs = self._slots.functions.items()
        return {function: (self._counter(whole), self._counter(own)) for function, (whole, own) in pairs}

    def _counter(self, index: int) -> Any:
        return ctypes.byref(self._native.export(self.module.hidden.name("c", index)))

    def _read(self, counter: Any) -> int:
        global_get(self._native.context, counter, self._value_address)
        value: int = self._fields.i64
        return value
