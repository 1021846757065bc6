"""Bench "dev": from saving a C file under `kube32-cli dev` to its new pixels on the firmware's Cardputer."""

import asyncio
import os
import statistics
import time
from contextlib import aclosing
from pathlib import Path

from kube32_build.compile.build import build

from bench.cluster import BIN, START_S, BenchCluster, Process
from bench.harness import Report, percentile, sized
from bench.programs import BenchFailed
from kube32.client.board import RemoteBoard
from kube32.project.new import new_project

SAVES = sized(20, 1)
AIM_MS = 1000.0
_BACKGROUND = "kube32_display_clear(KUBE32_BLACK)"


async def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    program = build("native", target="k32node") / "k32node"
    report = Report("dev", "Save to pixel, with the screen template in C")
    with BenchCluster() as cluster:
        await cluster.control_plane()
        options = ("--profile", "board", "--hardware", "cardputer")
        await cluster.join("cardputer", program, *options).until_ready()
        new_project(project := cluster.folder / "app", "c", "screen")
        kubeconfig = str(cluster.folder / "control" / "kubeconfig")
        dev = cluster.spawn("dev", str(BIN / "kube32-cli"), "--kubeconfig", kubeconfig, "dev", str(project))
        client, source, times = cluster.client(), (project / "main.c").read_text(), []
        try:
            await _until_printed(dev, "Watching for changes", 1)
            cpu_before_ms = _cpu_ms(cluster)
            for save in range(1, SAVES + 1):
                await asyncio.sleep(
                    save * 37 % 100 / 1000
                )  # so that saves fall in every phase of the polling
                began = time.perf_counter()
                (project / "main.c").write_text(source.replace(_BACKGROUND, f"kube32_display_clear({save})"))
                await _until_background(RemoteBoard(client, "cardputer"), save)
                times.append(1000 * (time.perf_counter() - began))
                await _until_printed(dev, "restarted with the new build", save)
            cpu_ms = _cpu_ms(cluster) - cpu_before_ms
        except TimeoutError:
            raise BenchFailed(f"dev has stalled:\n{(dev.folder / 'log.txt').read_text()}") from None
        finally:
            await client.transport.close()
            dev.stop()
    report.add("save to pixel, median", statistics.median(times), "ms", aim=AIM_MS, samples=times)
    report.add("save to pixel, 95th percentile", percentile(times, 0.95), "ms")
    report.add(
        "CPU time per save", cpu_ms / SAVES, "ms", note="dev, the compiler, the control plane and the node"
    )
    return report.finish()


def _cpu_ms(cluster: BenchCluster) -> float:
    """The user and system time of all processes, and of their children that have exited."""
    stats = (Path(f"/proc/{process.popen.pid}/stat").read_text() for process in cluster.processes)
    ticks = sum(int(field) for stat in stats for field in stat.rpartition(") ")[2].split()[11:15])
    return 1000 * ticks / os.sysconf("SC_CLK_TCK")


async def _until_printed(dev: Process, words: str, count: int) -> None:
    async with asyncio.timeout(START_S):
        while (dev.folder / "log.txt").read_text().count(words) < count:  # noqa: ASYNC110 - another process writes it
            await asyncio.sleep(0.05)


async def _until_background(board: RemoteBoard, color: int) -> None:
    async with asyncio.timeout(START_S), aclosing(board.states()) as states:
        async for state in states:
            if (await board.screen(state)).pixel(239, 134) == color:
                return
