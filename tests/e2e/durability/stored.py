"""Unpacks the fixtures that have a project with a Python program.

They leave out that release's Python runtime, which is a build of MicroPython, and the code that a board translated
from it. runtime.json has its SHA-256 and where it was, as pairs of a file and an offset.
"""

import hashlib
import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from kube32.contract import paths
from tests.support.releases import release

_PRINT_RUNTIME = (
    "import sys; from kube32.python.runtime import runtime; sys.stdout.buffer.write(runtime().data)"
)
# Only the nightly tier builds the runtime of a release.
with_and_without_runtime = pytest.mark.parametrize(
    "has_runtime",
    [False, pytest.param(True, marks=[pytest.mark.tier("nightly"), pytest.mark.timeout(3600)])],
    ids=["without-python", "with-python"],
)


def unpack(archive, folder, *members):
    """`members` are the options and names that select a part of the archive."""
    subprocess.run(
        ["tar", "xf", Path(__file__).parent / f"releases/{archive}.tar.gz", *members], cwd=folder, check=True
    )


def put_runtime_back(commit, folder):
    tree = release(commit, with_firmware=False).tree
    variables = {"PYTHONPATH": f"{tree / 'host'}:{tree}", paths.BUILD_VARIABLE: str(tree / "build")}
    data = subprocess.check_output([sys.executable, "-P", "-c", _PRINT_RUNTIME], env=os.environ | variables)
    missing = json.loads((folder / "runtime.json").read_text())
    assert hashlib.sha256(data).hexdigest() == missing["sha256"], "the runtime's build is not reproducible"
    for name, offset in missing["places"]:
        (folder / name).touch()
        with (folder / name).open("r+b") as file:
            file.seek(offset)
            file.write(data)
