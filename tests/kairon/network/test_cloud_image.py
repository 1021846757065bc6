"""Debian with systemd and cloud-init on a static network, reached over SSH. `make kairon-cloud-image` runs this."""

import asyncio
import subprocess

import pytest
from kube32_build.rigs.cloud_image import cloud_image

from kairon.ctl import machines, snapshots, tickets
from kairon.ctl.cluster import Cluster
from kairon.kinds import disks
from kairon.kinds.tables import SNAPSHOT
from tests.kairon.network.namespaces import LAN

# The first test also builds a Debian image.
pytestmark = [pytest.mark.tier("nightly"), pytest.mark.timeout(7200)]
BOOT_S = 3000
FILE, TEXT = "/etc/kairon/motd", 'a: "b" \\ ü 🎉\n  indented\n'


@pytest.fixture(scope="module")
def image():
    return cloud_image()


@pytest.fixture
def images(image):
    return image.parent


class Debian:
    def __init__(self, world, folder):
        self.world, self.cluster, self.key = world, Cluster(world.client, "default"), folder / "key"
        self.address = ""
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.key], check=True)
        self.cloud_init = {
            "hostname": "shed",
            "user": "ada",
            "sshAuthorizedKeys": [self.key.with_suffix(".pub").read_text().strip()],
            "writeFiles": [{"path": FILE, "content": TEXT, "permissions": "0640"}],
            "runCmd": ["echo ran >>/var/lib/runs"],
        }

    async def boot(self, name, **spec):
        network = {"mode": "tap", "staticNetwork": True}
        resources = {"memory": "320Mi"}
        await self.world.machine(
            name, nodeName="a", network=network, resources=resources, guestAgent={"enabled": True}, **spec
        )
        await self.booted(name)

    async def booted(self, name):
        self.address = (await self.world.reach(name, "Running"))["status"]["guestIP"]
        await self.ssh("until [ -e /run/cloud-init/result.json ]; do sleep 10; done")
        assert '"errors": []' in await self.ssh("cat /run/cloud-init/result.json")

    async def ssh(self, script):
        """Retries until the guest accepts the login. Its host key must never change."""
        options = ["BatchMode=yes", "ConnectTimeout=60", "IdentitiesOnly=yes", "IdentityAgent=none"]
        options += ["StrictHostKeyChecking=accept-new", f"UserKnownHostsFile={self.key}.hosts"]
        options += ["KexAlgorithms=curve25519-sha256"]
        command = ["ssh", "-Fnone", f"-i{self.key}", *(f"-o{one}" for one in options), f"ada@{self.address}"]
        deadline = asyncio.get_running_loop().time() + BOOT_S
        while True:
            done = await asyncio.to_thread(
                subprocess.run, [*command, script], input="", capture_output=True, text=True, timeout=BOOT_S
            )
            late = asyncio.get_running_loop().time() > deadline
            if done.returncode != 255 or late or "Host key verification failed" in done.stderr:
                assert done.returncode == 0, done.stderr
                return done.stdout
            await asyncio.sleep(5)

    async def is_configured(self):
        found = await self.ssh(f"hostname; stat -c %a {FILE}; cat /var/lib/runs; sudo -n cat {FILE}")
        assert found == f"shed\n640\nran\n{TEXT}"
        servers = "grep ^nameserver /run/systemd/resolve/resolv.conf"
        network = await self.ssh(f"ip -4 -o address show eth0; ip route; {servers}")
        assert network.count(" inet ") == 1 and f"inet {self.address}/25 " in network, network
        assert "default via 192.0.2.129 dev eth0 proto static" in network, network
        assert f"nameserver {LAN}\n" in network and "dynamic" not in network, network

    async def migrates(self, name):
        boot = await self.ssh("cat /proc/sys/kernel/random/boot_id")
        await self.world.reach(await self.world.migrate(name, strategy="live"), "Succeeded")
        assert self.world.seen(name)["status"]["nodeName"] == "b"
        # Without its page cache, the guest reads the files from the target's disk.
        dropped = "sync; echo 3 | sudo -n tee /proc/sys/vm/drop_caches >/dev/null"
        assert await self.ssh(f"{dropped}; cat /proc/sys/kernel/random/boot_id") == boot
        await self.is_configured()


@pytest.fixture
def debian(world, tmp_path):
    return Debian(world, tmp_path)


async def test_an_image_keeps_its_configuration_through_a_saved_state_and_a_migration(debian, image):
    await debian.boot("web", image={"path": image.name}, cloudInit=debian.cloud_init)
    await debian.is_configured()
    assert await debian.ssh("systemctl is-system-running --wait || systemctl --failed") == "running\n"
    await debian.ssh("sudo -n cloud-init schema --system")

    async def state(verb):
        await tickets.call(debian.cluster, "POST", f"states/{verb}", "web", json={"tag": "configured"})

    await state("save")
    await debian.ssh(f"sudo -n rm {FILE} ~/.ssh/authorized_keys; sync")
    await state("restore")
    await debian.is_configured()
    await state("delete")
    await debian.migrates("web")


async def test_a_root_volume_keeps_its_configuration_through_a_migration_and_a_snapshot(debian, world, image):
    await world.claim("root", "1Gi")
    claim = await world.client.get("PersistentVolumeClaim", "root", "default")
    await asyncio.to_thread(disks.copy, image, disks.disk_of(world.folder / "claims", claim))
    volumes = [{"name": "root", "claimName": "root"}]
    await debian.boot("db", image=None, volumes=volumes, cloudInit=debian.cloud_init)
    await debian.migrates("db")

    await debian.ssh("echo unsynced >note")
    assert await snapshots.snapshot(debian.cluster, "db", "saved", "", BOOT_S) == 0
    assert (await world.client.get(SNAPSHOT, "saved", "default"))["status"]["quiesced"]
    await debian.ssh(f"sudo -n rm {FILE} ~/.ssh/authorized_keys note")
    assert await snapshots.restore(debian.cluster, "saved", "restored", "", BOOT_S) == 0
    assert await machines.set_power(debian.cluster, "db", "Stopped", BOOT_S) == 0

    # The restored disk's network configuration names the former MAC address.
    volumes = [{"name": "root", "claimName": "restored"}]
    await world.change("db", powerState="Running", volumes=volumes, network={"mac": "52:54:00:00:00:07"})
    await debian.booted("db")
    await debian.is_configured()
    assert await debian.ssh("cat note") == "unsynced\n"
