"""k32node with a Cardputer's heap. It joins with TLS, and
nothing ever ends it: what does not fit waits or is refused, with a sentence.

`make tiny SECONDS=1200` works it for longer, and lets allocations fail.
"""

import json
import os
import random
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.conftest import Process, SimCluster
from tests.e2e.support import hoarder
from tests.e2e.support.cardputer import facts, heap_without_connections
from tests.e2e.support.counters import node_of
from tests.e2e.support.desk import Desk
from tests.e2e.support.manifests import DIVIDER
from tests.e2e.support.pausing import pausing
from tests.e2e.support.tiny import KEPT_BYTES, set_up, start
from tests.e2e.support.tiny import cluster as cluster
from tests.e2e.support.tiny import tiny as tiny
from tests.e2e.support.world import World
from tests.patience import PATIENCE

SECONDS = float(os.environ.get("KUBE32_TINY_SECONDS", "0"))
SEED = int(os.environ.get("KUBE32_TINY_SEED", "1"))
PODS = ("first", "second", "third")


def deploy(cluster: SimCluster, name: str, memory: str = "8Ki", node: str = "tiny") -> None:
    """Creates a pod that counts, without waiting for it."""
    container = {"name": "main", "image": "wasm://small", "resources": {"limits": {"memory": memory}}}
    spec = {"nodeName": node, "containers": [container]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}
    cluster.kubectl("apply", "-f", "-", stdin=json.dumps(pod))


def ask(cluster: SimCluster, name: str) -> int:
    """One request, which the pod must answer; its count."""
    status, _, body = cluster.http("GET", f"/api/v1/namespaces/default/pods/{name}/proxy/")
    assert status == 200, body
    return int.from_bytes(body, "little")


def ready(cluster: SimCluster, *names: str) -> None:
    """Waits for pods."""
    cluster.kubectl("wait", "--for=condition=Ready", *(f"pod/{name}" for name in names), PATIENCE)


def test_three_pods_run_and_one_comes_from_a_laptop_and_goes_back(cluster: SimCluster, tiny: Process) -> None:
    for name in PODS:
        deploy(cluster, name)
    deploy(cluster, "guest", node="laptop")
    ready(cluster, *PODS, "guest")
    assert [ask(cluster, name) for name in (*PODS, "guest")] == [1] * 4
    for count, target in enumerate(("tiny", "laptop"), 2):
        assert "Completed" in cluster.cli("move", "guest", "--to", target)
        assert ask(cluster, "guest") == count
    assert [ask(cluster, name) for name in PODS] == [2] * 3
    cluster.kubectl("delete", "pod", "guest", *PODS)


def test_a_pod_that_does_not_fit_waits_and_says_how_much_is_missing(
    cluster: SimCluster, tiny: Process
) -> None:
    deploy(cluster, "large", "64Ki")
    ready(cluster, "large")
    deploy(cluster, "larger", "64Ki")
    waiting = cluster.until(
        "the reason",
        lambda: cluster.get("pod", "larger")["status"].get("containerStatuses", [{}])[0].get("state", {}),
    )["waiting"]
    assert waiting["reason"] == "OutOfmemory"
    assert "bytes of memory left" in waiting["message"]
    cluster.kubectl("wait", "--for=condition=MemoryPressure", "node/tiny", PATIENCE)
    assert ask(cluster, "large") == 1
    cluster.kubectl("delete", "pod", "large")
    ready(cluster, "larger")
    cluster.kubectl("delete", "pod", "larger")


def test_a_pod_whose_files_fill_the_heap_can_still_be_saved(cluster: SimCluster, tiny: Process) -> None:
    world = World(cluster)
    hoarder.create(world, "hoarder", "tiny", config=3000)
    assert hoarder.count(world, "hoarder") == 1
    assert sum(hoarder.take(world, "hoarder", volume, 1 << 20) for volume in "ab") > 8192
    assert world.checkpoint("hoarder")["status"]["phase"] == "Saved"
    world.moved("hoarder", "laptop")
    assert hoarder.count(world, "hoarder") == 2
    cluster.kubectl("delete", "pod", "hoarder")


