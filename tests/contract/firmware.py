"""Runs the firmware's core: its verbs, and scripts of commands, natively. Built once for a test run."""

import os
import subprocess
from collections.abc import Iterable
from functools import cache
from pathlib import Path
from urllib.parse import quote, unquote

import pytest
from kube32_build.compile import emulate, toolchain, xtensa
from kube32_build.compile.core import core_variant

from kube32.console.errors import UserError
from tests.support.builds import build


@cache
def core() -> Path:
    """The program k32core, built when a test first asks for it."""
    return build("native", core_variant(), "k32core") / "k32core"


def run(
    *arguments: str | Path, stdin: bytes = b"", environment: dict[str, str] | None = None
) -> subprocess.CompletedProcess[bytes]:
    """One verb; its output and exit code. `environment` is added to this process's."""
    env = {**os.environ, **(environment or {})}
    return subprocess.run(
        [core(), *arguments], input=stdin, capture_output=True, check=False, timeout=300, env=env
    )


def script(lines: Iterable[str], place: Path, environment: dict[str, str] | None = None) -> list[str]:
    """The answers to the commands of a session, one for each line. `place` is a folder for its file."""
    wanted = list(lines)
    path = place / "script.txt"
    path.write_text("".join(f"{line}\n" for line in wanted))
    done = run("script", path, environment=environment)
    answers = done.stdout.decode().splitlines()
    assert len(answers) == len(wanted), (
        f"{len(answers)} answers to {len(wanted)} commands, exit code {done.returncode}: {done.stderr.decode()}"
    )
    return answers


@cache
def emulator() -> Path:
    """The core for the emulated Xtensa, built when a test first asks for it; skips where it cannot be."""
    try:
        toolchain.set_up()
    except UserError as missing:
        pytest.skip(f"no Xtensa toolchain: {missing}")
    return xtensa.build()


def emulated(*arguments: str | Path) -> subprocess.CompletedProcess[bytes]:
    """One verb on the emulated Xtensa."""
    command = emulate.command([str(argument) for argument in arguments], program=emulator())
    return subprocess.run(command, capture_output=True, check=False, timeout=300)


def word(text: str | bytes | Path) -> str:
    """One word of a command: names and paths with all but [A-Za-z0-9_./-] as %XX; "%" when empty."""
    raw = text if isinstance(text, bytes) else str(text).encode()
    return quote(raw, safe="/").replace("~", "%7E") or "%"


def plain(text: str) -> bytes:
    """What `word` was made from."""
    return b"" if text == "%" else unquote(text, encoding="latin-1").encode("latin-1")
