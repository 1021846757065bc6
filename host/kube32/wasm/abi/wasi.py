"""WASI preview 1 (contract/wasi.yaml). A call that fails has no effect; a bad pointer gives EFAULT."""

import os
import struct
from collections.abc import Callable
from functools import partial

from kube32.contract import ABI, Limits
from kube32.contract.abi import WasiFunction
from kube32.system import virtual_time
from kube32.wasm.abi.callbacks import HostFunction
from kube32.wasm.abi.output import LineBuffer
from kube32.wasm.abi.state import Interrupted, signed
from kube32.wasm.host import HostServices, PodExit
from kube32.wasm.memory import PodMemory

_ERRORS, _CONSTANTS = ABI.wasi.errors, ABI.wasi.constants
_SUCCESS, _BADF, _FAULT, _INVAL = (_ERRORS[name] for name in ("success", "badf", "fault", "inval"))
_STREAMS, _STEP_NS = _CONSTANTS["streams"], _CONSTANTS["clock_step_ns"]
_STDIN, _STDOUT, _STDERR = range(_STREAMS)
_RANDOM_CHUNK = 65536

_U32, _U64 = struct.Struct("<I"), struct.Struct("<Q")
_IOVEC = struct.Struct("<II")  # address, length
_FDSTAT = struct.Struct("<B7xQ8x")  # file type, rights
_FILESTAT = struct.Struct("<16xB47x")  # file type
_SUBSCRIPTION = struct.Struct("<QB7xI4xQ8xH6x")  # user data, type, clock or descriptor, timeout, flags
_EVENT = struct.Struct("<QHB21x")  # user data, error, type


def _random_bytes(count: int) -> bytes:
    if (test := virtual_time.current) is None:
        return os.urandom(count)
    return b"".join(test.random().to_bytes(4, "little") for _ in range(0, count, 4))[:count]


