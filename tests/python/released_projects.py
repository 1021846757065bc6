"""The examples and templates of a release, and what its tools and today's make of them."""

import json
import os
import shutil
import subprocess
from functools import cache
from unittest import mock

from kube32.python import runtime
from kube32.python.builder import source
from tests.conftest import BIN
from tests.support.releases import release

CLI = BIN / "kube32-cli"
_OWN_CODE = ("http", "screen", "sensor", "driver")
TEMPLATES = {
    **{
        f"{lang}-{name}": ("--lang", lang, "--template", name)
        for lang in ("c", "python")
        for name in _OWN_CODE
    },
    **{
        name: ("--template", name)
        for name in ("empty", "garage-door", "sprinkler", "energy-meter", "plant-sensor", "oled-thermometer")
    },
}
OTHER_LANGUAGES = {
    f"{lang}-{name}": ("--lang", lang, "--template", name)
    for lang in ("rust", "zig", "assemblyscript")
    for name in _OWN_CODE
}
ALL_TEMPLATES = TEMPLATES | OTHER_LANGUAGES


@cache
def cli_of(commit):
    return release(commit, with_firmware=False).cli


def run(*command):
    """A release builds its Python runtime from the source archive that today's has downloaded."""
    archive = runtime.cache_dir() / source.NAME
    with mock.patch.dict(os.environ, {source.SOURCE_VARIABLE: str(archive)} if archive.exists() else {}):
        done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


def copy_of(commit, name, parent):
    """`name` is a key of ALL_TEMPLATES, or a folder of the release such as examples/blink."""
    folder = parent / name.rpartition("/")[2]
    if name in ALL_TEMPLATES:
        run(cli_of(commit), "new", folder, *ALL_TEMPLATES[name])
    else:
        shutil.copytree(release(commit, with_firmware=False).tree / name, folder)
    return folder


def dry_run(cli, folder):
    return json.loads(run(cli, "deploy", folder, "--node", "board", "--dry-run", "-o", "json"))["items"]


def runtime_of(commit):
    """The release's usual Python runtime, once `dry_run` has built it."""
    (file,) = (release(commit, with_firmware=False).tree / "build/python").glob(f"*/{runtime.MODULE}")
    return file.read_bytes()
