"""The README's session, typed again: each command works and prints what the README says."""

import os
import re
import shlex
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from kube32.python import runtime
from tests.conftest import BIN
from tests.e2e.support.projects import House
from tests.e2e.support.transcripts import comparable
from tests.e2e.virtual_time.running import passes
from tests.patience import PATIENCE_S
from tests.support.manual import MANUAL

BLOCK = re.compile(r"```console\n(.*?)```", re.S)


def session() -> list[tuple[str, list[str]]]:
    """Every `$ ` command of the README's console blocks with the lines that it prints there."""
    found: list[tuple[str, list[str]]] = []
    for block in BLOCK.findall((MANUAL / "README.md").read_text()):
        for line in block.splitlines():
            if line.startswith("$ "):
                found.append((line[2:], []))
            else:
                found[-1][1].append(line)
    return found


@pytest.fixture
def home(tmp_path: Path) -> Iterator[tuple[Path, dict[str, str]]]:
    """A home directory and the environment. The cluster that the session leaves there is removed."""
    environment = {**os.environ, "HOME": str(tmp_path), "PATH": f"{BIN}{os.pathsep}{os.environ['PATH']}"}
    environment.pop("KUBECONFIG", None)
    (tmp_path / "examples").symlink_to(MANUAL / "examples")
    yield tmp_path, environment
    for lock in (tmp_path / ".kube32").glob("*/lock"):
        subprocess.run(["kube32-sim", "rm", lock.parent.name], env=environment, check=True)


@pytest.mark.tier("fast")
def test_the_session_of_the_readme(home: tuple[Path, dict[str, str]]) -> None:
    folder, environment = home
    runtime.runtime()  # built first, because each command has a time limit
    commands = session()
    assert len(commands) > 8
    assert re.findall(r"visitor (\d+)", str(commands)) == ["1", "2", "3"], "start, migration, restart"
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
        assert comparable(printed) == comparable(shown), f"{command}\n{done.stdout}"
    program = re.findall(r"```python\n(.*?)```", (MANUAL / "README.md").read_text(), re.S)[0]
    assert program in (folder / "hello/main.py").read_text()


@pytest.fixture
def heating(tmp_path):
    """The folder of the README's project."""
    (tmp_path / "heating").mkdir()
    for name, text in re.findall(r"```yaml\n# (\S+)\n(.*?)```", (MANUAL / "README.md").read_text(), re.S):
        (tmp_path / name).write_text(text)
    return tmp_path / "heating"


def test_the_thermostat_of_the_readme(own_cluster, heating):
    board = re.search(r"kube32-sim up shed --hardware (\S+)", (MANUAL / "README.md").read_text())[1]
    own_cluster.control_plane("shed", "--hardware", board)
    own_cluster.cli("deploy", str(heating))
    house = House(own_cluster)
    house.turns("shed", 15, True)
    house.act("setpoint", action="set", value=21)
    house.turns("shed", 15, False)


def test_the_day_of_the_readme_passes_on_the_simulator(heating):
    assert re.search(r"(?m)^kube32-cli test heating$", (MANUAL / "README.md").read_text())
    assert "test.yaml:4 advance 24h" in passes(heating)


@pytest.mark.tier("nightly")
def test_the_day_of_the_readme_passes_on_the_firmware(heating):
    """It uses the other devkit, whose firmware the suite builds anyway."""
    assert "comparison ok     pin history" in passes(heating, "--control-plane", "devkit")


@pytest.mark.parametrize(
    ("shown", "printed", "matches"),
    [
        ("Hello! You are visitor 2.", "Hello! You are visitor 1.", False),
        ("Hello! You are guest 1.", "Hello! You are guest 3.", False),
        ('{"count":3,"ticks":4,"restored":1}', '{"count":1,"ticks":4,"restored":1}', False),
        ('{"count":3,"ticks":4,"restored":1}', '{"count":3,"ticks":4,"restored":0}', False),
        ('{"count":3,"ticks":4,"restored":1}', '{"count":3,"ticks":9,"restored":1}', True),
        ("next: curl http://127.0.0.1:31340/", "next: curl http://127.0.0.1:30052/", True),
    ],
)
def test_a_transcript_with_lost_state_does_not_match(shown: str, printed: str, matches: bool) -> None:
    assert (comparable([printed]) == comparable([shown])) is matches
