"""The tools and the firmware of a released commit, built from this repository's history into build/releases."""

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

_MAINS = {"sim": "kube32.sim.main", "cli": "kube32.cli.main", "build": "kube32_build.main"}


@dataclass(frozen=True)
class Release:
    """`sim` and `cli` are its kube32-sim and kube32-cli. Under those names, tests.warm would run today's."""

    tree: Path
    sim: Path
    cli: Path
    k32node: Path


@cache
def release(commit, *, with_firmware=True):
    """The first call in a clone exports the commit and compiles its k32node, without optimization."""
    tree = paths.build_dir() / "releases" / commit
    program = tree / "build/native-unoptimized/k32node"
    with alone(tree.with_name(f"{commit}-lock")):
        if not (tree / "exported").exists():
            shutil.rmtree(tree, ignore_errors=True)
            tree.mkdir()
            archive = subprocess.check_output(["git", "archive", commit], cwd=paths.ROOT)
            subprocess.run(["tar", "x"], input=archive, cwd=tree, check=True)
            for name in _MAINS:
                _write_command(tree, name)
            (tree / "exported").touch()
        if with_firmware and not (tree / "built").exists():
            need_native()
            options = ["--board", "native", "--variant", "unoptimized", "--target", "k32node"]
            subprocess.run([tree / "bin/build", "build", *options], check=True)
            (tree / "built").touch()
    return Release(tree, tree / "bin/sim", tree / "bin/cli", program)


def _write_command(tree, name):
    python = shlex.join([sys.executable, "-P", "-c", f"from {_MAINS[name]} import main; main()"])
    variables = shlex.join([f"PYTHONPATH={tree / 'host'}:{tree}", f"{paths.BUILD_VARIABLE}={tree / 'build'}"])
    command = tree / "bin" / name
    command.parent.mkdir(exist_ok=True)
    command.write_text(f'#!/bin/sh\nexec env {variables} {python} "$@"\n')
    command.chmod(0o755)
