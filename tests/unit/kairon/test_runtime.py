"""kairon-runtime's interface, with simulated machines."""

import asyncio
import errno
import json
import shutil
import tempfile
import time
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any
from unittest.mock import AsyncMock

import aiohttp
import pytest
from click.testing import CliRunner
from tests.unit.controllers.peers import eventually

from kairon.node.runtime import Record, Runtime, RuntimeFault
from kairon.runtime import agent, console_logs, freezes
from kairon.runtime.errors import BadRequest, Unheard, VmmFault
from kairon.runtime.fake import Fake
from kairon.runtime.main import Daemon, main

pytestmark = pytest.mark.tier("medium")


WEB = {"name": "kairon-default-web", "kernel": "vmlinuz"}


class Caller:
    """Asks a daemon."""

    def __init__(self, root: Path) -> None:
        self.fake, self.root = Fake(), root
        self.daemon = Daemon(root, self.fake, "127.0.0.1:0", token="secret")
        self.headers = {"Authorization": "Bearer secret"}
        self.http = aiohttp.ClientSession()

    async def ask(self, method: str, path: str, body: Any = None, expected: int = 200) -> Any:
        """One request; the answer, if it has the status that is expected."""
        data = body if isinstance(body, bytes | None) else json.dumps(body)
        url = f"http://127.0.0.1:{self.daemon.port}{path}"
        async with self.http.request(method, url, data=data, headers=self.headers) as response:
            text = await response.text()
            assert response.status == expected, f"{response.status} {text}"
            return json.loads(text) if text.startswith("{") else text

    async def again(self) -> None:
        """The daemon ends and starts."""
        await self.daemon.stop()
        self.daemon = Daemon(self.root, self.fake, "127.0.0.1:0", token="secret")
        await self.daemon.start()


@pytest.fixture
async def caller() -> AsyncIterator[Caller]:
    """A daemon without machines."""
    with tempfile.TemporaryDirectory(prefix="kairon-") as folder:
        found = Caller(Path(folder))
        await found.daemon.start()
        try:
            yield found
        finally:
            await found.http.close()
            await found.daemon.stop()


async def test_a_machine_is_made_once_however_often_it_is_asked_for(caller: Caller) -> None:
    made = await caller.ask("POST", "/v1/vms", WEB, 201)
    again = await asyncio.gather(*(caller.ask("POST", "/v1/vms", WEB) for _ in range(3)))
    assert {record["id"] for record in again} == {made["id"]} and again[0]["status"] == "running"
    other = await caller.ask("POST", "/v1/vms", {**WEB, "vcpus": 2}, 409)
    assert (
        other["error"]
        == "machine kairon-default-web already exists with a different configuration: delete it, or use another name"
    )
    assert len((await caller.ask("GET", "/v1/vms?name=kairon-default-web"))["items"]) == 1
    assert (await caller.ask("GET", "/v1/vms?name=other"))["items"] == []


@pytest.mark.parametrize(
    ("body", "error"),
    [
        (b"{", "the body is not JSON: Expecting property name enclosed in double quotes"),
        ([], "Input should be a valid dictionary or instance of VmRequest"),
        ({**WEB, "vcpu": 2}, "vcpu: unknown field (2)"),
        ({**WEB, "vcpus": "2"}, "vcpus: Input should be a valid integer ('2')"),
        ({**WEB, "name": "../web"}, "name: String should match pattern"),
        ({**WEB, "ttl_seconds": 10**15}, "ttl_seconds: Input should be less than or equal to 3153600000"),
        ({**WEB, "vcpus": 4, "max_vcpus": 2}, "max_vcpus 2 is less than vcpus 4"),
        ({"name": "web"}, "nothing to boot from: image, kernel or volumes is required"),
        (
            {**WEB, "network": {"forwards": [{"host_port": 0, "guest_port": 80}]}},
            "network.forwards.0.host_port: ",
        ),
    ],
)
async def test_a_wrong_request_is_refused_by_the_name_of_what_is_wrong(
    caller: Caller, body: Any, error: str
) -> None:
    answer = await caller.ask("POST", "/v1/vms", body, 400)
    assert answer["error"].startswith(error)
    assert (await caller.ask("GET", "/v1/vms"))["items"] == []


