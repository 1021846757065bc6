"""kubectl drain when no other node has room: the pods wait with their state, and go on when one has."""

import json
import signal
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.conftest import BIN, SimCluster
from tests.e2e.support.parties import CONTROL, Parties
from tests.patience import PATIENCE
from tests.wat import serves

COUNTER = "examples/counter/counter.wasm"
DESK, BOARD = "desk", "board"
# Half a MiB of memory. It answers how often it was asked.
LARGE = f"""(module {serves("8 8")}
  (func (export "k32_handle") (param i32 i32)
    (i32.store8 (i32.const 0x70000) (i32.add (i32.load8_u (i32.const 0x70000)) (i32.const 1)))
    (i32.store8 (i32.const 0) (i32.add (i32.load8_u (i32.const 0x70000)) (i32.const 48)))
    (call $status (i32.const 200))
    (drop (call $write (i32.const 0) (i32.const 1)))))"""
DRAIN = ("--ignore-daemonsets", "--force", PATIENCE)
# A board's snapshot pool, on a node with more capacity than the three small pods of a devkit.
SMALL_POOL = ("--profile", "board-psram", "--pods", "8", "--memory", "8000Ki")


@pytest.fixture(scope="module")
def parties(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Parties]:
    """A control plane that takes no pods, and two workers, of which the second may be a board."""
    found = Parties(SimCluster(tmp_path_factory.mktemp("full")), nodes=(DESK, BOARD))
    try:
        found.start()
        found.cluster.kubectl("cordon", CONTROL)
        found.cluster.cli("push", COUNTER)
        yield found
    finally:
        found.close()


@pytest.fixture
def cluster(parties: Parties) -> Iterator[SimCluster]:
    """Both workers take pods, and there are none."""
    yield parties.cluster
    parties.cluster.kubectl("delete", "deployment,pdb,pod", "--all", "--grace-period=0", PATIENCE)
    parties.cluster.kubectl("uncordon", DESK, BOARD)


def run(cluster: SimCluster, name: str, node: str, memory: str = "64Ki") -> None:
    """A pod without an owner that starts on this node and may go to others."""
    cluster.kubectl("cordon", DESK if node == BOARD else BOARD)
    container = {"name": name, "image": "counter", "resources": {"requests": {"memory": memory}}}
    spec = {"spec": {"containers": [container]}}
    cluster.kubectl("run", name, "--image=counter", f"--overrides={json.dumps(spec)}")
    cluster.kubectl("wait", "--for=condition=Ready", f"pod/{name}", PATIENCE)
    cluster.kubectl("uncordon", DESK, BOARD)


def fill(cluster: SimCluster, node: str) -> None:
    """A pod that has reserved all memory of a node."""
    run(cluster, "fat", node, cluster.get("node", node)["status"]["allocatable"]["memory"])


def count(cluster: SimCluster, pod: str) -> int:
    """What a counter answers."""
    cluster.kubectl("wait", "--for=condition=Ready", f"pod/{pod}", PATIENCE)
    found = cluster.kubectl("get", "--raw", f"/api/v1/namespaces/default/pods/{pod}/proxy/")
    return int(json.loads(found)["count"])


def place(cluster: SimCluster, pod: str) -> str:
    """The pod's node, "" while it has none."""
    return str(cluster.get("pod", pod)["spec"].get("nodeName", ""))


