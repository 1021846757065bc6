"""Every run state of QEMU has a status and a result for each power operation. The monitor here is scripted."""

import asyncio
import shutil
from types import SimpleNamespace

import pytest
from kube32_build.system_packages import MissingPackages
from qemu.qmp import QMPClient
from tests.support.waiting import until

from kairon.kinds.tables import action
from kairon.node.runtime import Record
from kairon.runtime import records
from kairon.runtime.qemu.host import PROGRAM, Host
from kairon.runtime.qemu.machine import QemuGuest
from kairon.runtime.qemu.states import RUN_STATES
from kairon.runtime.request import VmRequest

pytestmark = pytest.mark.tier("medium")


MIGRATING = ("inmigrate", "finish-migrate", "postmigrate", "colo", "prelaunch")
DEAD = ("internal-error", "guest-panicked", "shutdown")


@pytest.mark.tier("slow")
async def test_the_table_has_every_state_of_qemus_schema(tmp_path_factory):
    if shutil.which(PROGRAM) is None:
        raise MissingPackages(["qemu-system-x86"])

    class Client(QMPClient):
        _limit = 8 << 20  # the schema is one line

    socket, client = tmp_path_factory.mktemp("q") / "s", Client()
    await client.start_server(str(socket))
    qemu = await asyncio.create_subprocess_exec(
        PROGRAM, "-M", "none", "-display", "none", "-qmp", f"unix:{socket}"
    )
    try:
        await client.accept()
        types = {one["name"]: one for one in await client.execute("query-qmp-schema")}
        await client.disconnect()
    finally:
        qemu.kill()
        await qemu.wait()
    members = {one["name"]: one["type"] for one in types[types["query-status"]["ret-type"]]["members"]}
    assert {one["name"] for one in types[members["status"]]["members"]} == set(RUN_STATES)


class Scripted:
    """Stands for QEMU's monitor and process. With `full`, the guest stalls again whenever it is resumed."""

    def __init__(self, folder, state, full=False):
        record = records.new(VmRequest(name="m", kernel="k"), "qemu")
        self.guest = guest = QemuGuest(record, folder, Host(), lambda: None)
        guest.monitor.ask = self.ask
        guest.process = SimpleNamespace(
            gone=asyncio.Event(), kill=self.exit, forget=lambda: None, exit_code=None
        )
        self.state, self.full, self.pressed, self.has_run, self.is_clean = state, full, False, False, False

    def exit(self):
        self.guest.process.gone.set()
        asyncio.get_running_loop().call_soon(self.guest.ended)

    async def ask(self, command, **options):
        await asyncio.sleep(0)
        if command == ("system_wakeup" if self.state == "suspended" else "cont"):
            self.state, self.has_run = "io-error" if self.full else "running", True
        self.pressed |= command == "system_powerdown"
        self.is_clean |= self.pressed and self.state == "running"
        if command == "quit" or self.is_clean:
            self.exit()
        return {"status": self.state}


@pytest.mark.parametrize("state", [*RUN_STATES, "of-a-newer-qemu"])
async def test_a_stop_shuts_the_guest_down_or_reports_why_not(clock, tmp_path, state):
    qemu = Scripted(tmp_path, state)
    forced = await qemu.guest.stop(30)
    assert qemu.guest.process.gone.is_set()
    assert qemu.is_clean == (state not in MIGRATING + DEAD)
    assert bool(forced) == (state in DEAD)
    assert not (state in MIGRATING and qemu.has_run), "it may run on another node"


@pytest.mark.parametrize("state", [*RUN_STATES, "of-a-newer-qemu"])
async def test_the_agent_has_an_action_and_calls_only_a_running_guest_ready(clock, tmp_path, state):
    guest = Scripted(tmp_path, state).guest
    await guest.look()
    if state in DEAD:
        await until(lambda: guest.status == "failed")
        assert guest.error and guest.process.gone.is_set(), "it would keep the locks of its disks"
    found = Record(status=guest.status, stall=guest.stall).state
    actions = {power: action(power, found) for power in ("Running", "Paused", "Halted", "Stopped")}
    assert (actions["Running"].phase == "Running") == (state == "running")
    if guest.status == "paused":
        await guest.resume()
        assert guest.status == "running"


@pytest.mark.parametrize("freed", [False, True])
async def test_a_stop_on_a_full_disk_retries_until_its_timeout(clock, tmp_path, freed):
    qemu = Scripted(tmp_path, "io-error", full=True)
    asyncio.get_running_loop().call_later(20, setattr, qemu, "full", not freed)
    forced = await qemu.guest.stop(30)
    assert qemu.is_clean == freed
    assert forced == ("" if freed else "the guest did not shut down within 30 s (the host's disk is full)")


async def test_a_stall_ends_only_when_the_guest_is_still_running_at_the_next_retry(clock, tmp_path):
    qemu = Scripted(tmp_path, "io-error")
    await qemu.guest.retry()
    assert qemu.guest.status == "running" and qemu.guest.stall
    await qemu.guest.retry()
    assert not qemu.guest.stall
