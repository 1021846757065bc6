"""The kernel of kube32.io/interp-mops: the contract's bytes are its text, and its count is right."""

import base64

import wasmtime
from tests.unit.wasm.conftest import Lab

from kube32.contract import LIMITS
from kube32.contract.data import load
from kube32.formats.wasm_module import parse_module
from kube32.wasm import interp_mops
from kube32.wasm.code import bodies, instructions, locals_of
from kube32.wasm.speed import kernel

LOOP = 0x03
END = 0x0B


def test_the_bytes_are_the_assembled_text() -> None:
    assert kernel() == bytes(wasmtime.wat2wasm(load("speed.yaml")["wat"]))


def test_the_loop_has_as_many_instructions_as_the_contract_counts() -> None:
    wasm = kernel()
    code = next(s for s in parse_module(wasm, LIMITS).sections if s.id == 10)
    ((start, end),) = bodies(wasm, code.payload_offset, code.payload_offset + code.size)
    ops = [op for op, _, _ in instructions(wasm, locals_of(wasm, start)[1], end)]
    inside = ops[ops.index(LOOP) + 1 :]
    assert inside.index(END) == load("speed.yaml")["instructions"]
    assert str(load("speed.yaml")["iterations"]) in load("speed.yaml")["wat"]


def test_the_check_of_an_interpreter_is_what_wasmtime_computes() -> None:
    check = load("speed.yaml")["check"]
    assert base64.b64decode(check["module"]) == bytes(wasmtime.wat2wasm(check["wat"]))
    store = wasmtime.Store()
    instance = wasmtime.Instance(store, wasmtime.Module(store.engine, base64.b64decode(check["module"])), [])
    call = instance.exports(store)[check["export"]]
    assert isinstance(call, wasmtime.Func) and call(store) == check["result"]


def test_the_probe_of_calls_is_what_wasmtime_computes():
    speed = load("speed.yaml")
    module = base64.b64decode(speed["calls"]["module"])
    assert module == bytes(wasmtime.wat2wasm(speed["calls"]["wat"]))
    store, word = wasmtime.Store(), wasmtime.ValType.i32()
    invert = wasmtime.Func(store, wasmtime.FuncType([word], [word]), lambda value: ~value)
    instance = wasmtime.Instance(store, wasmtime.Module(store.engine, module), [invert])
    assert instance.exports(store)[speed["check"]["export"]](store) == speed["calls"]["result"]


def test_the_figure_is_a_speed(lab: Lab) -> None:
    assert 1 < interp_mops(lab.engine, 5) < 1_000_000
