"""A Python program that waits for a slow server migrates afterwards, and only a stop ends its call."""

import json
import socket
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.conftest import BIN, node_program
from tests.e2e.python import desk
from tests.e2e.python.cluster import ask, pod_of, write
from tests.patience import PATIENCE_S

PROGRAM = """
    import asyncio, requests, socket, time
    from kube32 import route
    from umqtt.simple import MQTTClient

    orders, results = [], []

    @route("/")
    def index(request):
        return results

    @route("/start")
    def start(request):
        orders.append(request.query["call"])
        return results

    def head():
        return requests.post("http://127.0.0.1:PORT/", timeout=50).text

    def body():
        return requests.get("http://127.0.0.1:PORT/", stream=True).text

    def blocking():
        link = socket.socket()
        link.connect(("127.0.0.1", PORT))
        link.send(b"bake")
        try:
            return link.recv(4).decode()
        finally:
            link.close()

    async def exchange():
        reader, writer = await asyncio.open_connection("127.0.0.1", PORT)
        writer.write(b"bake")
        await writer.drain()
        reply = await reader.read(4)
        await writer.wait_closed()
        return reply.decode()

    def task():
        return asyncio.run(exchange())

    def subscriber():
        client = MQTTClient("oven", "127.0.0.1", PORT)
        client.connect()
        client.publish("state", "on")
        client.wait_msg()

    calls = {"head": head, "body": body, "blocking": blocking, "task": task, "subscriber": subscriber}
    while True:
        while orders:
            try:
                results.append(calls[orders.pop()]())
            except OSError as error:
                results.append(error.errno)
        time.sleep(0.05)
"""
HEAD = b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\n"
# What the server sends at once, and what it holds back.
REPLIES = {
    "head": (b"", HEAD + b"done"),
    "body": (HEAD, b"done"),
    "blocking": (b"", b"done"),
    "task": (b"", b"done"),
}


class Oven:
    """The program, and its server."""

    def __init__(self, cluster, listener, folder, *options):
        self.cluster, self.listener = cluster, listener
        listener.settimeout(PATIENCE_S)
        port = listener.getsockname()[1]
        files = {
            "main.py": PROGRAM.replace("PORT", str(port)),
            "devices.yaml": f"connect: ['127.0.0.1:{port}']",
        }
        cluster.cli("deploy", write(folder / "oven", files), *options)

    @property
    def node(self):
        return pod_of(self.cluster, "oven")["spec"]["nodeName"]

    def move(self, node):
        if self.node != node:
            self.cluster.cli("move", "oven", "--to", node)

    def start(self, call):
        """Returns the server's end of the call, once it has the request."""
        ask(self.cluster, "oven", f"start?call={call}")
        link, _ = self.listener.accept()
        link.settimeout(PATIENCE_S)
        assert link.recv(4096)
        return link

    def checkpoint(self):
        pod = pod_of(self.cluster, "oven")
        place = f"default/{pod['metadata']['name']}/{pod['spec']['containers'][0]['name']}"
        return self.cluster.http("POST", f"/api/v1/nodes/{self.node}/proxy/checkpoint/{place}?timeoutMs=200")

    def is_waiting(self):
        """Whether the node refuses a brief checkpoint because of the call."""
        status, _, body = self.checkpoint()
        return status == 504 and json.loads(body).get("cause") == "OutboundCall"

    def last_result(self, count):
        return self.cluster.until("the call ends", lambda: ask(self.cluster, "oven")[count:])[-1]


def started(folder):
    with desk.started(folder) as cluster, socket.create_server(("127.0.0.1", 0)) as listener:
        yield Oven(cluster, listener, folder)


@pytest.fixture(scope="module")
def oven(tmp_path_factory):
    yield from started(tmp_path_factory.mktemp("oven"))


@pytest.mark.parametrize("call", REPLIES)
@pytest.mark.parametrize("node", desk.NODES)
def test_a_migration_waits_for_the_reply_while_the_program_serves(oven, node, call):
    oven.move(node)
    (target,) = set(desk.NODES) - {node}
    before = ask(oven.cluster, "oven")
    early, late = REPLIES[call]
    with oven.start(call) as link, ThreadPoolExecutor() as pool:
        link.sendall(early)
        oven.cluster.until("a checkpoint is refused", oven.is_waiting)
        moved = pool.submit(oven.move, target)
        oven.cluster.until(
            "the migration waits", lambda: "Saving" in oven.cluster.kubectl("get", "checkpoints")
        )
        assert ask(oven.cluster, "oven") == before
        assert not moved.done()
        link.sendall(late)
        moved.result()
    assert (oven.node, oven.last_result(len(before))) == (target, "done")
    assert ask(oven.cluster, "oven") == [*before, "done"]


@pytest.mark.parametrize("node", desk.NODES)
def test_no_migration_waits_for_a_subscriber(oven, node):
    oven.move(node)
    count = len(ask(oven.cluster, "oven"))
    with oven.start("subscriber") as link:
        link.sendall(b"\x20\x02\x00\x00")
        assert b"state" in link.recv(4096)
        assert not oven.is_waiting()
    assert oven.last_result(count) == 104


@pytest.fixture
def own_oven(tmp_path):
    yield from started(tmp_path)


@pytest.mark.tier("nightly")
def test_a_call_of_over_a_minute_refuses_a_migration_and_is_ended_by_a_drain(own_oven):
    oven, node = own_oven, "firmware"
    oven.move(node)
    count = len(ask(oven.cluster, "oven"))
    with oven.start("blocking"):
        refusal = oven.cluster.cli("move", "oven", code=1, timeout_s=120)
        assert "call k32_tick still running after 10000 ms" in refusal
        assert (oven.node, oven.is_waiting()) == (node, True)
        printed = oven.cluster.cli("node", "remove", node, code=None, timeout_s=120)
        assert "ended a call that pod default/oven-" in printed
        assert oven.last_result(count) == 104


@pytest.mark.parametrize("program", [BIN / "kube32-sim", None], ids=desk.NODES)
def test_a_stop_ends_the_call_says_so_and_saves_even_a_pod_that_never_migrates(
    own_cluster, tmp_path, program
):
    cluster, egress = own_cluster, ("--egress-allow", "127.0.0.1/32")
    cluster.control_plane("control", *egress)
    options = ["--worker", "--kubeconfig", str(cluster.kubeconfig.with_name("worker.kubeconfig"))]
    options += egress if program else ("--profile", "board-psram")

    def start_worker():
        return cluster.start("home", *options, keeps=True, program=program or node_program())

    process = start_worker()
    with socket.create_server(("127.0.0.1", 0)) as listener:
        oven = Oven(cluster, listener, tmp_path, "--node", "home")
        name = pod_of(cluster, "oven")["metadata"]["name"]
        cluster.kubectl("annotate", "pod", name, "kube32.io/migration=Never")
        cluster.until("a checkpoint is refused", lambda: oven.checkpoint()[0] == 409)
        with oven.start("blocking"):
            assert process.stop() == 0
    assert f"ended a call that pod default/{name} was waiting for" in process.log
    start_worker()
    assert oven.last_result(0) == 104
