"""Host functions about the pod and its node: log, clocks, randomness, environment, memory, waiting."""

import secrets
from collections.abc import Callable
from functools import cached_property

from kube32.contract import ABI, NAMES, Limits
from kube32.system import virtual_time
from kube32.wasm.abi.state import Interrupted, signed
from kube32.wasm.host import HostServices, PodExit
from kube32.wasm.memory import PodMemory

_FAULT = ABI.errors["K32_ERR_FAULT"]
_UNSET = -1
_KEY_BYTES = ABI.limits["key_bytes"]
_U32_BYTES = 4
_GUARDS, _IDLE = NAMES.variable_guards.encode(), NAMES.variable_idle.encode()


def _counted(clock: Callable[[], int]) -> Callable[[], int]:
    """In virtual time, a busy wait must move the clock."""
    if (test := virtual_time.current) is None:
        return clock

    def read() -> int:
        test.threads.note_clock_read()
        return clock()

    return read


class NodeFunctions:
    """k32_log to k32_state_load. `sleep` takes seconds and returns whether the pod was interrupted."""

    def __init__(
        self,
        services: HostServices,
        memory: PodMemory,
        limits: Limits,
        memory_limit: int,
        sleep: Callable[[float], bool],
    ) -> None:
        self._services = services
        self._memory = memory
        self._limits = limits
        self._memory_limit = memory_limit
        self._sleep = sleep

    @cached_property
    def _env(self) -> dict[bytes, bytes]:
        """Made at the pod's first question: a restored pod's environment comes after its instance."""
        variables = self._services.env | {NAMES.variable_http_open: "1"}
        return {name.encode(): value.encode() for name, value in variables.items()}

    def functions(self) -> dict[str, Callable[..., int | None]]:
        """By ABI name."""
        return {
            "k32_log": self._log,
            "k32_time_ms": _counted(self._services.clock.now_ms),
            "k32_unix_time_ms": _counted(self._services.unix_ms),
            "k32_random": virtual_time.current.random
            if virtual_time.current
            else lambda: secrets.randbits(32),
            "k32_env_get": self._get_env,
            "k32_mem_stats": self._memory_figures,
            "esp32_get_time_us": _counted(self._services.clock.now_us),
            "esp32_delay_ms": self._delay,
            "k32_idle_until": self._idle_until,
            "k32_exit": _exit,
            "k32_state_save": self._save_state,
            "k32_state_load": self._load_state,
        }

    def _log(self, pointer: int, length: int) -> None:
        if self._memory.holds(pointer, length):
            line = self._memory.read(pointer, min(length, self._limits.pod_log_line_bytes))
            self._services.log(line.decode("utf-8", "replace").rstrip("\r\n"))

    def _get_env(self, key: int, length: int, out: int, capacity: int) -> int:
        """The full length of the value. A 0 byte goes behind it if there is room."""
        if not 0 < length <= _KEY_BYTES:
            return _FAULT
        source, target = self._memory.part(key, length), self._memory.part(out, capacity)
        if source is None or target is None:
            return _FAULT
        name = bytes(source)
        value = (name in (_GUARDS, _IDLE) and self._own_variable(name)) or self._env.get(name)
        if value is None:
            return _UNSET
        terminated = (value + b"\0")[:capacity]
        target[: len(terminated)] = terminated
        return len(value)

    def _own_variable(self, name: bytes) -> bytes:
        """The value of a variable that the node provides, or nothing."""
        if name == _GUARDS:
            return self._services.guards().encode()
        return b"1" if name == _IDLE and self._services.idleness.is_enabled else b""

    def _idle_until(self, low_bits: int) -> None:
        self._services.idleness.note(low_bits, self._services.clock.now_ms())

    def _save_state(self, data: int, length: int) -> int:
        if not self._memory.holds(data, length):
            return _FAULT
        if length > ABI.limits["state_bytes"]:
            return ABI.errors["K32_ERR_INVAL"]
        return self._services.save_state(self._memory.read(data, length))

    def _load_state(self, out: int, capacity: int) -> int:
        if not self._memory.holds(out, capacity):
            return _FAULT
        value = self._services.load_state()
        if isinstance(value, int):
            return value
        self._memory.write(out, value[:capacity])
        return len(value)

    def _memory_figures(self, used: int, limit: int) -> int:
        if not (self._memory.holds(used, _U32_BYTES) and self._memory.holds(limit, _U32_BYTES)):
            return _FAULT
        self._memory.write(used, self._memory.size.to_bytes(_U32_BYTES, "little"))
        self._memory.write(limit, min(self._memory_limit, 0xFFFFFFFF).to_bytes(_U32_BYTES, "little"))
        return 0

    def _delay(self, milliseconds: int) -> None:
        if self._sleep(max(0, min(signed(milliseconds), self._limits.pod_sleep_max_ms)) / 1000):
            raise Interrupted


def _exit(code: int) -> None:
    """Ends the container."""
    raise PodExit(signed(code))
