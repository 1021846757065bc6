"""Listeners over real sockets, pods played by functions that answer, refuse or break as real ones do."""

import asyncio
import io
import socket
from collections.abc import AsyncIterator, Callable
from pathlib import Path
from typing import Any

import aiohttp
import orjson
import pytest
from tests.conftest import own_port
from tests.patience import PATIENCE_S
from tests.support.waiting import until

from kube32.client.transport import TransportError
from kube32.contract import ABI, LIMITS, Limits
from kube32.proxy.listeners import Listeners
from kube32.proxy.pods import NotDelivered, PodAnswer, PodRequest

QUICK = LIMITS.replace(proxy_hold_ms=2000, proxy_hold_retry_ms=10, node_port_retry_ms=20)


class FakePods:
    """Pods of one side. `behave` gives the answer of a pod to a request, or raises."""

    def __init__(self) -> None:
        self.asked: list[tuple[str, PodRequest]] = []
        self.hold: asyncio.Event | None = None
        self.reached = asyncio.Event()
        self.behave: Callable[[str, PodRequest], PodAnswer] = lambda pod, request: PodAnswer(
            200, [("Content-Type", "text/plain")], pod.encode()
        )

    async def call(self, namespace: str, pod: str, request: PodRequest) -> PodAnswer:
        self.asked.append((pod, request))
        self.reached.set()
        if self.hold is not None:
            await self.hold.wait()
        return self.behave(pod, request)


class World:
    """A node's listeners with an Ingress on a free port."""

    def __init__(self, folder: Path, limits: Limits) -> None:
        self.local, self.remote = FakePods(), FakePods()
        self.folder = folder
        self.announced: list[str] = []
        self.listeners = self.make(limits)

    async def announce(self, namespace: str) -> None:
        self.announced.append(namespace)

    def make(self, limits: Limits = QUICK) -> Listeners:
        return Listeners(
            "here",
            local=self.local,
            remote=self.remote,
            limits=limits,
            file=self.folder / "routes.json",
            host="127.0.0.1",
            announce_viewers=self.announce,
            ingress=("127.0.0.1", 0),
        )

    @property
    def url(self) -> str:
        assert self.listeners.ingress is not None
        return f"http://127.0.0.1:{self.listeners.ingress.port}"

    async def routes(
        self,
        *endpoints: tuple[str, str],
        waits: bool = False,
        node_port: int = 0,
        sticky: bool = False,
        backend_port: int = 80,
    ) -> dict[str, Any]:
        """Gives the listeners a table with one Service; what they say of their ports."""
        port: dict[str, Any] = {
            "name": "",
            "port": 80,
            "endpoints": [{"pod": p, "node": n} for p, n in endpoints],
            "waits": waits,
        }
        if node_port:
            port["nodePort"] = node_port
        rule = {"host": "", "path": "/", "pathType": "Prefix", "service": "echo", "port": backend_port}
        return await self.listeners.replace(
            orjson.dumps(
                {
                    "services": [{"namespace": "default", "name": "echo", "ports": [port], "sticky": sticky}],
                    "ingresses": [{"namespace": "default", "name": "web", "rules": [rule]}],
                }
            )
        )


@pytest.fixture
async def world(tmp_path: Path) -> AsyncIterator[World]:
    made = World(tmp_path, QUICK)
    await made.listeners.start()
    yield made
    await made.listeners.stop()


@pytest.fixture
async def http() -> AsyncIterator[aiohttp.ClientSession]:
    async with aiohttp.ClientSession(auto_decompress=False) as session:
        yield session


async def fetch(http: aiohttp.ClientSession, url: str, **options: Any) -> tuple[int, str]:
    async with http.request(options.pop("method", "GET"), url, **options) as answer:
        return answer.status, await answer.text()


async def status_of(http: aiohttp.ClientSession, url: str, **options: Any) -> int:
    """The status of a GET, 0 when nobody listens."""
    try:
        return (await fetch(http, url, headers={"Host": "anything"}, **options))[0]
    except aiohttp.ClientConnectionError:
        return 0


async def until_status(http: aiohttp.ClientSession, url: str, wanted: int, **options: Any) -> None:
    for _ in range(500):
        if await status_of(http, url, **options) == wanted:
            return
        await asyncio.sleep(0.02)
    raise AssertionError(f"{url} never gave {wanted}")


