"""Which computer is a node."""

import asyncio

import pytest
from tests.unit.kairon.world import World

from kairon.kinds.tables import NAMES
from kairon.node.presence import take_name

pytestmark = pytest.mark.tier("medium")


async def test_of_two_computers_of_one_name_that_start_at_once_one_waits(world: World) -> None:
    """As after a power cut: else both would run the node's machines."""
    tries = [
        asyncio.create_task(take_name(world.client, "vm", world.folder / name)) for name in ("one", "two")
    ]
    await asyncio.sleep(NAMES.agent_renew_s)
    assert [task.done() for task in tries].count(True) == 1
    first = next(task.result() for task in tries if task.done())
    again = next(name for name in ("one", "two") if (world.folder / name / "instance").read_text() == first)
    assert await take_name(world.client, "vm", world.folder / again) == first
    for task in tries:
        task.cancel()
    await asyncio.gather(*tries, return_exceptions=True)
