"""Bench "start": from `kube32-sim up --nodes 3` to the first answer of a pod, as a user types it; processor time and
memory of it all.

Processor time says more than the clock on a machine that has other work.
"""

import os
import re
import resource
import shutil
import statistics
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
from pathlib import Path

from bench.cluster import BIN, BYTE_CODE
from bench.harness import ROOT, Report, resident_bytes, sized
from bench.programs import BenchFailed

NODES = 3
ANSWER_AIM_S, MEMORY_AIM_MB = 4.0, 200.0
WARM_UPS, ROUNDS = sized(1, 0), sized(5, 1)
ANSWER_S = 60.0


def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    report = Report("start", f"A cluster of {NODES} nodes, from nothing to the first answer of a pod")
    rounds = [_round() for _ in range(WARM_UPS + ROUNDS)][WARM_UPS:]
    for what, unit, aim in (
        ("kube32-sim up: its time", "s", None),
        ("until a pod that was deployed then answers", "s", ANSWER_AIM_S),
        ("processor time of up and the cluster", "s", None),
        ("processor time of kube32-cli deploy", "s", None),
        ("resident memory of the cluster", "MB", MEMORY_AIM_MB),
    ):
        samples = [found[what] for found in rounds]
        report.add(what, statistics.median(samples), unit, aim=aim, samples=samples)
    return report.finish()


def _round() -> dict[str, float]:
    home = Path(tempfile.mkdtemp(prefix="kube32-bench-"))
    environment = {**os.environ, "HOME": str(home), "PYTHONPYCACHEPREFIX": str(BYTE_CODE)}
    for name in ("KUBECONFIG", "PYTHONDONTWRITEBYTECODE"):
        environment.pop(name, None)

    def typed(program: str, *arguments: str) -> str:
        done = subprocess.run(
            [BIN / program, *arguments], env=environment, cwd=ROOT, capture_output=True, text=True
        )
        if done.returncode:
            raise BenchFailed(f"{program} {' '.join(arguments)}: {done.stderr}")
        return done.stdout

    begun, used = time.perf_counter(), _children_s()
    try:
        typed("kube32-sim", "up", "bench", "--nodes", str(NODES))
        up_s, up_cpu_s = time.perf_counter() - begun, _children_s() - used
        pid = int((home / ".kube32" / "bench" / "lock").read_text())
        cluster_cpu_s, used = _cpu_s(pid), _children_s()
        said = typed("kube32-cli", "deploy", "examples/echo/echo.wasm", "--port", "80")
        deploy_cpu_s = _children_s() - used
        url = re.search(r"curl (\S+)", said)
        if url is None:
            raise BenchFailed(f"kube32-cli deploy names no address: {said}")
        _until_answered(url[1])
        return {
            "kube32-sim up: its time": up_s,
            "until a pod that was deployed then answers": time.perf_counter() - begun,
            "processor time of up and the cluster": up_cpu_s + cluster_cpu_s,
            "processor time of kube32-cli deploy": deploy_cpu_s,
            "resident memory of the cluster": resident_bytes(pid) / 1e6,
        }
    finally:
        typed("kube32-sim", "rm", "bench")
        shutil.rmtree(home)


def _until_answered(url: str) -> None:
    until = time.monotonic() + ANSWER_S
    while time.monotonic() < until:
        try:
            with urllib.request.urlopen(url):
                return
        except urllib.error.URLError, ConnectionError:
            time.sleep(0.01)
    raise BenchFailed(f"{url} does not answer")


def _children_s() -> float:
    """Processor time of the commands that have ended."""
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def _cpu_s(pid: int) -> float:
    """Processor time of a process so far."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
