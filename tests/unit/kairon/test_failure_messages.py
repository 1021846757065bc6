"""kaironctl names the cause when exec is disabled, a guest has stalled or failed, or a disk is full."""

from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest
from tests.unit.kairon.world import World

from kairon.ctl import install, machines, relay
from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.node.runtime import RuntimeFault
from kube32.client.api import ApiClient, ApiError

pytestmark = pytest.mark.tier("medium")


FULL = RuntimeFault(507, "/vms/1: No space left on device")


@pytest.fixture
async def wired(tmp_path: Path) -> AsyncIterator[World]:
    """A cluster with real time, because the relay uses sockets."""
    found = await World.make(tmp_path)
    try:
        yield found
    finally:
        await found.close()


async def start(world: World, spec: dict[str, Any] | None = None, **options: Any) -> Cluster:
    await world.control()
    await world.node("a", **options)
    await world.machine("m", **spec or {})
    await world.reach("m", "Running")
    return Cluster(world.client, "default")


async def stall(world: World) -> str:
    world.runtimes["a"].vms["kairon-default-m"] |= {"status": "paused", "stall": "the disk is full"}
    return str((await world.reach("m", "Blocked"))["status"]["message"])


@pytest.mark.parametrize("channel", ["qga", "agent"])
async def test_disabled_exec_is_reported_instead_of_a_missing_channel(world: World, channel: str) -> None:
    cluster = await start(world, exec_access="off")
    with pytest.raises(CtlError, match=r"^exec and file copies are disabled on node a") as caught:
        await relay.execute(cluster, "m", ["/bin/id"], 5, channel)
    assert "stop" not in str(caught.value)


@pytest.mark.parametrize("channel", ["qga", "agent"])
async def test_a_user_who_cannot_read_leases_is_warned_before_a_stop(world: World, channel: str) -> None:
    class User(ApiClient):
        async def get(self, kind: Any, *arguments: Any) -> Any:
            if kind == "Lease":
                raise ApiError(403, "Forbidden", "leases are forbidden")
            return await super().get(kind, *arguments)

    await start(world, exec_access="off")
    with pytest.raises(CtlError, match=r"kairon-node --exec.*stop needs --discard-disk"):
        await relay.execute(Cluster(User(world.client.transport), "default"), "m", ["/bin/id"], 5, channel)


async def test_exec_in_a_stalled_guest_gives_the_status_message(wired: World) -> None:
    cluster = await start(wired, {"guestAgent": {"enabled": True}})
    message = await stall(wired)
    with pytest.raises(CtlError) as caught:
        await relay.execute(cluster, "m", ["/bin/id"], 5)
    assert message in str(caught.value)


async def test_exec_in_a_failed_machine_gives_the_status_message(wired: World) -> None:
    cluster = await start(wired)
    await wired.machine("bad", image={"path": "missing.img"}, guestAgent={"enabled": True})
    message = (await wired.reach("bad", "Error"))["status"]["message"]
    with pytest.raises(CtlError) as caught:
        await relay.execute(cluster, "bad", ["/bin/id"], 5)
    assert message in str(caught.value) and "kaironctl start" not in str(caught.value)


async def test_a_halt_on_a_full_disk_is_explained_once_and_completes_later(
    world: World, capsys: pytest.CaptureFixture[str]
) -> None:
    cluster = await start(world)
    world.runtimes["a"].refuses["stop"] = FULL
    for _ in range(2):  # the second command finds the message already in the status
        assert await machines.set_power(cluster, "m", "Halted", 10) == 1
        output = "".join(capsys.readouterr())
        for part in ("No space left", "node a cannot halt", "stays pending", "when space is freed"):
            assert output.count(part) == 1, output
    world.runtimes["a"].refuses.clear()
    await world.reach("m", "Halted")


@pytest.mark.parametrize("has_disk", [True, False])
async def test_halt_mentions_only_a_local_disk_that_exists(
    world: World, capsys: pytest.CaptureFixture[str], has_disk: bool
) -> None:
    cluster = await start(world, {} if has_disk else {"image": {}, "runtime": {"kernel": "disk.img"}})
    assert await machines.set_power(cluster, "m", "Halted", 10) == 0
    assert ("its local disk is kept" in capsys.readouterr().out) == has_disk


async def test_doctor_lists_stalled_machines(world: World, capsys: pytest.CaptureFixture[str]) -> None:
    cluster = await start(world)
    code = await install.doctor(cluster)
    assert "STALLED" not in capsys.readouterr().out
    message = await stall(world)
    assert await install.doctor(cluster) == code
    assert f"STALLED  machine default/m: {message}\n" in capsys.readouterr().out
