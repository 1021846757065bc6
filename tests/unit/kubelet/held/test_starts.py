"""A restored pod serves nobody, and publishes nothing, before the API server has answered that it is this node's."""

import pytest
from tests.unit.kubelet import tools
from tests.unit.kubelet.conftest import Bench, Node
from tests.wat import SERVES

RESTORE_FROM = "kube32.io/restore-from"
STATUS = "pods/echo/status"
TELLS = f"""
(module
  (import "env" "k32_publish" (func $publish (param i32 i32 i32 i32) (result i32)))
  {SERVES} (data (i32.const 0) "news")
  (func (export "k32_restored")
    (drop (call $publish (i32.const 0) (i32.const 4) (i32.const 0) (i32.const 4))))
  (func (export "k32_handle") (param i32 i32) (call $status (i32.const 200))))
"""


async def moved(bench: Bench, wat: str = tools.COUNTER, *answers: int | str) -> tuple[Node, list[int | str]]:
    """A pod on its way to node two; `answers` to what its new node writes of it."""
    one, two = await bench.node(), await bench.node("two")
    await bench.running("echo", wat)
    await one.ask("echo")
    bench.cluster.data["Checkpoint", "move"] = (await one.checkpoint("echo", "?leave=frozen")).body
    await tools.until(lambda: tools.condition(bench.cluster.pod("echo"), "Ready")["status"] == "False")
    left = bench.cluster.script("PATCH", STATUS, *answers)
    bench.cluster.replace_pod("echo", "two", **{RESTORE_FROM: "move"})
    return two, left


@pytest.mark.parametrize("answer", [429, 500, 503, "none", "lost"])
async def test_the_start_is_written_until_it_is_answered(bench: Bench, answer: int | str) -> None:
    two, left = await moved(bench, tools.COUNTER, answer, answer)
    await tools.until(lambda: len(left) < 2)
    reply = await two.ask("echo")
    assert not left or (reply.status == 503 and reply.headers["X-Kube32-Frozen"])
    await tools.until(lambda: not two.kubelet.registry.worker("default", "echo").restoring)
    assert not left and (await two.ask("echo")).body in (b"201", b"301")


async def test_a_snapshot_waits_for_the_acknowledgement_of_the_start(bench: Bench) -> None:
    two, left = await moved(bench, tools.COUNTER, *[503] * 10_000)
    await tools.until(lambda: len(left) < 10_000)
    assert (await two.get("/blockers/default/echo/main")).json == {"blockers": []}
    impatient = await two.checkpoint("echo", "?timeoutMs=1")
    assert (impatient.status, impatient.json["blockers"]) == (409, ["container main is not running"])
    assert impatient.json["cause"] == "NotRunning"
    del left[1:]
    assert (await two.checkpoint("echo", "?timeoutMs=60000")).status == 200


@pytest.mark.parametrize("answer", [403, 404, 409])
async def test_a_pod_that_is_somebody_elses_never_serves(bench: Bench, answer: int) -> None:
    refusals = [answer] * 10_000  # the node retries, and a real API server would refuse again
    two, left = await moved(bench, TELLS, *refusals)
    await tools.until(lambda: len(left) < len(refusals))
    container = two.kubelet.registry.worker("default", "echo").containers[0]
    await tools.until(lambda: container.thread is None)
    assert (await two.ask("echo")).status == 503
    assert bench.cluster.published == []
    bench.cluster.replace_pod("echo", "three")
    await tools.until(lambda: two.kubelet.registry.worker("default", "echo") is None)


async def test_what_k32_restored_publishes_waits_for_the_answer(bench: Bench) -> None:
    _, left = await moved(bench, TELLS, 503, 503)
    await tools.until(lambda: len(left) < 2)
    assert bench.cluster.published == []
    await tools.until(lambda: bench.cluster.published == [("default", "news", b"news", "")])
    assert not left


async def test_no_status_before_the_start_has_a_container_id(
    bench: Bench, monkeypatch: pytest.MonkeyPatch
) -> None:
    """By its first containerID the control plane knows that a pod on its way has started."""
    seen = []
    put = bench.cluster.put

    def watch(kind: str, obj: tools.Obj, namespace: str = "") -> tools.Obj:
        if kind == "Pod" and obj["metadata"].get("annotations", {}).get(RESTORE_FROM):
            seen.append(tools.status(obj))
        return put(kind, obj, namespace)

    monkeypatch.setattr(bench.cluster, "put", watch)
    bench.cluster.script("GET", "checkpoints/move/data", 503)
    two, _ = await moved(bench)
    await bench.until_ready("echo")
    named = [bool(s.get("containerID")) for s in seen]
    assert named == sorted(named) and named[-1]
    first = next(s for s in seen if s.get("containerID"))
    assert "running" in first["state"]
    assert (await two.ask("echo")).body == b"201"


@pytest.mark.parametrize("answer", [429, 503, "none", "lost", 403])
async def test_the_data_are_asked_for_until_they_are_there(bench: Bench, answer: int | str) -> None:
    bench.cluster.script("GET", "checkpoints/move/data", answer, answer, answer, answer)
    two, _ = await moved(bench)
    await bench.until_ready("echo")
    assert (await two.ask("echo")).body == b"201"


async def test_a_restarted_node_writes_the_next_container_id_before_the_first_call(bench: Bench) -> None:
    node = await bench.node()
    before = await bench.running("echo")
    await node.ask("echo")
    await bench.stop("one")
    left = bench.cluster.script("PATCH", STATUS, 503, "none", 503)
    node = await bench.node()
    await tools.until(lambda: len(left) < 3)
    container = node.kubelet.registry.worker("default", "echo").containers[0]
    assert container.thread is None
    await tools.until(lambda: container.thread is not None)
    assert not left
    now = tools.status(bench.cluster.pod("echo"))
    assert now["restartCount"] == 1
    assert now["containerID"] != tools.status(before)["containerID"]
    await bench.until_ready("echo")
    assert (await node.ask("echo")).body == b"100"
