"""The sockets of a pod cost a full Cardputer neither its heap nor its Lease (docs/internals/memory.md).

The cluster and the peers run in a network namespace, whose loopback device has the board's MTU.
"""

import socket
import threading
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import pytest

from kube32.conformance import agent
from kube32.conformance.agent import Errors, Out, Script
from kube32.contract import ABI, NAMES
from kube32.model.objects import is_true
from tests.e2e.support.bad_link import cluster_on_a_small_link, losing
from tests.e2e.support.cardputer import provision
from tests.e2e.support.flash_board import PODS
from tests.e2e.support.full_board import LIMITS, WIRING, FullBoard, has_never_been_short
from tests.patience import PATIENCE_S

LOOPBACK = "127.0.0.1"
IDS = range(1, LIMITS.node_sockets + 1)
MEMORY = 48 << 10
WRITABLE = ABI.constants["K32_NET_WRITABLE"]
LEASE = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/card"
PATTERN = bytes(range(1, 128))


@pytest.fixture
def board(tmp_path, monkeypatch):
    with cluster_on_a_small_link(tmp_path, monkeypatch, "simulator", margin_bytes=0) as cluster:
        cluster.control_plane("control", "--egress-allow", f"{LOOPBACK}/32")
        found = FullBoard(cluster)
        provision(cluster, found.name)
        found.boot()
        for driver in WIRING:
            found.add_device(driver)
        found.world.push("agent", agent.module())
        yield found


def start_agent(board, **fields):
    container = {
        "name": "main",
        "image": "agent",
        "resources": {"limits": {"memory": str(MEMORY), NAMES.resource_sockets: str(len(IDS))}},
        "securityContext": {"capabilities": {"add": ["SOCKETS"]}},
        **fields,
    }
    tolerations = [{"key": "node.kubernetes.io/memory-pressure", "operator": "Exists"}]
    metadata = {"name": "agent", "annotations": {NAMES.ann_connect: f"{LOOPBACK}:*"}}
    spec = {"nodeName": board.name, "containers": [container], "tolerations": tolerations}
    board.world.json("POST", PODS, {"metadata": metadata, "spec": spec})
    board.world.ready("agent")


def run(board, *calls):
    """A request that the node refuses for lack of memory has not reached the pod."""
    script = Script(*calls).reporting()

    def response():
        status, _, body = board.cluster.http("POST", f"{PODS}/agent/proxy/", bytes(script))
        assert status in (200, 503), body
        return status == 200 and body

    return script.returned(board.cluster.until("the agent responds", response))


def results(board, *calls):
    return [one.result for one in run(board, *calls)]


def connect(board, server, id_):
    assert results(board, ("k32_net_connect", id_, LOOPBACK, server.getsockname()[1], 0)) == [0]
    peer, _ = server.accept()
    board.cluster.until("it is connected", lambda: results(board, ("k32_net_status", id_, 0)) == [WRITABLE])
    return peer


def fill(board, id_):
    """Sends until the node takes no more."""
    sends = [("k32_net_send", id_, 0, 1024)] * 4
    board.cluster.until("the peer's window is full", lambda: set(results(board, *sends)) == {Errors.AGAIN})


@contextmanager
def listening():
    with socket.socket() as server:
        server.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)
        server.bind((LOOPBACK, 0))
        server.listen(16)
        server.settimeout(PATIENCE_S)
        yield server


@contextmanager
def flooding(peer):
    def flood():
        with suppress(OSError):
            peer.sendall(PATTERN * 100_000)

    thread = threading.Thread(target=flood, daemon=True)
    thread.start()
    try:
        yield
    finally:
        with suppress(OSError):
            peer.shutdown(socket.SHUT_RDWR)
        thread.join()
        peer.close()


def renews_its_lease(board):
    def renewed():
        return board.world.json("GET", LEASE)["spec"]["renewTime"]

    for _ in range(2):
        before = renewed()
        board.cluster.until("the Lease is renewed", lambda before=before: renewed() != before)
    assert is_true(board.world.json("GET", "/api/v1/nodes/card"), "Ready")


def sockets_to(board, port):
    """How many the node's process has open to or at this port."""
    process = Path(f"/proc/{board.pid()}")
    own = set()
    for file in (process / "fd").iterdir():
        with suppress(FileNotFoundError):
            own.add(file.readlink().name)
    rows = [line.split() for line in (process / "net/tcp").read_text().splitlines()[1:]]
    return sum(f"socket:[{row[9]}]" in own and f":{port:04X}" in row[1] + row[2] for row in rows)


def test_peers_that_flood_and_never_read_leave_a_full_board_its_heap_and_its_lease(board):
    start_agent(board)
    assert not board.fits(8)
    with listening() as server, ExitStack() as peers:
        for id_ in IDS:
            peers.enter_context(flooding(connect(board, server, id_)))
            fill(board, id_)
        with losing(10):
            renews_its_lease(board)
        board.toggle_relay()
        for id_ in IDS:
            data = b""
            while len(data) < 2 * LIMITS.pod_socket_bytes:
                data += run(board, ("k32_net_recv", id_, Out(1000)))[0].buffers[0]
            assert (PATTERN * 100).startswith(data)
    print(board.heap())
    has_never_been_short(board)


def test_closed_sockets_count_against_their_pod_until_they_are_gone(board):
    start_agent(board)
    with listening() as server, ExitStack() as peers:
        port = server.getsockname()[1]
        for id_ in IDS:
            peers.enter_context(connect(board, server, id_))
            fill(board, id_)
        assert results(board, *(("k32_net_close", id_) for id_ in IDS)) == [0] * len(IDS)
        peers.enter_context(connect(board, server, 1))
        assert sockets_to(board, port) <= len(IDS)
        board.delete("agent")
        board.cluster.until("all are closed", lambda: sockets_to(board, port) == 0)
    has_never_been_short(board)


def test_a_host_port_holds_one_peer_for_a_pod_that_never_accepts(board):
    port = 2121
    start_agent(board, ports=[{"containerPort": 21, "hostPort": port}])
    with ExitStack() as peers:
        for _ in range(4):
            peers.enter_context(flooding(socket.create_connection((LOOPBACK, port), PATIENCE_S)))
        board.cluster.until("a peer waits", lambda: results(board, ("k32_net_status", 0, 21)) == [1])
        renews_its_lease(board)
        assert sockets_to(board, port) == 2  # with the listener
    has_never_been_short(board)
