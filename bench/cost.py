"""Bench "cost": the estimates of `kube32-cli test --profile`, relative to the times on an ESP32-S3.

The programs in bench/cost_programs time themselves. Do not fit the weights to them. Their times on an emulated chip
are in measured.yaml. KUBE32_BENCH_NODE names a board in your current cluster to measure instead. That needs kubectl,
and deploys and removes the projects cost-c, cost-zig and cost-python.
"""

import json
import os
import re
import shutil
import statistics
import sys
import tempfile
import time
from pathlib import Path

import yaml

from bench.harness import Report, sized
from bench.programs import BenchFailed, output
from kube32.contract import NAMES
from kube32.model.objects import Obj, labels_of
from kube32.wasm.costs import weights

FOLDER = Path(__file__).with_name("cost_programs")
PROGRAMS = {
    "c": ("kalman", "routes", "primes", "spectrum", "compress", "maze"),
    "zig": ("keys",),
    "python": ("heating", "frames", "summary"),
}
AIM = 2.0
_CLI = Path(sys.executable).with_name("kube32-cli")
_RUNS = 3
_MODEL_BYTES_PER_S = 32 * weights.CLOCK_HZ / 252  # the emulator's cache model moves a line in 252 cycles
_FLASH_BYTES_PER_S = {
    "devkit": 21e6,
    "cardputer": 7.0e6,
}  # upstream's measurements of mapped reads in quad mode
_COMPILING_S = 1200
_ROW = re.compile(r"^  GET /(\w+) \S+ +[\d.]+ to ([\d.]+) (\S+)", re.MULTILINE)
_SECONDS = {"s": 1, "ms": 1e-3, "µs": 1e-6}


def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    report = Report("cost", "The middle of the estimated range / the time on the chip")
    node = os.environ.get("KUBE32_BENCH_NODE")
    with tempfile.TemporaryDirectory() as scratch:
        projects = {language: project(language, Path(scratch)) for language in sized(list(PROGRAMS), ["c"])}
        times = _measured(node, projects) if node else _recorded()
        for board, taken in times.items():
            errors = []
            for folder in projects.values():
                for name, seconds in estimates(folder, board).items():
                    if name not in taken:
                        print(f"no figures of {name} on {board}: measured.yaml has no time for it")
                        continue
                    ratio = seconds / taken[name]
                    errors.append(max(ratio, 1 / ratio))
                    report.add(f"{name} on {board}", ratio, "x", note=f"of {taken[name] * 1e3:.1f} ms")
            report.add(f"largest error on {board}", max(errors), "x", aim=AIM)
    return report.finish()


def project(language: str, parent: Path) -> Path:
    """A new project with the programs in that language."""
    folder = parent / f"cost-{language}"
    output([_CLI, "new", folder, "--lang", language])
    shutil.copytree(FOLDER / language, folder, dirs_exist_ok=True)
    return folder


def estimates(folder: Path, board: str) -> dict[str, float]:
    """The middle of the printed range for each program, in seconds."""
    names = PROGRAMS[folder.name.removeprefix("cost-")]
    test = {"hardware": board, "steps": [{"request": f"/{name}"} for name in names]}
    (folder / "test.yaml").write_text(yaml.safe_dump(test), encoding="utf-8")
    printed = output([_CLI, "test", "--profile", folder])
    middle = weights.seconds(1) / weights.seconds(1, weights.MOST_CYCLES)
    found = {name: float(most) * _SECONDS[unit] * middle for name, most, unit in _ROW.findall(printed)}
    if found.keys() != set(names):
        raise BenchFailed(f"the profile of {folder.name} lacks a request:\n{printed}")
    return found


def deployed_pod(folder: Path, node: str) -> str:
    """Deploys a project, and returns the name of its pod once that runs in its final engine."""
    output([_CLI, "deploy", folder, "--node", node])
    deadline = time.monotonic() + _COMPILING_S
    while time.monotonic() < deadline:
        pod = _get("pods", "-l", f"app={folder.name}")["items"][0]
        conditions = {each["type"]: each for each in pod["status"]["conditions"]}
        native = conditions.get(NAMES.condition_native_code, {"status": "True"})
        if native["status"] == "True":
            return str(pod["metadata"]["name"])
        if native["reason"] != "Compiling":
            raise BenchFailed(f"{folder.name} runs as bytecode on {node}: {native['reason']}")
        time.sleep(2)
    raise BenchFailed(f"{node} has not compiled {folder.name} within {_COMPILING_S} s")


def time_of(pod: str, program: str) -> float:
    """The median of a few runs, in seconds."""
    request = ["kubectl", "get", "--raw", f"/api/v1/namespaces/default/pods/{pod}/proxy/{program}"]
    return statistics.median(int(output(request).split()[0]) for _ in range(_RUNS)) / 1e6


def with_real_flash(board: str, at_one_cycle: float, at_two_cycles: float) -> float:
    """The time at 1.5 cycles per instruction, from two emulated times, with cache misses at the board's flash speed.

    The part of the time that does not grow with the cycles per instruction is that of the misses.
    """
    misses = max(0.0, 2 * at_one_cycle - at_two_cycles)
    instructions = statistics.mean((at_one_cycle, at_two_cycles)) - misses
    return instructions + misses * _MODEL_BYTES_PER_S / _FLASH_BYTES_PER_S[board]


def _recorded() -> dict[str, dict[str, float]]:
    boards = yaml.safe_load((FOLDER / "measured.yaml").read_text(encoding="utf-8"))
    return {
        board: {name: with_real_flash(board, *times) / 1e6 for name, times in programs.items()}
        for board, programs in boards.items()
    }


def _measured(node: str, projects: dict[str, Path]) -> dict[str, dict[str, float]]:
    times = {}
    for language, folder in projects.items():
        try:
            pod = deployed_pod(folder, node)
            times |= {name: time_of(pod, name) for name in PROGRAMS[language]}
        finally:
            output([_CLI, "remove", "--yes", folder])
    return {labels_of(_get("node", node))[NAMES.label_board]: times}


def _get(*arguments: str) -> Obj:
    found: Obj = json.loads(output(["kubectl", "get", *arguments, "-o", "json"]))
    return found
