"""A control plane with a devkit's heap keeps eight viewers of the template live-chart."""

import asyncio
import json
import os
import re
from contextlib import AsyncExitStack

import pytest

from kube32.conformance.viewers import Viewer, data_of
from kube32.contract import limits_for
from kube32.project.new import new_project
from tests.e2e.support.devkit import devkit_program
from tests.patience import PATIENCE_S
from tests.support.waiting import until

SECONDS = float(os.environ.get("KUBE32_SOAK_SECONDS", "15"))
LIMITS = limits_for("board-psram")


async def collect(viewer, summaries):
    while (event := await viewer.event()) is not None:
        if event.startswith(b"event: summary\n"):
            summaries.append(json.loads(data_of(event)))


@pytest.mark.tier("nightly")
@pytest.mark.timeout(SECONDS + 5 * PATIENCE_S)
async def test_eight_viewers_stay_through_two_migrations(blank, tmp_path):
    blank.boot("--hardware", "devkit", program=devkit_program())
    new_project(folder := tmp_path / "chart", "", "live-chart")
    port = int(re.search(r"next: curl .*:(\d+)/", blank.cli("deploy", str(folder)))[1])
    blank.worker("other")
    print(f"\nwithout viewers: {blank.facts('HEAP')}")
    async with AsyncExitStack() as stack:
        seen, readers = [[] for _ in range(LIMITS.node_viewers)], []
        for summaries in seen:
            viewer = await Viewer.open("127.0.0.1", port, "/events")
            assert viewer.status == 200
            stack.callback(viewer.close)
            readers.append(asyncio.create_task(collect(viewer, summaries)))
            stack.callback(readers[-1].cancel)
        for node in ("other", "control", ""):
            await asyncio.sleep(SECONDS / 3)
            print(heap := await asyncio.to_thread(blank.facts, "HEAP"), flush=True)
            if node:
                print(await asyncio.to_thread(blank.cli, "move", "chart", "--to", node))
        await until(lambda: all(summaries and summaries[-1]["moves"] == 2 for summaries in seen))
        assert not any(reader.done() for reader in readers)
    print(f"summaries of each viewer: {[len(summaries) for summaries in seen]}")
    for summaries in seen:
        samples = [each["samples"] for each in summaries]
        assert samples == list(range(samples[0], samples[-1] + 1))
    assert heap["leastFreeBytes"] >= LIMITS.memory_reserve_bytes
