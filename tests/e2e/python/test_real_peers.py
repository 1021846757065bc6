"""Programs with the default limits, against mosquitto and aiohttp on loopback."""

import asyncio
import hashlib
import random
import socket
import ssl
from contextlib import asynccontextmanager, closing

import aiohttp
import pytest
from aiohttp import web

from kube32.conformance import outside
from kube32.conformance.broker import USERNAME, Broker, find_mosquitto, self_signed
from tests.conftest import own_port
from tests.e2e.python import real_peer_programs as programs
from tests.e2e.python.cluster import pod_of, write
from tests.e2e.python.desk import NODES, started
from tests.patience import PATIENCE_S
from tests.support.waiting import until

pytestmark = pytest.mark.tier("nightly")
HOST = "127.0.0.1"
DATA = random.Random(1).randbytes(300_000)


@pytest.fixture(scope="module")
def pair(tmp_path_factory):
    """The file of a certificate that the cluster trusts, and one that also has its key."""
    folder, (root, key) = tmp_path_factory.mktemp("pair"), self_signed(HOST)
    (folder / "root.pem").write_text(root)
    (folder / "pair.pem").write_text(root + key)
    return folder / "root.pem", folder / "pair.pem"


@pytest.fixture(scope="module")
def desk(tmp_path_factory, pair):
    with started(tmp_path_factory.mktemp("desk"), pair[0], ("--hardware", "devkit")) as cluster:
        yield cluster


@pytest.fixture(params=NODES)
def deployed(request, desk, tmp_path):
    """Runs a program. It gives a function that waits for a line of the log, and returns those before it."""

    @asynccontextmanager
    async def deployed(main, settings=""):
        folder = write(tmp_path / "app", {"main.py": main, "devices.yaml": f"name: app\n{settings}"})
        await asyncio.to_thread(desk.cli, "deploy", folder, "--node", request.param)
        pod = await asyncio.to_thread(pod_of, desk, "app")
        path = f"/api/v1/namespaces/default/pods/{pod['metadata']['name']}"

        def lines_before(last):
            lines = desk.http("GET", f"{path}/log")[2].decode().splitlines()
            assert not any("Traceback" in line for line in lines), "\n".join(lines)
            return last in lines and [lines[: lines.index(last)]]

        async def log_until(last):
            return (await asyncio.to_thread(desk.until, f"it logs {last}", lambda: lines_before(last)))[0]

        try:
            yield log_until
        finally:
            await asyncio.to_thread(desk.cli, "remove", "app", "--yes")
            desk.until("the pod is gone", lambda: desk.http("GET", path)[0] == 404)

    return deployed


@pytest.fixture
async def broker(tmp_path):
    if find_mosquitto() is None:
        pytest.skip("mosquitto is not installed; run make deps")
    broker = Broker(tmp_path / "broker")
    await broker.start()
    yield broker
    await broker.stop()


def mqtt_program(source, broker, style="plain", module="simple"):
    port = broker.port if style == "plain" else broker.tls_port
    values = f"PORT, ROOT, USER, PASSWORD = {port, broker.ca, USERNAME, broker.password}\n"
    return f"from umqtt.{module} import MQTTClient\n" + values + programs.MQTT_CLIENTS[style] + source


@pytest.mark.parametrize("style", programs.MQTT_CLIENTS)
async def test_umqtt_has_qos_1_retained_messages_and_a_last_will(deployed, broker, style):
    async with broker.client() as other:
        await other.publish("in/early", "kept", retain=True)
        await other.flush()
        async with deployed(mqtt_program(programs.MQTT_ECHO, broker, style)) as log_until:
            assert await log_until("subscribed") == ["refused: 5"]
            await other.publish("in/long", "x" * 5000)
            await until(lambda: "out/long" in other.latest)
        await until(lambda: "will" in other.latest)
    async with broker.client() as later:
        assert later.latest == {
            "in/early": "kept",
            "out/early": "kept",
            "out/long": "x" * 5000,
            "will": "gone",
        }


async def test_umqtt_sends_no_password_to_an_untrusted_broker(deployed, broker):
    broker.ca = self_signed("localhost")[0]
    async with deployed(mqtt_program(programs.MQTT_UNTRUSTED, broker, "context")) as log_until:
        await log_until("The certificate is not correctly signed by the trusted CA")
    # mosquitto logs "New connection from", or "Client connection from" if the handshake fails at once.
    await until(lambda: "connection from" in broker.log)
    assert "New client connected" not in broker.log


async def test_the_robust_client_outlasts_a_restart_of_the_broker(deployed, broker):
    async with deployed(mqtt_program(programs.MQTT_ROBUST, broker, module="robust")) as log_until:
        await log_until("connected")
        await broker.stop()
        await broker.start()
        async with broker.client() as other:
            await until(lambda: len(other.payloads("count")) > 2)
    counts = [int(each) for each in other.payloads("count")]
    assert counts == list(range(counts[0], counts[0] + len(counts)))


