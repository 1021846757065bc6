"""Freezing, snapshots and thawing at the kubelet's endpoints, as the specification has them."""

import asyncio
import hashlib
import time
from pathlib import Path

import pytest
from tests.patience import PATIENCE_S
from tests.support.waiting import until
from tests.unit.kubelet import tools
from tests.unit.kubelet.conftest import Bench, Node
from tests.wat import SERVES

from kube32.contract import LIMITS, Limits
from kube32.formats.k32s import decode
from kube32.kubelet.pods.luggage import Luggage

IPC = {"resources": {"requests": {"hardware.kube32.io/ipc": "1"}}}
# Answers when a message comes on the channel "go".
WAITS = """(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "kube32_channel_open" (func $open (param i32 i32) (result i32)))
  (import "env" "kube32_channel_recv" (func $recv (param i32 i32 i32 i32) (result i32)))
  (memory 1 1) (data (i32.const 0) "go")
  (func (export "k32_init") (result i32) (drop (call $open (i32.const 0) (i32.const 0))) (i32.const 0))
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 1024))
  (func (export "k32_handle") (param i32 i32) (result i32)
    (drop (call $recv (i32.const 1) (i32.const 64) (i32.const 8) (i32.const 50000)))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (i32.const 0)))"""
TRAPS_LATE = WAITS.replace("(call $begin (i32.const 200) (i32.const 0) (i32.const 0))", "unreachable")
OPENS = f"""
(module (import "env" "k32_fs_open" (func $open (param i32 i32 i32) (result i32)))
  {SERVES} (data (i32.const 0) "/tmp/state") (data $d "x")
  (func (export "k32_handle") (param i32 i32) (call $status (i32.const 200))
    (drop (call $open (i32.const 0) (i32.const 10) (i32.const 0x41))) (data.drop $d)))
"""
BIG = '(module (memory 160) (func (export "k32_handle") (param i32 i32)))'


@pytest.fixture
def limits() -> Limits:
    return LIMITS.replace(pod_frozen_ready_ms=50, snapshot_read_stall_ms=300)


async def test_a_checkpoint_is_the_snapshot_with_its_headers_and_the_pod_goes_on(bench: Bench) -> None:
    node = await bench.node()
    pod = await bench.running("echo")
    await node.ask("echo")
    reply = await node.checkpoint("echo")
    assert reply.status == 200
    assert reply.headers["Content-Type"] == "application/octet-stream"
    assert reply.headers["Content-Length"] == str(len(reply.body))
    digest = pod["metadata"]["annotations"]["kube32.io/wasm-sha256"]
    assert reply.headers["X-Kube32-Image-Sha256"] == digest
    assert reply.headers["X-Kube32-Snapshot-Sha256"] == reply.body[-32:].hex()
    assert hashlib.sha256(reply.body[:-32]).digest() == reply.body[-32:]
    snapshot = decode(reply.body, limits=LIMITS)
    assert reply.headers["X-Kube32-Pod-Time-Ms"] == str(snapshot.pod_time_ms)
    assert snapshot.image_sha256.hex() == digest
    assert [c.name for c in snapshot.channels] == ["news"]
    assert (await node.ask("echo")).body == b"200"


async def test_a_frozen_pod_answers_503_and_is_reported_not_ready(bench: Bench) -> None:
    node = await bench.node()
    pod = await bench.running("echo")
    assert (await node.checkpoint("echo", "?leave=frozen")).status == 200
    reply = await node.ask("echo")
    frozen = b'{"error":"unavailable","message":"the pod is frozen for a checkpoint"}'
    assert (reply.status, reply.body) == (503, frozen)
    assert reply.headers["Retry-After"] == "1"
    assert reply.headers["X-Kube32-Frozen"] == pod["metadata"]["uid"]
    await tools.until(lambda: tools.condition(bench.cluster.pod("echo"), "Ready")["status"] == "False")
    status = bench.cluster.pod("echo")["status"]
    assert tools.condition(bench.cluster.pod("echo"), "Ready")["reason"] == "Frozen"
    assert status["phase"] == "Running" and not status["containerStatuses"][0]["ready"]
    assert (await node.thaw("echo")).json == {"thawed": True}
    await bench.until_ready("echo")
    assert (await node.ask("echo")).status == 200


