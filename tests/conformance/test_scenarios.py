"""Each scenario's expectations, on the cluster in KUBE32_CONFORMANCE_KUBECONFIG or else a simulator with two nodes.

`make conformance` runs them with a board's profile, and compares the simulator with the firmware.
"""

import os
import secrets
from pathlib import Path

import pytest

from kube32.conformance.routes import contract_routes
from kube32.conformance.runner import remove_modules, run_scenario
from kube32.conformance.scenario import all_scenarios
from kube32.conformance.session import Settings
from kube32.conformance.side import connected
from tests.conftest import BIN, SimCluster
from tests.patience import PATIENCE_S

# These wait for 20 seconds or more, or need production lease timers, or a board's limits, console or card.
ONLY_IN_MAKE_CONFORMANCE = (
    "drain/stopped-worker-gives-up",
    "policies/memory-pressure",
    "migration/rollback-after-timeout",
    "store/periodic-bookmark",
    "policies/node-loss",
    "holds/over-a-restart",
    "workers/cut-off",
    "workers/offline-start",
    "placement/lost-and-deleted-nodes",
    "slots/a-full-node-makes-pods-wait",
    "peripherals/self-test",
    "directories/card",
    "socket-errors/node-without-tls",
    "socket-trust/limits-of-boards",
)
# Only `make conformance` can cut its cluster's power, and has the firmware.
SCENARIOS = [
    one
    for one in all_scenarios()
    if one.name not in ONLY_IN_MAKE_CONFORMANCE
    and not one.only_if
    and not one.power_cycle
    and not one.matches("firmware")
    and not one.matches("flash")
    and not one.matches("usb-link")
    and not one.matches("test-lease")
]


@pytest.fixture(scope="module")
def kubeconfig(tmp_path_factory):
    if given := os.environ.get("KUBE32_CONFORMANCE_KUBECONFIG"):
        yield Path(given)
        return
    cluster = SimCluster(tmp_path_factory.mktemp("conformance"))
    try:
        cluster.control_plane("control", "--ingress", "127.0.0.1:0", "--plain", "127.0.0.1:0")
        cluster.worker("worker")
        yield cluster.kubeconfig
    finally:
        cluster.close()


@pytest.mark.tier("nightly")
@pytest.mark.parametrize("scenario", SCENARIOS, ids=lambda one: one.name)
async def test_the_cluster_meets_the_expectations(scenario, kubeconfig, tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(BIN), prepend=os.pathsep)
    settings = Settings(f"conformance-{secrets.token_hex(3)}", tmp_path, PATIENCE_S, disruptive=True)
    async with connected("tested", kubeconfig) as side:
        result = await run_scenario(scenario, [side], settings, 1)
        await remove_modules(side, settings)
    assert not result.problems, "\n".join(result.problems)
    if result.skipped:
        pytest.skip(result.skipped)


async def test_scenarios_reach_the_routes_that_a_board_lacks(kubeconfig, tmp_path):
    """`make conformance` checks the routes of a board, from the requests of its own run."""
    settings = Settings(f"conformance-{secrets.token_hex(3)}", tmp_path, PATIENCE_S, disruptive=False)
    results = []
    async with connected("tested", kubeconfig) as side:
        for number, scenario in enumerate(all_scenarios()):
            if scenario.matches("routes") and scenario.applies_to(side):
                results.append(await run_scenario(scenario, [side], settings, number))
        await remove_modules(side, settings)
    assert not [problem for result in results for problem in result.problems]
    reached = {route for result in results for route in result.routes}
    assert not contract_routes(side.limits.profile) - contract_routes("board-psram") - reached
