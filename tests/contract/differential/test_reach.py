"""The generated programs run every superinstruction and every fused op."""

import re

import pytest
from bench.sequences import on_board, profile

from tests.contract.differential.batch import batch
from tests.contract.differential.superinstructions import ROWS
from tests.contract.firmware import word
from tests.support.builds import build

# Hand-written tests and the specification's cover these.
NOT_GENERATED = r"(table|elem|data)_.*|memory_grow|call_host|enter_null|stack_exhausted|unreachable"


@pytest.mark.tier("nightly")
def test_generated_programs_reach_every_fusion(tmp_path):
    lines = []
    for first in range(0, 4000, 200):
        case, path = batch(range(first, first + 200)), tmp_path / f"{first}.wasm"
        path.write_bytes(case.wasm)
        lines.append(f"module {word(path)} memory={case.memory_bytes}")
        lines += [f"call run i32:{seed:08x}" for export, seed in case.calls if export == "run"]
    counts = profile(build("native", target="k32profile") / "k32profile", lines)
    traces = {" ".join(("", *part, "")) for trace in counts.traces for part in on_board(trace)}
    ops = {op for trace in counts.traces for op in trace}
    missed = []
    for row in ROWS:
        if counts.handlers["+".join((*row, "none", "none")[:4])] == 0:
            # The host merges some i64 ops of a board's row with the next, so the row can only be seen in the traces.
            is_wide = any(op.startswith("i64_") for op in row[:-1])
            if not (is_wide and any(f" {' '.join(row)} " in trace for trace in traces)):
                missed.append(row)
    fused = [
        op
        for op in counts.handlers
        if "+" not in op and (op[:4] not in ("i32_", "i64_", "f32_", "f64_") or "load" in op or "store" in op)
    ]
    assert missed + [op for op in fused if op not in ops and not re.fullmatch(NOT_GENERATED, op)] == []
