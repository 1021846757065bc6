"""The scenarios that `make conformance` skips, because its control plane's heap has no limit."""

import subprocess
import sys

from kube32.contract import paths
from tests.e2e.support.devkit import devkit_program, k32node
from tests.patience import PATIENCE_S


def test_they_pass_in_the_heap_of_a_devkit():
    devkit_program()
    k32node()
    script = paths.ROOT / "scripts" / "conformance.py"
    options = ("--devkit-heap", "--jobs", "1", "--only", "pod-budget", "--timeout", str(PATIENCE_S))
    done = subprocess.run([sys.executable, script, *options], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "2 matching, 0 different, 0 skipped" in done.stdout
