"""`deploy --dry-run` prints what 0.7.0 printed for each of its examples and templates, apart from digests and code."""

import json
import re
import shutil

import pytest

from kube32.cli.modules import read_module
from kube32.wasm.minimum import minimum_memory
from tests.e2e.support.newcomer import need
from tests.python.released_projects import CLI, OTHER_LANGUAGES, TEMPLATES, cli_of, copy_of, dry_run, run
from tests.support.releases import release

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(1800)]
COMMIT = "cd77f52a"
MODULE = re.compile(r'"AGFzbQ[A-Za-z0-9+/=]+"')  # in base64; a Python program is wrapped in one
DIGEST = re.compile(r'(?<=["-])[0-9a-f]{12}(?=")')


def without_digests(objects):
    return DIGEST.sub("DIGEST", MODULE.sub('"MODULE"', json.dumps(objects, indent=1))).splitlines()


def outcome_of(cli, name, parent):
    """The manifests, and the least memory of the module that `cli` builds for a template in C."""
    folder, least = copy_of(COMMIT, name, parent), 0
    if name.startswith("c-"):
        run(cli, "build", folder)
        least = minimum_memory(*read_module(folder / f"build/{name}.wasm")).required
    lines = without_digests(dry_run(cli, folder))
    shutil.rmtree(folder)
    return lines, least


def compare(name, parent):
    released, released_least = outcome_of(cli_of(COMMIT), name, parent)
    current, least = outcome_of(CLI, name, parent)
    assert current == released, name
    assert least <= released_least, name


def test_the_examples(tmp_path):
    tree = release(COMMIT, with_firmware=False).tree
    files = [
        file
        for pattern in ("*.wasm", "devices.yaml", "main.py")
        for file in tree.glob(f"examples/**/{pattern}")
    ]
    names = sorted({file.parent.relative_to(tree).as_posix() for file in files})
    assert len(names) == 26
    for name in names:
        compare(name, tmp_path)


@pytest.mark.parametrize("name", TEMPLATES)
def test_a_template(tmp_path, name):
    compare(name, tmp_path)


@pytest.mark.parametrize("name", OTHER_LANGUAGES)
def test_a_template_in_another_language(tmp_path, monkeypatch, name):
    need(name.partition("-")[0], monkeypatch)
    folder = copy_of(COMMIT, name, tmp_path)
    manifests = []
    for cli in (cli_of(COMMIT), CLI):
        run(cli, "build", folder)
        manifests.append(without_digests(dry_run(cli, folder)))
    assert manifests[1] == manifests[0]
