"""Chaos with a full devkit as control plane. `make chaos CONTROL_PLANE=firmware` runs it for longer."""

import time

import pytest

from tests.conftest import SimCluster
from tests.e2e.chaos import devkit
from tests.e2e.chaos.converging import CAMPAIGN_LIMIT_S, HAS_CLOCK, PACE_S, SECONDS, SEED, without_clocks
from tests.e2e.chaos.plan import rounds
from tests.e2e.chaos.workloads import HARDWARE
from tests.e2e.support.cardputer import heap
from tests.e2e.support.devkit import devkit_program
from tests.e2e.support.parties import CONTROL, Parties

LEAST_ROUNDS = 4
# Controllers keep notes on each pod that has moved, and periodic checkpoints continue during the measurement.
HEAP_TOLERANCE = 24 * 1024
# The scheduler remembers a snapshot's size for 30 s.
NOTES_EXPIRE_S = 35


@pytest.mark.tier("nightly")
def test_chaos_converges_loses_no_write_runs_no_pod_twice_and_leaks_nothing(tmp_path):
    options = {
        CONTROL: ("--console", str(tmp_path / f"{CONTROL}.tty")),
        **dict.fromkeys(devkit.NODES[:2], HARDWARE),
    }
    parties = Parties(
        SimCluster(tmp_path, long_leases=False),
        devkit.NODES,
        linked=True,
        sizes=options,
        boards=devkit.BOARDS,
        firmware=devkit_program(),
        clocks={} if HAS_CLOCK else without_clocks(tmp_path, devkit.NODES, control_bits=32),
    )
    play = devkit.DevkitPlay(
        parties, devkit.PODS, SEED, pause_s=max(0.1, PACE_S / 10), limit_s=CAMPAIGN_LIMIT_S
    )
    print(f"make chaos CONTROL_PLANE=firmware SEED={SEED} CLOCK={HAS_CLOCK:d}")
    try:
        parties.start()
        play.deploy()
        play.start_workloads()  # stores their modules
        before, begun_s = play.resting_heap(), time.monotonic()
        play.start_workloads()
        play.start_clients()
        for number, one in enumerate(rounds(SEED, len(play.pods), len(parties.nodes))):
            progress = min(number / LEAST_ROUNDS, (time.monotonic() - begun_s) / SECONDS if SECONDS else 1)
            if progress >= 1:
                break
            play.play(one if progress < 0.5 else devkit.without_restart(one))
            play.check_sometimes()
            play.report(f"  {time.monotonic() - begun_s:.0f} s, heap: {heap(parties.cluster, CONTROL)}")
            time.sleep(PACE_S)
        assert not play.end()
        play.stay_converged(NOTES_EXPIRE_S)
        after = play.resting_heap()
        print(f"{play.writes} acknowledged writes; heap at rest: {before} before, {after} after")
        assert play.ends["Completed"]
        assert after < before + HEAP_TOLERANCE
    finally:
        print(*play.story, play.summary(), sep="\n")
        play.end()
        parties.close()