async def test_requests_go_round_the_ready_pods_of_all_nodes(
    world: World, http: aiohttp.ClientSession
) -> None:
    await world.routes(("a", "here"), ("b", "there"), ("c", "here"))
    answers = [await fetch(http, world.url) for _ in range(6)]
    assert [text for _, text in answers] == ["a", "b", "c", "a", "b", "c"]
    assert [pod for pod, _ in world.remote.asked] == ["b", "b"]


async def test_a_pod_gets_the_request_with_the_headers_that_it_can_see(
    world: World, http: aiohttp.ClientSession
) -> None:
    await world.routes(("a", "here"))
    headers = {"Cookie": "a=1", "X-Mine": "1", "Connection": "X-Request-Id", "X-Request-Id": "2"}
    await fetch(http, f"{world.url}/a%2Fb?q=%20&r", method="POST", data=b"body", headers=headers)
    ((_, request),) = world.local.asked
    assert (request.method, request.target, request.body) == ("POST", "/a%2Fb?q=%20&r", b"body")
    seen = {
        name: value
        for name, value in request.headers.items()
        if name not in ("Content-Type", "Accept-Encoding")
    }
    assert seen == {"Cookie": "a=1", "X-Forwarded-For": "127.0.0.1"}


async def test_another_pod_is_asked_when_nothing_was_delivered(
    world: World, http: aiohttp.ClientSession
) -> None:
    def behave(pod: str, request: PodRequest) -> PodAnswer:
        if pod == "a":
            raise NotDelivered("it has stopped")
        return PodAnswer(201, [], b"b took it")

    world.local.behave = behave
    await world.routes(("a", "here"), ("b", "here"))
    for _ in range(2):
        assert await fetch(http, world.url, method="POST", data=b"x") == (201, "b took it")


@pytest.mark.parametrize(("error", "status"), [(TransportError("cut"), 502), (TimeoutError(), 504)])
async def test_no_other_pod_is_asked_when_the_first_may_have_seen_the_request(
    world: World, http: aiohttp.ClientSession, error: Exception, status: int
) -> None:
    def behave(pod: str, request: PodRequest) -> PodAnswer:
        raise error

    world.remote.behave = behave
    await world.routes(("a", "there"), ("b", "there"))
    assert (await fetch(http, world.url))[0] == status
    assert [pod for pod, _ in world.remote.asked] == ["a"]


async def test_a_request_waits_for_a_frozen_pod(world: World, http: aiohttp.ClientSession) -> None:
    tries = 0

    def behave(pod: str, request: PodRequest) -> PodAnswer:
        nonlocal tries
        tries += 1
        if tries < 4:
            raise NotDelivered("frozen", soon=True)
        return PodAnswer(200, [], request.body)

    world.local.behave = behave
    await world.routes(("a", "here"))
    assert await fetch(http, world.url, method="PUT", data=b"kept") == (200, "kept")


async def test_a_request_follows_a_pod_to_its_new_node(world: World, http: aiohttp.ClientSession) -> None:
    await world.routes(waits=True)
    waiting = asyncio.create_task(fetch(http, world.url))
    await until(lambda: world.listeners.forwarder.room.waiting)
    assert not waiting.done()
    await world.routes(("a", "there"))
    assert await waiting == (200, "a")


async def test_a_request_whose_client_has_given_up_reaches_no_pod(
    world: World, http: aiohttp.ClientSession
) -> None:
    await world.routes(waits=True)
    room = world.listeners.forwarder.room
    given_up = asyncio.create_task(fetch(http, world.url + "/first"))
    while not room.waiting:  # noqa: ASYNC110 - what is waited for has no event
        await asyncio.sleep(0.005)
    given_up.cancel()
    again = asyncio.create_task(fetch(http, world.url + "/again"))
    while room.total < 2:  # noqa: ASYNC110 - what is waited for has no event
        await asyncio.sleep(0.005)
    await world.routes(("a", "here"))
    assert await again == (200, "a")
    assert [request.target for _, request in world.local.asked] == ["/again"]


async def test_a_service_without_pods_is_unavailable_at_once(
    world: World, http: aiohttp.ClientSession
) -> None:
    await world.routes()
    async with http.get(world.url) as answer:
        assert answer.status == 503
        assert await answer.json() == {
            "error": "unavailable",
            "message": 'no endpoints available for service "echo"',
        }
        assert (answer.headers["Retry-After"], answer.headers["Content-Type"]) == ("2", "application/json")


