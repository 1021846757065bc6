"""Generated programs give the same results, traps, globals and memory in native code as on wasmtime.

KUBE32_NATIVE_PROGRAMS is the number of programs and KUBE32_DIFFERENTIAL_SEED the first seed. By default there is one
program for each superinstruction.
"""

import os

import pytest

from tests.contract.differential.batch import ADDING_HASH, batch
from tests.contract.differential.engines import reference
from tests.contract.differential.superinstructions import ROWS
from tests.contract.firmware import word
from tests.contract.native.engines import ALTERNATING, NATIVE, differences, run

COUNT = int(os.environ.get("KUBE32_NATIVE_PROGRAMS", len(ROWS)))
SEED = int(os.environ.get("KUBE32_DIFFERENTIAL_SEED", "0"))
PER_MODULE, PER_TEST = 50, 1000


def compare(seeds, options, folder, digests=True):
    """Returns how often native code was entered."""
    case = batch(seeds, ADDING_HASH)
    (folder / "case.wasm").write_bytes(case.wasm)
    lines, expected = [f"module {word(folder / 'case.wasm')} memory={case.memory_bytes}"], ["ok"]
    for (export, argument), result in zip(case.calls, reference(case), strict=True):
        if digests or export != "digest":
            lines.append(f"call {export} i32:{argument:08x}")
            expected.append(result)
    answers, entries = run(lines, options, folder)
    assert differences(lines, answers, expected) == []
    return entries


@pytest.mark.parametrize("first", range(SEED, SEED + COUNT, PER_TEST))
def test_generated_programs_agree_with_wasmtime(first, tmp_path):
    seeds = range(first, min(first + PER_TEST, SEED + COUNT))
    for at in range(0, len(seeds), PER_MODULE):
        part = seeds[at : at + PER_MODULE]
        assert compare(part, f"{NATIVE} fuel=5", tmp_path) > 2 * len(part), f"{part} ran as bytecode"


def test_a_call_can_change_engines_at_its_polls(tmp_path):
    """Each change lays out the functions on the stack again, so this takes few programs and no digests."""
    seeds = range(SEED + 1, SEED + 11)
    assert compare(seeds, f"{ALTERNATING} fuel=3", tmp_path, digests=False) > 2 * len(seeds)
