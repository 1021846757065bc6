"""nodes/proxy and pods/proxy: what goes on, what is kept back, and when there is nobody to ask."""

import asyncio
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest
from aiohttp import web
from tests.support.waiting import completed_calls, until
from tests.unit.api.server import read
from tests.unit.api.world import World

import kube32.net.waiting
from kube32.api.status import ApiFailure
from kube32.api.subresources.proxy import node_proxy, pod_proxy
from kube32.contract import LIMITS, Limits

pytestmark = pytest.mark.tier("medium")


PODS = "/api/v1/namespaces/default/pods"


class Recorder:
    """A kubelet that notes what it is asked and gives one answer."""

    def __init__(self, answer: web.Response | None = None) -> None:
        self.answer = answer
        self.method = self.target = ""
        self.headers: dict[str, str] = {}
        self.body = b""

    async def __call__(self, request: web.Request) -> web.Response:
        self.method, self.target = request.method, request.raw_path
        self.headers = {name.lower(): value for name, value in request.headers.items()}
        self.body = await request.read()
        return self.answer or web.Response(text="pong")


async def failure_of(world: World, method: str, target: str, **parts: Any) -> ApiFailure:
    with pytest.raises(ApiFailure) as failure:
        await world.call(pod_proxy, method, target, **parts)
    return failure.value


async def test_a_request_for_a_node_goes_on_verbatim(world: World) -> None:
    kubelet = Recorder(web.Response(status=409, body=b"no", headers={"X-Kube32-Pod-Time-Ms": "7"}))
    await world.kubelet("devkit", kubelet)
    answer = await world.call(
        node_proxy,
        "POST",
        "/api/v1/nodes/devkit/proxy/checkpoint/default/echo/main?leave=frozen&timeoutMs=10",
        body=b"data",
    )
    assert (kubelet.method, kubelet.body) == ("POST", b"data")
    assert kubelet.target == "/checkpoint/default/echo/main?leave=frozen&timeoutMs=10"
    assert (answer.status, await read(answer)) == (409, b"no")
    assert answer.headers["X-Kube32-Pod-Time-Ms"] == "7"
    assert answer.headers["Content-Length"] == "2"


async def test_a_board_may_be_silent_while_it_takes_new_firmware(tmp_path: Path, limits: Limits) -> None:
    async def slow(request: web.Request) -> web.Response:
        await request.read()
        await asyncio.sleep(0.3)
        return web.Response(text="written")

    world = World(tmp_path, limits.replace(kubelet_answer_ms=100))
    await world.kubelet("devkit", slow)
    with pytest.raises(ApiFailure, match="it did not respond"):
        await world.call(node_proxy, "PUT", "/api/v1/nodes/devkit/proxy/other", body=b"x")
    answer = await world.call(node_proxy, "PUT", "/api/v1/nodes/devkit/proxy/firmware", body=b"x")
    assert await read(answer) == b"written"
    await world.close()


@pytest.mark.parametrize(
    ("target", "seen"),
    [
        ("/proxy", "/proxy/default/echo/"),
        ("/proxy/", "/proxy/default/echo/"),
        ("/proxy//a//b", "/proxy/default/echo//a//b"),
        ("/proxy/a/b%20c/?x=1&x=2", "/proxy/default/echo/a/b%20c/?x=1&x=2"),
        (":80/proxy/a", "/proxy/default/echo/a"),
        (":http/proxy/a", "/proxy/default/echo/a"),
    ],
)
async def test_the_prefix_is_taken_off_a_pods_path(world: World, target: str, seen: str) -> None:
    kubelet = Recorder()
    await world.kubelet("devkit", kubelet)
    world.pod("echo", "devkit")
    answer = await world.call(pod_proxy, "GET", f"{PODS}/echo{target}")
    assert (answer.status, await read(answer)) == (200, b"pong")
    assert kubelet.target == seen
    assert answer.content_type.startswith("text/plain")


