"""Every route of the relay needs a ticket of the right kind, and a ticket works once."""

import os

import pytest
from tests.unit.kairon.world import World

from kairon.ctl import install, relay, tickets
from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.kinds.relay import MACHINE_ROUTES, NODE_ROUTES
from kairon.kinds.tables import MACHINE
from kairon.runtime.cgroups import Groups
from kube32.client.api import ApiClient, ApiError
from kube32.client.transport import TransportError

pytestmark = pytest.mark.tier("medium")


ROUTES = [
    *((route, f"machines/default/m/{route.name}") for route in MACHINE_ROUTES),
    *((route, f"node/{route.name}") for route in NODE_ROUTES),
]
INVALID = "the single-use access ticket is invalid or already used; run the command again"


@pytest.fixture
async def cluster(tmp_path, request):
    world = await World.make(tmp_path)  # with real time, because it uses sockets
    try:
        await world.control()
        await world.node("a", **getattr(request, "param", {}))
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


@pytest.mark.parametrize(("holder", "route"), [({"name": "m"}, "pressure"), ({"node": "a"}, "images")])
@pytest.mark.parametrize(
    ("error", "remedy"),
    [
        (ApiError(403, "Forbidden", "the agent cannot patch"), "kaironctl install"),
        (ApiError(401, "Unauthorized", "the token has expired"), "credentials"),
        (ApiError(503, "ServiceUnavailable", "the server is busy"), "run the command again"),
        (ApiError(422, "Invalid", "denied by a policy", {"details": {"causes": [{}]}}), "kaironctl doctor"),
        (TransportError("Connection refused"), "run the command again"),
    ],
)
async def test_only_the_ticket_holder_learns_why_the_agent_cannot_consume_the_ticket(
    cluster, monkeypatch, holder, route, error, remedy
):
    patch = ApiClient.patch

    async def failing(*arguments, **options):
        if options.get("type") == "json":
            raise error
        return await patch(*arguments, **options)

    monkeypatch.setattr(ApiClient, "patch", failing)
    async with tickets.session(cluster, **holder) as (session, url):
        async with session.get(f"{url}/{route}", headers={"Authorization": "Ticket wrong"}) as response:
            assert (response.status, await response.json()) == (403, {"error": INVALID})
        async with session.get(f"{url}/{route}") as response:
            reason = (await response.json())["error"]
            assert str(error) in reason and remedy in reason
            assert response.status == 502


async def test_a_ticket_that_a_concurrent_request_consumed_is_reported_as_used(cluster, monkeypatch):
    patch = ApiClient.patch

    async def second(*arguments, **options):
        if options.get("type") == "json":
            await patch(*arguments, **options)
        return await patch(*arguments, **options)

    monkeypatch.setattr(ApiClient, "patch", second)
    with pytest.raises(CtlError, match=INVALID):
        await tickets.call(cluster, "GET", "pressure", "m")


def test_pressure_is_read_from_the_group_of_the_machine(tmp_path):
    (tmp_path / "kairon/id").mkdir(parents=True)
    (tmp_path / "kairon/id/cpu.pressure").write_text("some avg10=1.00\n")
    assert Groups(tmp_path).stats("id", os.getpid())["pressure"] == {"cpu": "some avg10=1.00"}


@pytest.mark.parametrize("cluster", [{"console": False, "exec_access": "off"}], indirect=True)
async def test_consoles_and_exec_can_be_turned_off_for_admins_too(cluster):
    for route in MACHINE_ROUTES:
        if route.name in ("console", "vnc", "exec", "agent", "files"):
            with pytest.raises(CtlError, match=r"are disabled on node a.* --(no-console|exec)"):
                await tickets.call(cluster, route.method.replace("WS", "GET"), route.name, "m", admin=True)


@pytest.mark.parametrize("cluster", [{"relay": False}], indirect=True)
async def test_the_whole_relay_can_be_turned_off(cluster, capsys):
    assert (await cluster.machine("m"))["status"]["relay"] == "off"
    for holder in ({"name": "m"}, {"node": "a"}):
        with pytest.raises(CtlError, match=r"relay of node a is disabled.* --no-relay"):
            await tickets.call(cluster, "GET", "logs", **holder)
    await install.doctor(cluster)
    assert "relay" not in capsys.readouterr().out


async def test_exec_and_consoles_are_for_admins_by_default(cluster):
    class User(ApiClient):
        async def patch(self, kind, *arguments):
            if kind == "Node":
                raise ApiError(403, "Forbidden", "nodes are forbidden")
            return await super().patch(kind, *arguments)

    routes = [("POST", "exec"), ("POST", "agent"), ("GET", "files"), ("PUT", "files")]
    for method, route in [*routes, ("GET", "console"), ("GET", "vnc")]:
        async with (
            tickets.session(cluster, "m") as (session, url),
            session.request(method, f"{url}/{route}") as response,
        ):
            assert (response.status, "to admins" in await response.text()) == (403, True)
    await cluster.client.patch(MACHINE, "m", {"spec": {"guestAgent": {"enabled": True}}}, "default")
    with pytest.raises(CtlError, match="to admins"):
        await relay.execute(Cluster(User(cluster.client.transport), "default"), "m", ["true"], 30)
    assert await relay.execute(cluster, "m", ["true"], 30) == 0
