"""k32node, the firmware of the boards, as a node beside simulated ones: what users do with pods works there too."""

import json
import signal
import socket
import ssl
from collections.abc import Iterator
from contextlib import ExitStack, suppress
from pathlib import Path

import pytest
import wasmtime

from tests.conftest import Process, SimCluster
from tests.e2e.support.counters import ask, deploy, node_of
from tests.e2e.support.manifests import DIVIDER
from tests.patience import PATIENCE, PATIENCE_S

SPINNER = """(module (memory (export "memory") 1)
  (func (export "k32_alloc") (param i32) (result i32) i32.const 1024)
  (func (export "k32_handle") (param i32 i32) (result i32) (loop (br 0)) i32.const 0))"""


def pod(name: str, image: str, annotations: dict[str, str], *more: str, node: str = "board") -> str:
    """A Pod on a board, as a file has it, with a container for each image."""
    containers = [{"name": each, "image": f"wasm://{each}"} for each in (image, *more)]
    metadata = {"name": name, "annotations": annotations}
    spec = {"nodeName": node, "containers": containers}
    return json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})


@pytest.fixture(scope="module")
def board(cluster: SimCluster) -> Iterator[Process]:
    """A worker named board."""
    process = cluster.board("board")
    yield process
    assert process.stop() == 0, process.log
    cluster.kubectl("delete", "node", "board")


def test_a_pod_moves_to_a_board_and_back_with_its_state(cluster: SimCluster, board: Process) -> None:
    deploy(cluster, "traveller", "--node", "node-a", "--tick", "100ms")
    before = ask(cluster, "traveller", "/")
    for hop, target in enumerate(["board", "node-b", "board", "node-a"], 1):
        assert "Completed" in cluster.cli("move", "traveller", "--to", target)
        after = ask(cluster, "traveller", "/")
        assert (after["count"], after["global"]) == (before["count"] + 1, before["global"] + 1)
        assert after["time_ms"] >= before["time_ms"]
        assert after["restored"] == hop
        before = after
    cluster.kubectl("delete", "pod", "traveller")


@pytest.mark.parametrize("source", ["board", "node-a"])
def test_a_thaw_after_a_migration_frees_the_frozen_copy(
    cluster: SimCluster, board: Process, source: str
) -> None:
    name, kubelet = f"left-{source}", f"/api/v1/nodes/{source}/proxy"
    deploy(cluster, name, "--node", source)
    assert "Completed" in cluster.cli("move", name, "--to", "node-b")
    assert cluster.http("POST", f"{kubelet}/thaw/default/{name}/{name}")[0] == 404
    assert cluster.http("GET", f"{kubelet}/blockers/default/{name}/{name}")[0] == 404
    cluster.kubectl("delete", "pod", name)


def test_a_drained_board_gives_its_pods_away(cluster: SimCluster, board: Process) -> None:
    deploy(cluster, "guest", "--node", "board")
    count = ask(cluster, "guest", "/")["count"]
    cluster.kubectl(
        "drain", "board", "--force", "--delete-emptydir-data", f"--timeout={PATIENCE.partition('=')[2]}"
    )
    assert node_of(cluster, "guest") != "board"
    cluster.until("the guest serves", lambda: cluster.get("pod", "guest")["status"]["phase"] == "Running")
    assert ask(cluster, "guest", "/")["count"] == count + 1
    cluster.kubectl("uncordon", "board")
    cluster.kubectl("delete", "pod", "guest")


def test_a_trap_says_where_and_the_container_starts_again(
    cluster: SimCluster, board: Process, tmp_path: Path
) -> None:
    ends, logs = [], []
    for node in ("board", "node-a"):  # a laptop's node says the same
        cluster.deploy_wat(tmp_path, "divider", DIVIDER, "--node", node)
        status, _, said = cluster.http("GET", "/api/v1/namespaces/default/pods/divider/proxy/")
        assert status == 500 and b"share" not in said  # clients are not told
        ended = cluster.until(
            "a restart", lambda: cluster.get("pod", "divider")["status"]["containerStatuses"][0]["lastState"]
        )["terminated"]
        ends.append((ended["exitCode"], ended["message"]))
        logs.append(cluster.kubectl("logs", "divider", "--previous"))
        cluster.kubectl("delete", "pod", "divider")
    assert ends[0] == ends[1] and ends[0][0] == 136
    assert ends[0][1].startswith("wasm trap: integer divide by zero in k32_handle, at share (module byte 0x")
    assert logs[0] == logs[1] and "[kube32]   at k32_handle (module byte 0x" in logs[0]


def test_peers_that_stop_half_way_keep_nobody_out(cluster: SimCluster, board: Process) -> None:
    facts = cluster.get("node", "board")["status"]
    host = next(one["address"] for one in facts["addresses"] if one["type"] == "InternalIP")
    place = (host, facts["daemonEndpoints"]["kubeletEndpoint"]["Port"])
    client = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    client.check_hostname, client.verify_mode = False, ssl.CERT_NONE
    hello = ssl.MemoryBIO()
    with suppress(ssl.SSLWantReadError):
        client.wrap_bio(ssl.MemoryBIO(), hello).do_handshake()
    greeting = hello.read()
    with ExitStack() as peers:
        for count in (5, 100) * 20:
            peers.enter_context(socket.create_connection(place)).sendall(greeting[:count])
        last = peers.enter_context(socket.create_connection(place, timeout=PATIENCE_S))
        last.sendall(greeting)
        assert last.recv(1) == b"\x16"  # it is greeted, too


