"""Pods that keep others waiting, clients that hardly read: the node keeps its Lease, its memory and its other pods."""

import http.client
import os
from collections.abc import Iterator

import pytest
import wasmtime

from tests.conftest import SimCluster
from tests.e2e.support.asker import TICKS, Callers, asker, pod_with_service
from tests.e2e.support.world import HAS_PROC, forget_peak, peak_memory, resident_memory
from tests.patience import PATIENCE_S

SPACE = "hostile-calls"
RING = 64
# How much a client reads slowly. KUBE32_SLOW_MIB=1024 makes it 1 GiB.
SLOW_MIB = int(os.environ.get("KUBE32_SLOW_MIB", "48"))
GROWTH_BYTES = 32_000_000
# Writes 1 MiB again and again until nobody reads, and says so.
ENDLESS = """(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (import "env" "k32_log" (func $log (param i32 i32)))
  (memory 17 17) (data (i32.const 0) "nobody reads")
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 1024))
  (func (export "k32_handle") (param i32 i32) (result i32)
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (loop $more
      (br_if $more (i32.eq (call $write (i32.const 65536) (i32.const 1048576)) (i32.const 1048576))))
    (call $log (i32.const 0) (i32.const 12))
    (i32.const 0)))"""


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Callers]:
    """A control plane with one node, which has a pod `ordinary`."""
    cluster = SimCluster(tmp_path_factory.mktemp("hostile-calls"))
    try:
        cluster.control_plane("control", "--ingress", "127.0.0.1:0")
        found = Callers(cluster, SPACE)
        cluster.kubectl("create", "namespace", SPACE)
        found.push("asker", asker(timeout_ms=1000))
        found.push("ring", asker(more=TICKS))
        found.push("endless", bytes(wasmtime.wat2wasm(ENDLESS)))
        found.apply(*pod_with_service("ordinary", "wasm://asker"))
        cluster.until("its Service is known", lambda: found.ask("ordinary", "http://ordinary/").result == -40)
        yield found
    finally:
        cluster.close()


def is_well(node: Callers) -> None:
    """The node renews its Lease and answers for its other pods."""

    def renewed() -> str:
        lease = node.cluster.get("lease", "control", "-n", "kube-node-lease")
        return str(lease["spec"]["renewTime"])

    before = renewed()
    node.cluster.until("the Lease is renewed", lambda: renewed() != before)
    assert node.cluster.http("GET", node.path("ordinary", "hello"))[2] == b"hello"


def test_a_callee_that_never_answers_costs_its_caller_the_time_it_gave(node: Callers) -> None:
    spins = pod_with_service("spins", "wasm://asker")
    node.apply(*spins)
    node.cluster.until(
        "its Service is known", lambda: node.ask("ordinary", "http://spins/hello").result == 200
    )
    assert node.ask("ordinary", "http://spins/spin").result == -110
    is_well(node)
    node.cluster.kubectl("-n", SPACE, "delete", "pod", "spins", "--grace-period=0", "--force")


def test_a_client_that_reads_slowly_costs_no_memory(node: Callers) -> None:
    endless = pod_with_service("endless", "wasm://endless")
    endless[1]["spec"]["type"] = "NodePort"
    node.apply(*endless)
    port = node.cluster.get("-n", SPACE, "service", "endless")["spec"]["ports"][0]["nodePort"]
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S)

    def answer() -> http.client.HTTPResponse | None:
        try:
            connection.request("GET", "/")
        except ConnectionRefusedError:
            return None
        return connection.getresponse()

    response = node.cluster.until("the NodePort listens", answer)
    pid = node.cluster.processes["control"].popen.pid
    before = resident_memory(pid) if HAS_PROC else 0
    if HAS_PROC:
        forget_peak(pid)
    is_well(node)  # the client reads nothing meanwhile
    for _ in range(SLOW_MIB * 16):
        assert len(response.read(65536)) == 65536
    if HAS_PROC:
        assert peak_memory(pid) - before < GROWTH_BYTES
    connection.close()
    log = ("-n", SPACE, "logs", "endless")
    node.cluster.until("the pod learns it", lambda: "nobody reads" in node.cluster.kubectl(*log))


def test_a_request_comes_through_few_pods(node: Callers) -> None:
    """Eight others before it at most, whatever they ask each other."""
    chain = ",".join(f"{SPACE}/other-{number}" for number in range(8))
    path = node.path("ordinary", "hello")
    assert node.cluster.http("GET", path, headers={"X-Kube32-Call-Chain": chain})[0] == 508
    shorter = chain.rpartition(",")[0]
    assert node.cluster.http("GET", path, headers={"X-Kube32-Call-Chain": shorter})[0] == 200


@pytest.mark.tier("nightly")
def test_64_pods_in_a_ring_that_wait_for_each_other(node: Callers) -> None:
    ring = [
        pod_with_service(f"ring-{n}", "wasm://ring", env={"TICK_URL": f"http://ring-{(n + 1) % RING}/hello"})
        for n in range(RING)
    ]
    node.apply(*(part for pair in ring for part in pair))
    pid = node.cluster.processes["control"].popen.pid
    before = resident_memory(pid) if HAS_PROC else 0
    is_well(node)
    if HAS_PROC:
        assert resident_memory(pid) - before < GROWTH_BYTES
    found = node.cluster.get("-n", SPACE, "pods")["items"]
    restarts = [
        p["status"]["containerStatuses"][0]["restartCount"] for p in found if "ring" in p["metadata"]["name"]
    ]
    assert restarts == [0] * RING
