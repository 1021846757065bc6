"""Which tests CI selects for a change, and what it reports about the others."""

import fnmatch
import os
import re
import shlex
import subprocess
from itertools import chain

import pytest
from tests.conftest import ROOT
from tests.plugins import affected, budget, costs
from tests.support.pytest_runs import run, write_files

pytestmark = pytest.mark.tier("slow")
SLOW = {(f"tests/e2e/test_{number}.py", "slow"): 10 for number in range(30)}
NIGHTLY = {(f"tests/test_{seconds}.py", "nightly"): seconds for seconds in (100, 200, 300)}
REQUIRED = {("tests/devices/test_guarantees.py", "slow"): 50}
PASSES = "import pytest\n@pytest.mark.tier('nightly')\ndef test_it(): pass\n"
FAILS = PASSES.replace("pass", "assert 'planted' == 'failure'")


def chosen(seconds, budget_s, rotation=0, changed=(), using=(), named=(), change_budget_s=0):
    change = affected.Change({*changed}, {*using}, {*named})
    selection = budget.select(seconds, change, budget.Limits(budget_s, change_budget_s), rotation)
    assert sorted(chain(*selection.values())) == sorted(seconds)
    return seconds.keys() - {*selection[budget.NOT_RUN], *selection[budget.LEFT_OUT]}


@pytest.mark.parametrize("budget_s", [0, -500])
def test_changed_and_required_files_run_without_a_budget(budget_s):
    changed = ["tests/test_300.py", "tests/e2e/test_1.py"]
    groups = chosen(SLOW | NIGHTLY | REQUIRED, budget_s, changed=changed)
    assert {file for file, _ in groups} == {*changed, "tests/devices/test_guarantees.py"}


def test_the_rotation_gives_way_to_affected_tests():
    groups = chosen(SLOW | NIGHTLY, 420, changed=["tests/test_300.py"], using=[file for file, _ in NIGHTLY])
    assert sorted(map((SLOW | NIGHTLY).get, groups)) == [10, 10, 100, 300]


def test_only_affected_tests_use_the_budget_of_the_change():
    groups = chosen(SLOW | NIGHTLY | REQUIRED, 0, using=["tests/test_200.py"], change_budget_s=230)
    assert groups == {*REQUIRED, ("tests/test_200.py", "nightly")}


def test_a_test_that_uses_a_changed_file_precedes_a_cheaper_one_with_a_related_name():
    groups = chosen(NIGHTLY, 250, using=["tests/test_200.py"], named=["tests/test_100.py"])
    assert groups == {("tests/test_200.py", "nightly")}


def test_three_rotations_cover_the_slow_tier_if_its_thirds_fit():
    runs = [chosen(SLOW | NIGHTLY, 150, rotation) for rotation in (7, 8, 9)]
    assert set.union(*runs) == {*SLOW}


def test_spare_time_reaches_the_nightly_tier_in_rotation():
    assert {*chain(*(chosen(NIGHTLY, 300, rotation) for rotation in range(12)))} == {*NIGHTLY}


def test_the_required_and_recorded_files_exist():
    names = [path.relative_to(ROOT).as_posix() for path in ROOT.glob("tests/**/test_*.py")]
    assert [pattern for pattern in budget.ALWAYS if not fnmatch.filter(names, pattern)] == []
    assert {file for file, _ in costs.read(ROOT / costs.TABLE)} <= {*names}


@pytest.mark.parametrize(
    ("changed", "test"),
    [
        ("host/kairon/node/main.py", "tests/kairon/test_deaths.py"),
        ("host/kube32/system/names.py", "tests/portability/test_pods.py"),
        ("firmware/src/json/parser.cpp", "tests/fuzz/test_fuzz.py"),
        ("firmware/src/mqtt/packets.cpp", "tests/home_assistant/test_home_assistant.py"),
        ("tests/kairon/test_versions.py", "tests/kairon/test_versions.py"),
        ("kube32_build/compile/core.py", "tests/contract/test_k32l_firmware.py"),
        ("tests/e2e/durability/releases/a57265f.tar.gz", "tests/e2e/durability/test_released_data.py"),
        ("tests/kairon/conftest.py", "tests/kairon/host/test_host.py"),
    ],
)
def test_a_change_affects_its_tests_also_beside_an_unclassified_file(changed, test):
    change = affected.change_of(ROOT, [changed, "LICENSE"])
    assert test in change.using | change.named
    assert "tests/unit/test_polling.py" not in change.using | change.named


def test_the_folder_host_does_not_affect_the_tests_of_kairons_hosts():
    change = affected.change_of(ROOT, ["host/kube32/deploy/removal.py"])
    assert "tests/kairon/host/test_host.py" not in change.named


def git(folder, *arguments, date="2020-01-01T00:00:00Z"):
    command = ["git", "-c", "user.name=test", "-c", "user.email=test@example.invalid", *arguments]
    environment = os.environ | {"GIT_COMMITTER_DATE": date}
    subprocess.run(command, cwd=folder, env=environment, check=True, capture_output=True)


