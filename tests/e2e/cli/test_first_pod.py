"""docs/guide/first-pod.md as a newcomer types it, in each language; and that each command names the next one."""

import os
import re
import shutil
import signal
import subprocess
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from pathlib import Path

import pytest
from kube32_build.system_packages import MissingPackages

from kube32.sdk import compilers
from kube32.sdk.errors import SdkError
from kube32.sdk.projects import LANGUAGES
from tests.conftest import BIN, ROOT, SimCluster
from tests.e2e.support.transcripts import comparable
from tests.patience import PATIENCE_S

GUIDE = (ROOT / "docs" / "guide" / "first-pod.md").read_text(encoding="utf-8")
DEBIAN_RUST = ["cargo", "libstd-rust-dev-wasm32", "lld-14"]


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


class Newcomer:
    """Somebody at a terminal. Compilers keep their caches between tests."""

    def __init__(self, cluster: SimCluster, folder: Path) -> None:
        self.folder = folder
        path = f"{BIN}{os.pathsep}{os.environ['PATH']}"
        self.environment = {**cluster.environment, "HOME": os.environ.get("HOME", str(folder)), "PATH": path}
        self.address = ""

    def types(self, command: str) -> list[str]:
        """Runs a command and returns what it prints."""
        if command.startswith("curl "):
            return self.asks().splitlines()
        done = subprocess.run(
            ["bash", "-c", command], cwd=self.folder, env=self.environment, capture_output=True, text=True
        )
        if "npm cannot install" in done.stderr:
            pytest.skip(f"npm cannot install AssemblyScript here: {done.stderr.splitlines()[0]}")
        assert done.returncode == 0, f"{command}\n{done.stdout}{done.stderr}"
        if entered := re.match(r"cd (\S+) && ", command):
            self.folder /= entered[1]
        if told := re.search(r"^next: curl (\S+)$", done.stdout, re.MULTILINE):
            self.address = told[1]
        return done.stdout.splitlines()

    def asks(self) -> str:
        """The Service's answer. It may be a moment behind its pods."""
        for _ in range(PATIENCE_S * 10):
            try:
                with urllib.request.urlopen(self.address) as answer:
                    return str(answer.read(), "utf-8")
            except urllib.error.HTTPError as error:
                assert error.code in (404, 503)
            time.sleep(0.1)
        raise AssertionError("no answer")

    def answers(self, words: str) -> None:
        """Asks, and compares what the pod says."""
        assert self.asks().strip() == words

    def provokes(self) -> None:
        """Asks until the pod fails at it. The Service may be a moment behind its pods."""
        code = 0
        while code in (0, 404, 503):
            try:
                urllib.request.urlopen(self.address).close()
            except urllib.error.HTTPError as error:
                code = error.code

    def develops(self) -> "Dev":
        """Leaves `kube32-cli dev` running in another terminal."""
        return Dev(self)


class Dev:
    """`kube32-cli dev`, with its lines as they come."""

    def __init__(self, newcomer: Newcomer) -> None:
        self._folder = newcomer.folder
        self._process = subprocess.Popen(
            ["kube32-cli", "dev"],
            cwd=newcomer.folder,
            env=newcomer.environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def __enter__(self) -> "Dev":
        return self

    def __exit__(self, *_: object) -> None:
        self._process.kill()
        self._process.communicate()

    def line(self) -> str:
        """The next line."""
        assert self._process.stdout is not None
        # A line that never comes ends the process, and so the reading.
        patience = threading.Timer(PATIENCE_S, self._process.kill)
        patience.start()
        try:
            return self._process.stdout.readline().rstrip("\n")
        finally:
            patience.cancel()

    def until(self, words: str) -> str:
        """The next line with these words."""
        seen = []
        while words not in (line := self.line()):
            seen.append(line)
            assert line or self._process.poll() is None, f"{words} never came: {seen}"
        return line

    def save(self, old: str, new: str, file: str = "main.c") -> None:
        """Saves a file as many editors do: the new one takes the place of the old one."""
        path = self._folder / file
        text = path.read_text()
        assert old in text
        draft = path.with_name(f".{file}.new")
        draft.write_text(text.replace(old, new))
        draft.replace(path)

    def interrupt(self) -> None:
        """Ctrl-C."""
        self._process.send_signal(signal.SIGINT)

    def ended(self) -> int:
        """The exit code."""
        return self._process.wait(PATIENCE_S)


@pytest.fixture
def newcomer(desk: SimCluster, tmp_path: Path) -> Iterator[Newcomer]:
    found = Newcomer(desk, tmp_path)
    yield found
    if (found.folder / "pod.yaml").exists():
        found.types("kubectl delete -f pod.yaml")


def need(language: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """Skips the test where the language's compiler cannot be had."""
    if language == "assemblyscript" and shutil.which("npm") is None:
        pytest.skip("AssemblyScript needs npm")
    if language != "rust":
        return
    try:
        compilers.cargo()
    except SdkError:
        # rustup's own server may be out of reach; Debian has a compiler too.
        monkeypatch.setenv("PATH", f"/usr/bin{os.pathsep}{os.environ['PATH']}")
        try:
            compilers.cargo()
        except SdkError:
            raise MissingPackages(DEBIAN_RUST) from None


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
            "hello is still running the previous build. Save a file to try again."
        )
        assert newcomer.types("curl /") == ["Hello! You are visitor 2."]

        dev.save("begin(200)", "begin(200 / (int)(visitors / 2));")
        dev.until("hello restarted with the new build")
        newcomer.provokes()
        number = (newcomer.folder / "main.c").read_text().partition("200 / ")[0].count("\n") + 1
        said = f"wasm trap: integer divide by zero in k32_handle, at main.c:{number}"
        assert dev.until("wasm trap") == f"[kube32] exit code 136: {said}"
        assert said in newcomer.types("kubectl describe pod -l app=hello | grep 'wasm trap'")[0]

        dev.save("A pod", "My pod", "README.md")
        dev.until("was not restarted: the module is unchanged")
        newcomer.types("kubectl delete deployment hello")
        dev.save("My pod", "Our pod", "README.md")
        dev.until("hello was deleted and has been redeployed")
        dev.interrupt()
        assert dev.until("is still running").endswith("kubectl delete -f pod.yaml")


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
