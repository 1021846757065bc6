"""Small projects with traps for the drivers and the rules. tests/unit/rules/test_outputs.py has short forms."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest
from click.testing import CliRunner

from kube32.cli.command import app
from tests.conftest import BIN
from tests.e2e.support.devkit import devkit_program

PROJECTS = Path(__file__).with_name("trap_projects")


@pytest.mark.parametrize(
    ("name", "error"),
    [("negation", "'!' does not negate; write 'not'"), ("held-off", "no rule turns pump on")],
)
def test_a_trap_is_refused(name, error):
    folder = PROJECTS / name
    words = ["rules", "check", str(folder / "rules.yaml"), "--devices", str(folder / "devices.yaml")]
    done = CliRunner().invoke(app, words)
    assert (done.exit_code, f"rules.yaml:2: {error}" in done.output) == (2, True)


@pytest.mark.tier("nightly")
@pytest.mark.parametrize("name", sorted(path.parent.name for path in PROJECTS.glob("*/test.yaml")))
def test_a_project_passes_on_the_simulator_and_on_one_devkit(tmp_path, name):
    devkit_program()
    folder = shutil.copytree(PROJECTS / name, tmp_path / name)
    environment = {key: value for key, value in os.environ.items() if key != "KUBE32_K32NODE"}
    command = [BIN / "kube32-cli", "test", folder, "--control-plane", "devkit"]
    done = subprocess.run(command, capture_output=True, text=True, env=environment)
    assert done.returncode == 0 and " 0 failed" in done.stdout, done.stdout + done.stderr
    assert "firmware   ok     test.yaml" in done.stdout
