"""make clean and make demo leave a cluster alone that runs."""

import fcntl
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from examples.demo import Progress, free_folder
from kube32_build.compile import build, pypi_tools
from kube32_build.steps import run
from tests.conftest import ROOT


def test_make_clean_deletes_nothing_under_a_running_cluster(tmp_path: Path) -> None:
    shutil.copy(ROOT / "Makefile", tmp_path)
    (tmp_path / "scripts").mkdir()
    shutil.copy(ROOT / "scripts" / "running.py", tmp_path / "scripts")
    python = tmp_path / ".venv" / "bin" / "python"
    python.parent.mkdir(parents=True)
    python.symlink_to(sys.executable)
    (tmp_path / "build").mkdir()
    cluster = subprocess.Popen([python, "-c", "input()", "kube32.sim"], stdin=subprocess.PIPE)
    try:
        done = subprocess.run(["make", "clean"], cwd=tmp_path, capture_output=True, text=True)
        assert done.returncode and f"process {cluster.pid} is running from this directory" in done.stderr, (
            done
        )
        assert python.exists() and (tmp_path / "build").exists()
    finally:
        cluster.communicate(b"\n")
    subprocess.run(["make", "clean"], cwd=tmp_path, check=True, capture_output=True)
    assert not python.exists() and not (tmp_path / "build").exists()


def test_make_demo_works_in_a_folder_with_any_name(tmp_path: Path) -> None:
    place = tmp_path / "Zoë's kübe 32"
    for name in ("scripts/venv.sh", "pyproject.toml", "examples/demo.py", ".venv/.demo"):
        (place / name).parent.mkdir(parents=True, exist_ok=True)
        (place / name).write_text("import sys; print(sys.argv[1:])\n")
    shutil.copy(ROOT / "Makefile", place)
    (place / ".venv" / "bin").mkdir()
    (place / ".venv" / "bin" / "python").symlink_to(sys.executable)
    wanted = str(place / "a b")
    for arguments, given in (["KEEP=1"], ["--keep"]), ([f"STATE={wanted}"], ["--state", wanted]):
        command = ["make", "--silent", "--old-file=.venv/.demo", "demo", *arguments]
        done = subprocess.run(command, cwd=place, capture_output=True, text=True)
        assert done.stdout == f"{given}\n", done


def test_a_demo_takes_another_folder_while_one_is_in_use(tmp_path: Path) -> None:
    locks = []
    for name in ("demo", "demo-2"):
        (tmp_path / name / "control").mkdir(parents=True)
        fd = os.open(tmp_path / name / "control" / "lock", os.O_RDWR | os.O_CREAT)
        os.write(fd, b"1")
        fcntl.flock(fd, fcntl.LOCK_EX)
        locks.append(fd)
    assert free_folder(tmp_path / "demo") == tmp_path / "demo-3"
    os.close(locks[0])
    assert free_folder(tmp_path / "demo") == tmp_path / "demo"
    os.close(locks[1])


def test_make_alone_prints_help_and_installs_nothing(tmp_path: Path) -> None:
    shutil.copy(ROOT / "Makefile", tmp_path)  # without scripts/, so no target could install anything
    done = subprocess.run(["make"], cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    targets = re.findall(r"^  make ([\w-]+)", done.stdout, re.MULTILINE)
    assert {"demo", "test", "deps"} <= set(targets)
    rules = re.findall(r"^([\w-]+):", (ROOT / "Makefile").read_text(), re.MULTILINE)
    assert set(targets) <= set(rules)


@pytest.mark.tier("slow")
def test_the_demo_shows_the_progress_of_a_build(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    steps = [f"add_custom_command(OUTPUT {n} COMMAND touch {n})" for n in range(25)]
    target = f"add_custom_target(steps DEPENDS {' '.join(map(str, range(25)))})"
    lines = ["cmake_minimum_required(VERSION 3.20)", "project(steps NONE)", *steps, target]
    (tmp_path / "CMakeLists.txt").write_text("\n".join(lines))
    run([pypi_tools.cmake() or "cmake", "-S", str(tmp_path), "-B", str(tmp_path / "build")])
    build.compile_all(tmp_path / "build", "steps", Progress())
    assert capsys.readouterr().out.split() == [f"{percent}%" for percent in range(0, 101, 10)]
