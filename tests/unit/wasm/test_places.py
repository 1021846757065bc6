"""A trap tells where it was: function and line, by the module's own names and its line table."""

import random
from pathlib import Path

import pytest
import wasmtime
from tests.unit.wasm.conftest import Lab

from kube32.contract import LIMITS
from kube32.formats.wasm_module import parse_module
from kube32.sdk.compilers import c_compiler
from kube32.sdk.rendering import C_HEADER, bindings
from kube32.wasm import Trap
from kube32.wasm.lines import lines_of
from kube32.wasm.places import function_names

DIVIDES = """#include "runtime/k32_app_abi.h"

__attribute__((noinline)) static int share(volatile int *people) {
    return 100 / *people;
}

K32_EXPORT("k32_tick") void k32_tick(uint32_t now) {
    volatile int nobody = 0;
    (void)now;
    k32_log("x", (uint32_t)share(&nobody));
}
"""
# A call two functions deep, behind instructions that get longer when the memory is smaller than a page.
DEEP = """(module (memory 0 1)
  (func $inner (param i32)
    (drop (memory.grow (i32.const 0))) (drop (memory.size)) (drop (i32.div_u (i32.const 1) (local.get 0))))
  (func $outer (param i32) (call $inner (local.get 0)))
  (func (export "k32_tick") (param i32) (call $outer (local.get 0))))"""


def places(lab: Lab, wasm: bytes, memory_limit: int | None = None) -> list[str]:
    pod = lab.instance(lab.engine.load(wasm), memory_limit)
    with pytest.raises(Trap) as raised:
        pod.call("k32_tick", 0, timeout_ms=1000)
    return [str(place) for place in raised.value.places]


def compiled(folder: Path, *options: str) -> bytes:
    """The pod that divides by zero, in C."""
    (folder / "runtime").mkdir(exist_ok=True)
    (folder / "runtime" / C_HEADER).write_text(bindings(C_HEADER))
    (folder / "main.c").write_text(DIVIDES)
    c_compiler().build([folder / "main.c"], folder / "pod.wasm", [folder], options, debug=True)
    return (folder / "pod.wasm").read_bytes()


@pytest.mark.parametrize("version", [4, 5])
def test_function_and_line_of_a_pod_in_c(lab: Lab, tmp_path: Path, version: int) -> None:
    found = places(lab, compiled(tmp_path, f"-gdwarf-{version}"))
    assert found[0].startswith("share (") and found[0].endswith("main.c:4)")
    assert found[1].startswith("k32_tick (") and found[1].endswith("main.c:10)")


def test_the_same_bytes_are_named_whatever_the_memory(lab: Lab) -> None:
    wasm = bytes(wasmtime.wat2wasm(DEEP))
    found = places(lab, wasm)
    assert [place.partition(" (")[0] for place in found] == ["inner", "outer", "k32_tick"]
    at = int(found[0].rpartition(" ")[2].rstrip(")"), 16)
    assert wasm[at] == 0x6E  # i32.div_u
    assert places(lab, wasm, memory_limit=1000) == found


def test_a_module_without_names_tells_numbers_and_exports(lab: Lab) -> None:
    wat = '(module (memory 1) (func unreachable) (func (export "k32_tick") (param i32) (call 0)))'
    found = places(lab, bytes(wasmtime.wat2wasm(wat)))
    assert [place.partition(" (module byte 0x")[0] for place in found] == ["function 0", "k32_tick"]


def test_every_defined_function_has_a_name_by_its_index() -> None:
    wat = """(module (import "env" "k32_log" (func (param i32 i32))) (memory 1)
      (func $inner) (func) (func $outer (export "k32_tick") (param i32)))"""
    wasm = bytes(wasmtime.wat2wasm(wat))
    assert function_names(wasm, parse_module(wasm, LIMITS)) == {1: "inner", 2: "function 2", 3: "k32_tick"}


def test_an_endless_loop_tells_where_it_was(lab: Lab) -> None:
    wat = '(module (memory 1) (func $spin (loop (br 0))) (func (export "k32_tick") (param i32) (call $spin)))'
    pod = lab.start(wat)
    with pytest.raises(Trap) as raised:
        pod.call("k32_tick", 0, timeout_ms=20)
    assert (raised.value.kind, raised.value.places[0].function) == ("deadline", "spin")


def test_a_damaged_line_table_costs_a_bounded_time_and_raises_nothing(tmp_path: Path) -> None:
    compiled(tmp_path, "-gdwarf-5")
    wasm, dice = (tmp_path / "pod.wasm").read_bytes(), random.Random(32)
    start = wasm.index(b".debug_line") + len(".debug_line")
    table = wasm[start : start + 400]
    for _ in range(2000):
        broken = bytearray(table)
        for _ in range(dice.randrange(1, 6)):
            broken[dice.randrange(len(broken))] = dice.randrange(256)
        lines_of({0, 5, 100}, {".debug_line": bytes(broken), ".debug_line_str": table})


def test_names_that_would_break_the_log_are_made_plain(lab: Lab) -> None:
    wasm = bytes(wasmtime.wat2wasm(DEEP)).replace(b"inner", b"in\n\x1br")
    assert places(lab, wasm)[0].startswith("in??r (")
