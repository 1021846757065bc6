"""`make chaos CONTROL_PLANE=firmware` (docs/internals/testing.md). pytest collects this file only by its path."""

import os
import time

from tests.conftest import SimCluster
from tests.e2e.boards import test_tiny
from tests.e2e.chaos import devkit
from tests.e2e.chaos.plan import rounds
from tests.e2e.control_plane.test_soak import devkit_program
from tests.e2e.support.parties import CONTROL, Parties

SECONDS = float(os.environ.get("KUBE32_CHAOS_SECONDS") or 0)
PACE_S = float(os.environ.get("KUBE32_CHAOS_PACE") or 0)
SEED = int(os.environ.get("KUBE32_CHAOS_SEED", "1"))
LEAST_ROUNDS = 4
# Controllers keep notes on each pod that has moved, and periodic checkpoints continue during the measurement.
HEAP_TOLERANCE = 24 * 1024
# The scheduler remembers a snapshot's size for 30 s.
NOTES_EXPIRE_S = 35


def test_chaos_loses_no_write_runs_no_pod_twice_and_leaks_nothing(tmp_path):
    options = {CONTROL: ("--console", str(tmp_path / f"{CONTROL}.tty"))}
    parties = Parties(
        SimCluster(tmp_path, long_leases=False),
        devkit.NODES,
        linked=True,
        sizes=options,
        boards=devkit.BOARDS,
        firmware=devkit_program(),
    )
    play = devkit.DevkitPlay(parties, devkit.PODS, SEED, pause_s=max(0.1, PACE_S / 20))
    print(f"make chaos CONTROL_PLANE=firmware SEED={SEED}")
    try:
        parties.start()
        play.deploy()
        before, begun_s = play.resting_heap(), time.monotonic()
        play.start_clients()
        for number, one in enumerate(rounds(SEED, len(play.pods), len(parties.nodes))):
            progress = min(number / LEAST_ROUNDS, (time.monotonic() - begun_s) / SECONDS if SECONDS else 1)
            if progress >= 1:
                break
            play.play(one if progress < 0.5 else devkit.without_restart(one))
            print(
                *play.story,
                f"  {time.monotonic() - begun_s:.0f} s, heap: {test_tiny.heap(parties.cluster, CONTROL)}",
                sep="\n",
                flush=True,
            )
            play.story.clear()
            assert not play.complaints()
            time.sleep(PACE_S)
        assert not play.end()
        time.sleep(NOTES_EXPIRE_S)
        after = play.resting_heap()
        print(f"{play.writes} acknowledged writes; heap at rest: {before} before, {after} after")
        assert play.ends["Completed"]
        assert after < before + HEAP_TOLERANCE
    finally:
        print(*play.story, play.summary(), sep="\n")
        play.end()
        parties.close()
