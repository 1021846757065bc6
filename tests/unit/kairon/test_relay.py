"""Every route of the relay needs a ticket of the right kind, and a ticket works once."""

import os

import pytest
from tests.unit.kairon.world import World

from kairon.ctl import tickets
from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.kinds.relay import MACHINE_ROUTES, NODE_ROUTES
from kairon.runtime.cgroups import Groups

ROUTES = [
    *((route, f"machines/default/m/{route.name}") for route in MACHINE_ROUTES),
    *((route, f"node/{route.name}") for route in NODE_ROUTES),
]


@pytest.fixture
async def cluster(tmp_path):
    world = await World.make(tmp_path)  # with real time, because it uses sockets
    try:
        await world.control()
        await world.node("a")
        for name in ("m", "other"):
            await world.machine(name)
            await world.reach(name, "Running")
        yield Cluster(world.client, "default")
    finally:
        await world.close()


async def test_no_route_accepts_the_ticket_of_another_machine_and_no_admin_route_that_of_its_own(cluster):
    for holder in ("other", "m"):
        async with tickets.session(cluster, holder) as (session, url):
            for route, path in ROUTES:
                if route.admin or holder == "other":
                    target = url.partition("machines/")[0] + path
                    async with session.request(route.method.replace("WS", "GET"), target) as response:
                        assert (response.status, "ticket" in await response.text()) == (403, True), path


async def test_a_ticket_works_once_and_vnc_is_off_by_default(cluster):
    async with tickets.session(cluster, node="a") as (session, url):
        for expected in (200, 403):
            async with session.get(f"{url}/images") as response:
                assert response.status == expected
    with pytest.raises(CtlError, match="--vnc"):
        async with tickets.websocket(cluster, "m", "vnc"):
            pass


def test_pressure_is_read_from_the_group_of_the_machine(tmp_path):
    (tmp_path / "kairon/id").mkdir(parents=True)
    (tmp_path / "kairon/id/cpu.pressure").write_text("some avg10=1.00\n")
    assert Groups(tmp_path).stats("id", os.getpid())["pressure"] == {"cpu": "some avg10=1.00"}
