"""Both kinds of worker correct what the API shows of their pods, and log the saved state that they discard."""

import signal
import time
from contextlib import closing

import pytest
import wasmtime

from kube32.model.objects import condition, is_true
from tests.conftest import ROOT
from tests.e2e.support.desk import DEVICES
from tests.e2e.support.devkit import Devkit
from tests.e2e.support.world import WITNESS

pytestmark = pytest.mark.parametrize("node", ["firmware", "simulator"])
PODS = "/api/v1/namespaces/default/pods"
JOBS = "/apis/batch/v1/namespaces/default/jobs"
CONTAINERS = [{"name": "main", "image": "witness"}]


def start_worker(cluster, node):
    if node == "firmware":
        return cluster.board(node, keeps=True)
    access = str(cluster.folder / "control" / "worker.kubeconfig")
    return cluster.start(node, "--worker", "--kubeconfig", access, keeps=True)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with closing(Devkit(tmp_path_factory.mktemp("reconciled"))) as found:
        found.boot()
        found.world.push("witness", bytes(wasmtime.wat2wasm(WITNESS)))
        found.world.push("hello", (ROOT / "examples/hello/hello.wasm").read_bytes())
        for node in ("firmware", "simulator"):
            start_worker(found, node)
        yield found


@pytest.fixture
def world(cluster):
    yield cluster.world
    for path in (JOBS, DEVICES, PODS):
        cluster.world.json("DELETE", f"{path}?gracePeriodSeconds=0")
    cluster.until("no pods", lambda: not cluster.world.json("GET", PODS)["items"])


def create(world, name, node, annotations=None, **spec):
    metadata = {"name": name, "annotations": annotations or {}}
    world.json(
        "POST", PODS, {"metadata": metadata, "spec": {"nodeName": node, "containers": CONTAINERS, **spec}}
    )


def shown(world, name):
    """The status without the times of its conditions."""
    status = world.pod(name)["status"]
    return {**status, "conditions": {c["type"]: (c["status"], c.get("reason")) for c in status["conditions"]}}


def test_a_status_that_somebody_overwrote_is_corrected_once(cluster, world, node):
    create(world, "other", node)
    changes = {
        "marked": {"conditions": [{"type": "Ready", "status": "False", "reason": "NodeNotReady"}]},
        "unready": {"conditions": [{"type": "Ready", "status": "False"}]},
        "pending": {"phase": "Pending", "containerStatuses": None},
        "moved": {"podIP": "10.128.0.1", "podIPs": [{"ip": "10.128.0.1"}]},
    }
    for name in changes:
        create(world, name, node)
    right = {name: world.ready(name) and shown(world, name) for name in changes}
    for name, status in changes.items():
        world.json("PATCH", f"{PODS}/{name}/status", {"status": status})
    cluster.until("the corrections", lambda: {name: shown(world, name) for name in changes} == right)
    versions = [world.pod(name)["metadata"]["resourceVersion"] for name in changes]
    world.ready("other")
    for _ in range(2):  # these take as long as the next comparison of the others
        world.json("PATCH", f"{PODS}/other/status", {"status": changes["unready"]})
        world.ready("other")
    assert [world.pod(name)["metadata"]["resourceVersion"] for name in changes] == versions


def lose_writes(cluster, journal):
    """Cuts the control plane's power, and restarts it with an earlier copy of its journal."""
    cluster.processes["control"].stop(signal.SIGKILL)
    cluster.journal.write_bytes(journal)
    cluster.boot()
    paths = [f"/api/v1/nodes/{name}/proxy/healthz" for name in ("firmware", "simulator")]
    cluster.until(
        "both nodes are reached", lambda: all(cluster.http("GET", path)[0] == 200 for path in paths)
    )


def test_a_status_that_the_control_plane_lost_is_written_again(cluster, world, node):
    worker = cluster.processes[node].popen
    worker.send_signal(signal.SIGSTOP)
    try:
        create(world, "plain", node)
        create(world, "gated", node, readinessGates=[{"conditionType": "example.com/open"}])
        before_start = cluster.journal.read_bytes()
    finally:
        worker.send_signal(signal.SIGCONT)

    def all_run():
        return all(is_true(world.pod(name), "ContainersReady") for name in ("plain", "gated"))

    cluster.until("both run", all_run)
    assert world.seen("plain").requests == 1
    lose_writes(cluster, before_start)
    cluster.until("both are shown as running", all_run)
    assert condition(world.pod("gated"), "Ready")["reason"] == "ReadinessGatesNotReady"
    assert world.seen("plain").requests == 2


