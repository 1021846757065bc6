"""A migration that starts after the cordon must not roll back to the node once a drain has passed over it."""

import pytest
from tests.unit.controllers.evicting import cordon, evict
from tests.unit.controllers.migrating import arrived, on_its_way
from tests.unit.controllers.peers import Cell, restore_error

from kube32.client.api import ApiError
from kube32.controllers.checkpoint.replacement import Replacements

pytestmark = pytest.mark.tier("medium")


async def list_pods(cell):
    assert not (await cell.client.list("Pod", field_selector="spec.nodeName=a")).items


async def no_drain(cell):
    await cell.client.list("Pod")


@pytest.mark.parametrize(("step", "node"), [(list_pods, "c"), (evict, "c"), (no_drain, "a")])
async def test_only_a_drain_prevents_the_rollback_to_a_cordoned_source(cell: Cell, step, node):
    await cordon(cell, "a")
    pod = await on_its_way(cell)
    await step(cell)
    await cell.set_status(pod, restore_error(pod))
    assert (await cell.until(lambda: arrived(cell)))["spec"]["nodeName"] == node


async def test_a_rollback_that_was_decided_before_the_listing_is_refused(cell: Cell):
    await cordon(cell, "a")
    pod = await on_its_way(cell)
    await list_pods(cell)
    with pytest.raises(ApiError, match="node a is cordoned") as refused:
        await Replacements(cell.client).replace(pod, "a", restore_from="ckpt")
    assert refused.value.has_cause("NodeCordoned")


async def test_a_cancelled_migration_returns_to_a_drained_node(cell: Cell):
    await cordon(cell, "a")
    await on_its_way(cell)
    await list_pods(cell)
    await cell.client.patch("Checkpoint", "ckpt", {"spec": {"cancel": True}}, "default")
    assert (await cell.until(lambda: arrived(cell)))["spec"]["nodeName"] == "a"
