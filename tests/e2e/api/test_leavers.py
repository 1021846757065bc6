"""Clients that go away, at any point and without a word: nobody else notices, and no log has a traceback."""

import socket
import struct
import time
from collections.abc import Iterator
from contextlib import suppress

import pytest

from tests.conftest import SimCluster
from tests.patience import PATIENCE_S

PODS = "/api/v1/namespaces/default/pods"
# Logs in each tick, and answers with 16 MiB or as much as anybody reads.
TALKER = """(module
  (import "env" "k32_log" (func $log (param i32 i32)))
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (memory 2 2) (data (i32.const 0) "a line of the log, which somebody may read")
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 65536))
  (func (export "k32_tick") (param i32) (result i32) (local $n i32)
    (local.set $n (i32.const 20))
    (loop $more (call $log (i32.const 0) (i32.const 42))
      (br_if $more (local.tee $n (i32.sub (local.get $n) (i32.const 1)))))
    (i32.const 1))
  (func (export "k32_handle") (param i32 i32) (result i32) (local $n i32)
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (local.set $n (i32.const 256))
    (loop $more
      (if (i32.lt_s (call $write (i32.const 0) (i32.const 65536)) (i32.const 0)) (then (return (i32.const 0))))
      (br_if $more (local.tee $n (i32.sub (local.get $n) (i32.const 1)))))
    (i32.const 0)))"""
ASKED = {
    "a log": f"GET {PODS}/talker/log?follow=true",
    "a watch": f"GET {PODS}?watch=true&resourceVersion=0",
    "a list": "GET /api/v1/events",
    "OpenAPI": "GET /openapi/v2",
    "a pod": f"GET {PODS}/talker/proxy/",
    "a Service": "GET /api/v1/namespaces/default/services/talker/proxy/",
    "a body": f"POST {PODS}/talker/proxy/",
    "a module": "PUT /apis/kube32.io/v1/modules/left/data",
    "port-forward": f"GET {PODS}/talker/portforward?ports=80",
}
UPGRADE = (
    "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
    "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
)


@pytest.fixture(scope="module")
def talker(cluster: SimCluster, tmp_path_factory: pytest.TempPathFactory) -> Iterator[SimCluster]:
    """The cluster with the pod, whose Service has a NodePort."""
    cluster.deploy_wat(tmp_path_factory.mktemp("wat"), "talker", TALKER, "--tick", "20ms", "--port", "80")
    cluster.until("it answers", lambda: cluster.http("GET", f"{PODS}/talker/proxy/")[0] == 200)
    yield cluster
    cluster.kubectl("delete", "pod,service", "talker")


def leave(sock: socket.socket, read: int, *, reset: bool) -> None:
    """Reads so many bytes, or what comes soon, and goes by FIN or RST."""
    sock.settimeout(0.2)
    with suppress(TimeoutError):
        while read > 0 and (found := sock.recv(min(read, 65536))):
            read -= len(found)
    if reset:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    # Without close_notify, as a process that is killed.
    socket.socket(fileno=sock.detach()).close()


def head(asked: str, token: str) -> bytes:
    verb = asked.partition(" ")[0]
    length = "" if verb == "GET" else "Content-Length: 900000\r\n"
    more = UPGRADE if "portforward" in asked else ""
    lines = f"{asked} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {token}\r\n{length}{more}\r\n"
    return lines.encode() + (b"" if verb == "GET" else bytes(5000))


@pytest.mark.tier("nightly")
@pytest.mark.parametrize("what", ASKED)
def test_nobody_minds_a_client_that_leaves(talker: SimCluster, what: str) -> None:
    host, port, token, context = talker.access
    logs = {process.name: len(process.log) for process in talker.processes.values()}
    request = head(ASKED[what], token)
    uploads = not request.startswith(b"GET")
    for reset in (False, True):
        for sent, read in (
            (20, 0),
            (len(request), 0),
            *(() if uploads else ((len(request), n) for n in (1, 300, 9000))),
        ):
            plain = socket.create_connection((host, port), timeout=PATIENCE_S)
            sock = context.wrap_socket(plain, server_hostname=host)
            sock.sendall(request[:sent])
            time.sleep(0.01 * (read == 0))
            leave(sock, read, reset=reset)
    _said_nothing(talker, logs)


def test_nobody_minds_who_leaves_a_node_port(talker: SimCluster) -> None:
    node_port = talker.get("service", "talker")["spec"]["ports"][0]["nodePort"]
    talker.until("it is open", lambda: _is_open(node_port))
    logs = {process.name: len(process.log) for process in talker.processes.values()}
    for reset in (False, True):
        for request, read in ((b"GET / HT", 0), (b"GET / HTTP/1.1\r\nHost: x\r\n\r\n", 0)):
            for more in (read, 1, 100_000) if request.endswith(b"\r\n\r\n") else (read,):
                sock = socket.create_connection(("127.0.0.1", node_port), timeout=PATIENCE_S)
                sock.sendall(request)
                leave(sock, more, reset=reset)
    _said_nothing(talker, logs)


def test_nobody_minds_half_a_handshake(talker: SimCluster) -> None:
    host, port, *_ = talker.access
    logs = {process.name: len(process.log) for process in talker.processes.values()}
    for begin in (b"", b"GET / HTTP/1.1\r\n\r\n", b"\x16\x03\x01\x02\x00\x01"):
        for reset in (False, True):
            sock = socket.create_connection((host, port), timeout=PATIENCE_S)
            sock.sendall(begin)
            leave(sock, 0, reset=reset)
    _said_nothing(talker, logs)


def _is_open(port: int) -> bool:
    try:
        socket.create_connection(("127.0.0.1", port), timeout=1).close()
    except OSError:
        return False
    return True


def _said_nothing(cluster: SimCluster, before: dict[str, int]) -> None:
    """The pod still answers, and no process has printed anything since."""
    assert cluster.http("GET", f"{PODS}/talker/proxy/")[0] == 200
    said = {process.name: process.log[before[process.name] :] for process in cluster.processes.values()}
    assert not any(said.values()), said


def open_streams(cluster: SimCluster) -> float:
    lines = cluster.http("GET", "/metrics")[2].splitlines()
    return next(float(line.split()[1]) for line in lines if line.startswith(b"kube32_api_watches "))


def test_a_refused_watch_takes_no_slot(talker: SimCluster) -> None:
    before = open_streams(talker)
    assert talker.http("GET", f"{PODS}?watch=1&timeoutSeconds=soon")[0] == 400
    assert open_streams(talker) <= before


@pytest.mark.parametrize("what", ["a log", "a watch"])
def test_a_websocket_that_fails_or_is_reset_frees_its_slot(talker: SimCluster, what: str) -> None:
    host, port, token, context = talker.access
    before = open_streams(talker)
    for upgrade in (UPGRADE.replace("Version: 13", "Version: 1"), *[UPGRADE] * 5):
        sock = context.wrap_socket(socket.create_connection((host, port), PATIENCE_S), server_hostname=host)
        sock.sendall(head(ASKED[what], token)[:-2] + f"{upgrade}\r\n".encode())
        assert sock.recv(1)
        leave(sock, 0, reset=True)
    talker.until("the slots are free", lambda: open_streams(talker) <= before)
