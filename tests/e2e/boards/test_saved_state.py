"""k32_state_save and k32_state_load, on the simulator and on the firmware."""

import json
import signal
import time

import pytest

from kube32.contract import ABI, CONSTANTS, NAMES
from tests.e2e.support import probe_pod as probe
from tests.e2e.support.offline_site import Site
from tests.e2e.support.probe_pod import INCREMENT, LOAD, only_pod, tell
from tests.patience import PATIENCE

NOENT, AGAIN, INVAL = (ABI.errors[f"K32_ERR_{name}"] for name in ("NOENT", "AGAIN", "INVAL"))
pytestmark = pytest.mark.both_control_planes


@pytest.fixture
def site(own_cluster, control_plane_kind):
    """The worker is of the control plane's kind. A board keeps its files in flash."""
    if control_plane_kind == "firmware":
        return Site(own_cluster, "board", "--worker-flash", "--label", "zone=a")
    return Site(own_cluster, "simulator", "--label", "zone=a")


def listed(cluster, node):
    entries = cluster.get("node", node)["status"].get("volumesInUse", [])
    return [entry.removeprefix(NAMES.saved_state_prefix) for entry in entries]


def redeploy(cluster, app):
    second = int(time.time())
    cluster.until(
        "a new second, because kubectl refuses two restarts in one", lambda: int(time.time()) > second
    )
    cluster.kubectl("rollout", "restart", f"deployment/{app}")
    cluster.kubectl("rollout", "status", f"deployment/{app}", PATIENCE)
    return only_pod(cluster, app)


def test_state_belongs_to_the_workload(site):
    cluster = site.cluster
    probe.create(cluster, probe.deployment("app", "edge"), probe.pod("other", "edge"))
    first = only_pod(cluster, "app")
    assert tell(cluster, first, LOAD).result == NOENT
    assert [tell(cluster, first, INCREMENT)[:2] for _ in range(2)] == [(0, 1), (0, 2)]
    assert tell(cluster, only_pod(cluster, "other"), LOAD).result == NOENT

    second = redeploy(cluster, "app")
    assert second != first
    assert tell(cluster, second, INCREMENT)[:2] == (0, 3)
    site.worker.stop(signal.SIGKILL)
    site.start_worker(wait=True)
    assert tell(cluster, second, LOAD)[:2] == (4, 3)

    cluster.kubectl("scale", "deployment/app", "--replicas=0")
    cluster.kubectl("wait", "--for=delete", f"pod/{second}", PATIENCE)
    assert tell(cluster, "other", INCREMENT)[:2] == (0, 1)
    cluster.kubectl("delete", "pod", "other")
    probe.create(cluster, probe.pod("other", "edge"))
    assert tell(cluster, only_pod(cluster, "other"), LOAD)[:2] == (4, 1), "a pod's state belongs to its name"
    cluster.kubectl("scale", "deployment/app", "--replicas=1")
    assert tell(cluster, only_pod(cluster, "app"), LOAD)[:2] == (4, 3)

    cluster.kubectl("delete", "deployment/app")
    probe.create(cluster, probe.deployment("app", "edge"))
    cluster.kubectl("rollout", "status", "deployment/app", PATIENCE)
    third = only_pod(cluster, "app")
    assert tell(cluster, third, LOAD)[:2] == (4, 3), "a recreated workload keeps the value"
    cluster.until("both are listed", lambda: len(listed(cluster, "edge")) == 2)
    cluster.kubectl(
        "delete", "--raw", "/api/v1/nodes/edge/proxy/savedStates?workload=default/deployments/app"
    )
    cluster.until("the state is not listed", lambda: listed(cluster, "edge") == ["default/pods/other/0"])


def test_writes_are_limited_and_a_refused_one_changes_nothing(site):
    cluster = site.cluster
    probe.create(cluster, probe.pod("app", "edge"), probe.pod("other", "edge"))
    assert tell(cluster, only_pod(cluster, "app"), probe.SAVE_1025).result == INVAL
    burst = CONSTANTS.state_burst_bytes // (1024 + CONSTANTS.state_overhead_bytes)
    results = [tell(cluster, "app", probe.INCREMENT_1024).result for _ in range(2 * burst)]
    assert (results[:burst], set(results[burst:]) - {0}) == ([0] * burst, {AGAIN})
    assert tell(cluster, "app", LOAD)[:2] == (1024, results.count(0)), "the buffer takes 4 of the bytes"
    assert tell(cluster, "app", probe.SAVE_UNCHANGED).result == 0
    assert tell(cluster, only_pod(cluster, "other"), INCREMENT).result == 0, "each workload has its own limit"


def test_state_follows_a_migration_and_draws_the_next_pod_there(site, control_plane_kind):
    cluster = site.cluster
    start_other_kind = cluster.worker if control_plane_kind == "firmware" else cluster.board
    start_other_kind("far", "--label", "zone=a")
    probe.create(cluster, probe.deployment("app", nodeSelector={"zone": "a"}))
    name = only_pod(cluster, "app")
    assert tell(cluster, name, INCREMENT)[:2] == (0, 1)
    for generation in (1, 2):
        target = "far" if cluster.get("pod", name)["spec"]["nodeName"] == "edge" else "edge"
        cluster.cli("move", name, "--to", target)
        assert tell(cluster, name, INCREMENT)[:2] == (0, generation + 1)
        entries = [f"default/deployments/app/{generation}"]
        cluster.until(
            "the node lists it", lambda target=target, entries=entries: listed(cluster, target) == entries
        )
        name = redeploy(cluster, "app")
        assert cluster.get("pod", name)["spec"]["nodeName"] == target
        assert tell(cluster, name, LOAD)[:2] == (4, generation + 1)


def test_an_older_checkpoint_does_not_roll_the_state_back(site):
    cluster = site.cluster
    probe.create(cluster, probe.pod("app", "edge"))
    assert tell(cluster, only_pod(cluster, "app"), INCREMENT)[:2] == (0, 1)
    old = json.loads(cluster.cli("checkpoint", "app", "-o", "json"))["metadata"]["name"]
    assert tell(cluster, "app", INCREMENT)[:2] == (0, 2)
    cluster.kubectl("delete", "pod", "app")
    probe.create(cluster, probe.pod("app", "edge", {NAMES.ann_restore_from: old}))
    assert tell(cluster, only_pod(cluster, "app"), probe.LOOK).value == 1, "its memory is restored"
    assert tell(cluster, "app", LOAD)[:2] == (4, 2)
