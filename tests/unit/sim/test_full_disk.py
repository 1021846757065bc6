"""A simulator that stops on a full disk does not give its pods up."""

import asyncio

from tests.unit.controllers.clock import Clock

from kube32.sim import stopping


async def test_it_still_waits_for_disk_space_after_ten_minutes(capsys):
    with Clock():
        loop, wait = asyncio.get_running_loop(), stopping._Room()
        end = loop.time() + 600
        while loop.time() < end:
            assert await wait(["default/counter"])
    assert capsys.readouterr().err.count("the disk is full: pod default/counter") == 1