@pytest.mark.parametrize("method", ["GET", "HEAD", "PUT", "POST", "PATCH", "DELETE"])
async def test_every_method_and_body_goes_on(world: World, method: str) -> None:
    kubelet = Recorder()
    await world.kubelet("devkit", kubelet)
    world.pod("echo", "devkit")
    await world.call(
        pod_proxy, method, f"{PODS}/echo/proxy/", body=b"" if method in ("GET", "HEAD") else b"12"
    )
    assert kubelet.method == method
    assert kubelet.body == (b"" if method in ("GET", "HEAD") else b"12")


async def test_a_body_of_unknown_length_goes_on(world: World) -> None:
    async def body() -> AsyncIterator[bytes]:
        yield b"one"
        yield b"two"

    kubelet = Recorder()
    await world.kubelet("devkit", kubelet)
    world.pod("echo", "devkit")
    headers = {"Transfer-Encoding": "chunked"}
    await world.call(pod_proxy, "POST", f"{PODS}/echo/proxy/", body=body(), headers=headers)
    assert kubelet.body == b"onetwo"


async def test_a_pod_never_sees_the_credentials_of_who_asks(world: World) -> None:
    kubelet = Recorder()
    await world.kubelet("devkit", kubelet)
    world.pod("echo", "devkit")
    headers = {
        "Cookie": "session=1",
        "Proxy-Authorization": "Basic x",
        "Connection": "X-Private, close",
        "X-Private": "1",
        "Upgrade": "websocket",
        "TE": "trailers",
        "Accept": "text/html",
        "Content-Type": "application/x-thing",
        "User-Agent": "curl",
    }
    await world.call(pod_proxy, "POST", f"{PODS}/echo/proxy/", body=b"x", headers=headers)
    expected = {"host", "content-length", "accept", "content-type", "user-agent", "x-kube32-generation"}
    assert expected == set(kubelet.headers)
    assert world.credentials.admin_token not in str(kubelet.headers)


async def test_nodes_pass_cookies_on_for_their_own_clients(world: World) -> None:
    """A Service has its own address there. Its pods may be on other nodes, which are reached by this proxy."""
    kubelet = Recorder()
    await world.kubelet("devkit", kubelet)
    world.pod("echo", "devkit", labels={"app": "echo"})
    world.put("Service", "web", spec={"selector": {"app": "echo"}})
    token = world.credentials.local_node_credentials("other").token
    for asking, seen, cookies in ((token, "s=1", "a%3D1%3B%20Path%3D%2F,b%3Dx%2Cy%25"), (None, None, None)):
        kubelet.answer = web.Response(text="hello")
        kubelet.answer.headers.extend([("Set-Cookie", "a=1; Path=/"), ("Set-Cookie", "b=x,y%")])
        response = await world.call(
            pod_proxy, "GET", f"{PODS}/echo/proxy/", asking, headers={"Cookie": "s=1"}
        )
        assert kubelet.headers.get("cookie") == seen
        assert response.headers.get("X-Kube32-Set-Cookie") == cookies and "Set-Cookie" not in response.headers


async def test_an_answers_headers_pass_but_for_those_of_the_connection(world: World) -> None:
    answer = web.Response(
        status=201,
        body=b"{}",
        headers={"X-A": "1", "Set-Cookie": "a=b", "Keep-Alive": "x", "Content-Type": "application/json"},
    )
    answer.headers.add("X-A", "2")
    await world.kubelet("devkit", Recorder(answer))
    world.pod("echo", "devkit")
    response = await world.call(pod_proxy, "GET", f"{PODS}/echo/proxy/")
    assert await read(response) == b"{}"
    assert (response.status, response.headers["X-A"]) == (201, "1, 2")
    assert response.content_type == "application/json"
    assert not {"Set-Cookie", "Keep-Alive", "Connection", "Content-Type"} & set(response.headers)