def test_the_only_node_is_drained_and_its_pods_go_on_afterwards(own_cluster: SimCluster) -> None:
    cluster = own_cluster
    cluster.control_plane(keeps=True)
    cluster.cli("push", COUNTER)
    cluster.kubectl("run", "alone", "--image=counter")
    cluster.kubectl("create", "deployment", "web", "--image=wasm://counter")
    cluster.kubectl("rollout", "status", "deployment/web", PATIENCE)
    (web,) = (pod["metadata"]["name"] for pod in cluster.get("pods", "-l", "app=web")["items"])
    assert [count(cluster, pod) for pod in ("alone", web, web)] == [1, 1, 2]

    done = subprocess.run(
        [str(BIN / "kubectl"), "drain", CONTROL, *DRAIN],
        env=cluster.environment,
        capture_output=True,
        text=True,
        check=True,
    )
    assert (
        "Warning: pod alone cannot migrate now (there is no other node that is Ready and not cordoned): its state is "
        "kept, and it resumes when a node has capacity" in done.stderr
    )
    for pod in ("alone", web):
        assert cluster.get("pod", pod)["status"]["phase"] == "Pending"
        told = cluster.until(
            "it is said why the pod waits",
            lambda pod=pod: (
                (said := cluster.kubectl("describe", "pod", pod)).count("WaitsForNode")
                and "FailedScheduling" in said
                and said
            ),
        )
        assert "0/1 nodes are available: 1 node(s) were unschedulable." in told
        assert f"Left {CONTROL} with its state saved in checkpoint {pod}-eviction-" in told

    # Not even a stop of the whole cluster costs them anything.
    listen = str(cluster.processes[CONTROL].facts["url"]).removeprefix("https://")
    assert cluster.processes[CONTROL].stop() == 0
    cluster.start(CONTROL, "--listen", listen, keeps=True)
    assert cluster.get("pod", web)["status"]["phase"] == "Pending"
    cluster.kubectl("uncordon", CONTROL)
    assert [count(cluster, pod) for pod in ("alone", web)] == [2, 3]


@pytest.mark.both_control_planes
def test_pods_that_the_control_plane_has_no_room_for_wait_on_their_node(own_cluster: SimCluster) -> None:
    cluster = own_cluster
    cluster.control_plane(CONTROL, *SMALL_POOL)  # room for three such snapshots
    cluster.cli("push", COUNTER)
    pods = [f"p{number}" for number in range(5)]
    for pod in pods:
        cluster.kubectl("run", pod, "--image=counter")
    assert [count(cluster, pod) for pod in pods] == [1] * len(pods)
    cluster.kubectl("drain", CONTROL, *DRAIN)
    assert {cluster.get("pod", pod)["status"]["phase"] for pod in pods} == {"Pending"}
    cluster.until(
        "it is said that the node is to be kept",
        lambda: f"Keep {CONTROL} running until the pod resumes" in cluster.kubectl("get", "events"),
    )
    cluster.kubectl("uncordon", CONTROL)
    assert [count(cluster, pod) for pod in pods] == [2] * len(pods)


@pytest.mark.both_control_planes
def test_a_pod_larger_than_all_room_for_states_is_drained_with_its_state(
    own_cluster: SimCluster, tmp_path: Path
) -> None:
    cluster = own_cluster
    cluster.control_plane(CONTROL, *SMALL_POOL)  # room for 256 KiB
    cluster.deploy_wat(tmp_path, "large", LARGE)
    cluster.worker(DESK)
    ask = ("get", "--raw", "/api/v1/namespaces/default/pods/large/proxy/")
    assert [cluster.kubectl(*ask) for _ in range(2)] == ["1", "2"]
    cluster.kubectl("drain", CONTROL, "--delete-emptydir-data", *DRAIN)
    cluster.kubectl("wait", "--for=condition=Ready", "pod/large", PATIENCE)
    assert (cluster.kubectl(*ask), place(cluster, "large")) == ("3", DESK)


def test_a_pod_that_its_restarted_node_has_no_memory_for_is_drained_with_its_state(
    own_cluster: SimCluster,
) -> None:
    cluster = own_cluster
    cluster.control_plane(CONTROL)
    cluster.cli("push", COUNTER)
    joins = ("--worker", "--kubeconfig", str(cluster.folder / CONTROL / "worker.kubeconfig"))
    worker = cluster.start(DESK, *joins, keeps=True)
    cluster.kubectl("cordon", CONTROL)
    cluster.kubectl("run", "stays", "--image=counter", f'--overrides={{"spec":{{"nodeName":"{DESK}"}}}}')
    assert count(cluster, "stays") == 1
    assert worker.stop() == 0
    cluster.start(DESK, *joins, "--memory", "32Ki", keeps=True)
    cluster.until("the pod waits for memory", lambda: "OutOfmemory" in cluster.kubectl("get", "pod", "stays"))
    cluster.kubectl("uncordon", CONTROL)
    cluster.kubectl("drain", DESK, *DRAIN)
    assert (count(cluster, "stays"), place(cluster, "stays")) == (2, CONTROL)


