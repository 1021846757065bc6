"""An output is on only for a reason that its owner would recognize.

1. A rule that says "off" or `block` never turns anything on.
2. An output that a rule can block stays off while that rule's verdict is missing.
3. Two members of an interlock are never on together.
4. An "off" is obeyed or refused, and never acknowledged and then undone.
5. No command acts late or twice, and what must run still runs.
6. A limit or block covers the outputs that its author would expect. A deleted Device leaves its outputs off.

`make scenarios` runs this as a campaign (docs/internals/testing.md#campaigns).
"""

import math
import os
from collections import Counter

import pytest

from tests.e2e.chaos.scenarios.batch import play_batch
from tests.e2e.chaos.scenarios.generator import SCENARIOS_PER_ROUND, draw_batch

# Without a number, each kind of node plays one round.
COUNT = int(os.environ.get("KUBE32_SCENARIOS") or SCENARIOS_PER_ROUND)
# The default has a held off, a limit for two outputs, a race in an interlock and an interrupted sequence.
SEED = int(os.environ.get("KUBE32_SCENARIOS_SEED") or 361)
_ROUNDS_PER_BATCH = 5
_LONG_EVERY = 4


def batches():
    """The number of rounds for each seed."""
    rounds = math.ceil(COUNT / SCENARIOS_PER_ROUND)
    firsts = range(0, rounds, _ROUNDS_PER_BATCH)
    return {seed: min(_ROUNDS_PER_BATCH, rounds - first) for seed, first in enumerate(firsts, SEED)}


@pytest.mark.both_control_planes
@pytest.mark.parametrize("seed", batches())
def test_the_recorded_pin_changes_keep_the_invariants(tmp_path, control_plane_kind, seed):
    count = batches()[seed]
    rounds = draw_batch(seed, count, ends_long=count == _ROUNDS_PER_BATCH and seed % _LONG_EVERY == 0)
    totals, failures = Counter(), []
    for verdict in play_batch(tmp_path, control_plane_kind, rounds):
        totals.update({verdict.outcome: 1, "steps": verdict.steps, "pin changes": verdict.changes})
        failures += [verdict.story.partition("\n")[0]] if verdict.outcome == "failed" else []
        print(f"{verdict.outcome}: {verdict.story}\n" if verdict.story else "", end="")
    print(f"seed {seed}, {control_plane_kind}: {dict(totals)}")
    again = f"make scenarios N={count * SCENARIOS_PER_ROUND} SEED={seed} CONTROL_PLANE={control_plane_kind}"
    if failures:
        pytest.fail("\n".join([*failures, f"Repeat with: {again}"]), pytrace=False)
    assert totals["pin changes"], "the nodes have recorded nothing"
