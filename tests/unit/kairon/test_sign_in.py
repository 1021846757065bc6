"""The dashboard for many users: nothing works without a session, and a session has only its own token."""

import asyncio

import pytest
from aiohttp.test_utils import TestClient, TestServer
from tests.unit.controllers.peers import Intercepted
from tests.unit.kairon.world import World

from kairon.ctl.errors import CtlError
from kairon.ui import sign_in
from kube32.client.api import ApiClient
from kube32.ui.gate import KEY_HEADER

pytestmark = pytest.mark.tier("medium")


@pytest.fixture
async def site(tmp_path):
    """A client of the dashboard, and the admin's token."""
    world = await World.make(tmp_path)
    server, loop = world.cell.server, asyncio.get_running_loop()
    dashboard = sign_in.SignIn(lambda token: ApiClient(Intercepted(server, token, loop)), "", consoles=False)
    try:
        await dashboard.check_anonymous()
        async with TestClient(TestServer(dashboard.application())) as http:
            http.session.headers["Origin"] = f"https://{http.host}:{http.port}"
            yield http, server.cluster.credentials.admin_token, world
    finally:
        await world.close()


async def session(http, token):
    """The headers of a new session. The client would send a secure cookie only over HTTPS."""
    response = await http.post("/sign-in", json={"token": token})
    ((name, cookie),) = response.cookies.items()
    assert cookie["secure"] and cookie["httponly"] and token not in cookie.value + await response.text()
    return {"Cookie": f"{name}={cookie.value}", KEY_HEADER: (await response.json())["key"]}


async def test_every_route_needs_the_cookie_and_the_key_of_one_session(site):
    http, token, _ = site
    first, second = await session(http, token), await session(http, token)
    assert (await (await http.post("/api/overview", headers=first)).json())["admin"]
    for headers in (
        {},
        {"Cookie": first["Cookie"]},
        {KEY_HEADER: first[KEY_HEADER]},
        first | {"Cookie": second["Cookie"]},
    ):
        for method, path in (
            ("POST", "/api/overview"),
            ("POST", "/api/sign-out"),
            ("GET", "/api/v1/nodes/a/pools"),
        ):
            assert (await http.request(method, path, headers=headers)).status == 401
    assert (await http.get("/socket/x")).status == 401
    assert (await http.post("/api/overview", headers=first | {"Origin": "https://example.com"})).status == 403
    assert (await http.get("/")).url.path == "/sign-in" and (await http.get("/readyz")).ok


@pytest.mark.parametrize(
    ("body", "status"), [({"token": "wrong"}, 401), ({"token": "a\nb"}, 400), ({}, 400), ([], 400)]
)
async def test_a_bad_token_gets_no_session(site, body, status):
    response = await site[0].post("/sign-in", json=body)
    assert (response.status, response.cookies) == (status, {})


async def test_a_session_ends_at_sign_out_and_when_it_expires(site, monkeypatch):
    http, token, _ = site
    first = await session(http, token)
    assert (await http.post("/api/sign-out", headers=first)).ok
    monkeypatch.setattr(sign_in, "SESSION_S", 0)
    for headers in (first, await session(http, token)):
        assert (await http.post("/api/overview", headers=headers)).status == 401


async def test_it_refuses_to_start_if_its_own_credentials_would_apply(site):
    _, token, world = site
    own = Intercepted(world.cell.server, token, asyncio.get_running_loop())
    with pytest.raises(CtlError, match="anybody could sign in"):
        await sign_in.SignIn(lambda _: ApiClient(own), "", consoles=False).check_anonymous()
