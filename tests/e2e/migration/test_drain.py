"""Workers that are stopped drain themselves ("Drain and evictions")."""

import signal

import pytest
import wasmtime

from tests.conftest import SimCluster, node_program
from tests.e2e.support.world import WITNESS, World
from tests.patience import PATIENCE

pytestmark = [pytest.mark.tier("fast"), pytest.mark.both_control_planes]


@pytest.fixture
def world(own_cluster: SimCluster) -> World:
    """A control plane with a node, and the worker desk."""
    own_cluster.control_plane()
    own_cluster.worker("desk")
    return World(own_cluster)


def node_of(world: World, pod: str) -> str:
    return str(world.pod(pod)["spec"].get("nodeName"))


def test_a_stopped_worker_hands_its_pods_over(world: World) -> None:
    cluster = world.cluster
    world.deploy("counts", WITNESS, "desk")
    world.ready("counts")
    before = world.seen("counts")
    assert cluster.processes["desk"].stop(signal.SIGINT) == 0
    assert node_of(world, "counts") == "control"
    world.ready("counts")
    after = world.seen("counts")
    assert (after.calls, after.requests) == (before.calls + "RH", before.requests + 1)
    node = cluster.get("node", "desk")
    assert node["spec"]["unschedulable"] and node["metadata"]["annotations"]["kube32.io/left"] == "true"

    cluster.worker("desk")
    node = cluster.get("node", "desk")
    assert "unschedulable" not in node["spec"] and "kube32.io/left" not in node["metadata"]["annotations"]


def test_a_cordon_by_a_person_outlives_a_worker(world: World) -> None:
    cluster = world.cluster
    cluster.kubectl("cordon", "desk")
    assert cluster.processes["desk"].stop() == 0
    cluster.worker("desk")
    assert cluster.get("node", "desk")["spec"]["unschedulable"]


def test_a_second_ctrl_c_does_not_wait(world: World) -> None:
    """A pod that cannot move, and a budget that wants it, hold the worker up."""
    cluster = world.cluster
    world.push("counts", bytes(wasmtime.wat2wasm(WITNESS)))
    cluster.kubectl("create", "deployment", "kept", "--image=wasm://counts")
    cluster.kubectl("patch", "deployment", "kept", "-p", KEPT)
    cluster.kubectl("rollout", "status", "deployment/kept", PATIENCE)
    cluster.kubectl("create", "pdb", "kept", "--selector=app=kept", "--min-available=1")
    worker = cluster.processes["desk"]
    told = worker.log.count("migrating the pods of")
    worker.popen.send_signal(signal.SIGINT)
    cluster.until("it tells of the pods", lambda: worker.log.count("migrating the pods of") > told)
    assert worker.stop(signal.SIGINT) == 130


@pytest.mark.parametrize("kind", ["simulator", pytest.param("firmware", marks=pytest.mark.tier("slow"))])
def test_skipping_the_migration_still_saves_the_pods(own_cluster: SimCluster, kind: str) -> None:
    cluster = own_cluster
    cluster.control_plane()
    arguments = ("--worker", "--kubeconfig", str(cluster.kubeconfig.with_name("worker.kubeconfig")))
    program = {"program": node_program()} if kind == "firmware" else {}
    worker = cluster.start("desk", *arguments, keeps=True, **program)
    world = World(cluster)
    world.push("counts", bytes(wasmtime.wat2wasm(WITNESS)))
    cluster.kubectl("create", "deployment", "kept", "--image=wasm://counts", "--replicas=0")
    cluster.kubectl("patch", "deployment", "kept", "-p", KEPT)
    cluster.kubectl("scale", "deployment", "kept", "--replicas=1")
    cluster.kubectl("rollout", "status", "deployment/kept", PATIENCE)
    cluster.kubectl("create", "pdb", "kept", "--selector=app=kept", "--min-available=1")
    pod = cluster.kubectl("get", "pods", "-o", "jsonpath={.items[0].metadata.name}")
    before = world.seen(pod)

    worker.popen.send_signal(signal.SIGINT)
    cluster.until("the cordon", lambda: cluster.get("node", "desk")["spec"].get("unschedulable"))
    assert worker.stop(signal.SIGINT) == (130 if kind == "simulator" else 0)
    assert "not migrated within" not in worker.log
    was_killed = (worker.folder / "ready.json").exists()

    cluster.start("desk", *arguments, keeps=True, **program)
    path = f"/api/v1/namespaces/default/pods/{pod}/proxy/"
    cluster.until("the pod serves again", lambda: cluster.http("GET", path)[0] == 200)
    assert world.seen(pod).calls.startswith(before.calls + "R")
    assert not was_killed


# With a nodeName, the worker would keep the pod at once, without waiting for its budget.
KEPT = (
    '{"spec":{"template":{"metadata":{"annotations":{"kube32.io/migration":"Never"}},'
    '"spec":{"affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":'
    '[{"matchExpressions":[{"key":"kubernetes.io/hostname","operator":"In","values":["desk"]}]}]}}}}}}}'
)
