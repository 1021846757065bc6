"""Bench "idle": the CPU time of a cluster in which nothing happens, in real time."""

import asyncio
from pathlib import Path

from kube32_build.compile.build import build

from bench.cluster import BIN, BenchCluster
from bench.harness import Report, sized
from bench.programs import output
from kube32.contract import NAMES

SIMULATOR_ZONES, FIRMWARE_ZONES = sized(10, 1), sized(4, 1)
# The rules read each Device more often until its first event, which can take a minute.
SETTLE_S, IDLE_S = sized(65.0, 0.1), sized(60.0, 0.5)
SIMULATOR_AIM_PERCENT = 4
_PINS = (1, 2, 4, 5, 6, 7, 10, 11, 12, 13, 14, 15, 16, 17, 18, 21, 39, 40, 41, 42)
_NODE = "control"
_WITHOUT_BOARD_LIMITS = ("--profile", "sim", "--label", f"{NAMES.label_board}=native")


def _write_project(folder: Path, zones: int) -> None:
    """A sensor that is read each second, a program and rules, and for each zone a relay, a button and a number."""
    devices, numbers, rules = (
        ["devices:", "  air: {driver: sht4x, intervalMs: 1000}"],
        ["numbers:"],
        ["rules:"],
    )
    for zone in range(zones):
        devices.append(f"  relay{zone}: {{driver: switch, pins: {{pin: {_PINS[2 * zone]}}}}}")
        devices.append(f"  key{zone}: {{driver: button, pins: {{pin: {_PINS[2 * zone + 1]}}}}}")
        numbers.append(f"  set{zone}: {{min: 5, max: 30, initial: 10}}")
        rules.append(f"- {{while: air.temperature_c < set{zone} or key{zone}.pressed, then: relay{zone} on}}")
    program = ["from kube32 import route", "@route('/')", "def index(request):", "    return 'hello'"]
    folder.mkdir()
    for name, lines in {"devices.yaml": devices, "rules.yaml": numbers + rules, "main.py": program}.items():
        (folder / name).write_text("\n".join([*lines, ""]), encoding="utf-8")


async def _busy_percent(program: Path, zones: int, *options: str) -> float:
    with BenchCluster() as cluster:
        options += ("--no-ingress", "--listen", "127.0.0.1:0", "--hardware", "devkit", "--sim-i2c", "sht4x")
        node = cluster.sim(_NODE, *options, program=program)
        await node.until_ready()
        project, kubeconfig = cluster.folder / "zones", cluster.folder / _NODE / "kubeconfig"
        _write_project(project, zones)
        output([BIN / "kube32-cli", "--kubeconfig", kubeconfig, "deploy", project])
        await asyncio.sleep(SETTLE_S)
        before_ms = node.cpu_ms()
        await asyncio.sleep(IDLE_S)
        return 100 * (node.cpu_ms() - before_ms) / (1000 * IDLE_S)


async def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    report = Report("idle", "The share of a core that an idle control plane uses")
    percent = await _busy_percent(BIN / "kube32-sim", SIMULATOR_ZONES, *_WITHOUT_BOARD_LIMITS)
    report.add("simulator", percent, "%", aim=SIMULATOR_AIM_PERCENT, note=f"{3 * SIMULATOR_ZONES + 3} pods")
    firmware = build("native", target="k32node") / "k32node"
    percent = await _busy_percent(firmware, FIRMWARE_ZONES, "--control-plane")
    report.add("k32node", percent, "%", note=f"{3 * FIRMWARE_ZONES + 3} pods")
    return report.finish()
