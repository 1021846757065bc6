"""Bench "sweep": the time of `kube32-cli test --faults` on templates, beside that of their test alone."""

import re
import shutil
import subprocess
import tempfile
import time
from pathlib import Path

from bench.cluster import BIN
from bench.harness import SHORT, Report, sized
from bench.programs import BenchFailed
from bench.virtual_time import FIRMWARE
from kube32.contract import paths

TEMPLATES = ("plant-sensor", "sprinkler", "garage-door")
AIM_S = 60
_SHORT_TEST = "steps: [device: threshold 60, advance: 10s]"


def _test(folder: Path, *options: str) -> tuple[float, str]:
    """Returns the elapsed seconds and the output. A finding is no failure of the bench."""
    command: list[str | Path] = [BIN / "kube32-cli", "test", folder, *FIRMWARE, *options]
    begun_s = time.monotonic()
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode > bool(options):
        raise BenchFailed(done.stdout + done.stderr)
    return time.monotonic() - begun_s, done.stdout


def run() -> Path:
    """Measures, prints the table, returns the JSON's path."""
    report = Report("sweep", "The sweep of faults on k32node, with all cores")
    with tempfile.TemporaryDirectory() as parent:
        for name in sized(TEMPLATES, TEMPLATES[:1]):
            folder = shutil.copytree(paths.ROOT / "examples" / name, Path(parent, name))
            if SHORT:
                (folder / "test.yaml").write_text(_SHORT_TEST)
            _test(folder)  # fills the caches
            alone_s, _ = _test(folder)
            sweep_s, printed = _test(folder, "--faults")
            if not (trials := re.search(r"The sweep ran (\d+) trials", printed)):
                raise BenchFailed(printed)
            report.add(f"{name}, the sweep", sweep_s, "s", aim=AIM_S)
            report.add(f"{name}, a trial", sweep_s / int(trials[1]), "s")
            report.add(f"{name}, the test alone", alone_s, "s")
    return report.finish()
