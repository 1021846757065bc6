"""A QEMU guest on a tap keeps its address, connections and policy through live migrations."""

import asyncio
from contextlib import closing, suppress

import pytest
from aiohttp.test_utils import TestServer as Server

from kairon.ctl import machines, migrations, tickets
from kairon.ctl.cluster import Cluster
from kairon.kinds.tables import NETWORK_POLICY
from kairon.ui.server import Dashboard
from kube32.ui.gate import Gate
from tests.e2e.support.browser import browser
from tests.kairon.daemons import answers
from tests.kairon.kubernetes.dashboard import press
from tests.kairon.network.namespaces import LAN, output
from tests.patience import PATIENCE_S
from tests.support.waiting import poll


def inside(daemon, *command):
    return output("nsenter", f"--net=/proc/{daemon.process.pid}/ns/net", *command)


class Guest:
    def __init__(self, cluster):
        self.cluster = cluster

    async def spawn(self, script):
        order = {
            "path": "/bin/sh",
            "args": ["-c", f"({script}) >/dev/null 2>&1 &"],
            "wait_seconds": 300,
            "timeout_seconds": 300,
        }
        await tickets.call(self.cluster, "POST", "exec", "web", json=order)

    async def view(self, name):
        return await tickets.call(self.cluster, "GET", f"network-{name}", "web")

    async def drops(self, reason, **fields):
        async with asyncio.timeout(PATIENCE_S):
            while True:
                rows = [row for row in (await self.view("drop-reasons"))["items"] if row["reason"] == reason]
                if any(fields.items() <= peer.items() for row in rows for peer in row["recent"]):
                    return
                await asyncio.sleep(0.2)


async def connect(address, port):
    async with asyncio.timeout(PATIENCE_S):
        while True:
            with suppress(OSError):
                return await asyncio.open_connection(address, port)
            await asyncio.sleep(0.2)


async def cancelled_migration(world, guest, address, target):
    """The target has the rules but no traffic before the commit. A connection waits for the resume."""
    await world.reach(await world.migrate("web", "slow", strategy="live", bandwidthMbps=1), "Running")
    assert "dport 8000" in inside(target, "nft", "list", "ruleset")
    assert address not in inside(target, "ip", "route")
    waiting = asyncio.create_task(asyncio.to_thread(answers, address, 80))
    await guest.drops("migration-quiesce", peer=LAN, port=80)
    assert not waiting.done()
    await migrations.cancel(guest.cluster, "slow")
    await world.reach("slow", "Cancelled")
    await waiting


@pytest.mark.tier("nightly")
async def test_a_guest_keeps_its_address_connections_and_policy(world, runtimes, tmp_path):
    guest = Guest(Cluster(world.client, "default"))
    spec = {"machineName": "web", "policy": {"allowCidrs": [f"{LAN}/32"], "allowPorts": ["tcp/8000"]}}
    kind = {"apiVersion": NETWORK_POLICY.api_version, "kind": NETWORK_POLICY.kind}
    await world.client.create(NETWORK_POLICY, {**kind, "metadata": {"name": "edge"}, "spec": spec}, "default")
    new = machines.NewMachine("", "1", "128Mi", kernel="vmlinuz", node="a", guest_agent=True, tap=True)
    await machines.create(guest.cluster, "web", new, 0)
    address = (await world.reach("web", "Running"))["status"]["guestIP"]
    await guest.spawn("touch /tmp/lines; tail -f /tmp/lines | nc -l -p 7000")
    # The client never writes, so only the copied connection state lets the guest's data through.
    inbound, client = await connect(address, 7000)
    accepted = asyncio.Queue()
    server = await asyncio.start_server(lambda *streams: accepted.put_nowait(streams), LAN, 8000)
    await guest.spawn(f"tail -f /tmp/lines | nc {LAN} 8000")
    outbound, peer = await asyncio.wait_for(accepted.get(), PATIENCE_S)
    with closing(server), closing(client), closing(peer):
        await cancelled_migration(world, guest, address, runtimes["b"])
        for target in "ba":
            await asyncio.to_thread(
                poll, "the old copy is gone", lambda node=runtimes[target]: not list(node.root.glob("vms/*"))
            )
            assert "kairon" not in inside(runtimes[target], "sh", "-c", "ip link; nft list tables")
            await world.reach(await world.migrate("web", f"to-{target}", strategy="live"), "Succeeded")
            await guest.spawn(f"echo {target} >>/tmp/lines; nc {LAN} 8001 & ping 192.0.2.11")
            for stream in (inbound, outbound):
                assert await asyncio.wait_for(stream.readline(), PATIENCE_S) == f"{target}\n".encode()
            await guest.drops("port-not-allowed", peer=LAN, port=8001)
            await guest.drops("destination-not-allowed", protocol="icmp")
            await asyncio.to_thread(answers, address, 80)
        await dashboard_shows(
            guest.cluster, tmp_path, "port-not-allowed", "tcp/8000", '"egress"', '"guest_port": 7000'
        )
    assert not [daemon.log for daemon in runtimes.values() if "Traceback" in daemon.log]


async def dashboard_shows(cluster, folder, *texts):
    gate = Gate(8080)
    application = Dashboard(cluster, everywhere=False, consoles=False).application(gate)
    async with Server(application, port=8080), browser(folder) as page:
        await page.open(gate.address)
        await page.reads("[data-list=policies]", "Applied")
        await press(page, "web", "network")
        for text in texts:
            await page.reads("dialog", text)
        await page.picture(folder / "network.png")
