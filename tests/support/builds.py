"""Firmware builds for tests."""

import os
from functools import cache

from kube32_build.compile import build as builder


@cache
def build(board, variant="release", target="all"):
    """Builds a target once for all workers of a test run, because even an up-to-date build takes seconds."""
    place, run = builder.folder(board, variant), os.environ.get("PYTEST_XDIST_TESTRUNUID")
    stamp = place / f"{target}.checked"
    if not (run and stamp.exists() and stamp.read_text() == run):
        builder.build(board, variant, target)
        stamp.write_text(run or "")
    return place