def test_a_deletion_that_the_control_plane_lost_is_sent_again(cluster, world, node):
    """The finalizer keeps the kubelet from seeing the pod go, as a lost watch event would."""
    path, worker = f"{PODS}/leaving", cluster.processes[node].popen
    create(world, "leaving", node)
    world.json("PATCH", path, {"metadata": {"finalizers": ["example.com/hold"]}})
    world.ready("leaving")
    worker.send_signal(signal.SIGSTOP)
    try:
        world.json("DELETE", path)
        terminating = cluster.journal.read_bytes()
    finally:
        worker.send_signal(signal.SIGCONT)
    cluster.until(
        "the kubelet's deletion", lambda: world.pod("leaving")["metadata"]["deletionGracePeriodSeconds"] == 0
    )
    lose_writes(cluster, terminating)
    world.json("PATCH", path, {"metadata": {"finalizers": None}})
    cluster.until("the pod is gone", lambda: cluster.http("GET", path)[0] == 404)


def test_a_pod_that_is_never_restarted_fails_after_a_power_cut(cluster, world, node):
    create(world, "bare", node, restartPolicy="Never")
    create(world, "init", node, restartPolicy="Never", initContainers=[{"name": "first", "image": "hello"}])
    template = {"spec": {"nodeName": node, "restartPolicy": "Never", "containers": CONTAINERS}}
    world.json("POST", JOBS, {"metadata": {"name": "job"}, "spec": {"template": template}})
    cluster.until("three pods", lambda: len(world.json("GET", PODS)["items"]) == 3)
    names = [pod["metadata"]["name"] for pod in world.json("GET", PODS)["items"]]
    for name in names:
        world.ready(name)
    cluster.processes[node].stop(signal.SIGKILL)
    start_worker(cluster, node)
    for name in ("bare", "init"):
        cluster.until(f"{name} has failed", lambda name=name: world.pod(name)["status"]["phase"] == "Failed")
        (container,) = world.pod(name)["status"]["containerStatuses"]
        assert (container["state"]["terminated"]["exitCode"], container["ready"]) == (137, False)
    cluster.until("the Job counts it", lambda: world.json("GET", f"{JOBS}/job")["status"].get("failed") == 1)
    assert b"unable to retrieve container logs for wasm://" in cluster.http("GET", f"{PODS}/bare/log")[2]
    uid = world.pod("bare")["metadata"]["uid"]
    events = f"/api/v1/namespaces/default/events?fieldSelector=involvedObject.uid={uid},reason=StateLost"
    (event,) = cluster.until("the Event", lambda: world.json("GET", events)["items"])
    assert "restartPolicy is Never" in event["message"]


def test_a_built_in_driver_loses_no_state_in_a_power_cut(cluster, world, node):
    device = {"metadata": {"name": "away"}, "spec": {"driver": "flag", "nodeName": node}}
    world.json("POST", DEVICES, device)
    create(world, "counting", node)
    names = ("away-driver", "counting")
    cluster.until("the driver's pod", lambda: cluster.http("GET", f"{PODS}/away-driver")[0] == 200)
    uids = [world.ready(name)["metadata"]["uid"] for name in names]

    def events(reason):
        found = world.json("GET", f"/api/v1/namespaces/default/events?fieldSelector=reason={reason}")["items"]
        own = [event for event in found if event["involvedObject"].get("uid") in uids]
        return [event["involvedObject"]["name"] for event in own for _ in range(event.get("count", 1))]

    # A node writes its Events in the background, and a power cut loses those that still wait.
    cluster.until("both have started", lambda: set(events("Started")) == set(names))
    cluster.processes[node].stop(signal.SIGKILL)
    start_worker(cluster, node)
    cluster.until("both have started again", lambda: all(events("Started").count(name) > 1 for name in names))
    assert cluster.until("the Event", lambda: events("StateLost")) == ["counting"]


def test_a_worker_logs_the_saved_state_that_it_discards(cluster, world, node):
    for name in ("deleted", "stays"):
        create(world, name, node, {"kube32.io/migration": "Never"})
        world.ready(name)
    assert cluster.processes[node].stop() == 0
    world.json("DELETE", f"{PODS}/deleted?gracePeriodSeconds=0")
    log = start_worker(cluster, node).log
    assert log.count("discarding the saved state") == log.count("saved state of pod default/deleted: ") == 1
    assert "saved state of pod default/deleted: " in cluster.cli("node", "logs", node)
    world.ready("stays")
    assert "R" in world.seen("stays").calls


def test_a_node_reports_its_own_uptime(cluster, node):
    """The first CPU usage in `kubectl top node` is an average over it."""
    stopped_s = time.monotonic()
    cluster.processes[node].stop(signal.SIGKILL)
    start_worker(cluster, node)
    path = f"/api/v1/nodes/{node}/proxy/stats"
    cluster.until("the node is reached", lambda: cluster.http("GET", path)[0] == 200)
    assert 0 < cluster.world.json("GET", path)["node"]["uptimeMs"] < (time.monotonic() - stopped_s) * 1000