@pytest.fixture
async def site(pair):
    """Gives the URLs of one web application, for HTTP and HTTPS."""
    ports = own_port(), own_port()
    urls = f"http://{HOST}:{ports[0]}", f"https://{HOST}:{ports[1]}"

    async def echo(request):
        seen = [
            request.method,
            request.scheme,
            request.headers.get("Authorization"),
            len(await request.read()),
        ]
        return web.json_response(seen, reason="Fine", headers={"X-Room": request.headers.get("X-Room", "")})

    async def redirect(request):
        await request.read()
        location = {
            "here": "../echo",
            "secure": f"{urls[1]}/echo",
            "api": "http://kubernetes.default/version",
        }[request.query["to"]]
        return web.Response(status=int(request.match_info["status"]), headers={"Location": location})

    async def data(request):
        return web.Response(body=DATA[: int(request.match_info["size"])])

    async def endless(request):
        response = web.StreamResponse()
        await response.prepare(request)
        while request.transport and not request.transport.is_closing():
            await response.write(DATA[:1000])
            await asyncio.sleep(0.01)
        return response

    app = web.Application()
    routes = {"/echo": echo, "/moved/{status}": redirect, "/data/{size}": data, "/endless": endless}
    app.add_routes([web.route("*", *route) for route in routes.items()])
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pair[1])
    runner = web.AppRunner(app, access_log=None)
    await runner.setup()
    await web.TCPSite(runner, HOST, ports[0]).start()
    await web.TCPSite(runner, HOST, ports[1], ssl_context=context).start()
    yield urls
    await runner.cleanup()


def digest(size):
    return hashlib.sha256(DATA[:size]).hexdigest()


async def test_requests_has_headers_and_redirects(deployed, site):
    async with deployed(f"PLAIN, SECURE = {site}\n{programs.REDIRECTS}") as log_until:
        assert await log_until("done") == [
            "200 b'Fine' hall ['GET', 'https', 'Basic YTpi', 0]",
            "['GET', 'http', 'Basic YTpi', 0]",
            "['POST', 'http', 'Basic YTpi', 5000]",
            "['POST', 'https', None, 5000]",
            "302 ../echo",
            "1234 b''",
            "404 False",
        ]


@pytest.mark.parametrize("scheme", ["http", "https"])
async def test_requests_has_large_bodies(deployed, site, scheme):
    url = site[scheme == "https"]
    async with deployed(f"SITE = {url!r}\n{programs.LARGE_BODIES}") as log_until:
        assert await log_until("done") == [digest(16384), digest(300_000), "7", "7"]


async def test_requests_streams_an_upload_takes_roots_and_follows_no_redirect_into_the_cluster(
    deployed, site, tmp_path
):
    root, key = self_signed(HOST)
    write(tmp_path / "app", {"root.pem": root})
    (tmp_path / "pair.pem").write_text(root + key)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "pair.pem")
    async with await asyncio.start_server(outside.Server().respond, HOST, 0, ssl=context) as private:
        urls = *site, f"https://{HOST}:{private.sockets[0].getsockname()[1]}"
        main = f"PLAIN, SECURE, UNTRUSTED = {urls}\n{programs.OTHER_ARGUMENTS}"
        async with deployed(main, "files: [root.pem]") as log_until:
            lines = [line for line in await log_until("done") if not line.startswith("[kube32]")]
    assert lines == ["['POST', 'http', None, 100000]", "129 200 200", "129 1"]


async def test_a_websocket_server_has_two_clients_at_once(deployed):
    port = own_port()
    async with (
        deployed(f"PORT = {port}\n{programs.WEBSOCKET_SERVER}", f"listen: [{port}]") as log_until,
        aiohttp.ClientSession() as session,
        asyncio.timeout(PATIENCE_S),
    ):
        await log_until("listening")
        for _ in range(2):
            url = f"ws://{HOST}:{port}/"
            async with session.ws_connect(url) as first, session.ws_connect(url) as second:
                for client, text in ((second, "short"), (first, "long" * 500), (second, "again")):
                    await client.send_str(text)
                    assert await client.receive_str() == text.upper()


@pytest.mark.parametrize("closes_first", [True, False])
async def test_a_server_that_keeps_its_client_serves_the_next(deployed, closes_first):
    port = own_port()
    async with deployed(f"PORT = {port}\n{programs.KEEPING_SERVER}", f"listen: [{port}]") as log_until:
        await log_until("listening")
        with closing(socket.create_connection((HOST, port), PATIENCE_S)) as first:
            assert first.recv(9) == b"1"
            if closes_first:
                first.close()
            for count in (b"2", b"3", b"4"):
                with socket.create_connection((HOST, port), PATIENCE_S) as later:
                    assert later.recv(9) == count
