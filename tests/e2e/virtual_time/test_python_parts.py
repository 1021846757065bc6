"""Parts that a test writes in Python, on the simulator and the firmware. The cases are in the folder python_parts."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.e2e.support.devkit import devkit_program


def run_cases(project, tmp_path, *options):
    folder = shutil.copytree(Path(__file__).with_name("python_parts") / project, tmp_path / project)
    environment = {name: value for name, value in os.environ.items() if name != "KUBE32_K32NODE"}
    environment["PYTEST_DISABLE_PLUGIN_AUTOLOAD"] = "1"
    command = [sys.executable, "-m", "pytest", "-p", "kube32.pytest_plugin", "-q", *options]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, env=environment)


@pytest.mark.parametrize(("project", "cases"), [("buses", 3), ("room", 1)])
def test_the_cases_pass_on_both_engines(project, cases, tmp_path):
    devkit_program()
    done = run_cases(project, tmp_path, "cases.py", "--kube32=both", "--kube32-no-skips")
    assert done.returncode == 0 and f"{2 * cases} passed" in done.stdout, done.stdout + done.stderr


def test_the_sweep_replays_a_part(tmp_path):
    devkit_program()
    done = run_cases("doser", tmp_path, "cases.py", "--kube32=firmware")
    findings = [file.read_text() for file in (tmp_path / "doser").rglob("*.yaml")]
    assert done.returncode == 1 and findings, done.stdout + done.stderr
    assert all("address: 32" in finding for finding in findings)
