"""Links the shipped rules module and output drivers to world.c, which plays a history and records the pins."""

import base64
import struct
from pathlib import Path
from typing import NamedTuple

import wasmtime
from tests.unit.python import rig as python
from tests.unit.rules.rig import MEMORY_BYTES

from kube32.contract import ABI
from kube32.formats import leb128
from kube32.sdk.compilers import c_compiler

OUTPUTS, SENSORS = ("relay", "fan", "lamp"), ("air", "attic")
FAULTY, STARTING = -1, -2
SENSE, PRESS, COMMAND, EDIT, FREEZE, THAW, CHECKPOINT, FAILOVER, RESTART, POWER_CUT, DRIVER, MIGRATE = range(
    12
)
STOP, REMOVE = 12, 13
OVERLAPPED = 1 << len(OUTPUTS)
_ENTRIES = ("k32_init", "k32_alloc", "k32_handle", "k32_tick", "k32_event", "k32_restored", "read", "write")
_FIRST_SLOT, _MAX_STEPS = 8, 128
_PROGRAM, _STEP = struct.Struct("<II2048s2752s256s"), struct.Struct("<bbbbi")
_RECORD, _MAX_RECORDS = struct.Struct("<ihBBB3x"), 4096
_COPY = """(module (import "" "world" (memory $world 1)) (import "" "pod" (memory $pod SIZE))
  (func (export "read") (param i32 i32 i32) (memory.copy $world $pod (local.get 0) (local.get 1) (local.get 2)))
  (func (export "write") (param i32 i32 i32) (memory.copy $pod $world (local.get 0) (local.get 1) (local.get 2))))"""
_LOG_BYTES = 65536
_PYTHON_OUTPUT = """
    from kube32 import driver
    from machine import Pin
    sensor = Pin(2, Pin.IN)
    if driver.setting("on-pin"):
        driver.output(Pin(1, Pin.OUT, value=0).value)
    else:
        uart = driver.uart()
        driver.outputs("other", "zone")(lambda index, on: index and uart.write("ON" if on else "OFF"))

    @driver.readings(current_a="A")
    def read():
        if not sensor.value():
            raise OSError(19)
        return {"current_a": 1}
"""


class Step(NamedTuple):
    """`rival` is a second client's command at the same instant, as (target, value)."""

    operation: int
    target: int = 0
    value: int = 0
    seconds: int = 1
    rival: tuple = ()


class Record(NamedTuple):
    """A change of a pin to the brightness `value`, or with a `status`, a client's command."""

    at_ms: int
    status: int
    step: int
    output: int
    value: int


def _packed(step):
    operation, target, value, seconds, rival = Step(*step)
    return _STEP.pack(operation, target, value, 1 + 3 * rival[0] + rival[1] if rival else 0, seconds)


def _engine():
    config = wasmtime.Config()
    config.wasm_custom_page_sizes = True
    return wasmtime.Engine(config)


def _with_exact_memory(wasm):
    """As on a node, an access beyond the pod's limit then traps."""
    one_page = bytes.fromhex("05 04 01 01 01 01")
    size = leb128.encode(MEMORY_BYTES)
    in_bytes = b"\x01\x09" + size + size + b"\x00"
    assert wasm.count(one_page) == 1
    return wasm.replace(one_page, bytes([5, len(in_bytes)]) + in_bytes)


def _stub(store, signature):
    return wasmtime.Func(store, signature, lambda *_: 0 if signature.results else None)


def build(folder):
    options = [
        "-O2",
        "-mbulk-memory",
        "-Wno-unused-parameter",
        *(f"-D{name}={ABI.errors[name]}" for name in ("K32_ERR_TOOBIG", "K32_ERR_NOENT")),
    ]
    c_compiler().build(
        [Path(__file__).with_name("world.c")], folder / "world.wasm", [], options, ["--import-table"]
    )
    return (folder / "world.wasm").read_bytes()


class World:
    def __init__(self, world, rules, switch, light):
        """Without `switch`, the relay is a Python Device on a pin, and the fan a later output on a serial port."""
        engine, runtime = (_engine(), None) if switch else python._loaded()
        rules = _with_exact_memory(rules) if switch else rules
        self.store = store = wasmtime.Store(engine)
        self.has_pulse = self.has_two_boards = self.restores = False
        self.is_python = not switch
        pods = (switch, switch, light, rules)
        limits = wasmtime.Limits(_FIRST_SLOT + len(pods) * len(_ENTRIES), None)
        table = wasmtime.Table(store, wasmtime.TableType(wasmtime.ValType.funcref(), limits), None)
        self.exports = node = wasmtime.Instance(store, wasmtime.Module(store.engine, world), [table]).exports(
            store
        )
        for number, wasm in enumerate(pods):
            module = wasmtime.Module(store.engine, wasm) if wasm else runtime
            imports = [node.get(each.name) or _stub(store, each.type) for each in module.imports]
            pod = wasmtime.Instance(store, module, imports).exports(store)
            is_exact = switch and wasm is rules
            copy = wasmtime.Module(engine, _COPY.replace("SIZE", "1 (pagesize 1)" if is_exact else "1"))
            glue = wasmtime.Instance(store, copy, [node["memory"], pod["memory"]]).exports(store)
            for slot, name in enumerate(_ENTRIES, _FIRST_SLOT + number * len(_ENTRIES)):
                table.set(store, slot, pod.get(name) or glue.get(name))
        self._play = node["play"]
        whole = memoryview(node["memory"].get_buffer_ptr(store)).cast("B")
        self._programs = whole[node["shared_memory"](store) :]
        self._steps = self._programs[3 * _PROGRAM.size :]
        self._samples = self._steps[8 * _MAX_STEPS :]
        self._records = self._samples[8 * _MAX_STEPS :]
        self._log = self._records[4 + _RECORD.size * _MAX_RECORDS :]
        code = b"" if switch else python.packed(_PYTHON_OUTPUT)
        struct.pack_into("<I65536s", self._log, 4 + _LOG_BYTES, len(code), code)

    def load(self, versions):
        """Takes up to three compiled files."""
        for number, compiled in enumerate(versions):
            program, file = compiled.program, base64.b64encode(compiled.program)
            guards = " ".join(f"rules:{word}" for word in compiled.summary["data"]["guards"].split()).encode()
            at = number * _PROGRAM.size
            _PROGRAM.pack_into(self._programs, at, len(program), len(file), program, file, guards)

    def play(self, steps, has_clock, *, with_log=False, events_first=False, skips_ticks=True):
        """Returns world.c's Sample for each step."""
        self._steps[: 8 * len(steps)] = b"".join(map(_packed, steps))
        options = (has_clock, with_log, self.has_pulse, events_first, self.has_two_boards, self.restores)
        options += (skips_ticks,)
        self._play(self.store, len(steps), sum(bool(each) << bit for bit, each in enumerate(options)))
        samples = bytes(self._samples[: 8 * len(steps)])
        return [
            (samples[at : at + 3], samples[at + 3 : at + 6], samples[at + 6], samples[at + 7])
            for at in range(0, len(samples), 8)
        ]

    @property
    def records(self):
        """Those of the last history, in order."""
        end = 4 + _RECORD.size * struct.unpack_from("<I", self._records)[0]
        return [*map(Record._make, _RECORD.iter_unpack(self._records[4:end]))]

    @property
    def ticks(self):
        """How many the pods have had in the last history."""
        return self.exports["count_ticks"](self.store)

    @property
    def log(self):
        return bytes(self._log[4 : 4 + struct.unpack_from("<I", self._log)[0]]).decode()
