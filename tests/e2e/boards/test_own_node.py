"""A devkit control plane's own node at its floor, and a simulator node of the same size, follow the same rules."""

from contextlib import closing

import pytest
import wasmtime

from kube32.contract import CONSTANTS
from kube32.model.objects import is_true
from tests.e2e.support.devkit import Devkit, devkit_program
from tests.e2e.support.tiny import SMALL
from tests.e2e.support.world import WITNESS

NODES = ["control", "simulator"]
PODS = "/api/v1/namespaces/default/pods"
SLOTS = CONSTANTS.cluster_own_pods


# Its entry point is on the stack for as long as it runs, so its state cannot be saved.
SLEEPER = """(module (import "env" "esp32_delay_ms" (func $delay (param i32))) (memory 1)
  (func (export "app_main") (result i32) (loop (call $delay (i32.const 100)) (br 0)) i32.const 0))"""


def start(cluster, node):
    if node == "control":
        return cluster.boot("--memory", str(CONSTANTS.cluster_own_memory_bytes))
    access = str(cluster.folder / "control" / "worker.kubeconfig")
    size = (
        "--profile",
        "board-psram",
        "--memory",
        str(CONSTANTS.cluster_own_memory_bytes),
        "--pods",
        str(SLOTS),
    )
    return cluster.start(node, "--worker", "--kubeconfig", access, *size, keeps=True)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with closing(Devkit(tmp_path_factory.mktemp("own"))) as found:
        for node in NODES:
            start(found, node)
        for name, source in (
            ("witness", WITNESS),
            ("sleeper", SLEEPER),
            ("two-pages", SLEEPER.replace("(memory 1)", "(memory 2)")),
            ("small", SMALL),
        ):
            found.world.push(name, bytes(wasmtime.wat2wasm(source)))
        yield found


@pytest.fixture
def world(cluster):
    yield cluster.world
    cluster.world.json("DELETE", f"{PODS}?gracePeriodSeconds=0")
    cluster.until("no pods", lambda: not cluster.world.json("GET", PODS)["items"])


def create(world, name, node, limits, image="witness", **spec):
    containers = [{"name": "main", "image": image, "resources": {"limits": limits}}]
    spec |= {"nodeName": node, "containers": containers}
    world.json("POST", PODS, {"metadata": {"name": name}, "spec": spec})


@pytest.mark.parametrize("node", NODES)
def test_a_full_budget_is_memory_pressure(cluster, world, node):
    def pressure_becomes(wanted):
        cluster.until(
            f"MemoryPressure={wanted}",
            lambda: is_true(world.json("GET", f"/api/v1/nodes/{node}"), "MemoryPressure") == wanted,
        )

    # With their overhead, they leave 15.5 KiB.
    for name, memory in (("a", "192Ki"), ("b", "60Ki")):
        create(world, name, node, {"memory": memory}, "sleeper", terminationGracePeriodSeconds=0)
    pressure_becomes(True)
    world.delete("a", "b")
    pressure_becomes(False)
    for name in "abc":
        create(world, name, node, {"memory": "64Ki"})
        world.ready(name)
    create(world, "d", node, {"memory": "128Ki"}, "two-pages")
    pressure_becomes(True)  # it waits for memory
    world.delete("d")
    pressure_becomes(False)


@pytest.mark.parametrize("node", NODES)
@pytest.mark.parametrize(("count", "memory"), [(SLOTS, "8Ki"), (10, "22Ki"), (4, "64Ki")])
def test_the_scheduler_fills_the_budget_with_small_or_large_pods(world, node, count, memory):
    names = [f"pod{number}" for number in range(count)]
    toleration = {"key": "node.kubernetes.io/memory-pressure", "operator": "Exists"}
    for name in names:
        container = {"name": "main", "image": "small", "resources": {"limits": {"memory": memory}}}
        spec = {"nodeSelector": {"kubernetes.io/hostname": node}, "tolerations": [toleration]}
        world.json("POST", PODS, {"metadata": {"name": name}, "spec": spec | {"containers": [container]}})
    for name in names:
        world.ready(name)
        assert world.ask(name) == b"\1\0\0\0"


@pytest.mark.parametrize("node", NODES)
def test_a_pod_that_names_its_node_is_checked_only_for_its_selector(world, node):
    """As the Kubernetes compatibility page says."""
    create(world, "a", node, {"cpu": "4", "memory": "16Ki"})
    with pytest.raises(AssertionError, match="does not match its nodeSelector"):
        create(world, "b", node, {"memory": "16Ki"}, nodeSelector={"zone": "nowhere"})
    create(world, "b", node, {"memory": "16Ki"}, nodeSelector={"kubernetes.io/hostname": node})
    create(world, "c", node, {"hardware.kube32.io/keyboard": "1", "memory": "16Ki"})
    create(world, "d", node, {"memory": "16Ki"})
    for name in "abcd":
        world.ready(name)


@pytest.mark.parametrize("node", NODES)
def test_an_image_with_a_path_and_a_tag_runs(world, node):
    create(world, "a", node, {}, "wasm://security/witness:v1")
    world.ready("a")


def test_kubectl_dumps_the_cluster(cluster):
    assert '"kind": "ReplicationControllerList"' in cluster.kubectl("cluster-info", "dump")
    assert not cluster.kubectl("get", "rc", "-o", "name")


@pytest.mark.parametrize("node", NODES[::-1])
def test_a_pod_that_is_never_restarted_fails_after_an_orderly_restart(cluster, world, node):
    create(world, "a", node, {}, "sleeper", restartPolicy="Never", terminationGracePeriodSeconds=0)
    world.ready("a")
    cluster.processes[node].stop()
    start(cluster, node)
    cluster.until("it has failed", lambda: world.pod("a")["status"]["phase"] == "Failed")


def test_a_worker_with_psram_runs_sixteen_pods(cluster, world):
    access = str(cluster.folder / "control" / "worker.kubeconfig")
    cluster.start("devkit", "--worker", "--kubeconfig", access, program=devkit_program())
    names = [f"pod{number}" for number in range(16)]
    for name in names:
        container = {"name": "main", "image": "small", "resources": {"limits": {"memory": "64Ki"}}}
        spec = {"nodeSelector": {"kubernetes.io/hostname": "devkit"}, "containers": [container]}
        world.json("POST", PODS, {"metadata": {"name": name}, "spec": spec})
    for name in names:
        world.ready(name)
        assert world.ask(name) == b"\1\0\0\0"
