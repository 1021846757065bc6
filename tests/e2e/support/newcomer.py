"""A user at a terminal, for tests of the developer workflow."""

import os
import re
import shutil
import signal
import subprocess
import threading
import time
import urllib.error
import urllib.request
from pathlib import Path

import pytest
from kube32_build.system_packages import MissingPackages

from kube32.console.errors import UserError
from kube32.sdk import compilers
from tests.conftest import BIN, SimCluster
from tests.patience import PATIENCE_S

ALL_TEMPLATES = bool(os.environ.get("KUBE32_ALL_TEMPLATES"))
"""Set by `make templates`."""
DEBIAN_RUST = ["cargo", "libstd-rust-dev-wasm32", "lld-14"]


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

    def develops(self, *options: str) -> "Dev":
        """Leaves `kube32-cli dev` running in another terminal."""
        return Dev(self, *options)


class Dev:
    """`kube32-cli dev`, with its lines as they come."""

    def __init__(self, newcomer: Newcomer, *options: str) -> None:
        self._folder = newcomer.folder
        self._process = subprocess.Popen(
            ["kube32-cli", "dev", *options],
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
        draft = path.with_name(f".{path.name}.new")
        draft.write_text(text.replace(old, new))
        draft.replace(path)

    def interrupt(self) -> None:
        """Ctrl-C."""
        self._process.send_signal(signal.SIGINT)

    def ended(self) -> int:
        """The exit code."""
        return self._process.wait(PATIENCE_S)


def need(language: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """Skips the test where the language's compiler cannot be had."""
    if language == "assemblyscript" and shutil.which("npm") is None:
        pytest.skip("AssemblyScript needs npm")
    if language != "rust":
        return
    try:
        compilers.cargo()
    except UserError:
        # rustup's own server may be out of reach; Debian has a compiler too.
        monkeypatch.setenv("PATH", f"/usr/bin{os.pathsep}{os.environ['PATH']}")
        try:
            compilers.cargo()
        except UserError:
            raise MissingPackages(DEBIAN_RUST) from None
