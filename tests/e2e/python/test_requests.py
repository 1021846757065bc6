"""`requests` on each way to an outside host, under both control planes. The host is a server of the test."""

import asyncio
import signal
from contextlib import asynccontextmanager, closing

import pytest

from kube32.conformance import outside
from tests.e2e.python.cluster import pod_of, write
from tests.e2e.support.devkit import Devkit
from tests.support.waiting import until

pytestmark = pytest.mark.tier("nightly")
HOST = "127.0.0.1"
# The control plane connects for "relayed", which has no TLS.
NODES = ("laptop", "direct", "relayed")
ATTEMPT = """
import requests, time
def attempt(call):
    try:
        return call()
    except OSError as error:
        return error.errno
"""


@pytest.fixture(scope="module", params=["simulator", "firmware"])
def cluster(request, tmp_path_factory):
    allow = ("--egress-allow", f"{HOST}/32")
    with closing(Devkit(tmp_path_factory.mktemp("requests"))) as cluster:
        if request.param == "simulator":
            cluster.start(
                "control", "--listen", f"{HOST}:0", "--plain", f"{HOST}:{cluster.plain_port}", *allow
            )
        else:
            cluster.boot()
            settings = "kube32-egress", f"--from-literal=allow={HOST}/32"
            cluster.kubectl("-n", "kube-system", "create", "configmap", *settings)
        cluster.worker("laptop", *allow)
        cluster.board("direct", "--profile", "board-psram")
        cluster.plain_board("relayed")
        cluster.is_firmware = request.param == "firmware"
        yield cluster


class Server(outside.Server):
    async def slowly(self, reader, writer):
        await asyncio.sleep(self.delay_s)
        await self.respond(reader, writer)


@pytest.fixture
async def server():
    server = Server()
    server.delay_s = 0
    listening = await asyncio.start_server(server.slowly, HOST, 0)
    server.url = f"http://{HOST}:{listening.sockets[0].getsockname()[1]}"
    yield server
    listening.close()
    listening.abort_clients()


@pytest.fixture
def deployed(cluster, server, tmp_path):
    """Runs a program. It gives a function that waits for a line of the log, and returns those before it."""

    def lines_before(last):
        name = pod_of(cluster, "app")["metadata"]["name"]
        lines = cluster.http("GET", f"/api/v1/namespaces/default/pods/{name}/log")[2].decode().splitlines()
        assert not any("Traceback" in line for line in lines), "\n".join(lines)
        return last in lines and [lines[: lines.index(last)]]

    async def log_until(last):
        return (await asyncio.to_thread(cluster.until, f"it logs {last}", lambda: lines_before(last)))[0]

    @asynccontextmanager
    async def deployed(node, main):
        folder = write(tmp_path / "app", {"main.py": f"SITE = {server.url!r}{ATTEMPT}{main}"})
        await asyncio.to_thread(cluster.cli, "deploy", folder, "--node", node)
        try:
            yield log_until
        finally:
            await asyncio.to_thread(cluster.cli, "remove", "app", "--yes")

    return deployed


FORMS = """
response = requests.get(SITE + "/headers")
print(response.status_code, response.reason, sorted(response.headers.items()), response.text)
raw, total = requests.get(SITE + "/huge").raw, 0
while part := raw.read(1000):
    total += sum(part)
print(total)
print(requests.post(SITE + "/moved", data=(b"%d," % n * 500 for n in range(50))).text)
print(attempt(lambda: requests.get(SITE + "/cut-body").text))
print(attempt(lambda: requests.get(SITE + "/stalled", timeout=2).text))
print("done")
"""


@pytest.mark.parametrize("node", NODES)
async def test_each_way_has_headers_and_streams_both_bodies(deployed, server, node):
    headers = [("Content-Length", "5"), ("ETag", "1"), ("X-Kube32-Omitted-Headers", "1"), ("X-Room", "hall")]
    async with deployed(node, FORMS) as log_until:
        lines = await log_until("done")
    assert lines == [f"201 b'So Fine' {headers} hello", str(sum(outside.HUGE.encode())), "hello", "5", "110"]
    assert server.requests[2].endswith(b"\r\n\r\n" + b"".join(b"%d," % n * 500 for n in range(50)))


STREAMS = """
streams = []
while len(streams) < 4 and (stream := attempt(lambda: requests.get(SITE + "/stalled", stream=True))) != 16:
    streams.append(stream)
print(len(streams), requests.get(SITE).text)
streams.pop().close()
while attempt(lambda: requests.get(SITE, stream=True)) == 16:
    time.sleep(0.1)
print("done")
"""


async def test_streams_leave_a_board_its_last_slot(cluster, deployed):
    # A control plane on a computer has no slots for the calls that it relays.
    most_streams = {"direct": 2, "relayed": 1} if cluster.is_firmware else {"direct": 2}
    for node, streams in most_streams.items():
        async with deployed(node, STREAMS) as log_until:
            assert await log_until("done") == [f"{streams} hello"]


CALLS_IN_A_LOOP = """
from kube32 import on_restore
stream, restores = requests.get(SITE + "/stalled", stream=True), []
on_restore(lambda: restores.append(1))
print("calling")
while len(restores) < 3:
    requests.post(SITE, data="once")
print(attempt(stream.raw.read))
print("done")
"""


async def test_migrations_fail_no_call_and_end_a_stream(cluster, deployed, server):
    server.delay_s = 0.2
    async with deployed("laptop", CALLS_IN_A_LOOP) as log_until:
        await log_until("calling")
        for node in ("direct", "relayed", "laptop"):
            await asyncio.to_thread(cluster.cli, "move", "app", "--to", node)
        assert (await log_until("done"))[-1] == "104"


@pytest.mark.parametrize("node", ["laptop", "direct"])
async def test_an_approved_host_is_reached_while_the_control_plane_is_silent(cluster, deployed, server, node):
    control = cluster.processes["control"].popen
    async with deployed(node, "while True:\n    attempt(lambda: requests.get(SITE))\n    time.sleep(0.1)"):
        await until(lambda: server.requests)
        control.send_signal(signal.SIGSTOP)
        try:
            before = len(server.requests)
            await until(lambda: len(server.requests) > before + 2)
        finally:
            control.send_signal(signal.SIGCONT)