class Frozen:
    """A kubelet whose pod is frozen until it `thaws`. `asked` are the bodies that came."""

    def __init__(self) -> None:
        self.thawed = False
        self.asked: list[bytes] = []

    async def __call__(self, request: web.Request) -> web.Response:
        self.asked.append(await request.read())
        if self.thawed:
            return web.Response(text="pong")
        headers = {"Retry-After": "1", "X-Kube32-Frozen": "uid-1"}
        return web.Response(status=503, text="frozen", headers=headers)


async def test_a_request_for_a_frozen_pod_waits_until_it_thaws(world: World) -> None:
    kubelet = Frozen()
    await world.kubelet("devkit", kubelet)
    world.pod("echo", "devkit")
    waiting = asyncio.create_task(world.call(pod_proxy, "POST", f"{PODS}/echo/proxy/", body=b"data"))
    while len(kubelet.asked) < 2:  # noqa: ASYNC110
        await asyncio.sleep(0.01)
    kubelet.thawed = True
    answer = await waiting
    assert (answer.status, await read(answer)) == (200, b"pong")
    assert set(kubelet.asked) == {b"data"}


async def test_a_request_follows_a_pod_that_moves(world: World, monkeypatch) -> None:
    kubelet = Frozen()
    await world.kubelet("source", kubelet)
    await world.kubelet("target", Recorder())
    world.pod("echo", "source")
    waiting = asyncio.create_task(world.call(pod_proxy, "GET", f"{PODS}/echo/proxy/"))
    while not kubelet.asked:  # noqa: ASYNC110
        await asyncio.sleep(0.01)
    restoring = {"kube32.io/restore-from": "move"}
    world.pod("echo", "target", phase="Pending", annotations=restoring)
    await until(lambda: world.cluster.room.waiting)
    attempts = completed_calls(monkeypatch, kube32.net.waiting, "_go")
    await until(lambda: attempts)
    assert not waiting.done()
    world.pod("echo", "target", annotations=restoring)
    assert await read(await waiting) == b"pong"


@pytest.mark.parametrize("who", ["a user, after a while", "a node, at once"])
async def test_a_frozen_pods_503_passes_with_its_mark(world: World, who: str) -> None:
    kubelet, token = Frozen(), None
    await world.kubelet("devkit", kubelet)
    world.pod("echo", "devkit", labels={"app": "echo"})
    world.put("Service", "web", spec={"selector": {"app": "echo"}})
    if who.startswith("a user"):
        world.cluster.limits = world.cluster.limits.replace(proxy_hold_ms=1, proxy_hold_retry_ms=1)
    else:
        token = world.credentials.local_node_credentials("devkit").token
    response = await world.call(pod_proxy, "GET", f"{PODS}/echo/proxy/", token)
    assert await read(response) == b"frozen"
    assert (response.status, response.headers["Retry-After"]) == (503, "1")
    assert response.headers["X-Kube32-Frozen"] == "uid-1"
    assert token is None or len(kubelet.asked) == 1


async def test_a_pod_that_left_its_node_meanwhile_is_503_and_not_404(world: World) -> None:
    gone = web.Response(status=404, text="not on this node", headers={"X-Kube32-Not-Here": "true"})
    await world.kubelet("devkit", Recorder(gone))
    world.pod("echo", "devkit")
    failure = await failure_of(world, "GET", f"{PODS}/echo/proxy/")
    assert (failure.code, failure.headers["Retry-After"]) == (503, "1")


async def test_a_pods_own_404_passes(world: World) -> None:
    await world.kubelet("devkit", Recorder(web.Response(status=404, text="no such page")))
    world.pod("echo", "devkit")
    response = await world.call(pod_proxy, "GET", f"{PODS}/echo/proxy/")
    assert (response.status, await read(response)) == (404, b"no such page")


async def test_a_redirect_is_the_clients_to_follow(world: World) -> None:
    moved = web.Response(status=302, headers={"Location": "https://example.org/"})
    await world.kubelet("devkit", Recorder(moved))
    world.pod("echo", "devkit")
    response = await world.call(pod_proxy, "GET", f"{PODS}/echo/proxy/")
    assert (response.status, response.headers["Location"]) == (302, "https://example.org/")


