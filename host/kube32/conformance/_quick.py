"""The scenarios of --quick: the main path of each part of a cluster, without long waits."""

from kube32.conformance.scenario import Scenario

ALWAYS = (
    *(
        "api/apply",
        "api/authentication",
        "api/patches",
        "api/selectors",
        "admission/containers",
        "access/viewer",
    ),
    *("store/lists", "store/versions", "store/watch"),
    *("node/status", "node/request-pod", "lifecycle/restarts", "config/variables"),
    *("abi/grants", "wasi/streams", "events/channels", "calls/api-server"),
    *("snapshots/golden-files", "snapshots/save-and-restore", "migration/keeps-state", "migration/rollback"),
    *("workloads/deployment", "workloads/endpoints", "workloads/garbage-collection", "workloads/jobs"),
    *("saved-state/belongs-to-the-workload", "devices/dependents", "health/forged-event"),
    *("hardware/gpio", "outputs/commands-and-time-limits"),
)
WITH_THEIR_OPTION = (
    *("jumper/*", "drain/deployment", "limits/watches", "revocation/join-token-rotation"),
    *("saved-state/survives-a-power-cut", "reset/*", "faults/*"),
)


def includes(scenario: Scenario, *, lacks_option: bool) -> bool:
    """Whether --quick selects a scenario."""
    return not lacks_option and any(map(scenario.matches, ALWAYS + WITH_THEIR_OPTION))
