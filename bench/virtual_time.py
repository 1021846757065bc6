"""Bench "virtual-time": the CPU time of a test's `advance`, on the simulator and on k32node."""

import ctypes
import os
import re
import resource
import shutil
import subprocess
import tempfile
from contextlib import suppress
from pathlib import Path

from kube32_build.compile.build import build

from bench.cluster import BIN
from bench.harness import Report, sized
from bench.programs import BenchFailed
from kube32.contract import paths

FIRMWARE = ("--control-plane", "devkit", "--no-simulator")
HOUR_S, DAY_S = sized(3600, 30), sized(86400, 120)
# CPU seconds for a day on k32node, and for an hour on the simulator. Projects without aims were not tuned on.
AIMS = {"thermostat": (8, 2), "sprinkler": (30, 8), "garage-door": (None, None), "plant-sensor": (None, None)}
_SET_CHILD_SUBREAPER = 36


def _write_project(name: str, folder: Path) -> None:
    if name != "thermostat":
        shutil.copytree(paths.ROOT / "examples" / name, folder)
        return
    folder.mkdir()
    readme = (paths.ROOT / "README.md").read_text(encoding="utf-8")
    for file, text in re.findall(r"```yaml\n# heating/(\S+)\n(.*?)```", readme, re.DOTALL):
        (folder / file).write_text(text, encoding="utf-8")


def _cpu_s(folder: Path, seconds: int, options: tuple[str, ...], program: str) -> float:
    """Of a whole test, with its nodes."""
    (folder / "test.yaml").write_text(f"steps:\n- clock: 2027-06-02 05:50\n- advance: {seconds}s\n")
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    environment = os.environ | {"KUBE32_K32NODE": program}
    command = [BIN / "kube32-cli", "test", folder, *options]
    done = subprocess.run(command, capture_output=True, text=True, env=environment, check=False)
    if done.returncode:
        raise BenchFailed(done.stdout + done.stderr)
    with suppress(ChildProcessError):
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def _advance_s(folder: Path, seconds: int, options: tuple[str, ...] = (), program: str = "") -> float:
    """Without a `program`, the firmware is the board's 32-bit build, which counts its heap."""
    _cpu_s(folder, 1, options, program)  # builds and fills caches
    return _cpu_s(folder, seconds, options, program) - _cpu_s(folder, 1, options, program)


def _measure(report: Report, folder: Path, k32node: str) -> None:
    name = folder.name
    day_aim_s, hour_aim_s = AIMS[name]
    report.add(f"{name}, a day on k32node", _advance_s(folder, DAY_S, FIRMWARE, k32node), "s", aim=day_aim_s)
    report.add(f"{name}, a day with a devkit's heap", _advance_s(folder, DAY_S, FIRMWARE), "s")
    report.add(f"{name}, an hour on the simulator", _advance_s(folder, HOUR_S), "s", aim=hour_aim_s)


def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    report = Report("virtual-time", "CPU time of `advance` in all processes of a test, without their start")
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
