"""pytest --kube32-coverage adds up all cases."""

import os
import subprocess
import sys

from tests.e2e.coverage.support import counted_in, expected_in
from tests.support.checking import write

PROGRAM = {
    "main.py": """\
from kube32 import route  # =2
@route("/")
def index(request):  # =2
    return "home"  # =3
@route("/unused")
def unused(request):  # =2
    return "unused"  # =0
""",
    "test_home.py": """\
import pytest
@pytest.mark.parametrize("count", [1, 2])
def test_home(project, count):
    for _ in range(count):
        project.step(request="/")
    assert count == 1
""",
}
RULES = {
    "devices.yaml": "devices:\n  lamp: {driver: switch, pins: {pin: 15}}\n",
    "test_lamp.py": "def test_lamp(project):\n    project.advance('1s')\n",
}


def run_pytest(folder, files, *options):
    write(folder, files | {"pytest.ini": ""})
    environment = os.environ | {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTEST_ADDOPTS": ""}
    environment["KUBECONFIG"] = str(folder / "kubeconfig")
    plugins = ["-p", "kube32.pytest_plugin", "-p", "xdist.plugin"]
    command = [sys.executable, "-m", "pytest", *plugins, "--kube32-coverage=out/lcov.info", *options]
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True)


def test_the_cases_of_two_workers_add_up_although_one_fails(tmp_path):
    done = run_pytest(tmp_path / "app", PROGRAM, "-n", "2")
    assert "1 failed, 1 passed" in done.stdout, done.stdout + done.stderr
    assert counted_in(tmp_path / "app") == expected_in(PROGRAM)
    assert "main.py    4 of 5   80%   7\n" in done.stdout


def test_a_suite_without_countable_code_fails_with_the_cause(tmp_path):
    done = run_pytest(tmp_path / "app", RULES)
    assert "1 passed" in done.stdout, done.stdout + done.stderr
    assert "cannot measure the coverage of app: it has no program" in done.stdout
    assert done.returncode == 4


def test_the_firmware_alone_is_refused(tmp_path):
    assert "counts on the simulator" in run_pytest(tmp_path, {}, "--kube32=firmware").stderr
