"""The unchanged examples and templates of each release pass their own tests with today's tools."""

import shutil
import subprocess

import pytest

from tests.conftest import BIN
from tests.e2e.support.devkit import devkit_program
from tests.e2e.support.newcomer import need
from tests.patience import PATIENCE_S
from tests.support.releases import release

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(3600)]
# In 0.5.0 too, these need the option, because their pins are reserved on the default board.
FOR_A_DEVKIT = ("rainbow", "spi-display")
TEMPLATES = [
    *(
        ("--lang", lang, "--template", name)
        for lang in ("c", "python")
        for name in ("http", "screen", "sensor", "driver")
    ),
    *(
        ("--template", name)
        for name in ("garage-door", "sprinkler", "energy-meter", "plant-sensor", "oled-thermometer")
    ),
]


def failures_of(folders):
    failures = []
    for folder in folders:
        command = [BIN / "kube32-cli", "test", folder, "--timeout", str(PATIENCE_S)]
        if folder.name in FOR_A_DEVKIT:
            devkit_program()
            command += ["--control-plane", "devkit"]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            failures.append(f"{folder.name}:\n{done.stdout}{done.stderr}")
    return "\n".join(failures)


@pytest.mark.parametrize(("commit", "count"), [("a4a57663", 10), ("bf2ab460", 15), ("1ae0a7d3", 16)])
def test_the_examples_of_a_release_deploy_and_pass(tmp_path, commit, count):
    examples = shutil.copytree(release(commit, with_firmware=False).tree / "examples", tmp_path / "examples")
    folders = sorted(file.parent for file in examples.rglob("test.yaml"))
    assert len(folders) == count
    assert not failures_of(folders)


@pytest.mark.parametrize("commit", ["bf2ab460", "1ae0a7d3"])
def test_the_templates_of_a_release_deploy_and_pass(tmp_path, commit):
    cli = release(commit, with_firmware=False).cli
    folders = [tmp_path / "-".join(options[1::2]) for options in TEMPLATES]
    for folder, options in zip(folders, TEMPLATES, strict=True):
        subprocess.run([cli, "new", folder, *options], capture_output=True, check=True)
    assert not failures_of(folders)


@pytest.mark.parametrize("commit", ["bf2ab460", "1ae0a7d3"])
@pytest.mark.parametrize("language", ["rust", "zig", "assemblyscript"])
def test_a_template_in_each_other_language_builds_and_passes(tmp_path, monkeypatch, commit, language):
    """One is enough for the language's tools, because the templates in C cover the pod ABI."""
    need(language, monkeypatch)
    cli, folder = release(commit, with_firmware=False).cli, tmp_path / "sensor"
    command = [cli, "new", folder, "--lang", language, "--template", "sensor"]
    subprocess.run(command, capture_output=True, check=True)
    failures = failures_of([folder])
    if "npm cannot install" in failures:
        pytest.skip(failures)
    assert not failures


@pytest.mark.parametrize("commit", ["bf2ab460", "1ae0a7d3"])
def test_the_empty_template_of_a_release_passes(tmp_path, commit):
    folder = tmp_path / "empty"
    command = [release(commit, with_firmware=False).cli, "new", folder, "--template", "empty"]
    subprocess.run(command, capture_output=True, check=True)
    assert not failures_of([folder])