async def test_the_same_frozen_pod_gives_the_same_bytes(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("echo")
    first = await node.checkpoint("echo", "?leave=frozen")
    await asyncio.sleep(0.02)
    again = await node.checkpoint("echo", "?leave=running")
    third = await node.checkpoint("echo", "?leave=frozen")
    assert first.body == again.body == third.body


async def test_leave_running_never_thaws_a_freeze_that_it_did_not_make(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("echo")
    await node.checkpoint("echo", "?leave=frozen")
    await node.checkpoint("echo", "?leave=running")
    assert (await node.ask("echo")).status == 503


async def test_thawing_a_pod_that_is_not_frozen_is_a_404(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("echo")
    reply = await node.thaw("echo")
    assert reply.status == 404 and reply.json["reason"] == "NotFound"
    assert reply.json["message"] == "pod default/echo is not frozen"


async def test_thawing_looks_first_whether_the_pod_is_still_here(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("echo")
    await node.checkpoint("echo", "?leave=frozen")
    # Replaced, and the watch has not told it yet.
    bench.cluster.silence()
    bench.cluster.replace_pod("echo", "two")
    assert (await node.thaw("echo")).status == 404
    assert (await node.ask("echo")).status == 503


async def freeze_during_call(node, name):
    """Lets the pod's current call continue only once the freeze waits for it."""
    await running_call(node, name)
    thread = node.kubelet.registry.worker("default", name).containers[0].thread
    frozen = asyncio.create_task(node.checkpoint(name, "?leave=frozen&timeoutMs=60000"))
    await tools.until(lambda: thread._holders)
    assert not frozen.done()
    assert node.kubelet.registry.feed("default", "go", b"!")
    return await frozen


async def test_a_freeze_waits_for_the_current_call(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("slow", WAITS, container=IPC)
    call = asyncio.create_task(node.ask("slow"))
    reply = await freeze_during_call(node, "slow")
    assert reply.status == 200
    async with asyncio.timeout(PATIENCE_S):  # a frozen pod would never answer it
        assert (await call).status == 200


async def test_a_call_that_outlasts_the_timeout_is_a_504_and_the_pod_goes_on(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("slow", WAITS, container=IPC)
    call = asyncio.create_task(node.ask("slow"))
    await running_call(node, "slow")
    waiting = asyncio.create_task(node.ask("slow"))
    reply = await node.checkpoint("slow", "?leave=frozen&timeoutMs=20")
    assert reply.status == 504
    assert reply.json["reason"] == "Timeout"
    assert reply.json["blockers"] == ["call k32_handle still running after 20 ms"]
    for _ in (call, waiting):
        assert node.kubelet.registry.feed("default", "go", b"!")
    assert (await call).status == (await waiting).status == 200


async def test_waiting_requests_get_their_503_at_the_freeze(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("slow", WAITS, container=IPC)
    first = asyncio.create_task(node.ask("slow"))
    await running_call(node, "slow")
    waiting = [asyncio.create_task(node.ask("slow")) for _ in range(3)]
    thread = node.kubelet.registry.worker("default", "slow").containers[0].thread
    await tools.until(lambda: len(thread._backlog._requests) == 3)
    frozen = asyncio.create_task(node.checkpoint("slow", "?leave=frozen&timeoutMs=60000"))
    await tools.until(lambda: thread._holders)
    assert node.kubelet.registry.feed("default", "go", b"!")
    assert (await frozen).status == 200
    assert (await first).status == 200
    for reply in await asyncio.gather(*waiting):
        assert reply.status == 503 and "X-Kube32-Frozen" in reply.headers


async def test_a_trap_while_a_freeze_waits_is_a_blocker(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("bad", TRAPS_LATE, container=IPC)
    call = asyncio.create_task(node.ask("bad"))
    reply = await freeze_during_call(node, "bad")
    assert reply.status == 409
    assert reply.json["blockers"] == ["container restarted during the snapshot"]
    assert (await call).status == 500
    await bench.until_ready("bad")


async def test_a_pod_that_is_deleted_while_its_luggage_is_packed_does_not_crash_the_node(bench, monkeypatch):
    node, pack = await bench.node(), Luggage.pack
    await bench.running("echo")
    await bench.running("other")

    async def has_dropped_it():
        return len((await node.get("/pods")).json["items"]) == 1

    async def pack_slowly(luggage):
        packed = await pack(luggage)
        bench.cluster.remove("Pod", "echo", "default")
        await until(has_dropped_it)
        return packed

    monkeypatch.setattr(Luggage, "pack", pack_slowly)
    reply = await node.checkpoint("echo")
    assert (reply.status, reply.json["blockers"]) == (409, ["container restarted during the snapshot"])
    assert (await node.ask("other")).status == 200


async def test_every_blocker_on_the_node_is_named_and_the_pod_goes_on(bench: Bench) -> None:
    node = await bench.node()
    fields = {"volumeMounts": [{"name": "tmp", "mountPath": "/tmp"}]}
    await bench.running("files", OPENS, container=fields, spec={"volumes": [{"name": "tmp", "emptyDir": {}}]})
    await node.ask("files")
    reply = await node.checkpoint("files", "?leave=frozen")
    assert reply.status == 409 and reply.json["reason"] == "NotMovable"
    assert reply.json["blockers"] == ["open file /tmp/state (descriptor 0)", "dropped data segment 1"]
    assert (await node.ask("files")).status == 200


async def test_an_entry_point_is_a_blocker(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("spin", '(module (memory 1) (func (export "_start") (loop (br 0))))')
    reply = await node.checkpoint("spin")
    assert reply.status == 409
    assert reply.json["blockers"] == ["entry point _start runs on its own thread"]


async def test_a_spec_that_names_another_module_than_the_running_one_is_a_blocker(bench: Bench) -> None:
    node = await bench.node()
    pod = await bench.running("echo")
    running = pod["metadata"]["annotations"]["kube32.io/wasm-sha256"]
    bench.cluster.put(
        "Pod", tools.merge(pod, {"metadata": {"annotations": {"kube32.io/wasm-sha256": "0" * 64}}}), "default"
    )
    worker = node.kubelet.registry.worker("default", "echo")
    await tools.until(lambda: worker.containers[0].blockers())
    reply = await node.checkpoint("echo")
    assert reply.json["blockers"] == [f"the pod runs module {running}, but its spec names {'0' * 64}"]


async def test_a_container_that_does_not_run_is_a_blocker(bench: Bench) -> None:
    node = await bench.node()
    bench.pod("none", container={"image": "http://x"})
    await bench.until_waiting("none", "InvalidImageName")
    reply = await node.checkpoint("none")
    assert reply.status == 409 and reply.json["blockers"] == ["container main is not running"]


@pytest.mark.parametrize(
    ("query", "message"),
    [
        ("?leave=dead", "leave must be running or frozen, not dead"),
        ("?timeoutMs=0", "timeoutMs must be 1 to 60000, not 0"),
        ("?timeoutMs=60001", "timeoutMs must be 1 to 60000, not 60001"),
        ("?timeoutMs=ten", "timeoutMs must be 1 to 60000, not ten"),
        ("?timeoutMs=-5", "timeoutMs must be 1 to 60000, not -5"),
    ],
)
async def test_a_bad_parameter_is_a_400(bench: Bench, query: str, message: str) -> None:
    node = await bench.node()
    await bench.running("echo")
    reply = await node.checkpoint("echo", query)
    assert reply.status == 400 and reply.json["message"] == message


async def test_a_pod_or_container_that_is_not_there_is_a_404(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("echo")
    reply = await node.checkpoint("nobody")
    assert reply.status == 404 and reply.json["reason"] == "NotFound"
    reply = await node.request("POST", "/checkpoint/default/echo/other")
    assert reply.status == 404
    assert reply.json["message"] == "pod default/echo has no container other"


async def test_the_clock_of_a_new_container_does_not_include_the_uptime_of_its_node(bench: Bench) -> None:
    node = await bench.node()
    node.kubelet._services.threads._began_ns -= 3600 * 10**9
    created = time.monotonic()
    await bench.running("echo")
    snapshot = decode((await node.checkpoint("echo")).body, limits=LIMITS)
    assert 0 < snapshot.pod_time_ms <= 1 + (time.monotonic() - created) * 1000


async def test_ticks_stop_while_frozen_and_the_clock_stands_still(bench: Bench) -> None:
    node = await bench.node()
    ticking = """(module (memory 1) (global $n (mut i32) (i32.const 0))
      (func (export "k32_tick") (param i32) (global.set $n (i32.add (global.get $n) (i32.const 1)))))"""
    await bench.running("clock", ticking, annotations={"kube32.io/tick-interval": "20ms"})
    first = decode((await node.checkpoint("clock", "?leave=frozen")).body, limits=LIMITS)
    await asyncio.sleep(0.15)
    again = decode((await node.checkpoint("clock", "?leave=frozen")).body, limits=LIMITS)
    assert first.globals == again.globals and first.pod_time_ms == again.pod_time_ms
    thawed = time.monotonic()
    await node.thaw("clock")
    later = decode((await node.checkpoint("clock")).body, limits=LIMITS)
    # Missed ticks become one, and it comes one interval after the thaw.
    assert later.globals[0].bits - first.globals[0].bits <= 1 + (time.monotonic() - thawed) // 0.02


async def test_a_save_that_takes_long_is_reported_and_a_stalled_reader_loses_it(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("big", BIG, container={"resources": {"limits": {"memory": "10Mi"}}})
    _reader, writer = await asyncio.open_connection(
        "127.0.0.1", node.kubelet.port, ssl=bench.client_context(), limit=1024
    )
    writer.write(b"POST /checkpoint/default/big/main HTTP/1.1\r\nHost: x\r\n\r\n")
    thread = node.kubelet.registry.worker("default", "big").containers[0].thread
    await tools.until(lambda: thread.frozen)
    await tools.until(lambda: tools.condition(bench.cluster.pod("big"), "Ready")["status"] == "False")
    await tools.until(lambda: not thread.frozen)
    await bench.until_ready("big")
    writer.close()


async def test_a_pod_stopped_while_its_snapshot_is_sent_gives_whole_bytes(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("big", BIG, container={"resources": {"limits": {"memory": "10Mi"}}})
    async with node.http.post(f"{node.url}/checkpoint/default/big/main?leave=frozen") as response:
        bench.cluster.replace_pod("big", "two")
        await tools.until(lambda: node.kubelet.registry.worker("default", "big") is None)
        body = await response.read()
    assert hashlib.sha256(body[:-32]).digest() == body[-32:]


async def running_call(node: Node, pod: str) -> None:
    """Waits until a call of the pod runs."""
    thread = node.kubelet.registry.worker("default", pod).containers[0].thread
    await tools.until(lambda: thread.running_call)


async def test_an_empty_dir_ends_with_its_pod(bench: Bench, tmp_path: Path) -> None:
    node = await bench.node()
    fields = {"volumeMounts": [{"name": "tmp", "mountPath": "/tmp"}]}
    pod = await bench.running(
        "files", OPENS, container=fields, spec={"volumes": [{"name": "tmp", "emptyDir": {}}]}
    )
    await node.ask("files")
    file = tmp_path / "one" / "pods" / pod["metadata"]["uid"] / "volumes" / "tmp" / "state"
    assert file.exists()
    bench.cluster.remove("Pod", "files", "default")
    await tools.until(lambda: not file.parent.parent.parent.exists())
