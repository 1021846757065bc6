"""Bench "viewers": from a Device's reading to the last viewer of an event stream."""

import asyncio
import statistics
import time
from contextlib import AsyncExitStack, suppress
from pathlib import Path

import orjson
from kube32_build.compile.build import build

from bench.cluster import BIN, BenchCluster
from bench.harness import Report, percentile, sized
from bench.move import SPACE
from bench.programs import BenchFailed
from kube32.client.api import ApiClient
from kube32.client.devices import RemoteDevice
from kube32.conformance.viewers import Viewer, data_of
from kube32.contract import NAMES
from kube32.model.objects import annotation, is_true

ROUNDS = sized(50, 2)
COUNTS = (1, 8)
AIM_MS = 50.0
_TIMEOUT_S = 120
_PAUSE_S = 0.06  # below a board's rate limit of events


async def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    firmware = build("native", target="k32node") / "k32node"
    report = Report("viewers", "A Device on a k32node worker, and viewers at each control plane's Ingress")
    for name, program, options in (
        ("kube32-sim", BIN / "kube32-sim", ()),
        ("k32node", firmware, ("--control-plane",)),
    ):
        async with AsyncExitStack() as stack:
            cluster = stack.enter_context(BenchCluster())
            arguments = ("--listen", "127.0.0.1:0", "--ingress", "127.0.0.1:0", "--ephemeral", *options)
            await cluster.sim("control", *arguments, program=program).until_ready()
            await cluster.join("desk", firmware, "--hardware", "devkit").until_ready()
            api = cluster.client()
            stack.push_async_callback(api.transport.close)
            times = await _measure(api)
        for count, samples in times.items():
            what = f"reading to viewer, {count} connected, {name}"
            report.add(what, statistics.median(samples), "ms", aim=AIM_MS, samples=samples)
            report.add(f"{what}, 95th percentile", percentile(samples, 0.95), "ms", aim=AIM_MS)
        few, many = (statistics.median(times[count]) for count in COUNTS)
        report.add(f"{COUNTS[1]} viewers to {COUNTS[0]}, {name}", many / few, "x")
    return report.finish()


async def _measure(api: ApiClient) -> dict[int, list[float]]:
    """The counts alternate in each round."""
    backend = {"service": {"name": "none", "port": {"number": 80}}}
    streams = f"/events={NAMES.device_topic_prefix}level"
    metadata = {"name": "viewers", "annotations": {NAMES.ann_event_stream: streams}}
    await api.create("Ingress", {"metadata": metadata, "spec": {"defaultBackend": backend}}, SPACE)
    address = annotation(await api.get("Node", "control"), NAMES.ann_ingress) or ""
    times: dict[int, list[float]] = {count: [] for count in COUNTS}
    async with asyncio.timeout(_TIMEOUT_S):
        device = await _device(api, "level")
        for value, count in enumerate(COUNTS * ROUNDS, 1):
            async with AsyncExitStack() as stack:
                viewers = [await _view(stack, address, "/events") for _ in range(count)]
                await asyncio.sleep(_PAUSE_S)
                times[count].append(await _reading_ms(device, viewers, value))
    return times


async def _device(api: ApiClient, name: str) -> RemoteDevice:
    spec = {"driver": "number", "nodeName": "desk", "config": {"min": 0, "max": len(COUNTS) * ROUNDS}}
    await api.create("Device", {"metadata": {"name": name}, "spec": spec}, SPACE)
    while True:
        device = await api.get("Device", name, SPACE)
        if is_true(device, "Ready"):
            return RemoteDevice(api, device)
        await asyncio.sleep(0.1)


async def _view(stack: AsyncExitStack, address: str, path: str) -> Viewer:
    host, _, port = address.rpartition(":")
    while True:
        with suppress(ConnectionError):
            viewer = await Viewer.open(host, int(port), path)
            stack.callback(viewer.close)
            if viewer.status == 200:
                return viewer
        await asyncio.sleep(0.1)


async def _reading_ms(device: RemoteDevice, viewers: list[Viewer], value: int) -> float:
    """It includes the request that changes the reading, so it is an upper bound."""
    began = time.perf_counter()
    request = asyncio.create_task(device.act({"action": "set", "value": value}))
    for viewer in viewers:
        while await _value(viewer) != value:
            continue
    taken = time.perf_counter() - began
    await request
    return 1000 * taken


async def _value(viewer: Viewer) -> object:
    if (event := await viewer.event()) is None:
        raise BenchFailed("a viewer was dropped")
    return orjson.loads(data_of(event))["readings"].get("value")