async def test_a_pod_that_stays_frozen_gives_503_with_retry_after(
    tmp_path: Path, http: aiohttp.ClientSession
) -> None:
    world = World(tmp_path, QUICK.replace(proxy_hold_ms=50))
    await world.listeners.start()
    try:
        await world.routes(waits=True)
        async with http.get(world.url) as answer:
            assert (answer.status, await answer.read()) == ABI.answers["frozen"]
            assert answer.headers["Retry-After"] == "1"
    finally:
        await world.listeners.stop()


async def test_what_no_rule_takes_is_not_found(world: World, http: aiohttp.ClientSession) -> None:
    status, words = await fetch(http, f"{world.url}/x?y=1")
    assert status == 404
    assert f"no Ingress rule matches {world.url.removeprefix('http://')}/x" in words


async def test_an_ingress_with_a_port_name_that_the_service_lacks_is_told_so(
    world: World, http: aiohttp.ClientSession
) -> None:
    await world.routes(("a", "here"), backend_port=0)
    status, words = await fetch(http, world.url)
    assert status == 503
    assert "lacks the port that the Ingress names" in words and "port 0" not in words


async def test_a_body_that_no_pod_takes_is_refused_before_it_is_read(
    world: World, http: aiohttp.ClientSession
) -> None:
    await world.routes(("a", "here"))
    status, words = await fetch(
        http, world.url, method="POST", data=io.BytesIO(b"x" * (LIMITS.pod_request_body_bytes + 1))
    )
    assert (status, words.encode()) == ABI.answers["too_large"]
    assert not world.local.asked


async def test_a_node_port_opens_and_closes_with_its_service(
    world: World, http: aiohttp.ClientSession
) -> None:
    port = own_port()
    url = f"http://127.0.0.1:{port}"
    await world.routes(("a", "here"), node_port=port)

    await until_status(http, url, 200)
    await world.routes(("a", "here"))
    await until_status(http, url, 0)


async def test_a_node_port_that_somebody_has_is_taken_over_when_it_is_free(
    world: World, http: aiohttp.ClientSession
) -> None:
    with socket.socket() as other:
        other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        other.bind(("127.0.0.1", 0))
        other.listen()
        port = other.getsockname()[1]
        said = await world.routes(("a", "here"), node_port=port)
        assert said == {"nodePorts": {"open": [], "taken": {str(port): "Address already in use"}}}
        await asyncio.sleep(0.1)
    await until_status(http, f"http://127.0.0.1:{port}", 200)
    assert await world.routes(("a", "here"), node_port=port) == {"nodePorts": {"open": [port], "taken": {}}}


async def test_the_last_table_serves_after_a_restart_without_a_control_plane(
    world: World, http: aiohttp.ClientSession
) -> None:
    await world.routes(("a", "here"))
    await world.listeners.stop()
    world.listeners = world.make()
    await world.listeners.start()
    assert await fetch(http, world.url) == (200, "a")


async def test_a_damaged_table_on_disk_does_not_keep_the_node_from_starting(
    tmp_path: Path, http: aiohttp.ClientSession
) -> None:
    (tmp_path / "routes.json").write_bytes(b'{"services": [')
    world = World(tmp_path, QUICK)
    await world.listeners.start()
    try:
        assert (await fetch(http, world.url))[0] == 404
        await world.routes(("a", "here"))
        assert await fetch(http, world.url) == (200, "a")
    finally:
        await world.listeners.stop()


async def test_an_answer_that_breaks_is_cut_not_ended(world: World, http: aiohttp.ClientSession) -> None:
    class Broken:
        async def chunks(self) -> AsyncIterator[bytes]:
            yield b"half"
            raise TransportError("the node is gone")

        async def close(self) -> None: ...

    world.local.behave = lambda pod, request: PodAnswer(200, [("Content-Length", "8")], stream=Broken())
    await world.routes(("a", "here"))
    with pytest.raises(aiohttp.ClientPayloadError):
        await fetch(http, world.url)


