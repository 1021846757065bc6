"""Measuring the CPU time of test files, and merging it into the table of costs."""

import subprocess
import sys

import pytest
from tests.conftest import ROOT
from tests.plugins import costs
from tests.support.pytest_runs import run, write_files

pytestmark = pytest.mark.tier("slow")
BUSY = "from time import process_time as t\nend = t() + 0.4\nwhile t() < end: pass\n"
# The shell exits at once, so its job is an orphan. Reading the job's output to its end waits for the job.
DETACHES = """
import subprocess, sys, time
from pathlib import Path
def test_it():
    pid = int(subprocess.check_output(["sh", "-c", '"$0" busy.py & echo $!', sys.executable]))
    while Path(f"/proc/{pid}").exists():
        time.sleep(0.01)
"""


def measure(folder, *arguments):
    done = run(folder, "cpu_time", "--costs-to=out/costs.tsv", "-p", "xdist.plugin", "-n1", *arguments)
    assert (folder / "out/costs.tsv").exists(), done.stdout + done.stderr
    return costs.read(folder / "out/costs.tsv")


def test_a_merge_replaces_only_the_costs_of_the_files_that_passed(tmp_path):
    rows = [f"test_{name}.py\tslow\t500\n" for name in ("busy", "deleted", "failed", "skipped")]
    files = {
        costs.TABLE: f"{costs.HEADER}\n{''.join(rows)}test_busy.py\tnightly\t7\n",
        "test_busy.py": f"def test_it(): exec({BUSY!r})",
        "test_failed.py": "def test_a(): pass\ndef test_b(): assert False",
        "test_new.py": "def test_it(): pass",
        "test_skipped.py": "import pytest\ndef test_it(): pytest.skip()",
    }
    write_files(tmp_path, files)
    assert measure(tmp_path).keys() == {("test_busy.py", "slow"), ("test_new.py", "slow")}
    assert (tmp_path / costs.TABLE).read_text() == files[costs.TABLE]
    command = [sys.executable, "-m", "tests.plugins.costs", "out/costs.tsv"]
    subprocess.run(command, cwd=tmp_path, env={"PYTHONPATH": str(ROOT)}, check=True)
    recorded = costs.read(tmp_path / costs.TABLE)
    assert 0.3 <= recorded.pop(("test_busy.py", "slow")) < 500
    assert recorded.pop(("test_new.py", "slow")) > 0
    assert recorded == {
        ("test_busy.py", "nightly"): 7,
        ("test_failed.py", "slow"): 500,
        ("test_skipped.py", "slow"): 500,
    }


def test_a_part_of_a_file_is_not_measured(tmp_path):
    assert "needs whole files" in run(tmp_path, "cpu_time", "--costs-to=costs.tsv", "-k", "busy").stderr


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has subreapers")
def test_a_detached_process_counts_for_the_file_that_started_it(tmp_path):
    write_files(tmp_path, {"busy.py": BUSY, "test_detaches.py": DETACHES})
    assert measure(tmp_path)["test_detaches.py", "slow"] >= 0.35
