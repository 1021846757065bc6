"""Bench "memory": what a Device costs on a Cardputer, and what a full one has left, in its counted heap over TLS."""

import asyncio
import re
import statistics
from itertools import pairwise
from pathlib import Path

from kube32_build.compile.build import build, need_32_bits

from bench import pods
from bench.cluster import BenchCluster
from bench.harness import Report, sized
from bench.move import SPACE, pod_of, push, until_running
from bench.programs import BenchFailed
from kube32.client.api import ApiClient
from kube32.model.objects import Obj

NODE = "card"
HARDWARE = ("--hardware", "cardputer-adv", "--sim-i2c", "bme688,sht4x,bh1750")
WIRING: dict[str, Obj] = {
    "switch": {"pins": {"pin": 3}},
    "light": {"pins": {"pin": 4}},
    "button": {"pins": {"pin": 0}},
    **{driver: {} for driver in ("chip-temp", "bme688", "sht4x", "bh1750")},
}
SETTLE_S = sized(3.0, 0.2)
DEVICE_AIM_BYTES, SPARE_AIM_BYTES = 10 << 10, 24 << 10


async def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    need_32_bits("cardputer")
    program = build("cardputer", target="k32node") / "k32node"
    if not program.exists():
        raise BenchFailed("the Cardputer's k32node needs mbedTLS in 32 bits")
    report = Report("memory", "A Cardputer in its counted heap, with an app of 64 KiB and seven Devices")
    with BenchCluster() as cluster:
        await cluster.control_plane()
        console = cluster.folder / "console"
        await cluster.join(NODE, program, *HARDWARE, "--console", str(console)).until_ready()
        client = cluster.client()
        try:
            heaps = [await heap_of(console)]
            await push(client, "app", pods.stateful(1))
            await client.create("Pod", pod_of("app", 1, NODE), SPACE)
            await until_running(client, "app")
            heaps.append(await heap_of(console))
            for driver, wiring in WIRING.items():
                await _add_device(client, driver, wiring)
                heaps.append(await heap_of(console))
        finally:
            await client.transport.close()
    used = [heap["usedBytes"] + heap["podPoolOccupiedBytes"] for heap in heaps[1:]]
    costs = [float(after - before) for before, after in pairwise(used)]
    report.add("free heap without pods", heaps[0]["freeBytes"], "B")
    # The median leaves out what is added once: connections, and the drivers of the buses.
    report.add("one Device, median", statistics.median(costs), "B", aim=DEVICE_AIM_BYTES, samples=costs)
    report.add("free heap when full", heaps[-1]["freeBytes"], "B", aim=SPARE_AIM_BYTES, more_is_better=True)
    return report.finish()


async def _add_device(client: ApiClient, driver: str, wiring: Obj) -> None:
    spec = {"driver": driver, "nodeName": NODE, **wiring}
    await client.create("Device", {"metadata": {"name": driver}, "spec": spec}, SPACE)
    for _ in range(1200):
        if (await client.get("Device", driver, SPACE)).get("status", {}).get("phase") == "Running":
            return
        await asyncio.sleep(0.1)
    raise BenchFailed(f"the Device {driver} did not start")


async def heap_of(console: Path) -> dict[str, int]:
    """The console's report, once the requests in progress have ended."""
    await asyncio.sleep(SETTLE_S)
    reader, writer = await asyncio.open_unix_connection(console)
    writer.write(b"K32_CMD:HEAP\r")
    answer = await reader.readuntil(b"K32_OK")
    writer.close()
    await writer.wait_closed()
    return {name: int(value) for name, value in re.findall(r"(\w+)=(\d+)", answer.decode())}