async def test_a_compressed_answer_passes_as_it_is(world: World) -> None:
    answer = web.Response(body=b"\x1f\x8bnot really", headers={"Content-Encoding": "gzip"})
    await world.kubelet("devkit", Recorder(answer))
    world.pod("echo", "devkit")
    response = await world.call(pod_proxy, "GET", f"{PODS}/echo/proxy/")
    assert await read(response) == b"\x1f\x8bnot really"
    assert response.headers["Content-Encoding"] == "gzip"


@pytest.mark.parametrize(
    ("node", "phase", "retry"),
    [
        ("", "Pending", "1"),
        ("devkit", "Pending", "1"),
        ("devkit", "Succeeded", None),
        ("devkit", "Failed", None),
        ("", "Running", "1"),
    ],
)
async def test_a_pod_that_does_not_run_is_503(world: World, node: str, phase: str, retry: str | None) -> None:
    world.pod("echo", node, phase=phase)
    failure = await failure_of(world, "GET", f"{PODS}/echo/proxy/")
    assert (failure.code, failure.message) == (503, "pod echo is not running")
    assert failure.headers.get("Retry-After") == retry


async def test_a_pod_that_is_not_there_is_404(world: World) -> None:
    failure = await failure_of(world, "GET", f"{PODS}/absent/proxy/")
    assert (failure.code, failure.message) == (404, 'pods "absent" not found')


async def test_a_pod_on_a_node_that_is_away_is_503(world: World) -> None:
    world.node("devkit", 1)
    world.pod("echo", "devkit")
    failure = await failure_of(world, "GET", f"{PODS}/echo/proxy/")
    assert failure.code == 503
    assert failure.message.startswith("node devkit cannot be reached at 127.0.0.1:1: ")


@pytest.mark.parametrize(
    "name", ["echo:0", "echo:65536", "echo:9999999999", "echo:80:80", "ftp:echo:80", "echo:a%20b"]
)
async def test_a_port_that_is_none_is_400(world: World, name: str) -> None:
    world.pod("echo", "devkit")
    assert (await failure_of(world, "GET", f"{PODS}/{name}/proxy/")).code == 400


@pytest.mark.parametrize(
    "path",
    [
        "../../../checkpoint/default/other/main",
        "a/../b",
        "%2e%2e/%2e%2e/pods",
        "..%2f..%2fpods",
        "%2e./x",
        "%00",
    ],
)
async def test_a_path_that_climbs_reaches_no_kubelet(world: World, path: str) -> None:
    kubelet = Recorder()
    await world.kubelet("devkit", kubelet)
    world.pod("echo", "devkit")
    assert (await failure_of(world, "POST", f"{PODS}/echo/proxy/{path}")).code == 400
    assert kubelet.method == ""


async def test_a_body_larger_than_a_pod_takes_is_413_before_it_is_read(world: World) -> None:
    world.pod("echo", "devkit")
    world.node("devkit", 1)

    async def never() -> AsyncIterator[bytes]:
        raise AssertionError("the body was read")
        yield b""

    failure = await failure_of(
        world, "POST", f"{PODS}/echo/proxy/", body=never(), content_length=LIMITS.pod_request_body_bytes + 1
    )
    assert failure.code == 413


async def test_a_body_that_grows_too_large_on_the_way_is_413(world: World) -> None:
    await world.kubelet("devkit", Recorder())
    world.pod("echo", "devkit")

    async def growing() -> AsyncIterator[bytes]:
        for _ in range(LIMITS.pod_request_body_bytes // 65536 + 2):
            yield b"x" * 65536

    headers = {"Transfer-Encoding": "chunked"}
    failure = await failure_of(world, "POST", f"{PODS}/echo/proxy/", body=growing(), headers=headers)
    assert failure.code == 413
