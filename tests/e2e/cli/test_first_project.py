"""docs/guide/first-project.md as a newcomer types it, without hardware."""

import re
from contextlib import closing

import pytest

from tests.conftest import own_port
from tests.e2e.support.devkit import k32node
from tests.e2e.support.shell import Shell
from tests.e2e.support.transcripts import comparable
from tests.support.manual import MANUAL

GUIDE = (MANUAL / "docs/guide/first-project.md").read_text(encoding="utf-8")
# A reader repeats these until the board has caught up.
REPEATED = re.compile(r"kube32-cli (devices( get|$)|projects)")


@pytest.fixture
def shell(tmp_path):
    with closing(Shell(tmp_path)) as made:
        yield made


def follow(shell, command, shown):
    if REPEATED.match(command):
        shell.until(command, lambda printed: comparable(printed.splitlines()) == comparable(shown))
        return
    done = shell.run(command)
    assert done.returncode == 0, f"{command}\n{done.stdout}{done.stderr}"
    assert not shown or done.stdout.splitlines() == shown, command


@pytest.mark.parametrize("kind", ["firmware", pytest.param("simulator", marks=pytest.mark.tier("nightly"))])
def test_the_page_as_it_is(shell, kind):
    assert "kubectl" not in GUIDE
    board = ""
    if kind == "firmware":
        shell.environment["KUBE32_K32NODE"], board = str(k32node()), " --control-plane devkit"
    for language, block in re.findall(r"```(yaml|python|console)\n(.*?)```", GUIDE, re.DOTALL):
        if language != "console":
            (shell.folder / block.splitlines()[0].removeprefix("# ")).write_text(block)
            continue
        for command, *shown in (
            part.splitlines() for part in re.split(r"^\$ ", block, flags=re.MULTILINE)[1:]
        ):
            options = f" --listen 127.0.0.1:{own_port()}{board}" * command.startswith("kube32-sim up")
            follow(shell, command + options, shown)
            if command == "kube32-cli logs attic":
                shell.until(command, lambda printed: "deployment/attic: new record: 12" in printed)
                shell.until("kube32-cli remove attic --plan", lambda printed: "saved state" in printed)
            if "device/air created" in shown:  # the sensor must be there after a restart, too
                assert "cannot save" not in shell.run("kube32-sim stop").stdout
                follow(shell, "kube32-sim start", [])
                shell.until("kube32-cli devices", lambda printed: printed.count("Healthy") == 3)
    if kind == "simulator":
        follow(shell, "kube32-cli test attic", [])
