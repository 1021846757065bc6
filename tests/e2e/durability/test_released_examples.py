"""The one test of old programs: the examples, templates and listings of the latest release still pass.

Only the sprinkler needs an upgrade step.
"""

import os
import shutil
import subprocess
import sys

import pytest

from tests.conftest import BIN, ROOT
from tests.e2e.support.devkit import devkit_program
from tests.e2e.support.newcomer import need
from tests.patience import PATIENCE_S
from tests.support import manual
from tests.support.releases import latest as latest_release

pytestmark = [pytest.mark.tier("nightly"), pytest.mark.timeout(3600)]
# These need the option, because their pins are reserved on the default board.
FOR_A_DEVKIT = ("rainbow", "spi-display")
TEMPLATES = [
    *(
        ("--lang", lang, "--template", name)
        for lang in ("c", "python")
        for name in ("http", "screen", "sensor", "driver")
    ),
    ("--lang", "python", "--template", "live-chart"),
    *(
        ("--template", name)
        for name in ("garage-door", "sprinkler", "energy-meter", "plant-sensor", "oled-thermometer", "empty")
    ),
]
LISTINGS = (
    "tests/conformance/test_own_scenarios.py::test_the_example_migrates_its_module_and_leaves_nothing_behind",
    "tests/e2e/cli/test_first_pod.py::test_the_guide_as_it_is",
    "tests/e2e/cli/test_first_project.py",
    "tests/e2e/cli/test_readme.py::test_the_session_of_the_readme",
    "tests/e2e/cli/test_readme.py::test_the_thermostat_of_the_readme",
)
NIGHTLY_LISTINGS = (
    "tests/e2e/cli/test_thermostat.py",
    "tests/e2e/python/test_guide_examples.py::test_an_example_passes_a_strict_test",
)


@pytest.fixture
def latest():
    return latest_release(with_firmware=False)


def follow_the_advice_of_check(sprinkler):
    done = subprocess.run(
        [BIN / "kube32-cli", "check", sprinkler], capture_output=True, text=True, check=False
    )
    assert done.returncode and "'pump on without limit'" in done.stdout + done.stderr
    rules = sprinkler / "rules.yaml"
    rules.write_text(rules.read_text().replace("then: pump on", "then: pump on without limit"))


def failures_of(folders):
    failures = []
    for folder in folders:
        if folder.name == "sprinkler":
            follow_the_advice_of_check(folder)
        command = [BIN / "kube32-cli", "test", folder, "--timeout", str(PATIENCE_S)]
        if folder.name in FOR_A_DEVKIT:
            devkit_program()
            command += ["--control-plane", "devkit"]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            failures.append(f"{folder.name}:\n{done.stdout}{done.stderr}")
    return "\n".join(failures)


def test_its_examples_pass_their_tests(tmp_path, latest):
    examples = shutil.copytree(latest.tree / "examples", tmp_path / "examples")
    folders = sorted(file.parent for file in examples.rglob("test.yaml"))
    assert len(folders) == 17
    assert not failures_of(folders)


def test_its_prebuilt_modules_are_deployable(tmp_path, latest):
    examples = shutil.copytree(latest.tree / "examples", tmp_path / "examples")
    folders = [file.parent for file in examples.glob("*/*.wasm")]
    assert len(folders) == 10
    for folder in folders:
        (folder / "devices.yaml").write_text(f"build: {{module: {folder.name}.wasm}}")
        subprocess.run([BIN / "kube32-cli", "deploy", folder, "--dry-run"], capture_output=True, check=True)


def test_its_templates_pass_their_tests(tmp_path, latest):
    folders = [tmp_path / "-".join(options[1::2]) for options in TEMPLATES]
    for folder, options in zip(folders, TEMPLATES, strict=True):
        subprocess.run([latest.cli, "new", folder, *options], capture_output=True, check=True)
    assert not failures_of(folders)


@pytest.mark.parametrize("language", ["rust", "zig", "assemblyscript"])
def test_a_template_in_each_other_language_builds_and_passes(tmp_path, monkeypatch, latest, language):
    """One is enough for the language's tools, because the templates in C cover the pod ABI."""
    need(language, monkeypatch)
    folder = tmp_path / "sensor"
    command = [latest.cli, "new", folder, "--lang", language, "--template", "sensor"]
    subprocess.run(command, capture_output=True, check=True)
    failures = failures_of([folder])
    if "npm cannot install" in failures:
        pytest.skip(failures)
    assert not failures


@pytest.mark.parametrize("listing", LISTINGS + NIGHTLY_LISTINGS)
def test_the_listings_of_its_manual_work(tmp_path, latest, listing):
    """The tests that follow today's manual follow that of the release instead."""
    tier = "nightly" if listing in NIGHTLY_LISTINGS else "fast,medium,slow"
    command = [sys.executable, "-m", "pytest", f"--tier={tier}", f"--basetemp={tmp_path}/run", listing]
    environment = os.environ | {manual.VARIABLE: str(latest.tree)}
    done = subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
