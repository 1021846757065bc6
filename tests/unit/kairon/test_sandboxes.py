"""Templates, pools, scheduling and the HTTP proxy, through the dashboard's API. The guests are simulated."""

import asyncio
import gzip
import hashlib
import io
import os
import random
import re
from contextlib import AsyncExitStack
from pathlib import Path
from tempfile import TemporaryDirectory

import aiohttp
import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer
from tests.unit.controllers.peers import eventually
from tests.unit.kairon.world import World
from yarl import URL

from kairon.ctl import machines
from kairon.ctl.cluster import Cluster
from kairon.node.runtime import Runtime, RuntimeFault
from kairon.runtime import guest_files
from kairon.runtime.cgroups import Groups
from kairon.runtime.errors import VmmFault
from kairon.runtime.fake import Fake, FakeGuest
from kairon.runtime.main import Daemon
from kairon.ui.server import Dashboard
from kube32.ui.gate import KEY_HEADER, Gate
from kube32.ui.server import listen

pytestmark = pytest.mark.tier("slow")
TEMPLATE = {"name": "base", "kernel": "disk.img", "memory_mib": 128}
COPY = {"name": "s", "sandbox": {"template": "base"}}
PROXY = "machines/default/s/sandbox-http"


class Site:
    """Nodes a and b, and a session at the dashboard. Only b has the template, and a refuses the proxy."""

    async def start(self, folder, stack):
        self.daemons = {name: Daemon(folder / name, Fake(), "127.0.0.1:0") for name in "ab"}
        for name, daemon in self.daemons.items():
            await daemon.start()
            stack.push_async_callback(lambda name=name: self.daemons[name].stop())
        self.world = world = await World.make(folder)
        stack.push_async_callback(world.close)
        await world.control()
        for name, daemon in self.daemons.items():
            world.runtimes[name] = Runtime(f"http://127.0.0.1:{daemon.port}", daemon.root / "token")
            await world.node(name, sandbox_proxy=name == "b")
        self.runtime, self.cluster = world.runtimes["b"], Cluster(world.client, "default")
        await self._sign_in(stack)
        await self.api("POST", "nodes/b/templates", TEMPLATE)
        return self

    async def _sign_in(self, stack):
        sock = stack.enter_context(listen(0))
        gate = Gate(sock.getsockname()[1])
        runner = web.AppRunner(Dashboard(self.cluster, everywhere=True, consoles=False).application(gate))
        await runner.setup()
        stack.push_async_callback(runner.cleanup)
        await web.SockSite(runner, sock).start()
        self.origin = str(URL(gate.address).origin())
        self.http = await stack.enter_async_context(
            aiohttp.ClientSession(cookie_jar=aiohttp.CookieJar(unsafe=True))
        )
        key = re.search(r'#(.+?)"', await (await self.http.get(gate.address)).text())[1]
        self.http.headers.update({KEY_HEADER: key, "Origin": self.origin})

    def request(self, method, path, **options):
        return self.http.request(
            method, URL(f"{self.origin}/api/v1/{path}", encoded=True), allow_redirects=False, **options
        )

    async def api(self, method, path, body=None, status=200):
        async with self.request(method, path, json=body) as response:
            assert response.status == status, await response.text()
            return (await response.json())["items"] if status == 200 else await response.text()

    async def pool(self, size):
        await self.api("POST", "nodes/b/pools", {"name": "warm", "template": "base", "size": size})
        return await self.filled(size)

    async def filled(self, size):
        """The IDs of the members, once there are so many."""

        async def ready():
            return (await self.api("GET", "nodes/b/pools"))[0]["ready"] == size == len(self.unclaimed())

        await eventually(ready)
        return self.unclaimed()

    def unclaimed(self):
        return {held.record.id for held in self.daemons["b"].machines if held.record.unclaimed}

    async def create(self, name, memory="", **options):
        await machines.create(
            self.cluster, name, machines.NewMachine("", memory and "1", memory, **options), 0
        )

    async def says(self, name, text):
        await self.world.until(lambda: text in self.world.seen(name).get("status", {}).get("message", ""))

    async def restart(self):
        old = self.daemons["b"]
        await old.stop()
        self.daemons["b"] = Daemon(old.root, old.vmm, f"127.0.0.1:{old.port}")
        await self.daemons["b"].start()


