"""After random faults the cluster becomes right again, and the check notices when it does not.

`make chaos CONTROL_PLANE=simulator` runs the first test as a campaign (docs/internals/testing.md#campaigns).
"""

import os
import time
from contextlib import contextmanager

import pytest

from tests.conftest import SimCluster, node_program
from tests.e2e.chaos.convergence import CORE, JOBS, PODS
from tests.e2e.chaos.converging import (
    CAMPAIGN_LIMIT_S,
    HAS_CLOCK,
    PACE_S,
    SECONDS,
    ConvergingPlay,
    without_clocks,
)
from tests.e2e.chaos.plan import rounds
from tests.e2e.chaos.workloads import HARDWARE
from tests.e2e.support.parties import Parties
from tests.patience import PATIENCE_S

NODES = ("node-a", "node-b", "node-c")
MOVERS = tuple(f"pod-{number}" for number in range(4))
# Its first rounds briefly cut the power of the control plane and of a worker.
SEED, ROUNDS = int(os.environ.get("KUBE32_CHAOS_SEED", "71")), 2
# Longer than a node may stay silent.
QUIET_S = 35


class SmallPlay(ConvergingPlay):
    sizes = (1,)


@contextmanager
def started(folder, *, is_firmware=False, has_clock=True):
    parties = Parties(
        SimCluster(folder, long_leases=not (SECONDS or is_firmware), control_plane_kind="simulator"),
        NODES,
        options=() if is_firmware else ("--profile", "sim"),
        linked=True,
        sizes=dict.fromkeys(NODES[:2], HARDWARE),
        boards=NODES[1:],
        firmware=node_program() if is_firmware else None,
        mixed=True,
        clocks={} if has_clock else without_clocks(folder, NODES),
    )
    limit_s = CAMPAIGN_LIMIT_S if SECONDS else PATIENCE_S
    play = SmallPlay(parties, MOVERS, SEED, pause_s=max(0.1, PACE_S / 10), limit_s=limit_s)
    if is_firmware:
        play.ballast_pages = 1
    try:
        parties.start()
        play.deploy()
        play.start_workloads()
        yield play
    finally:
        print(*play.story, play.summary(), sep="\n")
        play.end()
        parties.close()


@pytest.mark.both_control_planes
def test_the_cluster_converges_after_faults(tmp_path, control_plane_kind):
    is_firmware = control_plane_kind == "firmware"
    with started(tmp_path, is_firmware=is_firmware, has_clock=HAS_CLOCK and not is_firmware) as play:
        play.start_clients()
        end_s = time.monotonic() + SECONDS
        for number, one in enumerate(rounds(SEED, len(MOVERS), len(NODES))):
            if number >= ROUNDS and time.monotonic() >= end_s:
                break
            play.play(one)
            play.check_sometimes()
            play.report()
            time.sleep(PACE_S)
        play.stay_converged(QUIET_S if SECONDS else 0)
        assert not play.end()


def test_the_check_reports_planted_faults(tmp_path):
    """The kubelet of node-a cannot correct them while its link to the API server is cut."""
    with started(tmp_path) as play:
        world, link, convergence = play.parties.world, play.parties.links["node-a"], play.convergence
        running = world.pod("bare-node-a")
        link.cut()
        world.json("PATCH", f"{PODS}/pod-0/status", {"status": {"phase": "Pending"}})
        not_ready = {"conditions": [{"type": "Ready", "status": "False"}]}
        world.json("PATCH", f"{PODS}/heat-driver/status", {"status": not_ready})
        world.json("DELETE", f"{PODS}/pod-3?gracePeriodSeconds=0")
        world.pod_of("counter-1", "ghost", "node-a")
        world.json("PATCH", f"{PODS}/ghost/status", {"status": running["status"]})
        expected = (
            "pod pod-0 on node-a runs, but is Pending",
            "pod heat-driver on node-a is ready, but is not shown so",
            "node-a runs pod-3, which the API does not show there",
            "pod ghost on node-a does not run, but is shown so",
            "Service heat has a live pod, but answers 503",
        )
        world.cluster.until(
            "each fault is reported",
            lambda: all(map("\n".join(convergence.attempt(convergence.differences)).__contains__, expected)),
        )

        def fails_with(words):
            with pytest.raises(AssertionError, match=words):
                convergence.check(time.monotonic() - PATIENCE_S)

        template = {"spec": {"restartPolicy": "Never", "containers": running["spec"]["containers"]}}
        world.json(
            "POST", JOBS, {"metadata": {"name": "idle"}, "spec": {"suspend": True, "template": template}}
        )
        fails_with("Job idle has not ended")
        world.json("DELETE", f"{JOBS}/idle?propagationPolicy=Background")
        for node in NODES:
            world.json("PATCH", f"/api/v1/nodes/{node}", {"spec": {"unschedulable": True}})
        fails_with("a new pod does not run")
        for node in NODES:
            world.json("PATCH", f"/api/v1/nodes/{node}", {"spec": {"unschedulable": None}})

        world.delete("ghost")
        link.mend()
        convergence.check(time.monotonic())
        assert world.cluster.http("GET", f"{CORE}/services/heat/proxy/")[0] == 200
