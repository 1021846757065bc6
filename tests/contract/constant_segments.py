"""Modules with a constant segment, for the tests of both engines and as seeds of the fuzzer."""

import random

import wasmtime

from kube32.contract import NAMES

ADDRESS = 0xFFFFFF01
CONTENT = random.Random(0).randbytes(40)
_NARROW = ("8_s", "8_u", "16_s", "16_u")
LOADS = [
    *(f"{kind}.load" for kind in ("i32", "i64", "f32", "f64")),
    *(f"i32.load{width}" for width in _NARROW),
    *(f"i64.load{width}" for width in (*_NARROW, "32_s", "32_u")),
]
END = ADDRESS + len(CONTENT)
MEMORY = 32  # less than the segment, which must not count against the limit
POINTERS = [
    0,
    1,
    9,
    10,
    MEMORY,
    ADDRESS - 0x10000,
    ADDRESS - 300,
    ADDRESS - 1,
    ADDRESS,
    *range(END - 8, END + 2),
    0xFFFFFFFF,
]


def marker(content=b"\1"):
    payload = bytes([len(NAMES.constants_section)]) + NAMES.constants_section.encode() + content
    return bytes([0, len(payload)]) + payload


def unmarked(body, address=ADDRESS):
    """k32_tick runs `body` with the parameter $p. The constants are the second of three segments."""
    escaped = "".join(f"\\{byte:02x}" for byte in CONTENT)
    text = f"""(module
        (import "env" "k32_state_save" (func $save (param i32 i32) (result i32)))
        (memory 1)
        (func (export "k32_tick") (param $p i32) (result i32)
            (local $i32 i32) (local $i64 i64) (local $f32 f32) (local $f64 f64)
            {body})
        (data (i32.const 16) "variables") (data (i32.const {address}) "{escaped}") (data "passive"))"""
    return bytes(wasmtime.wat2wasm(text))


def module(body, address=ADDRESS):
    return unmarked(body, address) + marker()


def load_bodies(load):
    """One for each form that the firmware's translator can give the load. Each stores the result at address 0."""
    kind, slot, computed = load[:3], "(local.get $p)", "(i32.xor (local.get $p) (local.get $i32))"
    operands = [f"(i32.const {ADDRESS + 3})", f"offset={ADDRESS} (i32.const 3)"]
    for pointer in (slot, computed):
        operands += [f"offset={offset} {pointer}" for offset in (0, 5, 300, ADDRESS - 1, ADDRESS + 1)]
        operands += [f"(i32.add {pointer} (i32.const {added}))" for added in (2, 0x10000)]
        operands.append(f"(i32.add (i32.shl {pointer} (i32.const 2)) (i32.const {ADDRESS}))")
    for operand in operands:
        for value in (f"({load} {operand})", f"(local.tee ${kind} ({load} {operand}))"):
            yield f"({kind}.store (i32.const 0) {value}) ({kind}.store (i32.const 8) (local.get ${kind})) i32.const 0"


def seeds():
    """The fuzzer passes small arguments, so these add the segment's address themselves."""
    pointer = f"(i32.add (local.get $p) (i32.const {ADDRESS}))"
    return [
        *(module(f"(drop ({load} offset=30 {pointer})) i32.const 0") for load in LOADS),
        module(f"(memory.copy (i32.const 0) {pointer} (i32.const 39)) i32.const 0"),
        module(f"(i32.store {pointer} (i32.const 1)) i32.const 0"),
        module(f"(call $save {pointer} (i32.const 4))"),
    ]
