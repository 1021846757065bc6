"""Two nodes with QEMU and a tap network.

Each runtime has its own namespace. The test, the controller and the agents are on the LAN that joins them.
"""

import pytest

from kairon.node.context import Options
from kairon.node.main import Agent, Registration
from kairon.node.runtime import Runtime
from kairon.peer.tls import Identity
from tests.kairon.daemons import Daemon, certified
from tests.kairon.network.namespaces import LAN, SUBNET, ip, namespace
from tests.unit.kairon.world import World

NODES = {"a": 11, "b": 12}


@pytest.fixture
def images(kernel):
    return kernel.parent


@pytest.fixture
def runtimes(images, tmp_path_factory):
    folder = tmp_path_factory.mktemp("t")
    trust = certified(folder, *((name, f"127.0.0.{number}") for name, number in NODES.items()))
    found = {}
    with namespace() as lan:
        ip("link add lan address 02:00:00:00:00:01 up type bridge", f"address add {LAN}/24 dev lan")
        try:
            for name, number in NODES.items():
                address = f"192.0.2.{number}"
                options = [
                    f"--listen={address}:0",
                    f"--images={images}",
                    f"--tap-network={SUBNET}",
                    "--tap-uplink=eth0",
                    f"--tap-dns={LAN}",
                ]
                found[name] = Daemon(name, folder / name, address, trust[name] + options)
                with namespace():
                    ip(
                        f"link add eth0 up type veth peer name to-{name} netns {lan}",
                        f"address add {address}/24 dev eth0",
                    )
                    found[name].start()
                ip(f"link set to-{name} master lan up")
            yield found
        finally:
            for daemon in found.values():
                daemon.close()


@pytest.fixture
async def world(runtimes, images, tmp_path):
    world = await World.make(tmp_path)
    try:
        await world.control()
        claims = await world.storage()
        for name, daemon in runtimes.items():
            options = Options(
                name,
                f"127.0.0.{NODES[name]}",
                images,
                claims=claims,
                state=daemon.root / "node",
                adapter_socket=daemon.root / "migration.sock",
                peer_port=9443,
                peer_identity=Identity(*(daemon.root / file for file in ("ca.crt", "tls.crt", "tls.key"))),
            )
            runtime = Runtime(f"http://{daemon.address}:{daemon.port}", daemon.root / "token")
            world.agents[name] = Agent(
                world.client, runtime, options, Registration({}, {"cpu": "2", "memory": "1Gi"})
            )
            await world.agents[name].start()
            await world.told_of(name)
        yield world
    finally:
        await world.close()
