"""A node that is stopped in the middle of a move keeps the held copy on disk, and looks when it is back."""

from pathlib import Path

import pytest
from tests.unit.kubelet import tools
from tests.unit.kubelet.conftest import Bench
from tests.unit.kubelet.held.holding import RESTORE_FROM, checkpoint, freeze, held, worker_of

from kube32.kubelet.node import resumable


async def stopped(bench: Bench, *, moved: bool) -> bytes:
    """A node that was stopped while it held a pod; with `moved` the pod is bound elsewhere. Returns the snapshot."""
    node = await held(bench)
    body = (await freeze(node)).body
    if moved:
        bench.cluster.replace_pod("echo", "two", **{RESTORE_FROM: "move"})
        await tools.until(lambda: worker_of(node).away)
    await node.kubelet.keeper.freeze()
    assert await node.kubelet.keeper.save() == (1, [])
    await bench.stop("one")
    return body


@pytest.mark.parametrize("moved", [False, True])
async def test_a_copy_stays_held_over_a_stop_and_gives_the_same_snapshot(bench: Bench, moved: bool) -> None:
    body = await stopped(bench, moved=moved)
    node = await bench.node()
    assert worker_of(node).hold is not None
    reply = await node.thaw("echo")
    assert reply.status == 409 and reply.json["reason"] == "Held"
    assert (await node.ask("echo")).headers["X-Kube32-Frozen"]
    again = await freeze(node)
    assert again.status == 200 and again.body == body
    assert again.headers["X-Kube32-Snapshot-Sha256"] == body[-32:].hex()


async def test_a_held_copy_does_not_resume_without_the_control_plane(bench: Bench, tmp_path: Path) -> None:
    node = await held(bench)
    await bench.running("other")
    await node.kubelet.keeper.freeze()
    assert await node.kubelet.keeper.save() == (2, [])
    await bench.stop("one")
    assert [pod["metadata"]["name"] for pod in resumable.take(tmp_path / "one", "one")] == ["other"]
    assert not list(tmp_path.glob("one/pods/*/resume.json"))
    assert len(list(tmp_path.glob("one/pods/*/spec.json"))) == 1, "only the other pod keeps its spec"


async def test_a_pod_whose_move_failed_during_the_stop_goes_on(bench: Bench) -> None:
    await stopped(bench, moved=False)
    checkpoint(bench, "Failed")
    node = await bench.node()
    await bench.until_ready("echo")
    assert (await node.ask("echo")).body == b"201"
    assert tools.status(bench.cluster.pod("echo"))["restartCount"] == 0


async def test_a_pod_that_came_back_during_the_stop_goes_on(bench: Bench) -> None:
    await stopped(bench, moved=True)
    bench.cluster.replace_pod("echo", "one")
    node = await bench.node()
    await bench.until_ready("echo")
    assert (await node.ask("echo")).body == b"201"
    assert ("GET", "checkpoints/move/data") not in bench.cluster.requests


async def test_a_copy_whose_pod_runs_elsewhere_is_removed(bench: Bench, tmp_path: Path) -> None:
    await stopped(bench, moved=True)
    checkpoint(bench, "Completed")
    node = await bench.node()
    await tools.until(lambda: node.kubelet.registry.worker("default", "echo") is None)
    await tools.until(lambda: not any((tmp_path / "one" / "pods").iterdir()))


@pytest.mark.parametrize("how", ["told", "by itself"])
async def test_a_pod_whose_state_is_saved_serves_nobody_until_its_node_is_back(
    bench: Bench, how: str
) -> None:
    """Its clients would have seen a newer state than the one that it goes on from."""
    if how == "by itself":
        bench.limits = bench.limits.replace(pod_held_look_ms=20)
    node = await held(bench)
    await node.kubelet.keeper.freeze()
    assert await node.kubelet.keeper.save() == (1, [])
    checkpoint(bench, "Failed")
    if how == "told":
        assert (await node.thaw("echo")).status == 503
    else:
        await tools.pause(0.2)
    assert (await node.ask("echo")).status == 503
    await bench.stop("one")
    node = await bench.node()
    await bench.until_ready("echo")
    assert (await node.ask("echo")).body == b"201"


async def test_nobody_thaws_a_pod_that_its_node_has_saved(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("echo")
    await node.kubelet.keeper.freeze()
    assert await node.kubelet.keeper.save() == (1, [])
    assert (await node.thaw("echo")).status == 503
    assert (await node.ask("echo")).status == 503


async def test_a_pod_that_is_saved_before_it_is_frozen_for_a_move_stays_held(bench: Bench) -> None:
    """A late W2 would take the snapshot for the pod's latest state."""
    node = await bench.node()
    await bench.running("echo")
    await node.kubelet.keeper.freeze()
    assert await node.kubelet.keeper.save() == (1, [])
    checkpoint(bench)
    assert (await freeze(node)).status == 200
    await bench.stop("one")
    node = await bench.node()
    assert worker_of(node).hold is not None and (await node.ask("echo")).status == 503
    checkpoint(bench, "Failed")
    assert (await node.thaw("echo")).status == 200
    await bench.until_ready("echo")