@pytest.fixture
async def site():
    with TemporaryDirectory(prefix="k") as folder:  # short enough for Unix sockets
        async with AsyncExitStack() as stack:
            yield await Site().start(Path(folder), stack)


async def test_a_machine_claims_a_member_on_the_node_with_the_pool(site):
    await site.api("POST", "nodes/a/templates", TEMPLATE)
    members = await site.pool(2)

    async def published():
        return site.world.view.offers("b").get("sandbox", {}).get("reservedMiB") == 256

    await eventually(published)
    await site.create("s", template="base")
    machine = await site.world.reach("s", "Running")
    assert machine["spec"]["resources"]["memory"] == "128Mi" and not machine["status"]["message"]
    assert members - await site.filled(2) == {machine["status"]["runtimeID"]}
    await site.create("large", "16200Mi", kernel="disk.img", node="b")
    await site.says("large", "Insufficient memory")

    await site.restart()
    assert not members & await site.filled(2)
    await site.pool(1)
    assert "in use by pool warm" in await site.api("DELETE", "nodes/b/templates/base", status=409)
    assert await site.api("DELETE", "nodes/b/pools/warm") == []
    assert await site.api("DELETE", "nodes/b/templates/base") == []
    await site.world.reach("large", "Running")
    survivor = await site.runtime.find("kairon-default-s")
    assert (survivor.id, survivor.status) == (
        machine["status"]["runtimeID"],
        "running",
    ) and not site.unclaimed()


async def test_scheduling_follows_templates(site):
    await site.create("small", "64Mi", template="base")
    await site.says("small", "had template base with different resources (1 CPU, 128Mi)")
    await site.create("s", template="later")
    await site.says("s", "no node has template later")
    await site.api("POST", "nodes/b/templates", TEMPLATE | {"name": "later"})
    await site.world.reach("s", "Running")
    await site.says(
        await site.world.migrate("s", "live", strategy="live"), "a sandbox cannot be live-migrated"
    )
    await site.says(await site.world.migrate("s", "auto"), "did not have template later")
    await site.api("POST", "nodes/a/templates", TEMPLATE | {"name": "later"})
    await site.says("auto", "--strategy cold")
    await site.world.reach(await site.world.migrate("s", "cold", strategy="cold"), "Succeeded")


async def test_concurrent_claims_get_one_member_each_and_only_a_matching_one(site):
    members = await site.pool(2)
    assert (
        await site.runtime.create({"name": "e", "sandbox": {"template": "base", "egress": True}})
    ).id not in members
    claimed = await asyncio.gather(*(site.runtime.create(COPY | {"name": name}) for name in "xxyz"))
    ids = {vm.id for vm in claimed}
    assert claimed[0].id == claimed[1].id and len(ids) == 3 and members < ids


async def test_invalid_requests_name_the_cause_and_take_no_member(site):
    members = await site.pool(1)
    for fields, cause in (
        ({"backend": "firecracker"}, "backend firecracker"),
        ({"backend": "cloud-hypervisor"}, "backend cloud-hypervisor"),
        ({"memory_mib": 64}, "memory_mib differs"),
        ({"image": "other"}, "image differs"),
        ({"cpu_model": "Haswell"}, "cpu_model differs"),
        ({"cloud_init": {}}, "cloud-init"),
        ({"volumes": [{"name": "v", "path": "v"}]}, "volumes"),
        ({"max_vcpus": 2}, "CPU hotplug"),
        ({"network": {"mode": "tap"}}, "tap"),
        ({"sandbox": {"template": "../vms"}}, "no template"),
        ({"sandbox": {}, "image": "disk.img"}, "needs a kernel"),
    ):
        with pytest.raises(RuntimeFault, match=cause):
            await site.runtime.create(COPY | fields)
    for method, route, body, status, cause in (
        ("POST", "templates", TEMPLATE, 409, "already exists"),
        ("POST", "templates", TEMPLATE | {"name": "../x"}, 400, "name: "),
        ("DELETE", "templates/..%2Fvms", None, 400, "name: "),
        ("DELETE", "pools/none", None, 404, "no pool none"),
        ("POST", "pools", {"name": "p", "template": "none", "size": 1}, 404, "no template none"),
        ("POST", "pools", {"name": "p", "template": "base", "size": -1}, 400, "size: "),
    ):
        assert cause in await site.api(method, f"nodes/b/{route}", body, status)
    await site.api("POST", "nodes/b/templates", TEMPLATE | {"name": "huge", "memory_mib": 16 << 20})
    assert "would need" in await site.api(
        "POST", "nodes/b/pools", {"name": "p", "template": "huge", "size": 9}, 507
    )
    assert site.unclaimed() == members


