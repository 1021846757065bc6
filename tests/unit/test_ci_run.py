"""What `.ci/run` gives its last step and what it prints at its end. A script stands in for make."""

import os
import re
import subprocess

import pytest
from tests.conftest import ROOT
from tests.plugins import budget
from tests.support.pytest_runs import write_files

pytestmark = pytest.mark.tier("slow")
GROUPS = {
    ("tests/test_a.py", "slow"): 5,
    ("tests/test_b.py", "nightly"): 50,
    ("tests/test_c.py", "nightly"): 9,
}
NOT_RUN = list(budget.describe_not_run(GROUPS, GROUPS))
MAKE = """#!/bin/sh
echo "$*" >>calls.txt
[ "$1" != test-ci ] || { cat not-run.txt; exit $TEST_CI_CODE; }
"""


def run_ci(folder, minutes_before=0, test_ci_code=0):
    """Bash takes the age of the run from the variable SECONDS."""
    files = {".ci/run": (ROOT / ".ci/run").read_text(), "bin/make": MAKE, "scripts/deps.sh": "#!/bin/sh\n"}
    write_files(folder, files | {"not-run.txt": "\n".join(["1 passed", *NOT_RUN, "make: Error 1\n"])})
    for name in files:
        (folder / name).chmod(0o755)
    variables = {"SECONDS": minutes_before * 60, "ROTATION": 1, "TEST_CI_CODE": test_ci_code}
    environment = {name: str(value) for name, value in variables.items()}
    environment["PATH"] = f"{folder / 'bin'}{os.pathsep}{os.environ['PATH']}"
    return subprocess.run(["bash", ".ci/run"], cwd=folder, env=environment, capture_output=True, text=True)


def budgets(folder):
    last = (folder / "calls.txt").read_text().splitlines()[-1]
    return tuple(map(int, re.match(r"test-ci BUDGET=(\S+) CHANGE_BUDGET=(\S+)", last).groups()))


def test_it_ends_with_the_time_of_each_step_and_the_tests_to_run_by_hand(tmp_path):
    done = run_ci(tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr
    times = done.stdout.partition("== Times\n")[2]
    assert {*re.findall(r"^(\S+): \d+ s", times, re.MULTILINE)} == {
        *re.findall(r"^== (\S+) starts", done.stdout, re.MULTILINE),
        "total",
    }
    assert done.stdout.endswith("\n".join(NOT_RUN) + "\n")
    budget_s, change_budget_s = budgets(tmp_path)
    assert 0 < budget_s < change_budget_s


def test_the_last_step_runs_and_can_fail_after_the_fixed_steps_have_used_the_budget(tmp_path):
    done = run_ci(tmp_path, minutes_before=60, test_ci_code=1)
    assert done.returncode == 1
    assert done.stdout.endswith("\n".join([*NOT_RUN, "FAILED: test-ci\n"]))
    budget_s, change_budget_s = budgets(tmp_path)
    assert budget_s < 0 < change_budget_s
