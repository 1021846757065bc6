"""Runs `python -m bench` as a user does, but shortened: that shows whether a bench works, not how fast anything is."""

import json
import math
import os
import subprocess
import sys
from dataclasses import dataclass
from typing import Any

import pytest

from tests.conftest import ROOT

FIGURES = ROOT / "build" / "bench" / "short"


@dataclass(frozen=True, slots=True)
class Outcome:
    """What a bench printed, and the JSON that it wrote."""

    printed: str
    document: dict[str, Any]

    def has(self, *wanted: str, zero: str = "") -> None:
        """All figures but `zero` are positive numbers, and for each of `wanted` there is one whose name begins so."""
        figures = {result["what"]: result["value"] for result in self.document["results"]}
        assert not zero or figures.pop(zero) == 0, self.printed
        wrong = {what: value for what, value in figures.items() if not (math.isfinite(value) and value > 0)}
        assert not wrong
        missing = [name for name in wanted if not any(what.startswith(name) for what in figures)]
        assert not missing, f"{missing} not in {list(figures)}:\n{self.printed}"

    def has_or_skips(self, rival: str, *wanted: str, zero: str = "") -> None:
        """As `has`, but skips the test if the bench says that it did without this rival or tool."""
        for line in self.printed.splitlines():
            if line.startswith(f"no figures of {rival}: "):
                pytest.skip(line)
        self.has(*wanted, zero=zero)


def start(*arguments: str, **environment: str) -> subprocess.Popen[str]:
    """`python -m bench`; `environment` is added to this process's."""
    return subprocess.Popen(
        [sys.executable, "-m", "bench", *arguments],
        cwd=ROOT,
        env={**os.environ, "KUBE32_BENCH_SHORT": "1", **environment},
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )


def run(*arguments: str, **environment: str) -> subprocess.CompletedProcess[str]:
    """As `start`, until its end."""
    process = start(*arguments, **environment)
    printed, errors = process.communicate()
    return subprocess.CompletedProcess(process.args, process.returncode, printed, errors)


def outcome(name: str, *arguments: str, **environment: str) -> Outcome:
    """Runs a bench that has to succeed."""
    path = FIGURES / f"{name}.json"
    path.unlink(missing_ok=True)
    done = run(name, *arguments, **environment)
    assert done.returncode == 0, done.stdout + done.stderr
    return Outcome(done.stdout, json.loads(path.read_text()))