async def test_failures_leave_nothing_behind_and_damaged_files_can_be_replaced(site):
    daemon = site.daemons["b"]
    daemon.vmm.faults.ask("agent silent", 2)
    assert "qemu-guest-agent" in await site.api("POST", "nodes/b/templates", TEMPLATE | {"name": "t"}, 502)
    with pytest.raises(RuntimeFault, match="is not responding"):
        await site.runtime.create(COPY)
    assert [path.name for path in daemon.root.glob("*/*")] == ["base"]
    await site.pool(1)
    (daemon.root / "templates/base/vm.json").write_text("{")
    (daemon.root / "pools/other.json").write_text("[]")
    await site.restart()
    assert [pool["error"] for pool in await site.api("GET", "nodes/b/pools")] == [
        "this node has no template base: see kaironctl template list"
    ]
    await site.api("POST", "nodes/b/templates", TEMPLATE)
    await site.pool(1)


async def test_the_node_replaces_a_copy_that_has_rebooted(site, monkeypatch):
    (rebooted,) = await site.pool(1)
    has_rebooted = property(lambda guest: guest.folder.name == rebooted)
    monkeypatch.setattr(FakeGuest, "has_rebooted", has_rebooted, raising=False)
    await site.create("s", template="base")
    machine = await site.world.reach("s", "Running")
    assert machine["status"]["runtimeID"] != rebooted and not machine["status"]["message"]
    assert rebooted not in await site.filled(1)


async def test_the_proxy(site, monkeypatch):
    seen = []

    async def echo(request):
        seen.append(request)
        headers = {"Set-Cookie": "a=b", "Location": "/api/stop", "X-Guest": "1"}
        return web.Response(status=302, body=await request.content.read(), headers=headers)

    await site.create("s", template="base", http_ports=[80])
    await site.world.reach("s", "Running")
    async with RawTestServer(echo) as guest:
        monkeypatch.setattr(
            FakeGuest, "open_port", lambda *_: asyncio.open_connection(guest.host, guest.port)
        )
        path, data = "/../a%2Fb?q=%26/&q=2", random.Random(1).randbytes(2 << 20)

        async def chunks(content):
            yield content

        for body, encoding in ((data, {}), (gzip.compress(data, 1), {"Content-Encoding": "gzip"})):
            headers = {"Authorization": "Bearer app", "Content-Length": str(len(body)), **encoding}
            async with site.request("PUT", f"{PROXY}/80{path}", data=chunks(body), headers=headers) as answer:
                assert (answer.status, await answer.read() == data) == (302, True)
        assert (answer.headers["X-Guest"], answer.headers["X-Sandbox-Location"]) == ("1", "/api/stop")
        assert not {"Set-Cookie", "Location"} & set(answer.headers)
        assert (seen[0].method, seen[0].raw_path, seen[0].headers["Authorization"]) == (
            "PUT",
            path,
            "Bearer app",
        )
        assert not {"Cookie", KEY_HEADER} & set(seen[0].headers)

        assert "httpProxyPorts" in await site.api("GET", f"{PROXY}/22/", status=403)
        async with site.request("GET", f"{PROXY}/80/", headers={KEY_HEADER: "wrong"}) as answer:
            assert answer.status == 403
        await site.world.change("s", sandbox={"httpProxyPorts": []})
        assert "httpProxyPorts" in await site.api("GET", f"{PROXY}/80/", status=403)
        for node, ports, status, cause in (
            ("a", [80], 403, "--no-sandbox-proxy"),
            ("b", [], 409, "is not a sandbox"),
        ):
            await site.create(node, "64Mi", kernel="disk.img", node=node, http_ports=ports)
            await site.world.reach(node, "Running")
            assert cause in await site.api("GET", f"machines/default/{node}/sandbox-http/80/", status=status)
    assert len(seen) == 2


