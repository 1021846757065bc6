"""A node with little memory: pods learn that it has an end, the Node says so, and those without room wait for it."""

import pytest
from tests.unit.kubelet import tools
from tests.unit.kubelet.conftest import Bench
from tests.wat import serves

from kube32.contract import LIMITS, Limits

PAGE = 65536
# Grows by a page with each request; answers whether it could.
HUNGRY = f"""(module {serves("1 8")}
  (data (i32.const 0) "-+")
  (func (export "k32_handle") (param i32 i32)
    (call $status (i32.const 200))
    (drop (call $write (i32.ne (memory.grow (i32.const 1)) (i32.const -1)) (i32.const 1)))))"""


@pytest.fixture
def limits() -> Limits:
    """No periodic status update: a change of the memory pressure must be reported by itself."""
    return LIMITS.replace(node_status_ms=10**9, pod_image_retry_ms=20)


def pressure(bench: Bench) -> str:
    conditions = bench.cluster.objects["Node"]["", "one"]["status"]["conditions"]
    return str(next(c["status"] for c in conditions if c["type"] == "MemoryPressure"))


async def test_a_pod_grows_until_the_node_has_no_more_and_the_node_is_under_pressure(bench: Bench) -> None:
    node = await bench.node(memory_bytes=3 * PAGE + 30_000)
    await bench.running("hungry", HUNGRY)
    assert pressure(bench) == "False"
    assert [(await node.ask("hungry")).body for _ in range(4)] == [b"+", b"+", b"-", b"-"]
    await tools.until(lambda: pressure(bench) == "False")  # 24 KiB are left
    await bench.running("small", container={"resources": {"limits": {"memory": "10000"}}})
    await tools.until(lambda: pressure(bench) == "True")
    bench.cluster.remove("Pod", "hungry", "default")
    await tools.until(lambda: pressure(bench) == "False")


async def test_a_pod_without_room_says_so_and_starts_when_another_one_leaves(bench: Bench) -> None:
    await bench.node(memory_bytes=2 * PAGE - 10_000)
    await bench.running("first")
    assert pressure(bench) == "False"
    bench.pod("second")
    waits = await bench.until_waiting("second", "OutOfmemory")
    assert "bytes of memory left for pods and cannot allocate 65536 for this pod" in waits["message"]
    await tools.until(lambda: pressure(bench) == "True")  # so that further pods go elsewhere
    bench.cluster.remove("Pod", "first", "default")
    await bench.until_ready("second")
    await tools.until(lambda: pressure(bench) == "False")


async def test_a_state_without_room_waits_and_is_not_lost(bench: Bench) -> None:
    """As when a node comes back with less memory, or others were faster."""
    node = await bench.node()
    await bench.running("echo")
    assert (await node.ask("echo")).body == b"100"
    await node.kubelet.keeper.freeze()
    assert await node.kubelet.keeper.save() == (1, [])
    await bench.stop("one")
    await bench.node(memory_bytes=10_000)
    await bench.until_waiting("echo", "OutOfmemory")
    await bench.stop("one")
    node = await bench.node()
    await bench.until_ready("echo")
    assert (await node.ask("echo")).body == b"201"


async def test_a_pod_that_moves_to_a_full_node_is_said_to_have_no_room(bench: Bench) -> None:
    one, _ = await bench.node(), await bench.node("two", memory_bytes=10_000)
    await bench.running("echo")
    bench.cluster.data["Checkpoint", "move-1"] = (await one.checkpoint("echo", "?leave=frozen")).body
    bench.cluster.replace_pod("echo", "two", **{"kube32.io/restore-from": "move-1"})
    await bench.until_waiting("echo", "OutOfmemory")
    assert "containerID" not in tools.status(bench.cluster.pod("echo"))
