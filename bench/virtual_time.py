"""Bench "virtual-time": the CPU time of a test's start and of its `advance`, on the simulator and on k32node.

It reads the CPU time of the runner and all its nodes whenever the runner prints a step, so the figure of an `advance`
includes nothing of the start. `compare` copies this file into the other commit, so it may use only what 0.9.0 has.
"""

import ctypes
import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from kube32_build.compile.build import build

from bench.cluster import BIN
from bench.harness import SHORT, Report, sized
from bench.programs import BenchFailed
from kube32.contract import paths

FIRMWARE = ("--control-plane", "devkit", "--no-simulator")
HOUR_S, DAY_S = sized(3600, 30), sized(86400, 120)
# CPU seconds for a day on k32node, and for an hour on the simulator. Projects without aims were not tuned on.
AIMS = {
    "thermostat": (7.2, 0.54),
    "sprinkler": (None, 2.4),
    "garage-door": (None, None),
    "plant-sensor": (None, None),
}
# Without its parts, a project would measure only the rules' retries of failing sensors.
_SETUPS = {"plant-sensor": 'setup: [plug: "dht11:5", set: {adc: {3: 2642}}]\n'}
_CHANGING_AIM_S = 1.2
_SET_CHILD_SUBREAPER = 36
_WARM_UP_S = sized(60, 1)

# A step for each reading would cost more than the hour, so the nodes load this as their sitecustomize module.
_CHANGING_TEMPERATURE = """
import itertools
from kube32.hardware.sensors.sensor import Sensor

readings, constant = itertools.count(), Sensor._value

def changing(sensor, name):
    return 21 + abs(next(readings) % 48 - 24) / 6 if name == "temperature_c" else constant(sensor, name)

Sensor._value = changing
"""


@dataclass(frozen=True, slots=True)
class _Cost:
    """CPU seconds. `start_s` lasts until the project is deployed and has run for a moment."""

    start_s: float
    advance_s: float


def _write_project(name: str, folder: Path) -> None:
    if name != "thermostat":
        shutil.copytree(paths.ROOT / "examples" / name, folder)
        return
    folder.mkdir()
    readme = (paths.ROOT / "README.md").read_text(encoding="utf-8")
    for file, text in re.findall(r"```yaml\n# heating/(\S+)\n(.*?)```", readme, re.DOTALL):
        (folder / file).write_text(text, encoding="utf-8")


def _descendants_cpu_s() -> float:
    """Returns the CPU time of all processes below this one, including those that have exited."""
    parents: dict[int, int] = {}
    ticks: dict[int, int] = {}
    for file in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):
            fields = file.read_text().rpartition(")")[2].split()
            pid = int(file.parent.name)
            parents[pid] = int(fields[1])
            ticks[pid] = sum(map(int, fields[11:15]))
    total, generation = 0, {os.getpid()}
    while generation := {pid for pid, parent in parents.items() if parent in generation}:
        total += sum(ticks[pid] for pid in generation)
    return total / os.sysconf("SC_CLK_TCK")


def _test(folder: Path, seconds: int, options: tuple[str, ...], variables: Mapping[str, str]) -> _Cost:
    """Runs a test that lets this much time pass after a warm-up."""
    steps = ["clock: 2027-06-02 05:50", "advance: 1ms", f"advance: {_WARM_UP_S}s", f"advance: {seconds}s"]
    setup = _SETUPS.get(folder.name, "")
    (folder / "test.yaml").write_text(f"{setup}steps:\n" + "".join(f"- {step}\n" for step in steps))
    command: list[str | Path] = [BIN / "kube32-cli", "test", folder, *options]
    printed, readings = "", [_descendants_cpu_s()]
    with subprocess.Popen(
        command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env={**os.environ, **variables}
    ) as test:
        for line in test.stdout or ():
            printed += line
            if re.match(r"\S+ +(ok|warn) .*\badvance\b", line):
                readings.append(_descendants_cpu_s())
    with suppress(ChildProcessError):
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass
    if test.returncode:
        raise BenchFailed(printed)
    before, started, warm, ended = readings
    return _Cost(started - before, ended - warm)


def _changing_temperature(parent: Path) -> dict[str, str]:
    """Returns the variables with which a simulated sensor's temperature differs at each reading."""
    (parent / "sitecustomize.py").write_text(_CHANGING_TEMPERATURE)
    return {"PYTHONPATH": os.pathsep.join(filter(None, (str(parent), os.environ.get("PYTHONPATH"))))}


def _measure(report: Report, folder: Path, k32node: str) -> None:
    """Without a program in KUBE32_K32NODE, the firmware is the board's 32-bit build, which counts its heap."""
    name = folder.name
    day_aim_s, hour_aim_s = AIMS[name]
    native, counted = {"KUBE32_K32NODE": k32node}, {"KUBE32_K32NODE": ""}
    _test(folder, 1, (), {})  # fills the caches
    on_k32node = _test(folder, DAY_S, FIRMWARE, native)
    with_heap = _test(folder, DAY_S, FIRMWARE, counted)
    on_simulator = _test(folder, HOUR_S, (), {})
    days = DAY_S / 86400
    report.add(f"{name}, a day on k32node", on_k32node.advance_s / days, "s", aim=day_aim_s)
    report.add(f"{name}, a day with a devkit's heap", with_heap.advance_s / days, "s")
    report.add(f"{name}, an hour on the simulator", on_simulator.advance_s, "s", aim=hour_aim_s)
    if name == "thermostat" and not SHORT:
        changing = _test(folder, HOUR_S, (), _changing_temperature(folder.parent))
        report.add(
            f"{name}, an hour with a changing temperature", changing.advance_s, "s", aim=_CHANGING_AIM_S
        )
        report.add(f"{name}, the start on k32node", on_k32node.start_s, "s")
        report.add(f"{name}, the start on the simulator", on_simulator.start_s, "s")


def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    report = Report("virtual-time", "CPU time of a test in all its processes")
    k32node = str(build("native", target="k32node") / "k32node")
    prctl = ctypes.CDLL(None).prctl
    prctl(_SET_CHILD_SUBREAPER, 1, 0, 0, 0)  # the nodes detach from the test
    try:
        with tempfile.TemporaryDirectory() as parent:
            for name in sized(list(AIMS), ["thermostat"]):
                _write_project(name, Path(parent, name))
                _measure(report, Path(parent, name), k32node)
    finally:
        prctl(_SET_CHILD_SUBREAPER, 0, 0, 0, 0)
    return report.finish()
