"""The unit that decides an output, against generated cases, and the structure of the drivers' headers."""

import graphlib
import re
import struct
from collections import Counter
from pathlib import Path

import pytest
import wasmtime
from tests.unit.hardware import decision_cases as cases

from kube32.contract import NAMES, paths
from kube32.contract.outputs import MOST_GUARD_BYTES, MOST_GUARD_FILES, MOST_OWN_GUARD_BYTES, REASONS
from kube32.sdk.compilers import c_compiler

DRIVERS = paths.FIRMWARE / "modules" / "drivers"
# The second is shortly before the clock's low 32 bits wrap.
FIRST_MS = (1, 2**32 - 30_000)


@pytest.fixture(scope="module")
def play(tmp_path_factory):
    file = tmp_path_factory.mktemp("decision") / "decision.wasm"
    c_compiler().build([Path(__file__).with_name("decision.c")], file, [DRIVERS], ["-Werror"], [])
    store = wasmtime.Store()
    exports = wasmtime.Instance(store, wasmtime.Module(store.engine, file.read_bytes()), []).exports(store)
    memory, steps_at, results_at = exports["memory"], exports["steps"](store), exports["results"](store)

    def run(steps, first_ms):
        memory.write(store, b"".join(struct.pack("<8I", *step) for step in steps), steps_at)
        exports["play"](store, len(steps), first_ms)
        return struct.iter_unpack("<5I", memory.read(store, results_at, results_at + 20 * len(steps)))

    return run


@pytest.mark.parametrize("count", [500, pytest.param(100_000, marks=pytest.mark.tier("nightly"))])
def test_generated_cases_keep_the_invariants(play, count):
    outcomes = Counter()
    for seed in range(count):
        steps, owner = cases.steps_of(seed), cases.Owner()
        for index, result in enumerate(play(steps, FIRST_MS[seed % 2])):
            try:
                owner.check(steps[index], result)
            except AssertionError as error:
                pytest.fail(f"seed {seed} gives {result} after {steps[: index + 1]}: {error}")
            outcomes[cases.CODES[result[0] or result[2]]] += 1
    assert outcomes.keys() == set(cases.CODES.values())


def source(name):
    return (DRIVERS / name).read_text(encoding="utf-8")


def includes_of(file):
    return re.findall(r'^#\s*include ["<](.+)[">]', file.read_text(encoding="utf-8"), re.MULTILINE)


def test_no_header_of_the_drivers_includes_itself():
    graph = {file.name: includes_of(file) for file in DRIVERS.glob("*.h")}
    assert graph["output_runner.h"]
    graphlib.TopologicalSorter(graph).prepare()


@pytest.mark.parametrize(
    ("name", "included"), [("output_decision.h", "stdint.h"), ("fade.h", "output_decision.h")]
)
def test_a_unit_has_no_variable_and_knows_no_driver(name, included):
    assert includes_of(DRIVERS / name) == [included]
    assert not re.findall(r"^\s*(?:static|extern) [^(]*[=;]", source(name), re.MULTILINE)


def test_the_drivers_have_the_values_of_the_contract():
    codes = re.findall(r"^    REASON_(\w+),$", source("output_decision.h"), re.MULTILINE)
    assert [code.lower() for code in codes] == list(REASONS)
    assert f"MOST_GUARD_FILES = {MOST_GUARD_FILES}," in source("output_decision.h")
    assert f"MOST_GUARD_BYTES {MOST_GUARD_BYTES}\n" in source("output_guards.h")
    assert f": {MOST_OWN_GUARD_BYTES})\n" in source("own_output.h")
    assert f"MOST_GUARD_BYTES {MOST_OWN_GUARD_BYTES}\n" in source("../python/port/driver.c")
    assert f'"{NAMES.variable_guards}"' in source("output_guards.h")
