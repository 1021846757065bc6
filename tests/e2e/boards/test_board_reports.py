"""What a small node reports: its role, init containers, logs, dropped events, large modules and missing storage."""

import http.client
import json
from collections.abc import Iterator

import pytest
import wasmtime

from kube32.contract import NAMES, limits_for
from tests.conftest import ROOT, SimCluster
from tests.e2e.support.world import World
from tests.patience import PATIENCE, PATIENCE_S

NODES = ["board", "simulator"]
# Has the channel "news" open, and never returns from an event.
STALLER = """(module
  (import "env" "kube32_channel_open" (func $open (param i32 i32) (result i32)))
  (import "env" "esp32_delay_ms" (func $delay (param i32)))
  (memory (export "memory") 1) (data (i32.const 16) "news")
  (func (export "k32_init") (result i32) (drop (call $open (i32.const 16) (i32.const 0))) i32.const 0)
  (func (export "k32_alloc") (param i32) (result i32) i32.const 1024)
  (func (export "k32_event") (param i32 i32 i32 i32) (result i32)
    (loop (call $delay (i32.const 200)) (br 0)) i32.const 0))"""


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[SimCluster]:
    """Both kinds of node, with the limits of a board with PSRAM."""
    cluster = SimCluster(tmp_path_factory.mktemp("reports"))
    try:
        cluster.control_plane()
        cluster.board("board", "--profile", "board-psram")
        cluster.worker("simulator", "--profile", "board-psram")
        module = cluster.folder / "staller.wasm"
        module.write_bytes(wasmtime.wat2wasm(STALLER))
        for file in (module, ROOT / "examples/hello/hello.wasm"):
            cluster.cli("push", str(file))
        yield cluster
    finally:
        cluster.close()


def run_pod(site, name, node, topic, **spec):
    container = {"name": "c", "image": "staller", "resources": {"limits": {"hardware.kube32.io/ipc": "1"}}}
    metadata = {"name": name, "annotations": {NAMES.ann_topics: topic}}
    spec |= {"nodeName": node, "containers": [container]}
    site.kubectl(
        "create",
        "-f",
        "-",
        stdin=json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}),
    )
    site.kubectl("wait", "--for=condition=Ready", f"pod/{name}", PATIENCE)


def events(site, pod, reason):
    path = f"/api/v1/namespaces/default/events?fieldSelector=involvedObject.name={pod},reason={reason}"
    return json.loads(site.http("GET", path)[2])["items"]


def publish_until_dropped(site, pod, topic, size):
    def attempt():
        assert (
            site.http("POST", f"/apis/kube32.io/v1/namespaces/default/topics/{topic}", bytes(size))[0] == 200
        )
        return events(site, pod, "EventDropped")

    return site.until("a Warning", attempt)[0]["message"]


def test_both_kinds_have_the_worker_role(site: SimCluster) -> None:
    assert [
        node["metadata"]["name"] for node in site.get("nodes", "-l", NAMES.label_worker)["items"]
    ] == NODES


@pytest.mark.parametrize("node", NODES)
def test_a_short_init_container_has_its_events(site: SimCluster, node: str) -> None:
    run_pod(site, f"init-{node}", node, "none", initContainers=[{"name": "first", "image": "hello"}])
    site.until("both have started", lambda: len(events(site, f"init-{node}", "Started")) == 2)
    created = {
        event["involvedObject"]["fieldPath"]: event["count"]
        for event in events(site, f"init-{node}", "Created")
    }
    assert created == {"spec.initContainers{first}": 1, "spec.containers{c}": 1}


@pytest.mark.parametrize("node", NODES)
@pytest.mark.parametrize(
    ("case", "size", "cause"),
    [
        ("topic", 5000, "more than 4096 bytes"),
        ("channel", 5000, "more than 4096 bytes"),
        ("queue", 1, "(16 events"),
    ],
)
def test_a_dropped_event_is_reported_with_the_limit(site: SimCluster, node, case, size, cause) -> None:
    name = f"{case}-{node}"
    run_pod(site, name, node, name)
    message = publish_until_dropped(site, name, "news" if case == "channel" else name, size)
    assert cause in message and f"node {node}" in message


def test_a_push_to_a_board_says_that_it_has_no_storage(site: SimCluster) -> None:
    said = site.cli("push", str(ROOT / "examples/hello"), "--node", "board", code=1)
    assert "is a board without a mounted microSD card, so it has no storage" in said


@pytest.mark.parametrize("node", NODES)
def test_a_followed_log_has_its_headers_before_its_first_line(site: SimCluster, node: str) -> None:
    run_pod(site, f"silent-{node}", node, "none")
    host, port, token, context = site.access
    connection = http.client.HTTPSConnection(host, port, context=context, timeout=PATIENCE_S)
    try:
        path = f"/api/v1/namespaces/default/pods/silent-{node}/log?follow=true"
        connection.request("GET", path, headers={"Authorization": f"Bearer {token}"})
        assert connection.getresponse().status == 200
    finally:
        connection.close()


@pytest.mark.parametrize("node", NODES)
def test_the_log_of_an_init_container_says_why_it_is_gone_after_a_migration(
    site: SimCluster, node: str
) -> None:
    run_pod(site, f"moved-{node}", "control", "none", initContainers=[{"name": "first", "image": "hello"}])
    World(site).moved(f"moved-{node}", node)
    said = site.kubectl("logs", f"moved-{node}", "-c", "first", code=1)
    assert 'init container "first" is not available: it ran before the pod was migrated' in said


@pytest.mark.parametrize("node", NODES)
def test_a_module_that_is_too_large_is_refused_with_its_size(site: SimCluster, node: str) -> None:
    world, limit = World(site), limits_for("board-psram").module_bytes
    data = "x" * (limit + 50_000)
    wasm = bytes(
        wasmtime.wat2wasm(f'(module (func (export "_start")) (memory 64) (data (i32.const 0) "{data}"))')
    )
    world.push("large", wasm)
    world.pod_of("large", f"large-{node}", node)
    site.until("the refusal", lambda: "the limit is" in json.dumps(world.pod(f"large-{node}")["status"]))
    assert f"{len(wasm)} bytes; the limit is {limit}" in json.dumps(world.pod(f"large-{node}")["status"])
