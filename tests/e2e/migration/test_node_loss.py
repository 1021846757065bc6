"""Pods with a checkpoint interval outlive their node, and never run twice (user demand, A1)."""

import http.client
import itertools
from collections.abc import Iterator

import pytest

from tests.conftest import SimCluster
from tests.e2e.support.parties import CONTROL, Parties
from tests.e2e.support.world import TICK, WITNESS, Seen
from tests.patience import PATIENCE_S

SAVED = {"kube32.io/checkpoint-interval": "10s", TICK: "50ms"}
LOST = "lost"
PERIODIC = "/apis/kube32.io/v1/namespaces/default/checkpoints?labelSelector=kube32.io/trigger%3Dperiodic"


@pytest.fixture
def parties(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Parties]:
    """A control plane, and a worker whose pods answer on a port of its own."""
    found = Parties(SimCluster(tmp_path_factory.mktemp("loss")), nodes=())
    try:
        found.start()
        found.cluster.worker(LOST, "--pod-port", "0")
        yield found
    finally:
        found.cluster.close()


def saved(parties: Parties) -> str:
    """The pod's periodic checkpoint, "" before it is Saved."""
    found = parties.world.json("GET", PERIODIC)["items"]
    names = [c["metadata"]["name"] for c in found if c["status"]["phase"] == "Saved"]
    return names[-1] if names else ""


def saved_again(parties: Parties) -> None:
    """Returns when what the pod has done so far is saved: the next checkpoint may have begun before that."""
    for _ in range(2):
        before = saved(parties)
        parties.cluster.until("the next checkpoint", lambda before=before: saved(parties) not in ("", before))


def asked_directly(port: int) -> http.client.HTTPConnection:
    """A request that waits in front of the worker's process."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S)
    connection.request("GET", "/", headers={"X-Kube32-Pod": "default/witness"})
    return connection


def test_a_worker_that_hung_never_runs_a_pod_that_was_restored_elsewhere(parties: Parties) -> None:
    world, port = parties.world, parties.cluster.processes[LOST].facts["podPort"]
    world.deploy("witness", WITNESS, LOST, annotations=SAVED)
    world.ready("witness")
    old = [world.seen("witness") for _ in range(3)][-1]
    saved_again(parties)
    parties.pause(LOST)
    waiting = [asked_directly(port) for _ in range(8)]
    parties.cluster.until(
        "the pod is on another node", lambda: world.pod("witness")["spec"].get("nodeName") == CONTROL
    )
    world.ready("witness")
    new = [world.seen("witness")]
    assert (new[0].requests, new[0].calls) == (4, "IHHHRH")
    # The requests are there before the process knows that time has passed.
    parties.resume(LOST)
    for connection in waiting:
        answer = connection.getresponse()
        body = answer.read()
        connection.close()
        if answer.status == 200:
            new.append(Seen.read(body))  # passed on to the node where the pod is
    new.append(world.seen("witness"))
    assert old.instance not in {seen.instance for seen in new} and len({s.instance for s in new}) == 1
    assert sorted(s.requests for s in new) == list(range(4, 4 + len(new)))
    gone = f"/api/v1/nodes/{LOST}/proxy/pods"
    parties.cluster.until("the worker has dropped it", lambda: world.json("GET", gone)["items"] == [])


@pytest.mark.simulator_only("a board keeps snapshots in RAM, so a restart loses them")
def test_a_killed_control_plane_brings_its_pods_back_from_disk(parties: Parties) -> None:
    world = parties.world
    world.deploy("witness", WITNESS, CONTROL, annotations=SAVED)
    world.ready("witness")
    saved_again(parties)
    before = world.seen("witness")
    saved_again(parties)
    uid = world.pod("witness")["metadata"]["uid"]
    parties.kill(CONTROL)
    parties.revive(CONTROL)
    parties.cluster.until("it was replaced", lambda: world.pod("witness")["metadata"]["uid"] != uid)
    world.ready("witness")
    kubelet = f"/api/v1/nodes/{CONTROL}/proxy/capacity"
    parties.cluster.until("the Node has its new port", lambda: parties.cluster.http("GET", kubelet)[0] == 200)
    after = world.seen("witness")
    assert after.instance != before.instance
    assert after.requests > before.requests and after.calls.startswith(before.calls)
    times = after.tick_times
    assert all(a <= b for a, b in itertools.pairwise(times))