async def test_the_api_for_diagnostics_and_guest_files(site, monkeypatch):
    stored, freezes = {}, []

    async def write(channel, path, pieces):
        stored[path] = b"".join([piece async for piece in pieces])

    async def read(channel, path):
        yield stored[path]

    async def freeze(groups, identity, pid, frozen):
        freezes.append(frozen)

    monkeypatch.setattr(guest_files, "write", write)
    monkeypatch.setattr(guest_files, "read", read)
    monkeypatch.setattr(Groups, "freeze", freeze)
    monkeypatch.setattr(Groups, "_pressure", lambda *_: {"cpu": "some avg10=1.00"})
    await site.world.machine("m")
    await site.world.reach("m", "Running")
    for method, route, expected in (
        ("GET", "cpuset", {"cpus": sorted(os.sched_getaffinity(0))}),
        ("GET", "pressure", {"cpu": "some avg10=1.00"}),
        ("GET", "frozen", {"frozen": False}),
        ("POST", "freeze", {"frozen": True}),
        ("POST", "thaw", {"frozen": False}),
    ):
        async with site.request(method, f"machines/default/m/{route}") as response:
            assert await response.json() == expected
    assert freezes == [True, False]
    file, content = "machines/default/m/files?path=/a%20%26%20b.html", random.Random(0).randbytes(1_100_000)
    async with site.request("PUT", file, data=io.BytesIO(content)) as response:
        assert response.status == 200 and stored == {"/a & b.html": content}
    async with site.request("GET", file) as response:
        assert (response.content_type, await response.read()) == ("application/octet-stream", content)
    assert "exactly one parameter" in await site.api("GET", f"{file}&mode=600", status=400)
    assert "absolute path" in await site.api("GET", "machines/default/m/files?path=a", status=400)


async def test_a_script_can_tell_from_the_status_whether_to_retry(site, monkeypatch):
    async def ask_agent(guest, command, arguments, *_):
        cause = "No such file or directory" if arguments["path"] == "/none" else "Permission denied"
        raise VmmFault(f"the guest agent rejected {command}: failed to open file: {cause}")

    monkeypatch.setattr(FakeGuest, "ask_agent", ask_agent)
    await site.world.machine("m", nodeName="a")
    await site.world.machine("off", powerState="Stopped")
    await site.world.reach("m", "Running")
    for method, path, status in (
        ("GET", "machines/default/none/cpuset", 404),
        ("GET", "machines/default/m/files?path=/none", 404),
        ("GET", "machines/default/m/files?path=/secret", 409),
        ("GET", "nodes/none/catalog", 404),
        ("DELETE", "nodes/a/catalog/none", 404),
        ("GET", "machines/default/off/cpuset", 409),
    ):
        await site.api(method, path, status=status)
    await site.world.agents["a"].stop()
    assert "kaironctl doctor" in await site.api("GET", "machines/default/m/cpuset", status=502)


async def test_the_api_for_the_catalog(site):
    async def serve(request):
        return web.Response(body=b"image")

    async with RawTestServer(serve) as server:
        digest = f"sha256:{hashlib.sha256(b'image').hexdigest()}"
        image = {"name": "base", "url": str(server.make_url("/")), "digest": digest}
        assert "name, url and digest" in await site.api("POST", "nodes/a/catalog", image | {"x": ""}, 400)
        await site.api("POST", "nodes/a/catalog", image)
    assert await site.api("GET", "nodes/a/catalog") == [{"name": "base", "digest": digest, "size_bytes": 5}]
    assert await site.api("DELETE", "nodes/a/catalog/base") == []
