"""The fixture `project`, through pytest's own command, as an installed plugin."""

import os
import re
import shutil
import subprocess
import sys

import pytest

from tests.conftest import ROOT
from tests.e2e.support.devkit import devkit_program
from tests.e2e.virtual_time.running import write

DEVICES = "devices:\n  air: {driver: sht4x}\n  heater: {driver: switch, pins: {pin: 15}}\n"
RULES = "rules: [{when: air.temperature_c < 22.5, until: air.temperature_c > 23.5, then: heater on}]"


def run_pytest(folder, *options):
    environment = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST_")}
    environment.pop("KUBE32_K32NODE", None)
    command = [sys.executable, "-m", "pytest", "-rA", "-W", "error", "-p", "no:asyncio", *options]
    done = subprocess.run(
        command, cwd=folder, capture_output=True, text=True, env=environment | {"COLUMNS": "400"}
    )
    verdicts = re.findall(r"^(PASSED|FAILED|ERROR) \S+::(\S+)", done.stdout, re.MULTILINE)
    return {name: verdict for verdict, name in verdicts}, done.stdout + done.stderr


def heating(tmp_path, cases, **files):
    folder = write(tmp_path / "Zoë's heating", **({"devices_yaml": DEVICES, "rules_yaml": RULES} | files))
    (folder / "tests").mkdir()
    (folder / "tests" / "test_it.py").write_text(f"import time\nimport pytest\nimport kube32.pytest\n{cases}")
    return folder


def test_the_guides_case_passes_on_both_engines(tmp_path):
    devkit_program()
    listing = re.search(
        r"```python\n(# heating/tests.*?)```", (ROOT / "docs/guide/pytest.md").read_text(), re.S
    )
    verdicts, printed = run_pytest(heating(tmp_path, listing[1]), "--kube32=both", "-k", "not --5")
    assert list(verdicts.values()) == ["PASSED"] * 2, printed


CASES = """
def test_time_passes_only_in_calls(project):
    project.set("air", temperature_c=30)
    begun = project.now
    time.sleep(0.3)
    assert project.now == begun and project.pin(15) == 0 and project.changes(15) == []
    project.advance(1.5)
    assert project.now == begun + 1.5 and project.readings("air")["temperature_c"] == 30

def test_a_model_follows_a_power_cut(project):
    seen = []
    project.wait(pin="15=high")
    project.every("1m", lambda seconds: seen.append(project.pin(15)))
    project.advance("2m")
    project.power_cut("3m")
    project.advance("1m")
    assert seen == [1, 1, 0, 0, 0, 1]
    assert [change.level for change in project.changes(15)] == [1, 0, 1]
    assert "heater on" in project.log[-1].text

def test_a_case_continues_after_an_expected_failure(project):
    with pytest.raises(kube32.pytest.StepFailed, match="refused|held"):
        project.wait(pin="15=high")
        project.device("heater off")
    with pytest.raises(ValueError, match="unknown Device; the project has air, heater"):
        project.device("heatr on")
    with pytest.raises(ValueError, match="did you mean 'temperature_c'"):
        project.set("air", temperature=1)
    with pytest.raises(kube32.pytest.StepFailed, match="did you mean 'air'"):
        project.set("aire", temperature_c=1)
    with pytest.raises(ValueError, match="worker=True"):
        project.step("stop-control-plane")
    project.step("redeploy")
    project.wait(lambda: project.pin(15))

def test_a_step_fails(project):
    project.stays("1m", pin="15=low")

def test_a_model_asserts(project):
    def model(seconds):
        assert project.now < 30, "too late"
    project.every(5, model)
    project.advance("1h")

def test_a_model_waits(project):
    project.every(5, lambda seconds: project.advance(1))
    project.advance("1m")

def test_a_pin_is_mistyped(project):
    assert project.changes(16) == []

@pytest.mark.kube32(never=[{"pin": "15=high", "for": "1m"}])
def test_never(project):
    project.advance("1h")

@pytest.mark.kube32(hardwar="devkit")
def test_a_marker_is_mistyped(project):
    pass
"""


def test_cases_pass_and_fail_for_their_own_causes(tmp_path):
    devkit_program()
    folder = heating(tmp_path, CASES)
    verdicts, printed = run_pytest(folder, "--kube32=firmware")
    assert list(verdicts.values()) == ["PASSED"] * 3 + ["ERROR"] + ["FAILED"] * 5, printed
    for cause in (
        "heater (GPIO 15) is high",
        "AssertionError: too late",
        "can give inputs, but cannot wait",
        "nothing in the project uses GPIO 16",
        "never pin 15=high for 1m",
        "did you mean 'hardware'",
    ):
        assert cause in printed
    assert (folder / "build/test/pytest/test_it-test_a_model_asserts/firmware/pins.svg").exists()


