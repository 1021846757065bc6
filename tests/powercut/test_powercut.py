"""Nothing acknowledged is lost, wherever the power is cut.

KUBE32_POWERCUT_POINTS is how many places to cut (default 4,000), KUBE32_POWERCUT_SEED the first workload's seed.
"""

import itertools
import multiprocessing
import os
from concurrent.futures import ProcessPoolExecutor

from tests.powercut.harness import Tally, run

POINTS = int(os.environ.get("KUBE32_POWERCUT_POINTS", "4000"))
SEED = int(os.environ.get("KUBE32_POWERCUT_SEED", "0"))


def share(first: int, step: int, points: int) -> Tally:
    """One process's part of the workloads."""
    return run(itertools.count(first, step), points)


def test_every_operation_can_be_the_last() -> None:
    workers = 2  # fixed: it decides which workloads run
    with ProcessPoolExecutor(workers, multiprocessing.get_context("spawn")) as pool:
        shares = [
            pool.submit(share, SEED + number, workers, -(-POINTS // workers)) for number in range(workers)
        ]
        tallies = [future.result() for future in shares]
    points = sum(tally.points for tally in tallies)
    modes = sum((tally.modes for tally in tallies), start=type(tallies[0].modes)())
    print(
        f"{points} places cut in {sum(t.workloads for t in tallies)} workloads ({dict(modes)}) from seed {SEED}"
    )
    assert modes["flash"] and modes["block"]