async def test_a_machine_that_cannot_be_made_leaves_nothing(caller: Caller) -> None:
    for fault, status in (("disk full", 507), ("start fails", 502)):
        await caller.ask("POST", "/v1/faults", {"name": fault}, 204)
        await caller.ask("POST", "/v1/vms", WEB, status)
        assert (await caller.ask("GET", "/v1/vms"))["items"] == [] and not list(caller.root.glob("vms/*"))
    await caller.ask("POST", "/v1/vms", WEB, 201)


async def test_a_machine_that_cannot_be_made_gives_the_same_reason_each_time(caller: Caller) -> None:
    """Else an agent would tell it as news, and try again at once."""
    await caller.ask("POST", "/v1/faults", {"name": "disk full", "times": 2}, 204)
    first, second = [await caller.ask("POST", "/v1/vms", WEB, 507) for _ in range(2)]
    assert first == second and str(caller.root) in first["error"]


async def test_machines_run_on_while_their_daemon_is_away(caller: Caller) -> None:
    identity = (await caller.ask("POST", "/v1/vms", WEB, 201))["id"]
    counting = {"path": "count"}
    before = int((await caller.ask("POST", f"/v1/vms/{identity}/qga/exec", counting))["stdout"])
    await caller.again()
    record = await caller.ask("GET", f"/v1/vms/{identity}")
    after = int((await caller.ask("POST", f"/v1/vms/{identity}/qga/exec", counting))["stdout"])
    assert record["status"] == "running" and after >= before
    await caller.ask("POST", f"/v1/vms/{identity}/stop")
    await caller.again()
    assert (await caller.ask("GET", f"/v1/vms/{identity}"))["status"] == "stopped"


async def test_what_somebody_has_laid_beside_the_machines_is_left_alone(caller: Caller) -> None:
    """Such as a copy of one, as a backup."""
    identity = (await caller.ask("POST", "/v1/vms", WEB, 201))["id"]
    own = caller.root / "vms" / identity
    shutil.copytree(own, own.with_name(f"{identity}.old"), ignore=shutil.ignore_patterns("*.sock"))
    own.with_name("backup").mkdir()
    own.with_name("backup").joinpath("disk.qcow2").write_bytes(b"disk")
    own.with_name("notes.txt").write_text("what I did")
    await caller.again()
    assert (await caller.ask("GET", f"/v1/vms/{identity}"))["workspace"] == str(own)
    await caller.ask("DELETE", f"/v1/vms/{identity}", expected=204)
    left = {str(path.relative_to(own.parent)) for path in own.parent.rglob("*")}
    assert left >= {"backup/disk.qcow2", "notes.txt", f"{identity}.old/vm.json"} and not own.exists()


