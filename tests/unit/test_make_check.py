"""`make check` gives the slow linters only the edited files, and `make lint` gives them every file."""

import shutil
import subprocess
import sys

import pytest
from tests.conftest import ROOT

pytestmark = pytest.mark.tier("slow")


@pytest.fixture
def clone(tmp_path):
    """A clone with two C++ files, of which edited.cpp has an uncommitted change."""
    for folder in ("tests", "firmware", "scripts", ".venv/bin"):
        (tmp_path / folder).mkdir(parents=True)
    for name in ("Makefile", "tests/edited.py", "scripts/lint_wording.py"):
        shutil.copy(ROOT / name, tmp_path / name)
    (tmp_path / "tests/__init__.py").touch()
    (tmp_path / ".venv/bin/python").symlink_to(sys.executable)
    (tmp_path / "firmware/src").mkdir()
    for name in ("edited", "other"):
        (tmp_path / f"firmware/src/{name}.cpp").write_text('auto text = "the file is not there";\n')
    git = ["git", "-c", "user.name=test", "-c", "user.email=test@example.invalid"]
    for command in (["init"], ["add", "."], ["commit", "--no-gpg-sign", "-m", "Start"]):
        subprocess.run([*git, *command], cwd=tmp_path, check=True, capture_output=True)
    with (tmp_path / "firmware/src/edited.cpp").open("a") as file:
        file.write("int added;\n")
    return tmp_path


@pytest.mark.parametrize(("goals", "is_complete"), [("check", False), ("lint", True), ("check lint", True)])
def test_only_make_check_skips_the_files_that_were_not_edited(clone, monkeypatch, goals, is_complete):
    for inherited in ("MAKEFLAGS", "ARGS"):  # from the make that runs these tests
        monkeypatch.delenv(inherited, raising=False)
    make = ["make", "--dry-run", "--assume-old=.venv/.test", *goals.split()]
    commands = subprocess.run(make, cwd=clone, capture_output=True, text=True, check=True).stdout.splitlines()
    (formatter,) = (line for line in commands if "clang-format" in line)
    (wording,) = (line for line in commands if "lint_wording" in line)
    (new_files,) = (line for line in commands if "lint_new_files" in line)
    findings = subprocess.run(wording, shell=True, cwd=clone, capture_output=True, text=True).stdout
    for checked in (formatter, findings):
        assert "edited.cpp" in checked
        assert ("other.cpp" in checked) == is_complete
    assert ("edited.cpp" not in new_files) == is_complete