def test_a_pod_that_never_returns_keeps_nobody_waiting(
    cluster: SimCluster, board: Process, tmp_path: Path
) -> None:
    deploy(cluster, "neighbour", "--node", "board")
    file = tmp_path / "spinner.wasm"
    file.write_bytes(wasmtime.wat2wasm(SPINNER))
    cluster.cli("push", str(file))
    cluster.kubectl("apply", "-f", "-", stdin=pod("spinner", "spinner", {"kube32.io/execution-budget": "2s"}))
    cluster.kubectl("wait", "--for=condition=Ready", "pod/spinner", PATIENCE)
    spinning = "/api/v1/namespaces/default/pods/spinner/proxy/"
    first = ask(cluster, "neighbour", "/")["count"]
    assert cluster.http("GET", spinning)[0] == 500
    assert ask(cluster, "neighbour", "/")["count"] == first + 1
    cluster.kubectl("delete", "pod", "spinner", "neighbour")


def test_a_board_says_what_it_does_not_have(cluster: SimCluster, board: Process) -> None:
    cluster.cli("push", "examples/counter/counter.wasm")
    spec = json.loads(pod("stores", "counter", {}))
    spec["spec"]["containers"][0]["volumeMounts"] = [{"name": "v", "mountPath": "/v"}]
    spec["spec"]["volumes"] = [{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}]
    cluster.kubectl("apply", "-f", "-", stdin=json.dumps(spec))
    words = 'volume "v" needs node storage, and node board has none'
    cluster.until("the reason", lambda: words in cluster.kubectl("describe", "pod", "stores"))
    cluster.kubectl("delete", "pod", "stores")


def test_the_containers_of_a_pod_share_its_files_and_have_logs_of_their_own(
    cluster: SimCluster, board: Process
) -> None:
    for name in ("counter", "hello"):
        cluster.cli("push", f"examples/{name}/{name}.wasm")
    cluster.kubectl("apply", "-f", "-", stdin=pod("two", "counter", {}, "hello"))
    cluster.until(
        "both started",
        lambda: all(
            one.get("containerID")
            for one in cluster.get("pod", "two")["status"].get("containerStatuses", [{}])
        ),
    )
    assert "hello" in cluster.kubectl("logs", "two", "-c", "hello")
    assert ask(cluster, "two", "/")["count"] == 1
    cluster.kubectl("delete", "pod", "two")


def test_a_board_that_starts_again_goes_on_with_its_pods(cluster: SimCluster) -> None:
    keeper = cluster.board("keeper", keeps=True)
    deploy(cluster, "sitter", "--node", "keeper")
    cluster.kubectl("annotate", "pod", "sitter", "kube32.io/migration=Never")
    count = ask(cluster, "sitter", "/")["count"]
    assert keeper.stop() == 0
    keeper = cluster.board("keeper", keeps=True)
    cluster.kubectl("wait", "--for=condition=Ready", "pod/sitter", PATIENCE)
    assert ask(cluster, "sitter", "/")["count"] == count + 1
    restored = "from the state saved when node keeper stopped"
    cluster.until("the event", lambda: restored in cluster.kubectl("describe", "pod", "sitter"))
    keeper.stop(signal.SIGKILL)
    keeper = cluster.board("keeper", keeps=True)
    lost = "restarted without state: node keeper stopped without saving its state"
    cluster.until("the loss", lambda: lost in cluster.kubectl("describe", "pod", "sitter"))
    cluster.kubectl("wait", "--for=condition=Ready", "pod/sitter", PATIENCE)
    assert ask(cluster, "sitter", "/")["count"] == 1
    cluster.kubectl("delete", "pod", "sitter")
    assert keeper.stop() == 0
    cluster.kubectl("delete", "node", "keeper")


def test_a_pod_waits_until_a_board_has_room_for_it(cluster: SimCluster) -> None:
    small = cluster.board("small", "--memory", "80Ki")
    cluster.cli("push", "examples/counter/counter.wasm")
    for name in ("first", "second"):
        cluster.kubectl("apply", "-f", "-", stdin=pod(name, "counter", {}, node="small"))
        cluster.until(
            "an answer", lambda name=name: cluster.get("pod", name)["status"].get("containerStatuses")
        )
    waiting = cluster.get("pod", "second")["status"]["containerStatuses"][0]["state"]["waiting"]
    assert waiting["reason"] == "OutOfmemory"
    assert (
        waiting["message"]
        == "the node has 16384 bytes of memory left for pods and cannot allocate 65536 for this pod"
    )
    cluster.kubectl("wait", "--for=condition=MemoryPressure", "node/small", PATIENCE)
    cluster.kubectl("delete", "pod", "first")
    cluster.kubectl("wait", "--for=condition=Ready", "pod/second", PATIENCE)
    cluster.kubectl("delete", "pod", "second")
    assert small.stop() == 0
    cluster.kubectl("delete", "node", "small")


def test_the_pods_of_a_stopped_board_go_on_elsewhere(cluster: SimCluster) -> None:
    leaver = cluster.board("leaver")
    deploy(cluster, "stayer", "--node", "leaver")
    count = ask(cluster, "stayer", "/")["count"]
    assert leaver.stop() == 0
    assert ask(cluster, "stayer", "/")["count"] == count + 1
    assert node_of(cluster, "stayer") != "leaver"
    cluster.kubectl("delete", "pod", "stayer")
    cluster.kubectl("delete", "node", "leaver")
