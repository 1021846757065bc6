"""Bench "hardware": the delays from a key to its pixels and from an edge to its handler, and the cost of frames."""

import asyncio
import statistics
import time
from contextlib import aclosing
from pathlib import Path

import yaml
from kube32_build.compile.build import build

from bench import signals
from bench.cluster import BIN, BenchCluster
from bench.harness import Report, percentile, sized
from bench.move import SPACE, push, until_running
from kube32.client.board import RemoteBoard
from kube32.contract import paths

KEYS = sized(39, 2)  # one line of the note pad
AIM_MS = 50.0
NOTEPAD = paths.ROOT / "examples" / "notepad"


async def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    programs = {"kube32-sim": BIN / "kube32-sim", "k32node": build("native", target="k32node") / "k32node"}
    report = Report("hardware", "Keys, edges, SPI and strips on simulated boards")
    with BenchCluster() as cluster:
        await cluster.control_plane()
        client = cluster.client()
        try:
            await push(client, "notepad", (NOTEPAD / "notepad.wasm").read_bytes())
            for name, program in programs.items():
                await cluster.join(name, program, "--hardware", "cardputer").until_ready()
                pod = yaml.safe_load((NOTEPAD / "pod.yaml").read_text())
                pod["metadata"]["name"] = pod["spec"]["nodeName"] = name
                await client.create("Pod", pod, SPACE)
                await until_running(client, name)
                times = [await _key_to_pixel_ms(RemoteBoard(client, name), column) for column in range(KEYS)]
                report.add(f"key to pixel, {name}", statistics.median(times), "ms", aim=AIM_MS, samples=times)
                report.add(f"95th percentile, {name}", percentile(times, 0.95), "ms", aim=AIM_MS)
                await signals.edge_delay(report, client, name)
        finally:
            await client.transport.close()
    await signals.instructions(report, programs["k32node"])
    return report.finish()


async def _key_to_pixel_ms(board: RemoteBoard, column: int) -> float:
    """Waits for the top left pixel of an H."""
    await asyncio.sleep(column % 10 / 1000)  # so that keys arrive at every phase of the pod's 10 ms tick
    began = time.perf_counter()
    async with asyncio.timeout(120), asyncio.TaskGroup() as tasks, aclosing(board.states()) as states:
        tasks.create_task(board.type(b"H"))
        async for state in states:
            if (await board.screen(state)).pixel(3 + 6 * column, 15) == 0xFFFF:
                break
        return 1000 * (time.perf_counter() - began)
