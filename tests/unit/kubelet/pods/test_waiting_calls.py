"""A pod that waits for the answer to k32_http_call: a freeze waits, it can be stopped, and the wait is not its time."""

import asyncio

from tests.unit.kubelet import tools
from tests.unit.kubelet.conftest import Bench

from kube32.net.service_call import Caller, ServiceCall

GRANT = {"securityContext": {"capabilities": {"add": ["SERVICE_CALL"]}}}
# Answers whether its call gave 200 (1) or "no answer in time" (2).
ASKS = """(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (import "env" "k32_http_call"
    (func $call (param i32 i32 i32 i32 i32 i32 i32 i32 i32 i32 i32 i32) (result i32)))
  (memory 1 1) (data (i32.const 0) "GEThttp://other/123")
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 1024))
  (func (export "k32_handle") (param i32 i32) (result i32) (local $got i32)
    (local.set $got (call $call (i32.const 0) (i32.const 3) (i32.const 3) (i32.const 13)
      (i32.const 0) (i32.const 0) (i32.const 0) (i32.const 0)
      (i32.const 64) (i32.const 8) (i32.const 32) (i32.const 60000)))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (call $write (select (i32.const 16) (select (i32.const 17) (i32.const 18)
      (i32.eq (local.get $got) (i32.const -110))) (i32.eq (local.get $got) (i32.const 200))) (i32.const 1))))"""


class Other:
    """Takes requests and answers when `answer` is set."""

    def __init__(self) -> None:
        self.asked = asyncio.Event()
        self.answer = asyncio.Event()

    async def __call__(self, caller: Caller, call: ServiceCall) -> tuple[int, bytes]:
        self.asked.set()
        await self.answer.wait()
        return 200, b""


async def test_a_freeze_that_times_out_does_not_fail_the_call(bench: Bench) -> None:
    other = Other()
    node = await bench.node(call_service=other)
    await bench.running("asks", ASKS, container=GRANT)
    client = asyncio.create_task(node.ask("asks"))
    await other.asked.wait()
    assert (await node.checkpoint("asks", "?timeoutMs=200")).status == 504
    other.answer.set()
    assert (await client).body == b"1"
    assert (await node.ask("asks")).body == b"1"


async def test_an_answer_that_comes_before_the_freeze_is_not_lost(bench: Bench) -> None:
    other = Other()
    node = await bench.node(call_service=other)
    await bench.running("asks", ASKS, container=GRANT)
    client = asyncio.create_task(node.ask("asks"))
    await other.asked.wait()
    frozen = asyncio.create_task(node.checkpoint("asks", "?timeoutMs=60000"))
    thread = node.kubelet.registry.worker("default", "asks").containers[0].thread
    await tools.until(lambda: thread._holders)
    other.answer.set()
    assert (await frozen).status == 200
    assert (await client).body == b"1"


async def test_the_wait_is_not_the_time_of_the_call(bench: Bench) -> None:
    other = Other()
    node = await bench.node(call_service=other)
    await bench.running("asks", ASKS, container=GRANT, annotations={"kube32.io/execution-budget": "100ms"})
    client = asyncio.create_task(node.ask("asks"))
    await other.asked.wait()
    await tools.pause(0.3)
    other.answer.set()
    assert (await client).body == b"1"


async def test_a_pod_that_waits_can_be_stopped(bench: Bench) -> None:
    other = Other()
    node = await bench.node(call_service=other)
    await bench.running("asks", ASKS, container=GRANT)
    client = asyncio.create_task(node.ask("asks"))
    await other.asked.wait()
    worker = node.kubelet.registry.worker("default", "asks")
    await worker.stop()
    assert (await client).status == 502
