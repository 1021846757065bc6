"""docs/guide/first-pod.md#a-thermostat as a newcomer types it, without hardware."""

import re
from contextlib import closing

import pytest

from tests.conftest import own_port
from tests.e2e.support.shell import Shell
from tests.e2e.support.transcripts import comparable
from tests.support.manual import MANUAL, guide

GUIDE = guide("first-pod.md").rpartition("\n## A thermostat\n")[2]
# A reader repeats these until the cluster has caught up.
REPEATED = re.compile(r"kube32-cli devices( get|$)|kubectl (get|logs)")


def session():
    """Each command of the console blocks, with the lines that it prints there."""
    blocks = "".join(re.findall(r"```console\n(.*?)```", GUIDE, re.DOTALL))
    commands = [part.splitlines() for part in re.split(r"^\$ ", blocks, flags=re.MULTILINE)[1:]]
    return [(lines[0], lines[1:]) for lines in commands]


def follow_ingress(shell, printed):
    """Another cluster may take the Ingress port while this one is down, so each start can print a new address."""
    if found := re.search(r"Ingresses are at (\S+)\.", printed):
        shell.environment["HOME_URL"] = found[1]


@pytest.fixture
def shell(tmp_path):
    for name in ("examples", "firmware"):
        (tmp_path / name).symlink_to(MANUAL / name)
    with closing(Shell(tmp_path)) as made:
        yield made


@pytest.mark.tier("nightly")
def test_the_tutorial_as_it_is(shell, control_plane_kind):
    for command, shown in session():
        if command.startswith("kube32-cli deploy"):
            settings = re.findall(r"```yaml\n(.*?)```", GUIDE, re.DOTALL)[0]
            if (
                shell.folder / "heating/build/thermostat.wasm"
            ).exists():  # the upgrade step for the guide of 0.8.0
                settings += "build: {module: build/thermostat.wasm}\n"
            (shell.folder / "heating/devices.yaml").write_text(settings)
        if command.startswith("kube32-sim up"):
            board = " --control-plane devkit" * (control_plane_kind == "firmware")
            done = shell.run(f"{command} --listen 127.0.0.1:{own_port()}{board}")
            assert done.returncode == 0, done.stderr
            follow_ingress(shell, done.stdout)
        elif command.startswith("curl"):
            shell.until(command, lambda printed, shown=shown: printed.splitlines() == shown)
        elif REPEATED.match(command):
            shell.until(
                command, lambda printed, shown=shown: comparable(printed.splitlines()) == comparable(shown)
            )
        else:
            done = shell.run(command)
            assert done.returncode == 0, f"{command}\n{done.stdout}{done.stderr}"
            assert not shown or comparable(done.stdout.splitlines()) == comparable(shown), command
            follow_ingress(shell, done.stdout)
