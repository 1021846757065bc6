"""Unpacks the data that released commits have stored. record.py writes it. Its keys belong to no real cluster.

An archive leaves out that release's Python runtime, which is a build of MicroPython, and the code that a node compiled.
runtime.json has the runtime's SHA-256, its places as pairs of a file and an offset, and the backups that contained it.
"""

import hashlib
import json
import subprocess
import zipfile
from pathlib import Path

import pytest

from tests.support.releases import python_runtime

RELEASES = Path(__file__).with_name("releases")
# Only the nightly tier builds the runtime of a release.
with_and_without_runtime = pytest.mark.parametrize(
    "has_runtime",
    [False, pytest.param(True, marks=[pytest.mark.tier("nightly"), pytest.mark.timeout(3600)])],
    ids=["without-python", "with-python"],
)


def find(name):
    (found,) = RELEASES.glob(f"{name}.*z")
    return found


def unpack(archive, folder, kind=None):
    """`kind` selects one folder, such as a control plane's. Returns the content of facts.json, if there is one."""
    members = ["--strip-components=1", kind] if kind else []
    subprocess.run(["tar", "xf", find(archive), *members], cwd=folder, check=True)
    facts = folder / "facts.json"
    return json.loads(facts.read_text()) if facts.exists() else None


def put_runtime_back(commit, folder):
    data = python_runtime(commit)
    missing = json.loads((folder / "runtime.json").read_text())
    assert hashlib.sha256(data).hexdigest() == missing["sha256"], "the runtime's build is not reproducible"
    for name, offset in missing["places"]:
        (folder / name).touch()
        with (folder / name).open("r+b") as file:
            file.seek(offset)
            file.write(data)
    for name in missing.get("backups", ()):
        with zipfile.ZipFile(folder / name, "a", zipfile.ZIP_DEFLATED) as backup:
            backup.writestr(f"modules/{missing['sha256']}.wasm", data)