def commit(folder, day, files, hour=12):
    """The dates are years ago, so the default base cannot depend on today's date."""
    write_files(folder, files | {".gitignore": "__pycache__\n"})
    git(folder, "init")
    git(folder, "add", ".")
    git(folder, "commit", "--no-gpg-sign", "-m", "Edit", date=f"2020-01-{day:02}T{hour:02}:00:00Z")


def changed_files(folder, base=""):
    return sorted(affected.changed_files(folder, affected.find_base(folder, base)))


@pytest.mark.parametrize("budget_s", [0, -900])
def test_a_failure_in_a_changed_nightly_test_fails_a_run_whose_budget_is_used_up(tmp_path, budget_s):
    origin, clone = tmp_path / "origin", tmp_path / "clone"
    commit(origin, 1, {"tests/test_changed.py": PASSES, "tests/test_other.py": FAILS})
    commit(origin, 2, {"tests/test_changed.py": FAILS}, hour=3)
    commit(origin, 2, {"README.md": ""})
    git(tmp_path, "clone", origin, clone)
    done = run(clone, "budget", "-p", "xdist.plugin", "-n1", f"--budget={budget_s}", "--changed-since=")
    assert done.returncode == pytest.ExitCode.TESTS_FAILED, done.stdout + done.stderr
    assert "FAILED tests/test_changed.py::test_it" in done.stdout and "1 failed" in done.stdout
    assert budget.NOT_RUN not in done.stdout


def test_the_affected_tests_that_do_not_fit_are_listed_last_with_their_command(tmp_path):
    tests = {f"tests/kairon/test_{name}.py": PASSES for name in ("cheap", "costly", "unrecorded")}
    rows = "tests/kairon/test_cheap.py\tnightly\t10\ntests/kairon/test_costly.py\tnightly\t50\n"
    commit(tmp_path, 1, tests | {"tests/test_other.py": PASSES, costs.TABLE: f"{costs.HEADER}\n{rows}"})
    commit(tmp_path, 2, {"host/kairon/a.py": ""})
    done = run(tmp_path, "budget", "-p", "xdist.plugin", "-n1", "--budget=0", "--change-budget=55")
    assert done.returncode == 0 and "1 passed" in done.stdout, done.stdout + done.stderr
    assert "Left out: 1 file(s)" in done.stdout
    headline, _, command = done.stdout.partition(f"\n{budget.NOT_RUN}: ")[2].partition("\n")
    assert f"2 file(s) that the change affects, {50 + costs.ASSUMED_S['nightly']} s" in headline
    words = subprocess.check_output(["sh", "-c", f'make() {{ echo "$@"; }}\n{command}'], text=True)
    assert shlex.split(words) == [
        *("test", "ARGS=--tier=nightly"),
        *("tests/kairon/test_costly.py", "tests/kairon/test_unrecorded.py"),
    ]


def test_the_costliest_file_starts_first(tmp_path):
    seconds = {"a": 10, "b": 30, "c": 20}
    rows = "".join(f"tests/test_{name}.py\tnightly\t{cost}\n" for name, cost in seconds.items())
    commit(tmp_path, 1, {costs.TABLE: f"{costs.HEADER}\n{rows}"})
    commit(tmp_path, 2, {f"tests/test_{name}.py": PASSES for name in seconds})
    done = run(tmp_path, "budget", "--budget=0", "-rp")
    assert re.findall(r"PASSED tests/test_(\w)", done.stdout) == ["b", "c", "a"], done.stdout


def test_the_default_base_covers_the_last_12_hours_of_commits_and_the_uncommitted_files(tmp_path):
    commit(tmp_path, 1, {"first": ""})
    commit(tmp_path, 1, {"too-old": ""}, hour=23)
    commit(tmp_path, 2, {"recent": ""}, hour=1)
    commit(tmp_path, 2, {"last": ""})
    write_files(tmp_path, {"first": "edited", "untracked": ""})
    assert changed_files(tmp_path) == ["first", "last", "recent", "untracked"]
    assert changed_files(tmp_path, "HEAD~") == ["first", "last", "untracked"]
    assert changed_files(tmp_path, "0" * 40) == changed_files(tmp_path), "GitHub's base of a first push"


def test_the_default_base_covers_older_commits_that_are_not_pushed(tmp_path):
    origin, clone = tmp_path / "origin", tmp_path / "clone"
    commit(origin, 1, {"pushed": ""})
    git(tmp_path, "clone", origin, clone)
    commit(clone, 2, {"old": ""})
    commit(clone, 9, {"new": ""})
    assert changed_files(clone) == ["new", "old"]


def test_a_clone_without_the_base_fails_instead_of_selecting_nothing(tmp_path):
    origin, clone = tmp_path / "origin", tmp_path / "clone"
    commit(origin, 1, {"README.md": ""})
    commit(origin, 2, {"tests/test_changed.py": PASSES})
    git(tmp_path, "clone", "--depth=1", origin.as_uri(), clone)
    done = run(clone, "budget", "-p", "xdist.plugin", "-n1", "--budget=900")
    assert done.returncode == pytest.ExitCode.USAGE_ERROR and "git fetch --unshallow" in done.stderr
    assert "--rotation needs --budget" in run(clone, "budget", "--rotation=1").stderr
