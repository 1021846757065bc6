"""Lease timers of test clusters. They are long by default, so that a busy machine cannot make a node look lost."""

import os

from kube32.contract import limits

VARIABLE = "KUBE32_TEST_LONG_LEASES"
_LONG = {"node_fence_ms": 360_000, "node_lost_ms": 600_000, "node_lease_duration_s": 600}
# These test node loss, fencing, or that a Lease is kept under load. Their own clusters use the production timers.
PRODUCTION = (
    "api/test_deletion.py",
    "api/test_floods.py",
    "boards/test_board.py",
    "boards/test_updates.py",
    "cli/test_vms.py",
    "cluster/test_clocks.py",
    "cluster/test_dead_links.py",
    "cluster/test_idle.py",
    "cluster/test_nodes.py",
    "cluster/test_processes.py",
    "cluster/test_two_machines.py",
    "durability/test_power_loss.py",
    "migration/test_chaos.py",
    "migration/test_hand_over.py",
    "migration/test_node_loss.py",
    "pods/test_calls_hostile.py",
    "pods/test_hostile.py",
)


def long_by_default():
    """Whether a cluster that the current test creates gets long timers."""
    file = os.environ.get("PYTEST_CURRENT_TEST", "").partition("::")[0]
    return bool(file) and not file.endswith(PRODUCTION) and not file.startswith("tests/kairon/")


def lengthen():
    """Called in a forked kube32-sim process before it starts."""
    for name, value in _LONG.items():
        if name in limits.CONSTANTS:
            limits.CONSTANTS._values[name] = value
            setattr(limits.CONSTANTS, name, value)
        else:
            limits._DATA["limits"][name]["value"] = value
