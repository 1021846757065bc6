"""An instance of a module with probes, which keeps its counts in a file."""

from collections.abc import Mapping
from functools import partial
from typing import Any

from kube32.contract import Limits
from kube32.wasm.abi import callback
from kube32.wasm.abi.callbacks import HostFunction
from kube32.wasm.coverage import exchange
from kube32.wasm.coverage.micropython import Frames
from kube32.wasm.coverage.probes import CONSTANTS_EXPORT, COUNTS_EXPORT, LOOKUP_EXPORT, Probes
from kube32.wasm.engine import LoadedModule
from kube32.wasm.instance import Instance


class CoveredInstance(Instance):
    """It saves its counts before each host function and after each call, so a kill loses no line that had an effect."""

    def __init__(
        self, module: LoadedModule, limits: Limits, memory_limit: int | None, *others: Any, **options: Any
    ) -> None:
        probes = module.counters
        assert isinstance(probes, Probes)
        super().__init__(
            module, limits, memory_limit and memory_limit + probes.extra_bytes, *others, **options
        )
        self._saved = exchange.new_counts(probes.folder, probes.slots)
        added_memory = self._native.memory(self._native.export(module.hidden.name(COUNTS_EXPORT, 0)))
        self._counts = added_memory.view[: len(self._saved)]

    def count_python(self, slots: Mapping[tuple[str, int], int]) -> None:
        """Sets the slot of each file and line. Call it for the Python runtime, before `begin`."""
        constants = self.module.info.constants
        assert constants is not None
        assert constants.offset is not None
        segment = self._native.memory(self._native.export(self.module.hidden.name(CONSTANTS_EXPORT, 0)))
        frames = Frames(constants.offset, bytes(segment.view))

        def slot_of(frame: int) -> int:
            self._memory.refresh()
            place = frames.line_start(self._memory.view, frame)
            return slots.get(place, exchange.UNCOUNTED) if place else exchange.UNCOUNTED

        run = callback(slot_of, 1, True, partial(self._on_fault, "coverage"))
        signature = self.module.engine.func_types.address((("i32",), ("i32",)))
        table = self._native.export(self.module.hidden.name(LOOKUP_EXPORT, 0))
        self._native.put_function(table, self._native.host_function(signature, run, False))

    def close(self) -> None:
        self._saved.close()
        del self._counts  # it keeps the store alive
        super().close()

    def _save(self) -> None:
        self._saved[:] = self._counts

    def _imported(self, function: HostFunction) -> HostFunction:
        def saving(*arguments: int) -> Any:
            self._save()
            return function(*arguments)

        return saving

    def _run(
        self, export: str, function: Any, timeout_ms: int | None, arguments: tuple[int, ...] = ()
    ) -> int:
        try:
            return super()._run(export, function, timeout_ms, arguments)
        finally:
            self._save()

    def _on_epoch(self) -> int:
        self._save()  # an endless loop may call no host function
        return super()._on_epoch()
