"""Bench "alone": from a button through a pod to a relay on the same node, while the control plane is off."""

import asyncio
import statistics
import time
from contextlib import AsyncExitStack
from pathlib import Path

import orjson
from kube32_build.compile.build import build

from bench import pods
from bench.cluster import BIN, BenchCluster
from bench.harness import Report, percentile, sized
from bench.move import SPACE, pod_of, push, until_running
from bench.programs import BenchFailed
from kube32.api.identity import pki
from kube32.api.identity.credentials import CLIENT_FILE
from kube32.api.nodes.names import node_server_name
from kube32.client.api import ApiClient
from kube32.client.http import HttpTransport
from kube32.contract import NAMES
from kube32.model.objects import Obj

ROUNDS = sized(200, 4)
AIM_MS = 20.0
NODE, BUTTON, RELAY = "desk", 0, 4
# Toggles the relay at each event.
TOGGLER = """(module
  (import "env" "k32_http_call" (func $call (param i32 i32 i32 i32 i32 i32 i32 i32 i32 i32 i32 i32) (result i32)))
  (memory 1) (data (i32.const 0) "POSThttp://switch/{\\22action\\22:\\22toggle\\22}")
  (func (export "k32_alloc") (param i32) (result i32) i32.const 1024)
  (func (export "k32_event") (param i32 i32 i32 i32) (result i32)
    (drop (call $call (i32.const 0) (i32.const 4) (i32.const 4) (i32.const 14) (i32.const 0) (i32.const 0)
      (i32.const 18) (i32.const 19) (i32.const 128) (i32.const 512) (i32.const 64) (i32.const 0)))
    i32.const 0))"""


async def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    report = Report("alone", "A button, a pod and a relay on one node, without the control plane")
    firmware = build("native", target="k32node") / "k32node"
    for name, program in (("kube32-sim", BIN / "kube32-sim"), ("k32node", firmware)):
        async with AsyncExitStack() as stack:
            cluster = stack.enter_context(BenchCluster())
            control = cluster.sim("control", "--listen", "127.0.0.1:0")
            await control.until_ready()
            worker = cluster.join(NODE, program, "--hardware", "devkit")
            await worker.until_ready()
            stack.callback(worker.popen.kill)  # a graceful stop would wait for the control plane
            api = cluster.client()
            stack.push_async_callback(api.transport.close)
            kubelet = await _kubelet_client(api, control.folder)
            stack.push_async_callback(kubelet.transport.close)
            await _deploy(api)
            await _until_wired(kubelet)
            control.popen.kill()
            times = [await _change_ms(kubelet, number) for number in range(ROUNDS)]
        report.add(f"button to relay, {name}", statistics.median(times), "ms", aim=AIM_MS, samples=times)
        report.add(f"button to relay, 95th percentile, {name}", percentile(times, 0.95), "ms", aim=AIM_MS)
    return report.finish()


async def _kubelet_client(api: ApiClient, control: Path) -> ApiClient:
    """It reaches the simulated pins with the API server's certificate."""
    port = (await api.get("Node", NODE))["status"]["daemonEndpoints"]["kubeletEndpoint"]["Port"]
    context = pki.client_context((control / "pki" / "ca.pem").read_text(), control / "pki" / CLIENT_FILE)
    return ApiClient(
        HttpTransport(
            f"https://127.0.0.1:{port}", ssl_context=context, server_hostname=node_server_name(NODE)
        )
    )


async def _deploy(api: ApiClient) -> None:
    for driver, pin, config in (
        ("button", BUTTON, {"debounce-ms": 0, "report-ms": 0}),
        ("switch", RELAY, {}),
    ):
        spec = {"driver": driver, "nodeName": NODE, "pins": {"pin": pin}, "config": config}
        await api.create("Device", {"metadata": {"name": driver}, "spec": spec}, SPACE)
    await push(api, "toggler", pods.assemble(TOGGLER))
    pod = pod_of("toggler", 1, NODE)
    pod["metadata"]["annotations"] = {NAMES.ann_topics: f"{NAMES.device_topic_prefix}button"}
    pod["spec"]["containers"][0]["securityContext"] = {"capabilities": {"add": ["SERVICE_CALL"]}}
    await api.create("Pod", pod, SPACE)
    await until_running(api, "toggler")


async def _until_wired(kubelet: ApiClient) -> None:
    """Presses the button until the relay follows, and leaves it released."""
    for _ in range(300):
        await _set_button(kubelet, b"low")
        await asyncio.sleep(0.2)
        pressed = _relay(await _state(kubelet))
        await _set_button(kubelet, b"open")
        await asyncio.sleep(0.2)
        if _relay(await _state(kubelet)) != pressed and pressed is not None:
            return
    raise BenchFailed("the relay does not follow the button")


async def _change_ms(kubelet: ApiClient, number: int) -> float:
    """It includes the driver's polling, and the two requests that set and read the simulated pins."""
    await asyncio.sleep(0.12 + number * 7 % 10 / 1000)  # so that changes fall on every phase of the tick
    before, began = _relay(await _state(kubelet)), time.perf_counter()
    await _set_button(kubelet, b"open" if number % 2 else b"low")
    while _relay(await _state(kubelet)) == before:
        if time.perf_counter() - began > 30:
            raise BenchFailed("a button event did not reach the relay")
        await asyncio.sleep(0.001)
    return 1000 * (time.perf_counter() - began)


async def _set_button(kubelet: ApiClient, level: bytes) -> None:
    async with await kubelet.raw("PUT", f"/hardware/pins/{BUTTON}", body=level) as response:
        await kubelet.check(response)
        await response.read()


async def _state(kubelet: ApiClient) -> Obj:
    async with await kubelet.raw("GET", "/hardware") as response:
        await kubelet.check(response)
        found: Obj = orjson.loads(await response.read())
        return found


def _relay(state: Obj) -> int | None:
    return next((pin["level"] for pin in state["pins"] if pin["pin"] == RELAY), None)
