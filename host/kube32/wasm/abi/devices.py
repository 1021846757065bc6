"""Devices of boards. A node that lacks one answers as a board without it does."""

from collections.abc import Callable
from functools import partial

from kube32.contract import ABI, NAMES, AbiFunction
from kube32.hardware.calls import Calls
from kube32.model.grants import grant_named
from kube32.wasm.abi.grants import DENIED, Firewall
from kube32.wasm.abi.state import Interrupted
from kube32.wasm.host import HostServices
from kube32.wasm.memory import PodMemory
from kube32.wasm.waits import Waits

_ERRORS = ABI.errors
_FAULT, _INVAL, _NODEV = _ERRORS["K32_ERR_FAULT"], _ERRORS["K32_ERR_INVAL"], _ERRORS["K32_ERR_NODEV"]
_I32_BYTES = 4
_NEED_BYTES = ABI.constants["K32_NEED_MAX_BYTES"]


def device_functions(
    services: HostServices, memory: PodMemory, firewall: Firewall, waits: Waits | None = None
) -> dict[str, Callable[..., int | None]]:
    """By ABI name. Kernels are left out: a call to one traps."""

    def sleep(seconds: float) -> None:
        if waits is not None and waits.until(lambda: waits.interrupted, seconds):
            raise Interrupted

    board = services.board
    calls = (
        Calls(
            board,
            services.claim,
            memory,
            sleep,
            services.log,
            services.outputs,
            services.edges,
            services.clock.offset_us,
        )
        if board and services.claim
        else None
    )
    present = calls.grants if calls else set()

    def device(function: AbiFunction, *arguments: int) -> int:
        if firewall.denies(function.grant, function.name):
            return DENIED
        result = calls.call(function.name, *arguments) if calls and function.grant in present else _NODEV
        if result == DENIED:
            firewall.log_denied_unit(function.name, arguments[0] & 0xFFFFFFFF)
        return result

    def temperature(out: int) -> int:
        if firewall.denies("chip-temp", "esp32_chip_temp_read"):
            return DENIED
        if not memory.holds(out, _I32_BYTES):
            return _FAULT
        reading = board.milli_degrees if board else ABI.limits["chip_milli_degrees"]
        memory.write(out, reading.to_bytes(_I32_BYTES, "little", signed=True))
        return 0

    def need(devices: int, length: int) -> int:
        """0 if every device of the list is granted and here, -1 if one was not asked for, -19 if it is not here."""
        if not memory.holds(devices, length):
            return _FAULT
        listed = memory.read(devices, min(length, _NEED_BYTES)).replace(b",", b" ").split()
        words = {name.decode("latin-1") for name in listed} - {NAMES.need_directories}
        names = set(map(grant_named, words))
        if length > _NEED_BYTES or None in names:
            return _INVAL
        if any(n not in services.grants for n in names):
            return DENIED
        has_storage = services.blobs is not None
        return 0 if names <= {"ipc", "chip-temp", *present, *(["sd"] if has_storage else [])} else _NODEV

    found: dict[str, Callable[..., int | None]] = {
        f.name: partial(device, f) for f in ABI.functions.values() if f.group == "device"
    }
    found["esp32_chip_temp_read"] = temperature
    found["k32_need"] = need
    return found
