"""Instruction counts of native code are those of a chip, which has the instructions that QEMU's core lacks."""

import pytest
from bench.operations import counts

from tests.contract.firmware import emulator

ACCESSES = {
    "load16_u": "(local.set $i32r (i32.load16_u {address}))",
    "load16_s": "(local.set $i32r (i32.load16_s {address}))",
    "load": "(local.set $i32r (i32.load {address}))",
    "distant load": "(local.set $i32r (i32.load offset=64 {address}))",
    "store16": "(i32.store16 {address} (local.get $i32a))",
    "store": "(i32.store {address} (local.get $i32a))",
}


def test_an_unaligned_access_counts_as_one_instruction(tmp_path):
    emulator()
    found = []
    for added in (4, 5):
        address = f"(i32.or (local.get $address) (i32.const {added}))"
        bodies = {name: body.format(address=address) for name, body in ACCESSES.items()}
        found.append(counts(bodies, "engine=native", tmp_path))
    assert found[1] == pytest.approx(found[0], abs=0.6)


def test_the_upper_half_of_a_product_counts_as_one_instruction(tmp_path):
    emulator()
    bodies = {
        name: f"(local.set $i64r (i64.{name} (local.get $i64a) (local.get $i64b)))" for name in ("xor", "mul")
    }
    found = counts(bodies, "engine=native", tmp_path)
    # Four multiplications, two additions and one more load, instead of two other instructions.
    assert found["mul"] - found["xor"] == pytest.approx(5, abs=0.6)
