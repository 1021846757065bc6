"""clang-tidy checks a folder's files together, and must give each the result that it has alone."""

import os
import shutil
import subprocess
import sys

import pytest
from kube32_build.system_packages import MissingPackages
from tests.conftest import ROOT

pytestmark = pytest.mark.tier("slow")
CLEAN = "static int half(int n) { return n / 2; }\n"
FAULTY = "double third(int n) { return n / 3 * 1.5; }\n"


def lint(folder, files):
    if shutil.which("clang-tidy") is None:
        raise MissingPackages(["clang-tidy"])
    for name, text in files.items():
        (folder / name).write_text(text)
    shutil.copy(ROOT / ".clang-tidy", folder)
    command = [sys.executable, "scripts/lint_new_files.py", *(folder / name for name in files)]
    environment = {**os.environ, "KUBE32_BUILD_DIR": str(folder / "build")}
    return subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True)


@pytest.mark.parametrize("name", ["b.cpp", "b.hpp"])
def test_a_finding_in_one_file_of_a_batch_is_reported(tmp_path, name):
    done = lint(tmp_path, {"a.cpp": CLEAN, name: FAULTY})
    assert done.returncode == 1
    assert f"{name}:1:" in done.stdout and "bugprone-integer-division" in done.stdout


def test_files_that_define_the_same_local_name_pass(tmp_path):
    done = lint(tmp_path, {"a.cpp": CLEAN, "b.cpp": CLEAN})
    assert done.returncode == 0, done.stdout
