"""`python -m bench compare` runs two commits in turns and marks what has become worse."""

import subprocess
import time
from pathlib import Path
from typing import Any

import pytest
from bench.compare import Comparison

from tests.bench.shortened import outcome, run, start
from tests.conftest import ROOT


def written(**values: float) -> dict[str, Any]:
    """A bench's JSON with a rate and a time."""
    units = {"rate": "/s", "time": "ms"}
    rows = [{"what": w, "value": v, "unit": units[w], "more_is_better": False} for w, v in values.items()]
    return {"results": rows}


def compared(old: dict[str, float], new: dict[str, float]) -> set[str]:
    """What is marked after three rounds, one of them disturbed."""
    comparison = Comparison()
    for disturbed in (1, 1, 50):
        comparison.add(written(**old), written(**{what: value * disturbed for what, value in new.items()}))
    return {figure.what for figure in comparison.figures.values() if figure.worse}


def test_a_lower_rate_and_a_longer_time_are_worse() -> None:
    old = {"rate": 1000.0, "time": 20.0}
    assert compared(old, {"rate": 890.0, "time": 22.5}) == {"rate", "time"}
    assert compared(old, {"rate": 2000.0, "time": 10.0}) == set()


def test_a_tenth_is_borne() -> None:
    assert compared({"rate": 1000.0, "time": 20.0}, {"rate": 920.0, "time": 21.9}) == set()


@pytest.mark.tier("nightly")
@pytest.mark.skipif(not (ROOT / ".git").exists(), reason="this is not a git checkout")
def test_another_commit_and_this_tree_are_measured_and_nothing_is_left(tmp_path: Path) -> None:
    found = outcome("compare", "HEAD", "snapshot", TMPDIR=str(tmp_path))
    figures = {result["what"]: result for result in found.document["results"]}
    restore = figures["restore 1 MiB"]
    assert len(restore["old"]) == len(restore["new"]) == 1 and restore["ratio"] > 0
    assert "snapshot: HEAD and this tree" in found.printed
    assert not list(tmp_path.iterdir())
    trees = subprocess.run(["git", "worktree", "list"], cwd=ROOT, capture_output=True, text=True, check=True)
    assert str(tmp_path) not in trees.stdout


@pytest.mark.tier("nightly")
@pytest.mark.skipif(not (ROOT / ".git").exists(), reason="this is not a git checkout")
def test_a_comparison_that_is_terminated_stops_its_clusters_and_leaves_nothing(tmp_path: Path) -> None:
    process = start("compare", "HEAD", "move", TMPDIR=str(tmp_path))
    while not list(tmp_path.glob("kube32-bench-*/control/ready.json")):
        assert process.poll() is None, process.communicate()
        time.sleep(0.05)
    process.terminate()
    process.communicate()
    assert process.returncode == 130
    assert not list(tmp_path.iterdir())
    running = subprocess.run(["ps", "-A", "-o", "args"], capture_output=True, text=True, check=True).stdout
    assert str(tmp_path) not in running


def test_an_unknown_commit_is_a_sentence() -> None:
    done = run("compare", "no-such-commit")
    assert done.returncode == 1
    assert done.stderr.startswith("bench compare failed: git failed")
    assert "no-such-commit" in done.stderr and "Traceback" not in done.stderr