def test_restarts_go_along_to_and_from_the_node(cluster: SimCluster, tiny: Process, tmp_path: Path) -> None:
    cluster.deploy_wat(tmp_path, "divider", DIVIDER, "--memory", "8Ki", "--node", "tiny")
    assert cluster.http("GET", "/api/v1/namespaces/default/pods/divider/proxy/")[0] == 500

    def restarts() -> int:
        status = cluster.get("pod", "divider")["status"]["containerStatuses"][0]
        return int(status["restartCount"]) if status["ready"] else 0

    cluster.until("a restart", restarts)
    for target in ("laptop", "tiny"):
        # Pods that have just gone may leave it short of memory for a moment.
        cluster.until(
            "a node without taints",
            lambda target=target: not cluster.get("node", target)["spec"].get("taints"),
        )
        cluster.cli("move", "divider", "--to", target)
        assert cluster.until("it runs", restarts) == 1
    cluster.kubectl("delete", "pod", "divider")


def test_a_pod_that_is_saved_from_time_to_time_is_saved_once_more_when_its_node_stops(
    own_cluster: SimCluster,
) -> None:
    """It stays on the node, since no other takes it, and is restored elsewhere once that node counts as lost."""
    cluster = own_cluster
    cluster.long_leases = False
    set_up(cluster)
    process = start(cluster, "leaver")
    deploy(cluster, "saved", node="leaver")
    cluster.kubectl("annotate", "pod", "saved", "kube32.io/checkpoint-interval=1h")
    ready(cluster, "saved")

    def saves() -> list[str]:
        found = cluster.get("checkpoints")["items"]
        return [c["metadata"]["name"] for c in found if c["status"].get("phase") == "Saved"]

    before = cluster.until("the first save", saves)
    assert ask(cluster, "saved") == 1
    cluster.kubectl("cordon", "laptop", "control")
    assert process.stop() == 0, process.log
    cluster.until("the final save", lambda: set(saves()) - set(before))
    cluster.kubectl("uncordon", "laptop", "control")
    cluster.until("it goes on", lambda: node_of(cluster, "saved") != "leaver")
    ready(cluster, "saved")
    assert ask(cluster, "saved") == 2


def test_each_pod_without_a_final_checkpoint_is_logged(own_cluster: SimCluster) -> None:
    set_up(own_cluster)
    process = start(own_cluster, "tiny")
    for name in PODS:
        deploy(own_cluster, name)
    own_cluster.kubectl("annotate", "pods", *PODS, "kube32.io/checkpoint-interval=1h")
    deploy(own_cluster, "last")  # once it runs, the node has seen the annotations
    ready(own_cluster, *PODS, "last")
    for name in ("laptop", "control"):
        own_cluster.processes[name].stop(signal.SIGKILL)
    assert process.stop() == 0
    assert all(f"no final checkpoint of pod default/{name};" in process.log for name in PODS), process.log