def test_pods_wait_until_the_other_node_has_room(cluster: SimCluster) -> None:
    run(cluster, "waits", DESK)
    assert count(cluster, "waits") == 1
    fill(cluster, BOARD)
    cluster.kubectl("drain", DESK, *DRAIN)
    assert place(cluster, "waits") == ""
    cluster.kubectl("delete", "pod", "fat", "--grace-period=0")
    assert count(cluster, "waits") == 2
    assert place(cluster, "waits") == BOARD

    # And back from there, with nowhere to go.
    cluster.kubectl("drain", BOARD, *DRAIN)
    assert place(cluster, "waits") == ""
    cluster.kubectl("uncordon", BOARD)
    assert count(cluster, "waits") == 3
    assert place(cluster, "waits") == BOARD


def test_a_budget_decides_whether_a_pod_may_wait(cluster: SimCluster) -> None:
    run(cluster, "calm", DESK)
    cluster.kubectl("cordon", BOARD)
    cluster.kubectl("create", "pdb", "calm", "--selector=run=calm", "--min-available=1")
    drain = ("drain", DESK, "--force", "--timeout=1s")
    # On a busy machine, the timeout may precede the first response.
    said = cluster.until("a refusal", lambda: "budget" in (text := cluster.kubectl(*drain, code=1)) and text)
    assert (
        "The disruption budget calm needs 1 healthy pods and has 1 currently; the pod cannot be migrated"
        in said
    )
    assert place(cluster, "calm") == DESK and count(cluster, "calm") == 1
    cluster.kubectl("delete", "pdb", "calm")
    cluster.kubectl("drain", DESK, *DRAIN)
    cluster.kubectl("uncordon", DESK)
    assert count(cluster, "calm") == 2


def test_a_stopped_worker_leaves_the_state_of_its_deployments(parties: Parties, cluster: SimCluster) -> None:
    cluster.kubectl("cordon", BOARD)
    cluster.kubectl("create", "deployment", "web", "--image=wasm://counter")
    cluster.kubectl("rollout", "status", "deployment/web", PATIENCE)
    (web,) = (pod["metadata"]["name"] for pod in cluster.get("pods", "-l", "app=web")["items"])
    assert count(cluster, web) == 1
    parties.kill(DESK, signal.SIGTERM)
    assert place(cluster, web) == ""
    cluster.kubectl("uncordon", BOARD)
    assert count(cluster, web) == 2
    assert place(cluster, web) == BOARD
    parties.revive(DESK)


@pytest.mark.parametrize("after_s", [0.0, 0.02, 0.05, 0.1, 0.2])
def test_a_control_plane_that_is_killed_meanwhile_loses_nothing(
    parties: Parties, cluster: SimCluster, after_s: float
) -> None:
    run(cluster, "waits", BOARD)
    assert count(cluster, "waits") == 1
    cluster.kubectl("cordon", DESK, BOARD)
    uid = cluster.get("pod", "waits")["metadata"]["uid"]
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "waits"}}
    parties.world.json("POST", "/api/v1/namespaces/default/pods/waits/eviction", eviction)
    time.sleep(after_s)
    parties.kill(CONTROL)
    parties.revive(CONTROL)
    cluster.until("the pod has left", lambda: cluster.get("pod", "waits")["metadata"]["uid"] != uid)
    cluster.kubectl("uncordon", BOARD)
    assert count(cluster, "waits") == 2
