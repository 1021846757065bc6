"""docs/guide/first-pod.md as a newcomer types it, in each language; and that each command names the next one."""

import os
import re
import urllib.error
import urllib.request
from collections.abc import Iterator
from pathlib import Path

import pytest

from kube32.sdk.languages import LANGUAGES
from tests.conftest import BIN, SimCluster
from tests.e2e.support.newcomer import Newcomer, need
from tests.e2e.support.transcripts import comparable
from tests.support.manual import guide

GUIDE = guide("first-pod.md").partition("\n## A thermostat\n")[0]  # test_thermostat.py has the rest


def sessions() -> list[list[tuple[str, list[str]]]]:
    """The commands of each console block, with the lines that they print there."""
    found = []
    for block in re.findall(r"```console\n(.*?)```", GUIDE, re.DOTALL):
        commands = [part.splitlines() for part in re.split(r"^\$ ", block, flags=re.MULTILINE)[1:]]
        found.append([(lines[0], lines[1:]) for lines in commands])
    return found


@pytest.fixture(scope="module")
def desk(tmp_path_factory: pytest.TempPathFactory) -> Iterator[SimCluster]:
    """The guide's cluster of two nodes."""
    found = SimCluster(tmp_path_factory.mktemp("desk"))
    try:
        found.control_plane("control", "--nodes", "2")
        yield found
    finally:
        found.close()


@pytest.fixture
def newcomer(desk: SimCluster, tmp_path: Path) -> Iterator[Newcomer]:
    found = Newcomer(desk, tmp_path)
    yield found
    if (found.folder / "pod.yaml").exists():
        found.types("kubectl delete -f pod.yaml")


def test_the_guide_as_it_is(newcomer: Newcomer) -> None:
    for command, shown in [entry for session in sessions() for entry in session]:
        if command == "kube32-cli dev":
            develops_as_shown(newcomer, shown)
            continue
        printed = newcomer.types(command)
        assert comparable(printed) == comparable([line.replace("desk", "control") for line in shown]), command


def develops_as_shown(newcomer: Newcomer, shown: list[str]) -> None:
    """Saves and interrupts where the guide does, and reads its lines between."""
    with newcomer.develops() as dev:
        for line in shown:
            if line == "^C":
                dev.interrupt()
                continue
            if line == "main.c changed":
                dev.save("You are", "You are our")
            assert comparable([dev.line()]) == comparable([line])
        assert dev.ended() == 0
    assert "You are our guest" in newcomer.types("curl again")[0]


def test_dev_leaves_the_pod_alone_until_a_source_compiles_and_says_where_it_traps(newcomer: Newcomer) -> None:
    newcomer.types("kube32-cli new hello --lang c")
    newcomer.folder /= "hello"
    with newcomer.develops() as dev:
        newcomer.address = dev.until("next: curl ").removeprefix("next: curl ")
        dev.until("Watching for changes")
        newcomer.answers("Hello! You are visitor 1.")

        dev.save("begin(200);", "begin(200)")
        dev.until("error: expected ';'")
        assert dev.until("does not compile").endswith(
            "hello is still running the previous build (save a source file to try again)"
        )
        assert newcomer.types("curl /") == ["Hello! You are visitor 2."]

        dev.save("begin(200)", "begin(200 / (int)(visitors / 2));")
        dev.until("hello restarted with the new build")
        newcomer.provokes()
        number = (newcomer.folder / "main.c").read_text().partition("200 / ")[0].count("\n") + 1
        said = f"wasm trap: integer divide by zero in k32_handle, at main.c:{number}"
        assert dev.until("wasm trap") == f"[kube32] exit code 136: {said}"
        assert "module byte" in newcomer.types("kubectl describe pod -l app=hello | grep 'wasm trap'")[0]

        dev.save("A pod", "My pod", "README.md")
        dev.until("was not restarted: the module is unchanged")
        newcomer.types("kubectl delete deployment hello")
        dev.save("My pod", "Our pod", "README.md")
        dev.until("hello was deleted and has been redeployed")
        dev.interrupt()
        assert dev.until("is still running").endswith("kube32-cli remove hello")


@pytest.mark.parametrize("language", [name for name in LANGUAGES if name != "c"])
def test_each_command_names_the_next_one_until_the_pod_answers(
    newcomer: Newcomer, language: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    need(language, monkeypatch)
    newcomer.environment["PATH"] = f"{BIN}{os.pathsep}{os.environ['PATH']}"
    printed = newcomer.types(f"kube32-cli new hello --lang {language}")
    for _ in range(3):
        assert printed[-1].startswith("next: "), printed
        printed = newcomer.types(printed[-1].removeprefix("next: "))
    assert printed == ["Hello! You are visitor 1."]
    assert newcomer.types("curl again") == ["Hello! You are visitor 2."]
    with pytest.raises(urllib.error.HTTPError, match="404"):
        urllib.request.urlopen(f"{newcomer.address}favicon.ico")
