"""Released commits, exported from this repository's history into build/releases.

Only the latest release runs as a peer. Tests of older ones use the stored data in tests/e2e/durability/releases.
That data cannot include other projects' code, so such a test still gets its Python runtime from the release's sources.
"""

import os
import shlex
import shutil
import subprocess
import sys
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from kube32_build.compile.build import need_native
from kube32_build.steps import alone

from kube32.contract import paths

LATEST = "147d37c5"
LATEST_VERSION = "0.9.0"
_MAINS = {"sim": "kube32.sim.main", "cli": "kube32.cli.main", "build": "kube32_build.main"}
_PRINT_RUNTIME = (
    "import sys; from kube32.python.runtime import runtime; sys.stdout.buffer.write(runtime().data)"
)


@dataclass(frozen=True)
class Release:
    """`sim`, `cli` and `build` are its commands. Under their usual names, tests.warm would run today's."""

    tree: Path
    sim: Path
    cli: Path
    build: Path
    k32node: Path


def sources(commit):
    tree = paths.build_dir() / "releases" / commit
    with alone(tree.with_name(f"{commit}-lock")):
        if not (tree / "exported").exists():
            shutil.rmtree(tree, ignore_errors=True)
            tree.mkdir()
            archive = subprocess.check_output(["git", "archive", commit], cwd=paths.ROOT)
            subprocess.run(["tar", "x"], input=archive, cwd=tree, check=True)
            (tree / "exported").touch()
    return tree


def python_runtime(commit):
    """The release's build of MicroPython."""
    environment = os.environ | _variables(sources(commit))
    return subprocess.check_output([sys.executable, "-P", "-c", _PRINT_RUNTIME], env=environment)


def latest(*, with_firmware=True):
    return release(LATEST, with_firmware=with_firmware)


@cache
def release(commit, *, with_firmware=True):
    """The first call in a clone compiles its k32node."""
    tree = sources(commit)
    with alone(tree.with_name(f"{commit}-lock")):
        commands = {name: _command(tree, name) for name in _MAINS}
        if with_firmware and not (tree / "built").exists():
            need_native()
            options = ["--board", "native", "--variant", "unoptimized", "--target", "k32node"]
            subprocess.run([commands["build"], "build", *options], check=True)
            (tree / "built").touch()
    return Release(tree, **commands, k32node=tree / "build/native-unoptimized/k32node")


def _variables(tree):
    return {"PYTHONPATH": f"{tree / 'host'}:{tree}", paths.BUILD_VARIABLE: str(tree / "build")}


def _command(tree, name):
    command = tree / "bin" / name
    if not command.exists():
        python = shlex.join([sys.executable, "-P", "-c", f"from {_MAINS[name]} import main; main()"])
        variables = shlex.join(f"{variable}={value}" for variable, value in _variables(tree).items())
        command.parent.mkdir(exist_ok=True)
        command.write_text(f'#!/bin/sh\nexec env {variables} {python} "$@"\n')
        command.chmod(0o755)
    return command