async def test_what_guests_print_is_thrown_away_if_there_is_no_room_to_keep_it(
    caller: Caller, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail(source: Path, target: Path) -> None:
        target.write_bytes(b"a part")
        raise OSError(errno.ENOSPC, "No space left on device", str(target))

    monkeypatch.setattr(console_logs, "_INTERVAL_S", 0.01)
    monkeypatch.setattr(console_logs, "_LARGEST_LOG", 10)
    monkeypatch.setattr(shutil, "copyfile", fail)
    await caller.again()
    log = Path((await caller.ask("POST", "/v1/vms", WEB, 201))["log_path"])
    for _ in range(2):
        log.write_text("more than ten letters")
        await eventually(lambda: not log.stat().st_size)
    assert not log.with_name("console.log.1").exists()


async def test_a_machine_is_paused_saved_stopped_and_taken_back(caller: Caller) -> None:
    machine = f"/v1/vms/{(await caller.ask('POST', '/v1/vms', WEB, 201))['id']}"
    assert (await caller.ask("POST", f"{machine}/pause"))["status"] == "paused"
    await caller.ask("POST", f"{machine}/snapshot", {"tag": "one"})
    assert (await caller.ask("POST", f"{machine}/resume"))["status"] == "running"
    refused = await caller.ask("POST", f"{machine}/start-from-snapshot", {"tag": "one"}, 409)
    assert (
        refused["error"]
        == "machine kairon-default-web is running; stop it first to start it from a saved state"
    )
    await caller.ask("POST", f"{machine}/stop")
    await caller.ask("POST", f"{machine}/start-from-snapshot", {"tag": "two"}, 404)
    assert (await caller.ask("GET", f"{machine}/snapshots"))["items"] == [{"tag": "one"}]
    assert (await caller.ask("POST", f"{machine}/start-from-snapshot", {"tag": "one"}))["status"] == "running"
    await caller.ask("DELETE", machine, expected=204)
    await caller.ask("DELETE", machine, expected=404)


async def test_a_machine_gets_more_only_up_to_what_it_was_made_for(caller: Caller) -> None:
    body = {**WEB, "max_vcpus": 2, "max_memory_mib": 1024}
    machine = f"/v1/vms/{(await caller.ask('POST', '/v1/vms', body, 201))['id']}"
    assert await caller.ask("POST", f"{machine}/hotplug/cpu", {"add_vcpus": 1}) == {"vcpus": 2}
    assert await caller.ask("POST", f"{machine}/hotplug/memory", {"add_memory_mib": 512}) == {
        "memory_mib": 1024
    }
    refused = await caller.ask("POST", f"{machine}/hotplug/cpu", {"add_vcpus": 1}, 409)
    assert refused["error"] == (
        "adding 1 vCPU(s) to 2 would exceed max_vcpus (2), which spec.resources.maxCpu sets at creation"
    )


@pytest.mark.parametrize("meanwhile", ["nothing", "again", "pause"])
async def test_a_guest_does_not_stay_frozen_if_whoever_asked_for_it_is_gone(
    caller: Caller, monkeypatch: pytest.MonkeyPatch, meanwhile: str
) -> None:
    machine = f"/v1/vms/{(await caller.ask('POST', '/v1/vms', WEB, 201))['id']}"
    monkeypatch.setattr(freezes, "LONGEST_S", 0.2 if meanwhile == "nothing" else 60)
    assert await caller.ask("POST", f"{machine}/qga/fsfreeze") == {"frozen": 1}
    if meanwhile == "again":
        monkeypatch.setattr(freezes, "LONGEST_S", 0.2)
        await caller.again()
    if meanwhile == "pause":
        await caller.ask("POST", f"{machine}/pause")
        assert await caller.ask("POST", f"{machine}/qga/fsthaw") == {"thawed": 1}
        await caller.ask("POST", f"{machine}/resume")

    async def thawed() -> bool:
        return (await caller.ask("GET", f"{machine}/qga/fsfreeze-status"))["status"] == "thawed"

    await eventually(thawed)


async def test_only_who_knows_the_token_is_served(caller: Caller) -> None:
    caller.headers = {}
    assert "ROOT/token" in (await caller.ask("GET", "/v1/vms", expected=401))["error"]
    await caller.ask("GET", "/healthz")
    assert 'kairon_runtime_machines{status="running"} 0.0' in await caller.ask("GET", "/metrics")


async def test_what_is_not_offered_is_said(caller: Caller) -> None:
    machine = f"/v1/vms/{(await caller.ask('POST', '/v1/vms', WEB, 201))['id']}"
    assert "FluxVM" in (await caller.ask("GET", f"{machine}/console", expected=501))["error"]
    wrong = {**WEB, "name": "fire", "backend": "firecracker"}
    assert (await caller.ask("POST", "/v1/vms", wrong, 501))["error"].startswith("backend firecracker")
    assert (await caller.ask("GET", "/v1/nothing", expected=404))["error"] == "/v1/nothing not found"


async def test_a_machine_with_an_end_is_removed_then(caller: Caller) -> None:
    await caller.ask("POST", "/v1/vms", {**WEB, "ttl_seconds": 1}, 201)

    async def is_gone() -> bool:
        return not (await caller.ask("GET", "/v1/vms"))["items"]

    await eventually(is_gone)


async def test_the_log_ends_with_as_many_lines_as_are_asked_for(caller: Caller) -> None:
    record = await caller.ask("POST", "/v1/vms", WEB, 201)
    Path(record["log_path"]).write_text("one\ntwo\nthree\n")
    url = f"/v1/vms/{record['id']}/logs"
    assert await caller.ask("GET", url) == "one\ntwo\nthree\n"
    assert await caller.ask("GET", f"{url}?lines=2") == "two\nthree\n"
    Path(record["log_path"]).write_text("one\ntwo\n/ # ")
    assert await caller.ask("GET", f"{url}?lines=2") == "two\n/ # "


def test_a_folder_in_which_no_socket_fits_is_refused(tmp_path: Path) -> None:
    from kairon.runtime.cgroups import Groups
    from kairon.runtime.machines import Machines

    with pytest.raises(BadRequest, match="is too long: socket paths in it would exceed 107 bytes"):
        Machines(tmp_path / ("x" * 60), Fake(), Groups(None))


async def test_a_resumed_guest_is_given_the_time_and_may_refuse_it(caller, monkeypatch):
    asked = AsyncMock(side_effect=[{}, VmmFault("refused")])
    monkeypatch.setattr("kairon.runtime.fake.FakeGuest.ask_agent", asked)
    vm = "/v1/vms/" + (await caller.ask("POST", "/v1/vms", WEB | {"qga": {"enabled": True}}, 201))["id"]
    await caller.ask("POST", f"{vm}/pause")
    before = time.time_ns()
    assert (await caller.ask("POST", f"{vm}/resume"))["status"] == "running"
    command, arguments, _ = asked.call_args.args
    assert command == "guest-set-time" and arguments["time"] >= before


async def test_a_busy_guest_is_given_the_time_once_its_agent_responds(monkeypatch):
    monkeypatch.setattr(asyncio, "sleep", AsyncMock())
    guest = AsyncMock(status="running")
    guest.ask_agent.side_effect = [Unheard("busy"), {}, Unheard("busy"), {}, {}]
    await agent.set_clock(guest)
    commands = [call.args[0].removeprefix("guest-") for call in guest.ask_agent.call_args_list]
    assert commands == ["ping", "ping", "set-time", "ping", "set-time"]


@pytest.mark.parametrize("verb", ["start", "stop"])
async def test_a_volume_grows_by_whole_sectors_and_never_shrinks(caller, tmp_path, verb):
    (disk := tmp_path / "disk").write_bytes(b"data")
    body = WEB | {"volumes": [{"name": "data", "path": str(disk)}]}
    vm = "/v1/vms/" + (await caller.ask("POST", "/v1/vms", body, 201))["id"]
    await caller.ask("POST", f"{vm}/{verb}")
    for name, size, status in (("data", 1000, 204), ("data", 1, 204), ("other", 5000, 404)):
        await caller.ask("POST", f"{vm}/volumes/expand", {"name": name, "size_bytes": size}, status)
    assert disk.read_bytes() == b"data".ljust(1024, b"\0")


@pytest.mark.parametrize(
    ("token", "reason"), [("secret", "machine ID zo\u00eb not found"), ("wrong", "a valid bearer token")]
)
async def test_the_agent_learns_why_a_console_was_refused(caller, tmp_path, token, reason):
    (tmp_path / "token").write_text(token)
    runtime = Runtime(f"http://127.0.0.1:{caller.daemon.port}", tmp_path / "token")
    try:
        with pytest.raises(RuntimeFault, match=reason):
            async with runtime.serial(Record(id="zo\u00eb")):
                pass
    finally:
        await runtime.close()


@pytest.mark.parametrize("content", [b"", b" \r\n", b"one\ntwo", "secret".encode("utf-16")])
def test_an_unusable_token_file_is_refused(tmp_path, monkeypatch, content):
    monkeypatch.setattr("kairon.runtime.main._run", run := AsyncMock())
    monkeypatch.setattr("kairon.runtime.main.Daemon", lambda *args, **options: None)
    (file := tmp_path / "token").write_bytes(content)
    done = CliRunner().invoke(main, ["--root", str(tmp_path), "--vmm", "fake", "--token-file", str(file)])
    assert done.exit_code == 2 and f"--token-file {file} must contain a token" in done.output
    run.assert_not_called()


async def test_a_runtime_without_options_has_a_lasting_token_that_guards_every_route(caller):
    tokens = set()
    for _ in range(2):
        await caller.daemon.stop()
        caller.daemon = Daemon(caller.root, caller.fake, "127.0.0.1:0")
        await caller.daemon.start()
        caller.headers = {}
        for route in caller.daemon._runners[0].app.router.routes():
            path = route.resource.canonical.replace("{id}", "1")
            if path not in ("/healthz", "/readyz", "/metrics"):
                await caller.ask(route.method.replace("*", "POST"), path, expected=401)
        tokens.add((caller.root / "token").read_text().strip())
    (token,) = tokens
    caller.headers = {"Authorization": f"Bearer {token}"}
    await caller.ask("GET", "/v1/vms")
    assert not any((caller.root / name).stat().st_mode & 0o077 for name in ("token", "migration.sock"))


async def test_an_agent_without_the_token_names_the_remedy(tmp_path):
    with pytest.raises(OSError, match=r"cannot read the token.*the same --root"):
        await Runtime("http://127.0.0.1:1", tmp_path / "token").all()
