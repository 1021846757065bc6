"""The cluster with virtual machines that these tests share."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from tests.unit.controllers.clock import Clock
from tests.unit.kairon.world import World


@pytest.fixture
async def clock() -> AsyncIterator[Clock]:
    """Nobody waits here for a timer."""
    with Clock() as found:
        yield found


@pytest.fixture
async def world(clock: Clock, tmp_path: Path) -> AsyncIterator[World]:
    """A cluster without nodes."""
    found = await World.make(tmp_path)
    try:
        yield found
    finally:
        await found.close()
