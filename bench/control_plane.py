"""Bench "control-plane": the firmware as a Linux process, kube32-sim, and kube-apiserver with etcd.

All three serve HTTPS with a bearer token, and sync each write to the same disk before they respond.
"""

import json
import time
from collections import defaultdict
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass
from pathlib import Path
from statistics import median

from kube32_build.compile.build import build
from kube32_build.rigs import kubernetes
from kube32_build.system_packages import MissingPackages

from bench.cluster import BIN, BenchCluster
from bench.harness import Report, machine_load, resident_bytes, sized
from bench.load import NAME, Load, drive, tool
from kube32.client.connect import connect
from kube32.client.kubeconfig import load_kubeconfig

FIRMWARE, SIMULATOR, UPSTREAM = "k32node", "kube32-sim", "kube-apiserver"
ROUNDS, ROUND_S = sized(3, 1), sized(1.0, 0.1)
START, MEMORY = "start time", "resident memory"
GET, GET_MANY, WRITE = "GET, 1 connection", "GET, 16 connections", "durable PUT, 1 writer"
# The unit, and how many times better than kube-apiserver the firmware should be.
FIGURES = {START: ("ms", 20), MEMORY: ("MB", 20), GET: ("/s", 5), GET_MANY: ("/s", 5), WRITE: ("/s", 3)}
# Each PUT changes the object, because a write without a change is not stored.
OBJECT = {
    "apiVersion": "v1",
    "kind": "ConfigMap",
    "metadata": {"name": "bench"},
    "data": {"a": "x" * 1000, "b": NAME},
}


@dataclass(frozen=True, slots=True)
class Server:
    """A running control plane."""

    kubeconfig: Path
    pids: list[int]
    start_s: float


async def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    firmware, names = build("native", target="k32node") / "k32node", [FIRMWARE, SIMULATOR, UPSTREAM]
    try:
        for program in (UPSTREAM, "etcd"):
            kubernetes.program(program)
    except MissingPackages as missing:
        print(f"no figures of {names.pop()}: {missing}")
    samples: dict[tuple[str, str], list[float]] = defaultdict(list)
    for _ in range(ROUNDS):
        for name in names:
            with BenchCluster() as cluster:
                async with _started(name, cluster, firmware) as server:
                    for figure, value in (await _measure(server, cluster.folder)).items():
                        samples[figure, name].append(value)
    report = Report("control-plane", f"Control planes on one machine ({tool()}, {machine_load()})")
    for figure, (unit, aim) in FIGURES.items():
        for name in names:
            report.add(
                f"{figure}, {name}", median(samples[figure, name]), unit, samples=samples[figure, name]
            )
        for name in names[1:]:
            a, b = (FIRMWARE, name) if unit == "/s" else (name, FIRMWARE)
            ratios = [x / y for x, y in zip(samples[figure, a], samples[figure, b], strict=True)]
            goal = aim if name == UPSTREAM else None
            report.add(
                f"{figure}, {a} / {b}", median(ratios), "x", aim=goal, more_is_better=True, samples=ratios
            )
    return report.finish()


@asynccontextmanager
async def _started(name: str, cluster: BenchCluster, firmware: Path) -> AsyncIterator[Server]:
    """From an empty directory to /readyz for kube-apiserver, and to a Ready node for the others."""
    if name == UPSTREAM:
        upstream = kubernetes.Kubernetes(cluster.folder / name)
        begun = time.perf_counter()
        with upstream:
            pids = [process.pid for process in upstream.processes.values()]
            yield Server(upstream.kubeconfig, pids, time.perf_counter() - begun)
        return
    options = ["--listen", "127.0.0.1:0", "--profile", "board-psram", "--enable-flash", "--no-ingress"]
    if name == FIRMWARE:
        options.append("--control-plane")
    process = cluster.sim(name, *options, program=firmware if name == FIRMWARE else BIN / name)
    start_s = await process.until_ready()
    yield Server(process.folder / "kubeconfig", [process.popen.pid], start_s)


async def _measure(server: Server, folder: Path) -> dict[str, float]:
    client, _ = connect(server.kubeconfig)
    try:
        await client.create("Namespace", {"metadata": {"name": "bench"}})
        await client.create("ConfigMap", OBJECT, "bench")
    finally:
        await client.transport.close()
    access = load_kubeconfig(server.kubeconfig)
    url, token = f"{access.server}/api/v1/namespaces/bench/configmaps/bench", access.token or ""
    loads = {
        GET_MANY: Load(url, token, 16),
        GET: Load(url, token),
        WRITE: Load(url, token, body=json.dumps(OBJECT).encode(), method="PUT"),
    }
    await drive(loads[GET], ROUND_S, folder)  # warm-up
    rates = {figure: await _rate(load, folder) for figure, load in loads.items()}
    return {**rates, START: server.start_s * 1000, MEMORY: sum(map(resident_bytes, server.pids)) / 1e6}


async def _rate(load: Load, folder: Path) -> float:
    """On a busy host a short round can end before the first response, so such a round is repeated for longer."""
    for seconds in (ROUND_S, 3.0, 10.0, 60.0):
        if rate := (await drive(load, seconds, folder)).per_second:
            return rate
    raise TimeoutError(f"no response from {load.url}")