class WasiFunctions:
    """The WASI functions of one instance. `sleep` takes seconds and returns whether the pod was interrupted."""

    def __init__(
        self, services: HostServices, memory: PodMemory, limits: Limits, sleep: Callable[[float], bool]
    ) -> None:
        self._services = services
        self._memory = memory
        self._sleep = sleep
        self._outputs = {fd: LineBuffer(services.log, limits.pod_log_line_bytes) for fd in (_STDOUT, _STDERR)}

    def functions(self) -> dict[str, HostFunction]:
        """By import name."""
        return {
            name: partial(_unsupported, function) if function.error else getattr(self, f"_{name}")
            for name, function in ABI.wasi.functions.items()
        }

    def flush(self) -> None:
        """Logs unfinished lines. Called when a call into the pod ends, so a snapshot has none to carry."""
        for output in self._outputs.values():
            output.flush()

    def _store(self, *parts: tuple[int, bytes]) -> int:
        """Writes each part to its address, all or none."""
        if not all(self._memory.holds(at, len(data)) for at, data in parts):
            return _FAULT
        for at, data in parts:
            self._memory.write(at, data)
        return _SUCCESS

    # --- arguments and environment ---

    def _args_sizes_get(self, count_at: int, size_at: int) -> int:
        return self._store_sizes(self._services.args, count_at, size_at)

    def _args_get(self, pointers_at: int, text_at: int) -> int:
        return self._store_strings(self._services.args, pointers_at, text_at)

    def _environ_sizes_get(self, count_at: int, size_at: int) -> int:
        return self._store_sizes(self._variables(), count_at, size_at)

    def _environ_get(self, pointers_at: int, text_at: int) -> int:
        return self._store_strings(self._variables(), pointers_at, text_at)

    def _variables(self) -> list[str]:
        return [f"{name}={value}" for name, value in sorted(self._services.env.items())]

    def _store_sizes(self, strings: list[str], count_at: int, size_at: int) -> int:
        size = sum(len(string.encode()) + 1 for string in strings)
        return self._store((count_at, _U32.pack(len(strings))), (size_at, _U32.pack(size)))

    def _store_strings(self, strings: list[str], pointers_at: int, text_at: int) -> int:
        pointers, block = bytearray(), bytearray()
        for string in strings:
            pointers += _U32.pack((text_at + len(block)) & 0xFFFFFFFF)
            block += string.encode() + b"\0"
        return self._store((pointers_at, bytes(pointers)), (text_at, bytes(block)))

    # --- standard streams ---

    def _buffers(self, at: int, count: int, result_at: int) -> tuple[int, list[tuple[int, int]]]:
        """The error of a read's or write's arguments, and its buffers."""
        if count > _CONSTANTS["most_items"]:
            return _INVAL, []
        table = self._memory.part(at, count * _IOVEC.size)
        if table is None or not self._memory.holds(result_at, _U32.size):
            return _FAULT, []
        buffers = list(_IOVEC.iter_unpack(table))
        return _SUCCESS if all(self._memory.holds(*buffer) for buffer in buffers) else _FAULT, buffers

    def _fd_write(self, fd: int, at: int, count: int, written_at: int) -> int:
        if fd not in self._outputs:
            return _BADF
        error, buffers = self._buffers(at, count, written_at)
        if error:
            return error
        written = 0
        for address, length in buffers:
            data = self._memory.read(address, min(length, _CONSTANTS["write_bytes"] - written))
            self._outputs[fd].write(data)
            written += len(data)
        return self._store((written_at, _U32.pack(written)))

    def _fd_read(self, fd: int, at: int, count: int, read_at: int) -> int:
        if fd != _STDIN:
            return _BADF
        return self._buffers(at, count, read_at)[0] or self._store((read_at, _U32.pack(0)))

    def _fd_fdstat_get(self, fd: int, at: int) -> int:
        rights = _CONSTANTS["input_rights" if fd == _STDIN else "output_rights"]
        return (
            self._store((at, _FDSTAT.pack(_CONSTANTS["character_device"], rights)))
            if fd < _STREAMS
            else _BADF
        )

    def _fd_filestat_get(self, fd: int, at: int) -> int:
        return self._store((at, _FILESTAT.pack(_CONSTANTS["character_device"]))) if fd < _STREAMS else _BADF

    def _fd_close(self, fd: int) -> int:
        return _SUCCESS if fd < _STREAMS else _BADF

    # --- time ---

    def _clocks_ms(self) -> dict[int, int]:
        if virtual_time.current:
            virtual_time.current.threads.note_clock_read()
        return {
            _CONSTANTS["clock_realtime"]: self._services.unix_ms(),
            _CONSTANTS["clock_monotonic"]: self._services.clock.now_ms(),
        }

    def _clock_res_get(self, clock: int, at: int) -> int:
        return self._store((at, _U64.pack(_STEP_NS))) if clock in self._clocks_ms() else _INVAL

    def _clock_time_get(self, clock: int, _precision: int, at: int) -> int:
        now = self._clocks_ms().get(clock)
        return _INVAL if now is None else self._store((at, _U64.pack(now * _STEP_NS % 2**64)))

    def _poll_oneoff(self, at: int, events_at: int, count: int, count_at: int) -> int:
        if not 0 < count <= _CONSTANTS["most_items"]:
            return _INVAL
        ranges = (at, count * _SUBSCRIPTION.size), (events_at, count * _EVENT.size), (count_at, _U32.size)
        if not all(self._memory.holds(*each) for each in ranges):
            return _FAULT
        clocks = self._clocks_ms()
        addresses = range(at, at + count * _SUBSCRIPTION.size, _SUBSCRIPTION.size)
        first_ms = min(self._subscription(address, clocks)[0] for address in addresses)
        ready = 0
        for address in addresses:
            wait_ms, event = self._subscription(address, clocks)
            if wait_ms == first_ms:
                self._memory.write(events_at + ready * _EVENT.size, event)
                ready += 1
        self._memory.write(count_at, _U32.pack(ready))
        if first_ms and self._sleep(first_ms / 1000):
            raise Interrupted
        return _SUCCESS

    def _subscription(self, at: int, clocks: dict[int, int]) -> tuple[int, bytes]:
        """The ms until a subscription is ready, and its event."""
        user, kind, subject, timeout_ns, flags = _SUBSCRIPTION.unpack(
            self._memory.read(at, _SUBSCRIPTION.size)
        )
        wait_ms, error = 0, _INVAL
        if kind == _CONSTANTS["event_read"]:
            error = _SUCCESS if subject == _STDIN else _BADF
        elif kind == _CONSTANTS["event_write"]:
            error = _SUCCESS if subject in self._outputs else _BADF
        elif kind == _CONSTANTS["event_clock"] and subject in clocks:
            start_ms = clocks[subject] if flags & _CONSTANTS["absolute_time"] else 0
            wait_ms, error = max(0, -(-timeout_ns // _STEP_NS) - start_ms), _SUCCESS
        return min(wait_ms, _CONSTANTS["sleep_most_ms"]), _EVENT.pack(user, error, kind)

    # --- the process ---

    def _random_get(self, at: int, length: int) -> int:
        if not self._memory.holds(at, length):
            return _FAULT
        for done in range(0, length, _RANDOM_CHUNK):
            self._memory.write(at + done, _random_bytes(min(_RANDOM_CHUNK, length - done)))
        return _SUCCESS

    def _sched_yield(self) -> int:
        return _SUCCESS

    def _proc_exit(self, code: int) -> None:
        raise PodExit(signed(code))


def _unsupported(function: WasiFunction, *arguments: int) -> int:
    return (
        _BADF if function.fd is not None and arguments[function.fd] >= _STREAMS else _ERRORS[function.error]
    )
