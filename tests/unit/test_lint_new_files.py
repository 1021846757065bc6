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


@pytest.fixture(autouse=True)
def counted_clang_tidy(tmp_path):
    """Puts a clang-tidy into `tmp_path`/bin that records its arguments in `tmp_path`/calls."""
    if (real := shutil.which("clang-tidy")) is None:
        raise MissingPackages(["clang-tidy"])
    program = tmp_path / "bin" / "clang-tidy"
    program.parent.mkdir()
    program.write_text(f'#!/bin/sh\necho "$@" >>{tmp_path}/calls\nexec {real} "$@"\n')
    program.chmod(0o755)
    shutil.copy(ROOT / ".clang-tidy", tmp_path)


def lint(folder, files, build="build"):
    """Writes the files and checks them, with `folder` as the clone."""
    for name, text in files.items():
        (folder / name).write_text(text)
    (folder / "calls").write_text("")
    command = [sys.executable, ROOT / "scripts/lint_new_files.py", *files]
    environment = os.environ | {
        "KUBE32_BUILD_DIR": str(folder / build),
        "KUBE32_CACHE_DIR": str(folder / "cache"),
        "PATH": f"{folder / 'bin'}{os.pathsep}{os.environ['PATH']}",
    }
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True)


def was_checked(folder, name):
    return name in (folder / "calls").read_text()


@pytest.mark.parametrize("name", ["b.cpp", "b.hpp"])
def test_a_finding_in_one_file_of_a_batch_is_reported(tmp_path, name):
    done = lint(tmp_path, {"a.cpp": CLEAN, name: FAULTY})
    assert done.returncode == 1
    assert f"{name}:1:" in done.stdout and "bugprone-integer-division" in done.stdout


def test_files_that_define_the_same_local_name_pass(tmp_path):
    done = lint(tmp_path, {"a.cpp": CLEAN, "b.cpp": CLEAN})
    assert done.returncode == 0, done.stdout


def test_a_result_is_reused_by_another_build_folder_until_the_tool_changes(tmp_path):
    assert lint(tmp_path, {"a.cpp": CLEAN}).returncode == 0
    assert was_checked(tmp_path, "a.cpp")
    assert lint(tmp_path, {"a.cpp": CLEAN}, build="other").returncode == 0
    assert not was_checked(tmp_path, "a.cpp")
    with (tmp_path / "bin" / "clang-tidy").open("a") as program:
        program.write("# another version\n")
    assert lint(tmp_path, {"a.cpp": CLEAN}).returncode == 0
    assert was_checked(tmp_path, "a.cpp")


def test_an_error_in_an_indirect_header_fails_with_a_warm_cache(tmp_path):
    source = {"a.cpp": '#include "outer.h"\ndouble third(Number n) { return n / 3 * 1.5; }\n'}
    (tmp_path / "outer.h").write_text('#include "inner.h"\n')
    (tmp_path / "inner.h").write_text("using Number = double;\n")
    assert lint(tmp_path, source).returncode == 0
    (tmp_path / "inner.h").write_text("using Number = int;\n")
    done = lint(tmp_path, source)
    assert done.returncode == 1 and "bugprone-integer-division" in done.stdout


def test_a_new_check_applies_with_a_warm_cache(tmp_path):
    (tmp_path / ".clang-tidy").write_text("Checks: '-*,performance-for-range-copy'\n")
    assert lint(tmp_path, {"a.cpp": FAULTY}).returncode == 0
    shutil.copy(ROOT / ".clang-tidy", tmp_path)
    assert lint(tmp_path, {"a.cpp": FAULTY}).returncode == 1


def test_a_header_that_needs_its_batch_passes_with_a_warm_cache_too(tmp_path):
    files = {"a.hpp": "using Number = int;\n", "b.hpp": "Number one();\n"}
    assert lint(tmp_path, files).returncode == 0
    done = lint(tmp_path, files | {"b.hpp": "Number two();\n"})
    assert done.returncode == 0, done.stdout
