"""Generated programs give the same results, traps, locals, globals and memory on wasmtime and on the interpreter.

KUBE32_DIFFERENTIAL_PROGRAMS is the number of programs and KUBE32_DIFFERENTIAL_SEED the first seed. A difference names
its seed; `make differential N=1 SEED=... ARGS="-k generated"` repeats it alone. The emulator is slow and gets a tenth
of the programs, but at least one for each superinstruction.
"""

import os

import pytest

from tests.contract.differential.batch import batch
from tests.contract.differential.engines import differences, reference
from tests.contract.differential.superinstructions import ROWS

COUNT = int(os.environ.get("KUBE32_DIFFERENTIAL_PROGRAMS", "1000"))
SEED = int(os.environ.get("KUBE32_DIFFERENTIAL_SEED", "0"))
PER_MODULE, PER_TEST = 100, 2000


def split(seeds, size):
    return [seeds[at : at + size] for at in range(0, len(seeds), size)]


PARTS = [
    pytest.param(target, seeds, id=f"{target}-{seeds.start}")
    for target, count in (("native", COUNT), ("xtensa", max(min(COUNT, len(ROWS)), COUNT // 10)))
    for seeds in split(range(SEED, SEED + count), PER_TEST)
]


@pytest.mark.parametrize(("target", "seeds"), PARTS)
def test_generated_programs_agree_with_wasmtime(target, seeds, tmp_path):
    for part in split(seeds, PER_MODULE):
        case = batch(part)
        assert differences(case, reference(case), target, tmp_path) == []


def test_programs_differ_mostly_finish_and_do_not_depend_on_their_batch():
    results = reference(batch(range(100)))
    runs, digests = results[::2], results[1::2]
    assert 0 < sum(run.startswith("trap") for run in runs) < 25
    assert len(set(digests)) > 90
    assert reference(batch(range(40, 44))) == results[80:88]
