"""Pods as their users reach them: NodePorts, the Ingress, the service proxy; through moves."""

import http.client
import json
import subprocess
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from typing import Any

import pytest
import wasmtime

from tests.conftest import BIN, ROOT, SimCluster
from tests.e2e.support.asker import Callers, pod_with_service
from tests.e2e.support.manifests import MANIFEST
from tests.patience import PATIENCE, PATIENCE_S

pytestmark = pytest.mark.both_control_planes

SPACE = "reach"

# Answers with the request, and sets two cookies.
SESSION = """(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_header" (func $header (param i32 i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (memory 1 1) (data (i32.const 0) "Set-Cookiea=1b=2, 3")
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 1024))
  (func (export "k32_handle") (param i32 i32) (result i32)
    (call $header (i32.const 0) (i32.const 10) (i32.const 10) (i32.const 3))
    (call $header (i32.const 0) (i32.const 10) (i32.const 13) (i32.const 6))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (call $write (local.get 0) (local.get 1))))"""


@dataclass
class Reach:
    """A cluster whose nodes listen for Ingress requests, and a Deployment with its Service and Ingress."""

    cluster: SimCluster
    ingress: tuple[str, int]
    node_port: int

    def ask(
        self, where: tuple[str, int], path: str = "/", host: str = "", body: bytes | None = None
    ) -> tuple[int, bytes]:
        connection = http.client.HTTPConnection(*where, timeout=PATIENCE_S)
        try:
            headers = {"Host": host} if host else {}
            connection.request("POST" if body is not None else "GET", path, body, headers)
            answer = connection.getresponse()
            return answer.status, answer.read()
        finally:
            connection.close()


@pytest.fixture(scope="module")
def reach(tmp_path_factory: pytest.TempPathFactory, control_plane_kind: str) -> Iterator[Reach]:
    cluster = SimCluster(tmp_path_factory.mktemp("reach"), control_plane_kind=control_plane_kind)
    try:
        yield _set_up(cluster)
    finally:
        cluster.close()


def _set_up(cluster: SimCluster) -> Reach:
    cluster.control_plane("control", "--ingress", "127.0.0.1:0")
    cluster.worker("node-a", "--ingress", "127.0.0.1:0")
    cluster.worker("node-b")
    cluster.cli("push", str(ROOT / "examples/counter/counter.wasm"))
    cluster.kubectl("create", "namespace", SPACE)
    cluster.kubectl("apply", "-n", SPACE, "-f", "-", stdin=MANIFEST)
    cluster.kubectl("rollout", "status", "-n", SPACE, "deployment/web", PATIENCE)
    service = cluster.get("service", "web", "-n", SPACE)
    found = Reach(cluster, _listener(cluster, "node-a"), service["spec"]["ports"][0]["nodePort"])
    cluster.until("the routes are there", lambda: _answers(found))
    return found


@contextmanager
def forwarded(cluster: SimCluster, what: str) -> Iterator[int]:
    """kubectl port-forward; the local port."""
    log = cluster.folder / "forward.log"
    with log.open("wb") as file:
        command = [str(BIN / "kubectl"), "port-forward", "-n", SPACE, what, ":80"]
        forward = subprocess.Popen(command, env=cluster.environment, stdout=file, stderr=file)
    try:
        cluster.until("it forwards", lambda: "Forwarding" in log.read_text())
        yield int(log.read_text().split("127.0.0.1:")[1].split()[0])
    finally:
        forward.terminate()
        forward.wait(PATIENCE_S)


def _listener(cluster: SimCluster, node: str) -> tuple[str, int]:
    address = cluster.get("node", node)["metadata"]["annotations"]["kube32.io/ingress"]
    host, _, port = address.rpartition(":")
    return host, int(port)


def _answers(found: Reach) -> bool:
    try:
        return (
            found.ask(found.ingress, "/", "web.example")[0] == 200
            and found.ask(("127.0.0.1", found.node_port))[0] == 200
        )
    except OSError:
        return False


def expose(cluster: SimCluster, service: str) -> str:
    """Creates an Ingress for the Service, and returns its host."""
    port = cluster.get("service", service, "-n", SPACE)["spec"]["ports"][0]["port"]
    cluster.kubectl("create", "ingress", service, "-n", SPACE, f"--rule={service}.example/*={service}:{port}")
    return f"{service}.example"


def pods(cluster: SimCluster) -> list[dict[str, Any]]:
    items: list[dict[str, Any]] = cluster.get("pods", "-n", SPACE, "-l", "app=web")["items"]
    return items


def test_every_node_with_a_listener_serves_the_ingress_and_says_where(reach: Reach) -> None:
    control = _listener(reach.cluster, "control")
    assert reach.ask(control, "/", "web.example")[0] == 200
    status = reach.cluster.get("ingress", "web", "-n", SPACE)["status"]["loadBalancer"]["ingress"]
    assert sorted(row["ports"][0]["port"] for row in status) == sorted((control[1], reach.ingress[1]))


def test_cookies_go_both_ways_wherever_the_pod_is(reach: Reach) -> None:
    """The NodePort's listener may be on another node than the pod."""
    callers = Callers(reach.cluster, SPACE)
    callers.push("session", wasmtime.wat2wasm(SESSION))
    for node in ("control", "node-b"):
        pod, service = pod_with_service(f"on-{node}", "wasm://session", node)
        callers.apply(pod, service)
        host = expose(reach.cluster, f"on-{node}")
        reach.cluster.until("it is known", lambda host=host: reach.ask(reach.ingress, "/", host)[0] == 200)
        connection = http.client.HTTPConnection(*reach.ingress, timeout=PATIENCE_S)
        connection.request("GET", "/", headers={"Host": host, "Cookie": "user=7"})
        answer = connection.getresponse()
        assert b"\nCookie: user=7\n" in answer.read()
        assert answer.headers.get_all("Set-Cookie") == ["a=1", "b=2, 3"]
        connection.close()


