"""`make fleet-demo`, which has a site with the firmware as its control plane."""

import subprocess
import sys

import pytest
from kube32_build.compile.build import need_native
from kube32_build.rigs.kubernetes import program

from tests.conftest import ROOT


@pytest.mark.tier("nightly")
def test_the_demo_keeps_the_state_in_both_sites():
    need_native()
    for name in ("kube-apiserver", "docker-registry"):
        program(name)
    done = subprocess.run([sys.executable, ROOT / "examples/fleet_demo.py"], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    assert done.stdout.endswith("The counter in office returned 3.\nThe counter in shed returned 3.\n")
