"""A play with other workloads beside the migrating pods, which checks between rounds that the cluster has recovered."""

import os
import random
import time
from dataclasses import dataclass

from kube32.model.objects import is_true, name_of
from tests.e2e.chaos.convergence import Convergence
from tests.e2e.chaos.play import Play
from tests.e2e.chaos.workloads import Workloads
from tests.e2e.support.clocks import make_clocks
from tests.e2e.support.parties import CONTROL
from tests.e2e.support.world import Watch
from tests.patience import PATIENCE_S

# The options of `make chaos`.
SECONDS = float(os.environ.get("KUBE32_CHAOS_SECONDS") or 0)
PACE_S = float(os.environ.get("KUBE32_CHAOS_PACE") or 0)
SEED = int(os.environ.get("KUBE32_CHAOS_SEED", "1"))
HAS_CLOCK = os.environ.get("KUBE32_CHAOS_CLOCK") != "0"
# Only campaigns set a limit, because a busy machine must not fail a test of CI.
CAMPAIGN_LIMIT_S = 60
# After the other rounds, the next faults strike a cluster that is still recovering.
_CHECKED_SHARE = 2 / 3


def without_clocks(folder, nodes, control_bits=64):
    """For `Parties.clocks`. No worker knows the time either, because it would tell the control plane."""
    return {
        CONTROL: make_clocks(folder, CONTROL, control_bits),
        **{node: make_clocks(folder, node) for node in nodes},
    }


@dataclass
class ConvergingPlay(Play):
    limit_s: float = PATIENCE_S

    def __post_init__(self):
        self.workloads = Workloads(self.parties, self._ask, self.seed)
        self.convergence = None
        self._checks = random.Random(f"checks {self.seed}")

    def start_workloads(self):
        if self.convergence is None:
            nodes = (CONTROL, *self.parties.nodes)
            self.convergence = Convergence(self.parties.cluster, nodes, self.limit_s, max(0.2, self.pause_s))
        self.workloads.deploy()
        self.convergence.check(time.monotonic())

    def play(self, one):
        change = self.workloads.change()
        try:
            super().play(one)
        finally:
            self.story.append(change)

    def check_sometimes(self):
        if self._checks.random() < _CHECKED_SHARE:
            self.convergence.check(self.recovered_s)
            self.story.append(f"  converged after {self.convergence.times_s[-1]:.1f} s")

    def report(self, *notes):
        """Prints what has happened since the last report. Fails if a client has seen what it must not."""
        print(*self.story, *notes, sep="\n", flush=True)
        self.story.clear()
        found = self.complaints()
        assert not found, "\n".join(found)

    def stay_converged(self, seconds):
        """Without further faults, no node may be declared lost."""
        self.convergence.check(time.monotonic())
        watch = Watch(self.parties.cluster, "/api/v1/nodes?watch=true")
        try:
            time.sleep(seconds)
            self._until("the watch lists the nodes", lambda: watch.events)
            assert watch.open
        finally:
            watch.close()
        nodes = [event["object"] for event in watch.events]
        lost = {name_of(node) for node in nodes if not is_true(node, "Ready")}
        assert not lost, f"declared lost without a fault: {lost}"
        self.convergence.check(time.monotonic())

    def end(self):
        if self.convergence is not None:
            self.convergence.close()
        return super().end()

    def summary(self):
        return super().summary() + (f"; {self.convergence.summary()}" if self.convergence else "")