def test_every_way_to_a_pod_gives_it_the_same_path_or_refuses_it(reach: Reach) -> None:
    """By the Ingress to this node and to another one, by the API server's proxies, and by kubectl port-forward."""
    callers = Callers(reach.cluster, SPACE)
    callers.push("session", wasmtime.wat2wasm(SESSION))
    callers.apply(*pod_with_service("near", "wasm://session", "node-a"))
    callers.apply(*pod_with_service("far", "wasm://session", "control"))
    for name in ("near", "far"):
        host = expose(reach.cluster, name)
        reach.cluster.until("it is known", lambda host=host: reach.ask(reach.ingress, "/", host)[0] == 200)
    base = f"/api/v1/namespaces/{SPACE}"
    with ExitStack() as stack:
        ways: dict[str, Callable[[str], tuple[int, bytes]]] = {
            "near": lambda path: reach.ask(reach.ingress, path, "near.example"),
            "far": lambda path: reach.ask(reach.ingress, path, "far.example"),
            "pod": lambda path: reach.cluster.http("GET", f"{base}/pods/near/proxy{path}")[::2],
            "service": lambda path: reach.cluster.http("GET", f"{base}/services/far/proxy{path}")[::2],
        }
        if reach.cluster.control_plane_kind == "simulator":  # a board has no port-forward
            port = stack.enter_context(forwarded(reach.cluster, "pod/near"))
            ways["forward"] = lambda path: reach.ask(("127.0.0.1", port), path)
        for path in ("/x?", "/x", "//a//", "/a%2Fb?c=%20&d", "/..a/.b"):
            seen = {name: way(path) for name, way in ways.items()}
            assert {s for s, _ in seen.values()} == {200}, (path, seen)
            assert {text.split(b"\n")[0] for _, text in seen.values()} == {f"GET {path}".encode()}, seen
        for path in ("/a/../b", "/%2e%2e/b", "/a/./b", "/a%00b", "/a%2F..%2Fb", "/%ff"):
            seen = {name: way(path) for name, way in ways.items()}
            assert {s for s, _ in seen.values()} == {400}, (path, seen)


def test_the_service_proxy_goes_round_and_knows_its_ports(reach: Reach) -> None:
    base = f"/api/v1/namespaces/{SPACE}/services"
    for name in ("web", "web:http", "web:80", "http:web:http"):
        assert reach.cluster.http("GET", f"{base}/{name}/proxy/")[0] == 200
    for name, says in (
        ("web:81", 'no service port 81 found for service "web"'),
        ("web:nope", 'no endpoints available for service "web"'),
    ):
        status, _, text = reach.cluster.http("GET", f"{base}/{name}/proxy/")
        assert status == 503 and json.loads(text)["message"] == says
    assert reach.cluster.http("GET", f"{base}/missing/proxy/")[0] == 404


def test_no_request_is_lost_while_pods_move(reach: Reach) -> None:
    """Each request is answered by exactly one pod: the pods' counts grow by the number of answers."""
    cluster, where, asked = reach.cluster, ("127.0.0.1", reach.node_port), []
    stop, faults = threading.Event(), []

    def client(number: int) -> None:
        target = (where, "", "/") if number % 2 else (reach.ingress, "web.example", "/")
        while not stop.is_set():
            try:
                status, text = reach.ask(target[0], target[2], target[1])
            except OSError as error:
                faults.append(repr(error))
                return
            if status == 200:
                asked.append(1)
            else:
                faults.append(f"{status} {text!r}")

    def total() -> int:
        counts = []
        for pod in pods(cluster):
            name = pod["metadata"]["name"]
            path = f"/api/v1/namespaces/{SPACE}/pods/{name}/proxy/"
            counts.append(int(json.loads(cluster.http("GET", path)[2])["count"]))
        return sum(counts)

    before = total()
    threads = [threading.Thread(target=client, args=(n,)) for n in range(4)]
    for thread in threads:
        thread.start()
    try:
        for turn in range(4):
            pod = pods(cluster)[turn % 2]
            here = pod["spec"]["nodeName"]
            target = next(n for n in ("node-a", "node-b", "control") if n != here)
            cluster.cli("-n", SPACE, "move", pod["metadata"]["name"], "--to", target)
    finally:
        stop.set()
        for thread in threads:
            thread.join(PATIENCE_S)
    assert not faults, faults[:5]
    # The two requests of the first total() count too.
    assert total() - before == len(asked) + len(pods(cluster))


def test_pods_of_the_own_node_are_served_without_the_control_plane(own_cluster: SimCluster) -> None:
    cluster, reach = own_cluster, _set_up(own_cluster)
    here = [p for p in pods(cluster) if p["spec"]["nodeName"] == "node-a"]
    if not here:
        cluster.cli("-n", SPACE, "move", pods(cluster)[0]["metadata"]["name"], "--to", "node-a")
    routes = cluster.processes["node-a"].folder / "node" / "routes.json"
    cluster.until("node-a has a route to its own pod", lambda: b'"node":"node-a"' in routes.read_bytes())
    assert reach.ask(reach.ingress, "/", "web.example")[0] == 200
    cluster.processes["control"].stop()
    for _ in range(4):
        assert reach.ask(reach.ingress, "/", "web.example")[0] == 200