def test_a_crash_fails_a_case_unless_a_later_step_expects_it(tmp_path):
    program = "from kube32 import every\n\n@every(60)\ndef tick():\n    raise ValueError('broken')\n"
    cases = """
def test_hidden(project):
    project.advance("61s")

def test_expected(project):
    project.advance("61s")
    project.wait(exception="broken")
"""
    verdicts, printed = run_pytest(heating(tmp_path, cases, main_py=program))
    assert verdicts == {"test_hidden": "FAILED", "test_expected": "PASSED"}, printed


def test_a_deployment_with_a_page_ends_at_the_same_time_on_both_engines(tmp_path):
    devkit_program()
    cases = """
@pytest.mark.kube32(secrets={"PAGE_PASSWORD": "only for tests"})
def test_deploy(project):
    print("deployed at", project.now)
"""
    program = "from kube32 import route\n\nroute('/')(str)\n"
    folder = heating(tmp_path, cases, devices_yaml=f"page: true\n{DEVICES}", main_py=program)
    verdicts, printed = run_pytest(folder, "--kube32=both")
    first, second = re.findall(r"^deployed at (.*)", printed, re.MULTILINE)
    assert first == second and "FAILED" not in verdicts.values(), printed


def test_a_difference_between_the_engines_fails_also_in_two_processes(tmp_path):
    devkit_program()
    cases = """
def test_differs(project, kube32_engine):
    project.advance(10 if kube32_engine == "simulator" else 20)
    project.set("air", temperature_c=30)
    project.advance(30)
"""
    verdicts, printed = run_pytest(heating(tmp_path, cases), "--kube32=both", "-n", "2")
    assert sorted(verdicts.values()) == ["FAILED", "PASSED"], printed
    assert "heater (GPIO 15) first differs" in printed


def test_a_board_is_not_touched_for_a_case_that_it_cannot_run(tmp_path):
    cases = """
def test_long(project):
    project.power_cut("2h")

def test_pins(project):
    project.wait(pin="15=high")
"""
    folder, board = heating(tmp_path, cases), ("--kube32=board", f"--kube32-port={tmp_path / 'absent'}")
    verdicts, printed = run_pytest(folder, *board)
    assert "cannot run on the board: it takes 120 minutes" in printed and "1 skipped" in printed
    assert verdicts["test_pins[board]"] == "FAILED" and "then add: --kube32-drive " in printed
    verdicts, printed = run_pytest(folder, *board, "--kube32-no-skips", "-k", "test_long")
    assert verdicts == {"test_long[simulator]": "PASSED", "test_long[board]": "FAILED"}, printed


def test_the_marker_sweeps_a_models_inputs(tmp_path):
    devkit_program()
    rules = """flags: {winter: {initial: on}}
rules:
- {when: winter, then: heater on}
- {when: not winter, then: heater off}
- {when: air.temperature_c > 22, then: heater off}"""
    cases = """
@pytest.mark.kube32_faults
def test_ramp(project):
    project.set("air", temperature_c=19)
    project.every("10s", lambda seconds: project.set("air", temperature_c=19 + project.now / 20))
    project.wait(pin="15=high")
    project.wait(pin="15=low", within="5m")
"""
    folder = heating(tmp_path, cases, rules_yaml=rules)
    verdicts, printed = run_pytest(folder, "--kube32=firmware")
    assert verdicts == {"test_ramp": "FAILED"} and "A failure of air" in printed, printed
    assert (folder / "build/test/faults/test_it-test_ramp--heater-stays-on-dead-sensor.yaml").exists()


def test_another_suite_keeps_its_own_fixture_and_imports_nothing(tmp_path):
    suite = """import sys
import pytest

@pytest.fixture
def project():
    return "mine"

def test_mine(project):
    assert project == "mine"
    assert {name for name in sys.modules if name.startswith("kube32")} == {"kube32", "kube32.pytest_plugin"}
"""
    (tmp_path / "test_other.py").write_text(suite)
    verdicts, printed = run_pytest(tmp_path, "--kube32=both")
    assert verdicts == {"test_mine": "PASSED"}, printed


@pytest.mark.tier("nightly")
def test_the_example_passes_on_both_engines(tmp_path):
    devkit_program()
    folder = shutil.copytree(
        ROOT / "examples/brew", tmp_path / "brew", ignore=shutil.ignore_patterns("build")
    )
    verdicts, printed = run_pytest(folder, "--kube32=both")
    assert list(verdicts.values()) == ["PASSED"] * 16, printed
