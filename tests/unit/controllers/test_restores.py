"""Restores that no move waits for: finished whatever happens to the first try, and nothing left at a stop."""

import asyncio
import gc
import warnings

import pytest
from tests.unit.controllers.peers import Cell, Obj, restore_from

from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.contract import NAMES
from kube32.controllers.checkpoint.replacement import Replacements
from kube32.controllers.checkpoint.restores import Restores

pytestmark = pytest.mark.tier("medium")


async def marked(cell: Cell) -> None:
    """A pod that runs and was to be restored from a Checkpoint that is gone."""
    await cell.add_pod()
    mark = {"metadata": {"annotations": {NAMES.ann_restore_from: "old"}}}
    await cell.client.patch("Pod", "echo", mark, "default")
    await cell.until(lambda: restore_from(cell.pod()))


def unmarked(cell: Cell) -> Obj | None:
    pod = cell._running("echo")
    return pod if pod is not None and restore_from(pod) is None else None


@pytest.mark.parametrize("fault", [RuntimeError("nobody expects this"), ConnectionError("lost")])
async def test_a_restore_is_finished_after_a_first_try_that_failed(cell: Cell, fault: Exception) -> None:
    await marked(cell)
    faults = [fault]

    async def fail_once(method: str, path: str) -> None:
        if method == "PATCH" and path.endswith("/pods/echo") and faults:
            raise faults.pop()

    cell.transport.before = fail_once
    await cell.start()
    await cell.until(lambda: unmarked(cell))
    assert not faults
    assert "Restored" in dict(await cell.reasons())


async def test_a_restore_that_is_stopped_at_any_moment_leaves_nothing_unawaited(cell: Cell) -> None:
    await marked(cell)
    restores = Restores(
        Replacements(cell.client),
        cell.pods,
        Informer(cell.client, "Node"),
        cell.checkpoints,
        EventRecorder(cell.client, "test"),
    )
    with warnings.catch_warnings(record=True) as told:
        warnings.simplefilter("always")
        for turns in range(12):
            running = asyncio.create_task(restores.run())
            for _ in range(turns):
                await asyncio.sleep(0)
            running.cancel()
            await asyncio.gather(running, return_exceptions=True)
        gc.collect()
    assert [str(w.message) for w in told] == []
