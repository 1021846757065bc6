"""Pods that move and are saved by themselves: a scenario for each rule of "Policies" and "Periodic checkpoints".

What a node is lost or short of is told by its object here. tests/e2e/migration/test_node_loss.py has real processes.
"""

import json
import time
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from tests.conformance.conftest import Namespace
from tests.patience import PATIENCE, PATIENCE_S

MOPS = "kube32.io/interp-mops"


def until(check: Callable[[], Any], what: str) -> Any:
    """What `check` gives as soon as that is true."""
    deadline = time.monotonic() + PATIENCE_S
    while not (found := check()):
        assert time.monotonic() < deadline, f"{what}: never"
        time.sleep(0.3)
    return found


def run(space: Namespace, name: str, memory: str = "64Ki", node: str = "", **marks: str) -> None:
    """A counter that runs, with annotations of kube32.io."""
    annotations = {f"kube32.io/{key.replace('_', '-')}": value for key, value in marks.items()}
    container = {"name": "main", "image": "wasm://counter", "resources": {"requests": {"memory": memory}}}
    spec = {"containers": [container], **({"nodeName": node} if node else {})}
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "annotations": annotations},
        "spec": spec,
    }
    space.kubectl("apply", "-f", "-", stdin=json.dumps(pod))
    space.kubectl("wait", "--for=condition=Ready", f"pod/{name}", PATIENCE)


def count(space: Namespace, name: str) -> int:
    """Asks a counter once."""
    answer = space.kubectl("get", "--raw", f"/api/v1/namespaces/{space.name}/pods/{name}/proxy/")
    return int(json.loads(answer)["count"])


def node_of(space: Namespace, name: str) -> str:
    """Where a pod is."""
    return space.kubectl("get", "pod", name, "-o", "jsonpath={.spec.nodeName}")


def checkpoints(space: Namespace, trigger: str) -> dict[str, str]:
    """Name and phase of the Checkpoints with that label."""
    found = json.loads(
        space.kubectl("get", "checkpoints", "-l", f"kube32.io/trigger={trigger}", "-o", "json")
    )
    return {c["metadata"]["name"]: c["status"]["phase"] for c in found["items"]}


@pytest.fixture
def two_nodes(space: Namespace) -> Iterator[tuple[str, str]]:
    """Two nodes, neither of them much faster than the other; their speeds are put back afterwards."""
    nodes = json.loads(space.kubectl("get", "nodes", "-o", "json"))["items"]
    speeds = {n["metadata"]["name"]: n["metadata"]["annotations"].get(MOPS, "") for n in nodes}
    if len(speeds) < 2:
        pytest.skip("this cluster has one node")
    first, second = list(speeds)[:2]
    for name in speeds:
        space.kubectl("annotate", "node", name, "--overwrite", f"{MOPS}=10")
    yield first, second
    for name, speed in speeds.items():
        space.kubectl("annotate", "node", name, "--overwrite", f"{MOPS}={speed}")


def test_a_pod_moves_to_a_node_that_is_twice_as_fast(space: Namespace, two_nodes: tuple[str, str]) -> None:
    first, second = two_nodes
    run(space, "swift", node=first, migration="Auto", placement="fastest")
    assert count(space, "swift") == 1
    space.kubectl("annotate", "node", second, "--overwrite", f"{MOPS}=20")
    until(lambda: "Completed" in checkpoints(space, "placement").values(), "the move")
    assert node_of(space, "swift") == second and count(space, "swift") == 2


def test_the_largest_auto_pod_leaves_a_node_that_is_short_of_memory(
    space: Namespace, two_nodes: tuple[str, str]
) -> None:
    first, _ = two_nodes
    run(space, "large", "192Ki", first, migration="Auto")
    run(space, "small", "64Ki", first, migration="Auto")
    run(space, "largest-on-drain", "256Ki", first)

    def press(status: str) -> None:
        patch = {"status": {"conditions": [{"type": "MemoryPressure", "status": status}]}}
        space.kubectl(
            "patch", "node", first, "--subresource=status", "--type=strategic", "-p", json.dumps(patch)
        )

    press("True")
    try:
        until(lambda: "Completed" in checkpoints(space, "memory-pressure").values(), "the move")
    finally:
        press("False")
    assert node_of(space, "large") != first
    assert {node_of(space, name) for name in ("small", "largest-on-drain")} == {first}


def test_a_pod_is_saved_at_its_interval_and_the_latest_checkpoint_stays(space: Namespace) -> None:
    run(space, "kept", checkpoint_interval="10s")
    first = until(
        lambda: "Saved" in (found := checkpoints(space, "periodic")).values() and found, "the first"
    )
    until(lambda: set(checkpoints(space, "periodic").items()) - first.items(), "the second")
    until(lambda: len(checkpoints(space, "periodic")) == 1, "the first one's end")
    assert not checkpoints(space, "periodic").keys() & first.keys()
    space.kubectl("delete", "pod", "kept", "--wait=false")
    until(lambda: not checkpoints(space, "periodic"), "the end of the last one")


def test_an_interval_below_ten_seconds_is_refused_with_a_sentence(space: Namespace) -> None:
    said = space.kubectl(
        "run", "eager", "--image=counter", "--annotations=kube32.io/checkpoint-interval=9s", code=1
    )
    assert "kube32.io/checkpoint-interval" in said and "must be 10s or more" in said
