"""Pods that wait for each other still move, whoever of them is frozen or busy."""

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.conftest import SimCluster
from tests.e2e.support.asker import TICKS, Callers, asker, pod_with_service

SPACE = "waiters"


@pytest.fixture(scope="module")
def pods(cluster: SimCluster) -> Iterator[Callers]:
    """Pod `patient` waits for long, `left` and `right` ask each other in their ticks; `stuck` is on node-b."""
    found = Callers(cluster, SPACE)
    cluster.kubectl("create", "namespace", SPACE)
    found.push("patient", asker(timeout_ms=60000))
    found.push("mutual", asker(more=TICKS.replace("60000", "2000")))  # their deadlock ends within a freeze
    found.apply(
        *pod_with_service("patient", "wasm://patient", "node-a"),
        *pod_with_service("stuck", "wasm://patient", "node-b"),
        *pod_with_service("left", "wasm://mutual", "node-a", env={"TICK_URL": "http://right/hello"}),
        *pod_with_service("right", "wasm://mutual", "node-a", env={"TICK_URL": "http://left/hello"}),
    )
    cluster.until("patient knows stuck", lambda: found.ask("patient", "http://stuck/hello").result == 200)
    yield found
    cluster.kubectl("delete", "namespace", SPACE, "--wait=false")


def test_they_move_while_they_wait(pods: Callers) -> None:
    cluster = pods.cluster
    freeze = f"/api/v1/nodes/node-b/proxy/checkpoint/{SPACE}/stuck/main?leave=frozen"
    assert cluster.http("POST", freeze)[0] == 200

    def move(name: str) -> str:
        return cluster.cli("-n", SPACE, "move", name, "--to", "node-b")

    with ThreadPoolExecutor() as pool:
        waits = pool.submit(pods.ask, "patient", "http://stuck/hello")
        snapshot = f"/api/v1/nodes/node-a/proxy/checkpoint/{SPACE}/patient/main?leave=running&timeoutMs=200"
        cluster.until("a freeze times out", lambda: waits.done() or cluster.http("POST", snapshot)[0] != 200)
        assert not waits.done(), "a freeze does not cut a call short"
        moves = [pool.submit(move, name) for name in ("patient", "left", "right")]
        cluster.until("a move is requested", lambda: cluster.get("checkpoints", "-n", SPACE)["items"])
        assert cluster.http("POST", f"/api/v1/nodes/node-b/proxy/thaw/{SPACE}/stuck/main")[0] == 200
        assert all("Completed" in moved.result() for moved in moves)
        assert waits.result().result == 200
    assert pods.ask("patient", "http://stuck/hello").body == b"hello"
