"""The QMP commands of a live migration with a copied disk, against a scripted monitor."""

from unittest.mock import Mock

import pytest
from tests.unit.controllers.peers import eventually

from kairon.runtime.qemu.transfer import Transfer, endpoint
from kairon.runtime.records import Options
from kairon.runtime.vmm import ENDED

pytestmark = pytest.mark.tier("medium")


class ScriptedMonitor:
    def __init__(self, states):
        self.states, self.commands, self.jobs = iter(states), [], []

    async def give(self, command, arguments, limit_s=None):
        self.commands.append((command, arguments))
        match command:
            case "blockdev-mirror":
                self.jobs = [{"device": arguments["job-id"], "ready": True, "status": "ready"}]
            case "block-job-cancel":
                self.jobs[0]["status"] = "concluded"
            case "job-dismiss":
                self.jobs = []
            case "query-migrate":
                passes = self.commands.count((command, arguments))
                return {"status": next(self.states), "total-time": 1, "ram": {"dirty-sync-count": passes}}
        return self.jobs

    async def ask(self, command, **arguments):
        return await self.give(command, arguments)


async def commands(folder, *states, **options):
    monitor = ScriptedMonitor([*states, "completed"])
    transfer = Transfer(monitor, folder, Mock(), endpoint("b", 1, 2, {"own": "top"}), "b", Options(**options))
    await transfer.begin(lambda: None)
    await eventually(lambda: transfer.progress.phase in ENDED)
    assert transfer.progress.phase == "completed", transfer.progress.message
    return monitor.commands


async def test_pre_switchover_reported_twice_is_continued_once(clock, tmp_path):
    names = [name for name, _ in await commands(tmp_path, "pre-switchover", "pre-switchover")]
    assert names.count("block-job-cancel") == names.count("migrate-continue") == 1


async def test_the_downtime_limit_grows_with_the_passes_up_to_the_maximum(clock, tmp_path):
    for maximum, expected in ((0, [5, 20, 80, 300]), (50, [5, 20, 50]), (2, [2])):
        sent = await commands(tmp_path, *["active"] * 8, maxDowntimeMs=maximum)
        assert [given["downtime-limit"] for _, given in sent if "downtime-limit" in given] == expected


async def test_the_bandwidth_limit_covers_the_disk_copy_but_not_the_last_writes(clock, tmp_path):
    sent = await commands(tmp_path, "pre-switchover", bandwidthMbps=8)
    speeds = [(name, given.get("speed")) for name, given in sent if "speed" in given or name == "migrate"]
    assert speeds == [("blockdev-mirror", 1_000_000), ("block-job-set-speed", 0), ("migrate", None)]
