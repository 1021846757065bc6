"""A client reads the beginning of an answer while the pod still works on it, whatever way its request came.

The pod writes "one", and "two" when it gets a message, which the client sends after it has read the first.
"""

import http.client
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
import wasmtime

from tests.conftest import BIN, SimCluster
from tests.e2e.support.asker import Callers
from tests.patience import PATIENCE_S

SPACE = "pieces"
PIECES = """(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (import "env" "kube32_channel_open" (func $open (param i32 i32) (result i32)))
  (import "env" "kube32_channel_recv" (func $recv (param i32 i32 i32 i32) (result i32)))
  (memory 1 1) (data (i32.const 0) "go\\00\\00onetwo")
  (func (export "k32_init") (result i32) (drop (call $open (i32.const 0) (i32.const 0))) (i32.const 0))
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 1024))
  (func (export "k32_handle") (param i32 i32) (result i32)
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (drop (call $write (i32.const 4) (i32.const 3)))
    (drop (call $recv (i32.const 1) (i32.const 64) (i32.const 8) (i32.const 50000)))
    (call $write (i32.const 7) (i32.const 3))))"""
SERVICE = {"type": "NodePort", "selector": {"app": "pieces"}, "ports": [{"port": 80}]}
BACKEND = {"service": {"name": "pieces", "port": {"number": 80}}}


@pytest.fixture(scope="module")
def pieces(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Callers]:
    """The pod on node-a, with a NodePort and an Ingress. Both nodes listen for the Ingress."""
    cluster = SimCluster(tmp_path_factory.mktemp("pieces"))
    try:
        cluster.control_plane("control", "--ingress", "127.0.0.1:0")
        cluster.worker("node-a", "--ingress", "127.0.0.1:0")
        found = Callers(cluster, SPACE)
        cluster.kubectl("create", "namespace", SPACE)
        found.push("pieces", bytes(wasmtime.wat2wasm(PIECES)))
        ipc = {"requests": {"hardware.kube32.io/ipc": "1"}}
        container = {"name": "main", "image": "wasm://pieces", "resources": ipc}
        labels = {"name": "pieces", "labels": {"app": "pieces"}}
        spec = {"nodeName": "node-a", "containers": [container]}
        ingress = {"defaultBackend": BACKEND}
        found.apply(
            {"apiVersion": "v1", "kind": "Pod", "metadata": labels, "spec": spec},
            {"apiVersion": "v1", "kind": "Service", "metadata": labels, "spec": SERVICE},
            {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": labels, "spec": ingress},
        )
        yield found
    finally:
        cluster.close()


def reads_in_pieces(pods: Callers, connection: http.client.HTTPConnection, path: str = "/") -> None:
    """Reads the first piece, has the pod go on, reads the second."""
    connection.timeout = PATIENCE_S
    response = pods.cluster.until("the pod is reached", lambda: answer(pods, connection, path))
    assert response.read(3) == b"one"
    topic = f"/apis/kube32.io/v1/namespaces/{SPACE}/topics/go"
    assert pods.cluster.http("POST", topic, b"!")[0] < 300
    assert response.read() == b"two"
    connection.close()


def answer(
    pods: Callers, connection: http.client.HTTPConnection, path: str
) -> http.client.HTTPResponse | None:
    """The beginning of the pod's answer; None while nobody listens, or no route leads to the pod yet."""
    token = {"Authorization": f"Bearer {pods.cluster.access[2]}"} if path != "/" else {}
    try:
        connection.request("GET", path, headers=token)
    except ConnectionRefusedError:
        return None
    response = connection.getresponse()
    if response.status != 200:
        connection.close()
        return None
    return response


@pytest.mark.parametrize("what", ["pods", "services"])
def test_through_the_api_server(pieces: Callers, what: str) -> None:
    host, port, _, context = pieces.cluster.access
    connection = http.client.HTTPSConnection(host, port, context=context)
    reads_in_pieces(pieces, connection, f"/api/v1/namespaces/{SPACE}/{what}/pieces/proxy/")


def test_through_a_node_port(pieces: Callers) -> None:
    port = pieces.cluster.get("-n", SPACE, "service", "pieces")["spec"]["ports"][0]["nodePort"]
    reads_in_pieces(pieces, http.client.HTTPConnection("127.0.0.1", port))


@pytest.mark.parametrize("node", ["control", "node-a"], ids=["another node's", "its own node's"])
def test_through_an_ingress(pieces: Callers, node: str) -> None:
    address = pieces.cluster.get("node", node)["metadata"]["annotations"]["kube32.io/ingress"]
    reads_in_pieces(pieces, http.client.HTTPConnection(address))


def test_through_a_forwarded_port(pieces: Callers, tmp_path: Path) -> None:
    log = tmp_path / "log"
    with log.open("wb") as file:
        command = [str(BIN / "kubectl"), "port-forward", "-n", SPACE, "pod/pieces", ":80"]
        forward = subprocess.Popen(command, env=pieces.cluster.environment, stdout=file, stderr=file)
    try:
        pieces.cluster.until("it forwards", lambda: "Forwarding" in log.read_text())
        port = int(log.read_text().split("127.0.0.1:")[1].split()[0])
        reads_in_pieces(pieces, http.client.HTTPConnection("127.0.0.1", port))
    finally:
        forward.terminate()
        forward.wait(PATIENCE_S)