@pytest.mark.parametrize(("method", "status"), [("HEAD", 200), ("GET", 204), ("GET", 304)])
async def test_an_answer_without_a_body_leaves_the_connection_usable(
    world: World, method: str, status: int
) -> None:
    await world.routes(("a", "here"))
    world.local.behave = lambda pod, request: PodAnswer(
        200 if request.target == "/next" else status, [], request.target.encode()
    )
    assert world.listeners.ingress is not None
    reader, writer = await asyncio.open_connection("127.0.0.1", world.listeners.ingress.port)
    writer.write(f"{method} /body HTTP/1.1\r\nHost: a\r\n\r\nGET /next HTTP/1.1\r\nHost: a\r\n\r\n".encode())
    async with asyncio.timeout(PATIENCE_S):
        first = await reader.readuntil(b"\r\n\r\n")
        second = await reader.readuntil(b"\r\n\r\n")
        body = await reader.readexactly(5)
    writer.close()
    assert first.startswith(f"HTTP/1.1 {status} ".encode())
    assert second.startswith(b"HTTP/1.1 200 ") and body == b"/next"


async def test_a_sticky_service_sends_a_client_to_one_pod(world: World, http: aiohttp.ClientSession) -> None:
    pods = [(name, "here") for name in "abcde"]
    await world.routes(*pods, sticky=True)
    [pod] = {(await fetch(http, world.url))[1] for _ in range(10)}
    others = [row for row in pods if row[0] != pod]
    await world.routes(*others[1:], (pod, "here"), sticky=True)
    assert (await fetch(http, world.url))[1] == pod
    await world.routes(*others, sticky=True)
    assert len({(await fetch(http, world.url))[1] for _ in range(10)}) == 1


async def test_bodies_that_never_end_do_not_fill_the_memory(
    tmp_path: Path, http: aiohttp.ClientSession
) -> None:
    """A NodePort is open to anybody, and a body is kept until a pod has taken it."""
    world = World(tmp_path, QUICK.replace(ingress_body_bytes=100_000))
    await world.listeners.start()
    try:
        await world.routes(("a", "here"))
        assert world.listeners.ingress is not None
        _, writer = await asyncio.open_connection("127.0.0.1", world.listeners.ingress.port)
        head = b"POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 90000\r\n\r\n"
        writer.write(head + b"x" * 89_999)
        await writer.drain()
        await until_status(http, world.url, 503, method="POST", data=b"y" * 20_000)
        assert await fetch(http, world.url) == (200, "a")
        writer.close()
        await until_status(http, world.url, 200, method="POST", data=b"y" * 20_000)
    finally:
        await world.listeners.stop()


async def test_while_too_many_clients_are_there_requests_are_turned_away(
    tmp_path: Path, http: aiohttp.ClientSession
) -> None:
    world = World(tmp_path, QUICK.replace(ingress_connections=1))
    await world.listeners.start()
    try:
        await world.routes(("a", "here"))
        assert world.listeners.ingress is not None
        world.local.hold = asyncio.Event()
        _, writer = await asyncio.open_connection("127.0.0.1", world.listeners.ingress.port)
        writer.write(b"GET / HTTP/1.1\r\nHost: a\r\n\r\n")
        async with asyncio.timeout(PATIENCE_S):
            await world.local.reached.wait()
        assert await status_of(http, world.url) == 503
        world.local.hold.set()
        await until_status(http, world.url, 200)
        writer.close()
    finally:
        await world.listeners.stop()


async def test_the_ingress_port_serves_no_service_that_has_no_rule(world: World) -> None:
    port = {"name": "", "port": 80, "endpoints": [{"pod": "a", "node": "here"}], "waits": False}
    services = [{"namespace": "default", "name": "echo", "ports": [port], "sticky": False}]
    await world.listeners.replace(orjson.dumps({"services": services, "ingresses": []}))
    assert world.listeners.ingress is not None
    reader, writer = await asyncio.open_connection("127.0.0.1", world.listeners.ingress.port)
    writer.write(b"GET / HTTP/1.1\r\nHost: echo.default.svc\r\n\r\n")
    async with asyncio.timeout(PATIENCE_S):
        assert (await reader.readline()).split()[1] == b"404"
    writer.close()


@pytest.mark.parametrize("target", ["*", "/a#b", "http://[/", "http://[x]/"])
async def test_a_target_that_is_no_path_is_refused(world: World, target: str) -> None:
    await world.routes(("a", "here"))
    assert world.listeners.ingress is not None
    reader, writer = await asyncio.open_connection("127.0.0.1", world.listeners.ingress.port)
    writer.write(f"GET {target} HTTP/1.1\r\nHost: a\r\n\r\n".encode())
    async with asyncio.timeout(PATIENCE_S):
        assert (await reader.read()).startswith(b"HTTP/1.1 400 ")
    writer.close()
    assert not world.local.asked
