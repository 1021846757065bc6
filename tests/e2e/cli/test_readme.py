"""The README's session, typed again: each command works and prints what the README says."""

import os
import re
import shlex
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.conftest import BIN, ROOT
from tests.patience import PATIENCE_S

BLOCK = re.compile(r"```console\n(.*?)```", re.S)


def session() -> list[tuple[str, list[str]]]:
    """Every `$ ` command of the README's console blocks with the lines that it prints there."""
    found: list[tuple[str, list[str]]] = []
    for block in BLOCK.findall((ROOT / "README.md").read_text()):
        for line in block.splitlines():
            if line.startswith("$ "):
                found.append((line[2:], []))
            else:
                found[-1][1].append(line)
    return found


def same(shown: list[str], printed: list[str]) -> bool:
    """Equal but for what differs from run to run: words with digits in them, and spacing."""

    def words(lines: list[str]) -> list[list[str]]:
        return [["#" if re.search(r"\d|-[a-z0-9]{5}$", w) else w for w in line.split()] for line in lines]

    # How many phases of a move are seen depends on how fast it is.
    phases = re.compile(r"\d+ ms  (Pending|Saving|Moving)")
    return words([s for s in shown if not phases.search(s)]) == words(
        [p for p in printed if not phases.search(p)]
    )


@pytest.fixture
def home(tmp_path: Path) -> Iterator[tuple[Path, dict[str, str]]]:
    """A home directory and the environment. The cluster that the session leaves there is removed."""
    environment = {**os.environ, "HOME": str(tmp_path), "PATH": f"{BIN}{os.pathsep}{os.environ['PATH']}"}
    environment.pop("KUBECONFIG", None)
    (tmp_path / "examples").symlink_to(ROOT / "examples")
    yield tmp_path, environment
    for lock in (tmp_path / ".kube32").glob("*/lock"):
        subprocess.run(["kube32-sim", "rm", lock.parent.name], env=environment, check=True)


def test_the_session_of_the_readme(home: tuple[Path, dict[str, str]]) -> None:
    folder, environment = home
    commands = session()
    assert len(commands) > 8
    for command, shown in commands:
        done = subprocess.run(
            shlex.split(command),
            env=environment,
            cwd=folder,
            capture_output=True,
            text=True,
            timeout=PATIENCE_S,
        )
        assert done.returncode == 0, f"{command}\n{done.stdout}{done.stderr}"
        printed = done.stdout.replace(str(folder), "/home/you").splitlines()
        assert same(shown, printed), f"{command}\n{done.stdout}"