class Worker:
    """Does what users do, at random: pods come, go, move, serve, log and are asked too much."""

    def __init__(self, cluster: SimCluster, node: str) -> None:
        self.cluster = cluster
        self.node = node
        self.random = random.Random(SEED)
        self.counts: dict[str, int] = {}
        self.done: dict[str, int] = {}

    def work(self) -> None:
        """One step."""
        steps = {self.create: 3, self.ask: 8, self.flood: 2, self.read: 2, self.move: 4, self.delete: 2}
        step = self.random.choices(list(steps), list(steps.values()))[0]
        if step == self.create or self.counts:
            step()
            self.done[step.__name__] = self.done.get(step.__name__, 0) + 1

    def create(self) -> None:
        """A pod of any size; some have no room."""
        if len(self.counts) < 4:
            name = next(name for name in "abcd" if name not in self.counts)
            deploy(self.cluster, name, self.random.choice(["8Ki", "12Ki", "24Ki", "64Ki"]), self.node)
            self.counts[name] = 0

    def any(self) -> str:
        """The name of a pod."""
        return self.random.choice(sorted(self.counts))

    def ask(self) -> None:
        """No count is lost, unless the node had to end the pod."""
        name = self.any()
        status, _, body = self.cluster.http("GET", f"/api/v1/namespaces/default/pods/{name}/proxy/")
        if status == 200:
            count = int.from_bytes(body, "little")
            assert count > self.counts[name] or self.restarts(name), (name, count, self.counts)
            self.counts[name] = count

    def restarts(self, name: str) -> int:
        """How often its container was started again."""
        statuses = self.cluster.get("pod", name)["status"].get("containerStatuses", [])
        return int(statuses[0]["restartCount"]) if statuses else 0

    def flood(self) -> None:
        """More requests, and larger ones, than the node has room for."""
        path = f"/api/v1/namespaces/default/pods/{self.any()}/proxy/state"
        body = b"x" * self.random.choice([0, 1000, 8000, 16000, 40000])
        with ThreadPoolExecutor(12) as pool:
            answers = list(pool.map(lambda _: self.cluster.http("POST", path, body)[0], range(24)))
        assert set(answers) <= {200, 404, 405, 413, 429, 500, 502, 503, 504}, answers

    def read(self) -> None:
        """Logs and figures."""
        self.cluster.kubectl("logs", self.any(), "--tail=50", code=None)
        self.cluster.kubectl("get", "--raw", f"/api/v1/nodes/{self.node}/proxy/stats", code=None)

    def move(self) -> None:
        """To the laptop, or back."""
        name = self.any()
        target = "laptop" if node_of(self.cluster, name) == self.node else self.node
        self.cluster.cli("move", name, "--to", target, code=None)

    def delete(self) -> None:
        """Ends a pod."""
        name = self.any()
        self.cluster.kubectl("delete", "pod", name)
        del self.counts[name]


@pytest.mark.tier("nightly")
def test_the_heap_is_back_where_it_began_after_work_with_failing_allocations(cluster: SimCluster) -> None:
    """At least 20 steps, and as many as there is time for."""
    process = start(cluster, "worn", failing=2000)
    worker = Worker(cluster, "worn")
    began = heap_without_connections(cluster, "worn")
    until = time.monotonic() + SECONDS
    for step in range(1_000_000):
        if step >= 20 and time.monotonic() >= until:
            break
        worker.work()
        assert process.popen.poll() is None, process.log
    for name in sorted(worker.counts):
        cluster.kubectl("delete", "pod", name)
    print(worker.done)
    cluster.until(
        "the heap is as it was", lambda: heap_without_connections(cluster, "worn") < began + KEPT_BYTES
    )
    assert process.stop() == 0, process.log


@pytest.mark.tier("nightly")
def test_the_heap_keeps_its_reserve_during_work_behind_a_pausing_control_plane(
    own_cluster: SimCluster,
) -> None:
    """Seven Devices report all the time, and the eighth pod comes, migrates and goes."""
    cluster = own_cluster
    set_up(cluster)
    process = start(cluster, "card")
    for number in range(7):
        Desk(cluster).create(f"chip-{number}", driver="chip-temp", intervalMs=250)
    worker, until = Worker(cluster, "card"), time.monotonic() + SECONDS
    with pausing(cluster.processes["control"].popen, SEED, awake_s=0.5):
        while True:
            worker.create()
            ready(cluster, worker.any())
            for step in (worker.ask, worker.move, worker.ask, worker.delete):
                step()
            assert int(facts(cluster, "card", "HEAP")["leastFreeBytes"]) >= 8 << 10, process.log
            if time.monotonic() >= until:
                break
