"""Which installer scripts/venv.sh uses."""

import os
import shutil
import subprocess

import pytest
from tests.conftest import ROOT

PYTHON = """#!/bin/sh
echo "$*" >>calls
case "$*" in
"-m pip config list") echo "$SETTING" ;;
$FAILING) exit 1 ;;
esac
"""


def install(folder, setting="", failing="nothing"):
    """Runs the script with a mock Python. Returns its exit code, and the installers that got the project."""
    (folder / "scripts").mkdir()
    script = shutil.copy(ROOT / "scripts/venv.sh", folder / "scripts")
    python = folder / ".venv/bin/python"
    python.parent.mkdir(parents=True)
    python.write_text(PYTHON)
    python.chmod(0o755)
    environment = {**os.environ, "SETTING": setting, "FAILING": failing, "CONSTRAINTS": "pins.txt"}
    done = subprocess.run([script, "demo", "test"], env=environment, capture_output=True)
    calls = (folder / "calls").read_text().splitlines()
    return done.returncode, [call.split()[1] for call in calls if "-c pins.txt -e .[demo,test]" in call]


def test_uv_installs_the_pinned_versions(tmp_path):
    assert install(tmp_path, "global.timeout='60'") == (0, ["uv"])


@pytest.mark.parametrize("name", ["global.index-url", ":env:.index-url", "install.no-index", "global.proxy"])
def test_uv_does_not_bypass_the_index_or_proxy_of_pip(tmp_path, name):
    assert install(tmp_path, f"{name}='value'") == (0, ["pip"])


def test_pip_is_used_where_uv_has_no_wheel(tmp_path):
    assert install(tmp_path, failing="-m pip install * uv") == (0, ["pip"])


def test_pip_is_used_after_uv_fails(tmp_path):
    assert install(tmp_path, failing="-m uv *") == (0, ["uv", "pip"])


def test_the_script_fails_if_both_fail(tmp_path):
    assert install(tmp_path, failing="* -e *") == (1, ["uv", "pip"])
