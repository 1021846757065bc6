"""The wheel, installed in another place than a checkout: from nothing to a pod that has moved."""

import json
import os
import re
import signal
import subprocess
import sys
import urllib.request
from collections.abc import Iterator
from importlib.metadata import Distribution, distribution
from pathlib import Path

import pytest
from kube32_build import release
from packaging.requirements import Requirement

from tests.conftest import BIN, own_port
from tests.patience import PATIENCE_S


def needed(name: str, extras: tuple[str, ...] = ()) -> dict[str, Distribution]:
    """What pip would install for a package beside it, as this environment has it."""
    found: dict[str, Distribution] = {}
    wanted = [Requirement(f"{name}[{','.join(extras)}]")]
    while wanted:
        asked = wanted.pop()
        there = distribution(asked.name)
        if asked.name in found:
            continue
        found[asked.name] = there
        for text in there.requires or []:
            requirement = Requirement(text)
            marker = requirement.marker
            if marker is None or any(marker.evaluate({"extra": extra}) for extra in {"", *asked.extras}):
                wanted.append(requirement)
    del found[name]
    return found


class Elsewhere:
    """A user with a virtual environment in a folder of his own."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.venv = folder / "venv"
        path = f"{self.venv / 'bin'}{os.pathsep}/usr/bin{os.pathsep}/bin"
        self.environment = {"HOME": str(folder), "PATH": path, "LANG": "C.UTF-8", "COLUMNS": "200"}
        # Compilers are slow where they have no cache yet.
        self.environment["ZIG_GLOBAL_CACHE_DIR"] = str(Path.home() / ".cache" / "zig")

    def install(self, wheel: Path) -> None:
        """Installs the wheel. What it needs comes from this environment, and nothing that it does not name."""
        subprocess.run([sys.executable, "-m", "venv", "--without-pip", self.venv], check=True)
        python = str(self.venv / "bin" / "python")
        pip = [
            sys.executable,
            "-m",
            "pip",
            "--python",
            python,
            "install",
            "--quiet",
            "--no-deps",
            "--no-index",
        ]
        subprocess.run([*pip, str(wheel)], check=True, cwd=self.folder)
        packages = next(self.venv.glob("lib/python*/site-packages"))
        for there in needed("kube32", ("demo", "pods")).values():
            for file in there.files or []:
                source = Path(str(there.locate_file(file.parts[0])))
                if file.parts[0] not in ("..", "__pycache__") and not (packages / source.name).exists():
                    (packages / source.name).symlink_to(source)
        (self.venv / "bin" / "kubectl").symlink_to(BIN / "kubectl")

    def types(self, command: str, folder: str = ".") -> str:
        """What a command prints."""
        done = subprocess.run(
            ["sh", "-c", command],
            cwd=self.folder / folder,
            env=self.environment,
            capture_output=True,
            text=True,
            timeout=2 * PATIENCE_S,
        )
        assert done.returncode == 0, f"{command}\n{done.stdout}{done.stderr}"
        return done.stdout


@pytest.fixture
def user(tmp_path: Path) -> Iterator[Elsewhere]:
    """Somebody who has the wheel and no checkout."""
    found = Elsewhere(tmp_path)
    found.install(release.make_wheel(tmp_path))
    yield found
    if (tmp_path / ".kube32" / "desk").exists():
        found.types("kube32-sim rm desk")


def ask(address: str) -> str:
    with urllib.request.urlopen(address, timeout=PATIENCE_S) as answer:
        return answer.read().decode().strip()


def test_everything_works_without_a_checkout(user: Elsewhere) -> None:
    place = user.types("python -c 'import kube32; print(kube32.__file__)'")
    assert place.startswith(str(user.venv))
    user.types(f"kube32-sim up desk --nodes 2 --listen 127.0.0.1:{own_port()}")
    user.types("kube32-cli new hello --lang c")
    user.types("kube32-cli build", "hello")
    address = re.search(r"next: curl (\S+)", user.types("kube32-cli deploy", "hello"))
    assert address and ask(address[1]) == "Hello! You are visitor 1."
    assert "Moved from" in user.types("kube32-cli move hello")
    assert ask(address[1]) == "Hello! You are visitor 2."
    command = ["kube32-cli", "ui", "--no-browser"]
    with subprocess.Popen(command, env=user.environment, stdout=subprocess.PIPE, text=True) as page:
        assert page.stdout is not None
        assert "<!doctype html>" in ask(page.stdout.readline().strip()).lower()
        page.send_signal(signal.SIGINT)
        assert page.wait(PATIENCE_S) == 0
    assert len(json.loads(user.types("kubectl get nodes -o json"))["items"]) == 2
    user.types("kube32-sim rm desk")
    assert not list((user.folder / ".kube32").iterdir())
