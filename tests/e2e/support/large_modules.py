"""Modules with any amount of code. Each request runs all of it, so one wrong instruction changes the response."""

import random
import struct
from dataclasses import dataclass

import wasmtime

from tests.wat import serves

_STEP_BYTES = 17
# Steps in a function. Like compiled libraries, most functions are small and a few have kilobytes.
_STEPS = (3, 6, 12, 24, 48, 250, 560)
_WEIGHTS = (30, 25, 20, 15, 8, 1.5, 0.5)


@dataclass(frozen=True)
class Large:
    wasm: bytes
    factors: list[int]

    def response(self, request):
        """What a pod responds to its request with this number, counted from 1."""
        value = request
        for factor in self.factors:
            value = ((value * factor) & 0xFFFFFFFF) ^ (value >> 7) ^ 1
        return struct.pack("<II", request, value)


def large(code_bytes, seed=0, *, function_bytes=0, pages=1):
    """At least `code_bytes` of code, in functions of mixed sizes or of `function_bytes`. It runs in 8 KiB."""
    chance = random.Random(seed)
    functions, factors = [], []
    while (left := -(-code_bytes // _STEP_BYTES) - len(factors)) > 0:
        steps = min(left, function_bytes // _STEP_BYTES or chance.choices(_STEPS, _WEIGHTS)[0])
        own = [chance.randrange(65, 8191) | 1 for _ in range(steps)]
        body = " ".join(
            f"local.get 0 i32.const {factor} i32.mul local.get 0 i32.const 7 i32.shr_u i32.xor "
            "i32.const 1 i32.xor local.set 0"
            for factor in own
        )
        functions.append(f"(func $f{len(functions)} (param i32) (result i32) {body} local.get 0)")
        factors += own
    calls = " ".join(f"call $f{index}" for index in range(len(functions)))
    wat = f"""(module {serves(f"{pages} {pages}", room=0x1000)} {" ".join(functions)}
      (func (export "k32_handle") (param i32 i32)
        (i32.store (i32.const 0) (i32.add (i32.load (i32.const 0)) (i32.const 1)))
        i32.const 4 (i32.load (i32.const 0)) {calls} i32.store
        (call $status (i32.const 200))
        (drop (call $write (i32.const 0) (i32.const 8)))))"""
    return Large(bytes(wasmtime.wat2wasm(wat)), factors)
