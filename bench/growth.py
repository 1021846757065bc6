"""Bench "growth": how much more work the firmware does for ten times the keys or pods.

Keys are measured in instructions, with callgrind. Pods are measured in CPU time, because callgrind slows a node down
until it misses its Lease. KUBE32_BENCH_BASELINE names another k32node to measure instead.
"""

import asyncio
import os
import shutil
from pathlib import Path
from statistics import median

from kube32_build.compile.build import build

from bench import growth_loads, pods
from bench.callgrind import Callgrind
from bench.cluster import BenchCluster
from bench.harness import OUTPUT, Report, machine_load, sized
from bench.move import push

FACTOR, AIM = 10, 12
ROUNDS = sized(3, 1)
# Delayed journal writes, Endpoints and route tables belong to the load that caused them.
SETTLE_S = sized(1.0, 0.0)
_CONTROL_PLANE = ("--control-plane", "--psram", "8Mi", "--no-ingress", "--listen", "127.0.0.1:0")


async def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    report = Report("growth", f"Work of k32node at {FACTOR} times the size ({machine_load()})")
    baseline = os.environ.get("KUBE32_BENCH_BASELINE")
    program = Path(baseline).absolute() if baseline else build("native", target="k32node") / "k32node"
    await _pods(report, program)
    if shutil.which("valgrind") is None:
        print("no figures of valgrind: it is not installed; run `make deps`")
    else:
        await _keys(report, program)
    return report.finish()


async def _keys(report: Report, program: Path) -> None:
    with BenchCluster() as cluster:
        callgrind = Callgrind(cluster.folder)
        process = cluster.sim("control", *_CONTROL_PLANE, program=program, under=callgrind.command)
        await process.until_ready()
        client, pid = cluster.client(), process.popen.pid
        try:
            for name, (load, full_size) in growth_loads.KEYS.items():
                size, counts = sized(full_size, 1), []
                await load(client, 2)  # connects, and initializes what the load uses
                for count in (size, FACTOR * size):
                    callgrind.until_quiet(pid)
                    callgrind.reset(pid)
                    await load(client, count)
                    profile = OUTPUT / "growth" / f"{name.replace(' ', '-')}-{count}.out"
                    counts.append(callgrind.dump(pid, profile).total / 1e6)
                _add(report, name, size, counts, "million instructions")
        finally:
            await client.transport.close()


async def _pods(report: Report, program: Path) -> None:
    with BenchCluster() as cluster:
        nodes = [cluster.sim("control", *_CONTROL_PLANE, program=program)]
        await nodes[0].until_ready()
        nodes.append(cluster.join("worker", program))
        await nodes[1].until_ready()
        client = cluster.client()
        try:
            await push(client, "counter", pods.stateful(1))
            await growth_loads.bare_pods(client, 1)  # the worker connects and fetches the module
            for name, (load, full_size) in growth_loads.PODS.items():
                size = sized(full_size, 1)
                samples: dict[tuple[str, int], list[float]] = {}
                for count in (size, FACTOR * size) * ROUNDS:
                    before = [node.cpu_ms() for node in nodes]
                    await load(client, count)
                    await asyncio.sleep(SETTLE_S)
                    for node, begun in zip(nodes, before, strict=True):
                        samples.setdefault((node.name, count), []).append(node.cpu_ms() - begun)
                for node in nodes:
                    times = [median(samples[node.name, count]) for count in (size, FACTOR * size)]
                    _add(report, f"{name}, {node.name}", size, times, "ms of CPU time")
        finally:
            await client.transport.close()


def _add(report: Report, name: str, size: int, costs: list[float], unit: str) -> None:
    note = f"{size} to {FACTOR * size}: {costs[0]:.1f} to {costs[1]:.1f} {unit}"
    report.add(name, costs[1] / costs[0], "x", aim=AIM, note=note)
