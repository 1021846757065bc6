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
    found.push("mutual", asker(more=TICKS))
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
        cluster.until("the call runs", lambda: not waits.done())
        moves = [pool.submit(move, name) for name in ("patient", "left", "right")]
        assert all("Completed" in moved.result() for moved in moves)
        assert waits.result().result in (-110, 503)  # no answer in time, or nobody has seen the request
    thaw = f"/api/v1/nodes/node-b/proxy/thaw/{SPACE}/stuck/main"
    assert cluster.http("POST", thaw)[0] == 200
    assert pods.ask("patient", "http://stuck/hello").body == b"hello"
