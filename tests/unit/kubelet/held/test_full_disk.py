"""A node whose disk is full while a pod moves: the pod may not lose the state that its clients have seen."""

import errno
from pathlib import Path

import pytest
from tests.unit.kubelet import tools
from tests.unit.kubelet.conftest import Bench
from tests.unit.kubelet.held.holding import RESTORE_FROM, checkpoint, freeze, held, worker_of

from kube32.system import disk


@pytest.fixture
def full_disk(monkeypatch: pytest.MonkeyPatch) -> list[Path]:
    """Refuses what the kubelet notes of its pods, once there is something in the list that it returns."""
    refused: list[Path] = []
    real = disk._create

    def create(path):
        if refused and path.name.startswith(".state."):
            refused.append(path)
            raise OSError(errno.ENOSPC, "No space left on device")
        return real(path)

    monkeypatch.setattr(disk, "_create", create)
    return refused


async def test_a_pod_that_has_started_on_a_full_node_keeps_its_state(
    bench: Bench, full_disk: list[Path]
) -> None:
    one, two = await held(bench), await bench.node("two")
    bench.cluster.data["Checkpoint", "move"] = (await freeze(one)).body
    full_disk.append(Path())
    bench.cluster.replace_pod("echo", "two", **{RESTORE_FROM: "move"})
    await tools.until(lambda: len(full_disk) > 1)
    # Its start is written, so the move ends, and every other copy goes.
    checkpoint(bench, "Completed")
    bench.cluster.data.clear()
    await tools.until(lambda: not worker_of(two).restoring)
    await bench.until_ready("echo")
    assert (await two.ask("echo")).body == b"201"


async def test_a_copy_goes_on_on_a_full_node_when_its_pod_comes_back(
    bench: Bench, full_disk: list[Path]
) -> None:
    one = await held(bench)
    bench.cluster.replace_pod("echo", "two", **{RESTORE_FROM: "move"})
    await tools.until(lambda: worker_of(one).away)
    full_disk.append(Path())
    bench.cluster.replace_pod("echo", "one")
    await tools.until(lambda: worker_of(one).hold is None)
    assert (await one.ask("echo")).body == b"200"
