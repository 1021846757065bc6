"""`kube32-cli test --faults` on projects with known faults, and on a correct one."""

import re

import pytest

from tests.e2e.virtual_time.running import passes, run_test, write

FIRMWARE = ("--control-plane", "devkit", "--no-simulator")
HEATING = "devices:\n  air: {driver: sht4x}\n  heater: {driver: switch, pins: {pin: 15}%s}\n"
RESTORE = ", config: {restore: true}"
COLD_THEN_WARM = """steps:
- set: {air: {temperature_c: 18}}
- wait: {pin: 15=high}
- set: {air: {temperature_c: 25}}
- wait: {pin: 15=low}
"""
FLOAT = """devices:
  low: {driver: button, pins: {pin: 4}, config: {class: problem}}
  pump: {driver: switch, pins: {pin: 15}}
"""
LOW = "setup: [set: {low: {detected: false}}]\nsteps: [set: {low: {detected: true}}, advance: %s]"
DOSER = {
    "devices_yaml": "devices: {doser: {driver: switch, pins: {pin: 15}}}",
    "main_py": """import time
from kube32 import Device

while True:
    Device("doser").set(on=True, for_s=0.5)
    time.sleep(6 * 3600)
""",
    "test_yaml": "steps: [advance: 1m]",
}


def project(devices, rules, test):
    return {"devices_yaml": devices, "rules_yaml": rules, "test_yaml": test}


PAIR = "rules:\n- {when: air.temperature_c < 20, then: heater on%s}\n- {when: air.temperature_c > 22, then: heater off}"
CORRECT = {
    "frost after a holiday": project(
        HEATING % "",
        """flags: [holiday]
rules:
- {name: frost, when: air.temperature_c < 5, until: air.temperature_c > 8, then: heater on}
- {when: holiday, then: heater off unless held}""",
        "steps: [device: holiday on, set: {air: {temperature_c: 2}}, wait: {pin: 15=high}]",
    ),
    "a pair of thresholds": project(HEATING % "", PAIR % "", COLD_THEN_WARM),
    "a pair that fails on": project(HEATING % "", PAIR % ", failsafe: on", COLD_THEN_WARM),
}
# Each project with its findings.
FAULTY = {
    "a limited hold": (
        project(FLOAT, "rules: [{while: low.detected, then: pump on for 2m}]", LOW % "3m"),
        {"pump-turns-on-power-cut", "pump-turns-on-redeployment"},
    ),
    "a block with for": (
        project(
            FLOAT,
            "rules: [{while: low.detected, then: pump on}, {while: low.detected, for: 2m, then: block pump}]",
            LOW % "1m",
        ),
        {"pump-stays-off-power-cut", "pump-stays-off-redeployment"},
    ),
    "a blocked member of an interlock": (
        project(
            """devices:
  window: {driver: button, pins: {pin: 4}, config: {class: window}}
  fridge: {driver: switch, pins: {pin: 15}, config: {restore: true}}
  heater: {driver: switch, pins: {pin: 16}, config: {initial: true}}""",
            "interlocks: [[fridge, heater]]\nrules: [{while: window.open, then: block heater}]",
            "setup: [set: {window: {open: true}}]\nsteps: [device: fridge on, advance: 10s]",
        ),
        {"fridge-stays-off-power-cut", "fridge-stays-off-restart", "fridge-stays-off-redeployment"},
    ),
    "a missed off": (
        project(
            "timezone: Europe/Berlin\ndevices: {valve: {driver: switch, pins: {pin: 15}, config: {restore: true}}}",
            "rules: [{when: at 06:00, then: valve on}, {when: at 06:05, then: valve off}]",
            "steps: [clock: 2027-06-02 05:59:30, advance: 6m]",
        ),
        {"valve-turns-on-power-cut"},
    ),
    "an override": (
        project(
            HEATING % RESTORE,
            "rules: [{while: air.temperature_c < 30, then: heater on, override: 8h}]",
            "steps: [wait: {pin: 15=high}, device: heater off, advance: 1m]",
        ),
        {"heater-turns-on-power-cut", "heater-turns-on-restart", "heater-turns-on-redeployment"},
    ),
}
ACROSS_BOARDS = {
    "a freezer that is to be kept": (
        project(
            """devices:
  freezer: {driver: switch, nodeName: a, pins: {pin: 15}, config: {initial: true}}
  peak: {driver: button, nodeName: b, pins: {pin: 4}}""",
            "rules: [{name: shed, while: peak.pressed, then: block freezer, failsafe: keep}]",
            "steps: [wait: {pin: 15=high}]",
        ),
        {"freezer-ignores-its-failsafe-outage"},
    ),
    "a restored fridge": (
        project(
            """devices:
  fridge: {driver: switch, nodeName: a, pins: {pin: 15}, config: {restore: true}}
  heater: {driver: switch, nodeName: b, pins: {pin: 15}}""",
            "interlocks: [[fridge, heater]]\nrules: []",
            """steps:
- device: fridge on
- stop-board: b
- advance: 10s
- device: fridge on
- start-board: b""",
        ),
        {"fridge-stays-off-redeployment"},
    ),
}


def findings_of(folder, *options):
    done = run_test(folder, *options, "--faults")
    assert done.returncode == 1, done.stdout + done.stderr
    return set(re.findall(r"^faults +FAILED test--(\S+)$", done.stdout, re.MULTILINE)), done.stdout


def assert_each_file_repeats_its_finding(folder, count, *options):
    """Only the last step of each file may fail."""
    done = run_test(folder / "build/test/faults", *options)
    failed = re.findall(r"^\w+ +FAILED (\S+):(\d+) stays", done.stdout, re.MULTILINE)
    assert len(failed) == count and f" {count} failed" in done.stdout, done.stdout + done.stderr
    for name, line in failed:
        assert int(line) == len((folder / "build/test/faults" / name).read_text().splitlines())


def test_a_program_that_doses_at_each_start_is_found_and_its_fix_passes(tmp_path):
    folder = write(tmp_path / "doser", **DOSER)
    found, printed = findings_of(folder, *FIRMWARE)
    assert found == {"doser-turns-on-power-cut", "doser-turns-on-redeployment"}
    assert "A power cut 1m10s after the deployment turns on doser, which is off without the fault." in printed
    assert_each_file_repeats_its_finding(folder, 2, *FIRMWARE)
    write(folder, main_py=DOSER["main_py"].replace("while True:\n", "while True:\n    time.sleep(3600)\n"))
    passes(folder / "build/test/faults", *FIRMWARE)


@pytest.mark.tier("nightly")
def test_a_correct_thermostat_has_no_finding(tmp_path):
    rules = "rules: [{when: air.temperature_c < 20, until: air.temperature_c > 22, then: heater on}]"
    folder = write(tmp_path / "heating", **project(HEATING % "", rules, COLD_THEN_WARM))
    printed = passes(folder, "--faults")
    assert "The sweep ran 10 trials" in printed and "0 findings" in printed


@pytest.mark.tier("nightly")
@pytest.mark.parametrize("name", CORRECT)
def test_these_rules_have_no_finding(tmp_path, name):
    assert "0 findings" in passes(write(tmp_path / "house", **CORRECT[name]), *FIRMWARE, "--faults")


@pytest.mark.tier("nightly")
def test_a_tag_that_has_left_opens_no_lock(tmp_path):
    files = project(
        """devices:
  reader: {driver: rfid}
  shut: {driver: button, pins: {pin: 6}}
  lock: {driver: switch, pins: {pin: 17}}""",
        """rules: [{when: 'reader.tag == "04a1b2c3"', then: lock on}, {when: shut.pressed, then: lock off}]""",
        """steps:
- set: {reader: {tag: 04a1b2c3}}
- wait: {pin: 17=high}
- set: {reader: {tag: none}}
- click: shut
- wait: {pin: 17=low}""",
    )
    assert "0 findings" in passes(write(tmp_path / "door", **files), *FIRMWARE, "--faults")


def test_a_budget_says_what_it_left_out(tmp_path):
    folder = write(tmp_path / "heating", **CORRECT["a pair of thresholds"])
    printed = passes(folder, *FIRMWARE, "--faults", "--budget", "1ms")
    kinds = "power cuts: 2, dead sensors: 2, redeployments: 4, restarts: 2"
    assert f"The budget left out 10 of 10 trials ({kinds})." in printed
    assert "faults     skip" in printed


@pytest.mark.parametrize(
    ("options", "cause"),
    [
        (["--budget", "1m"], "--budget needs --faults"),
        (["--faults", "--budget", "60"], "give a duration, such as 90s"),
    ],
)
def test_a_wrong_option_is_refused(tmp_path, options, cause):
    done = run_test(write(tmp_path / "doser", **DOSER), *options)
    assert done.returncode == 2 and cause in done.stderr


@pytest.mark.tier("nightly")
@pytest.mark.parametrize("name", FAULTY)
def test_a_known_fault_of_the_rules_is_found(tmp_path, name):
    files, expected = FAULTY[name]
    folder = write(tmp_path / "house", **files)
    found, printed = findings_of(folder, *FIRMWARE)
    assert found == expected, printed
    assert_each_file_repeats_its_finding(folder, len(found), *FIRMWARE)


@pytest.mark.tier("nightly")
@pytest.mark.parametrize("name", ACROSS_BOARDS)
def test_a_known_fault_across_boards_is_found(tmp_path, name):
    files, expected = ACROSS_BOARDS[name]
    folder = write(tmp_path / "house", **files)
    found, printed = findings_of(folder)
    assert found >= expected, printed
    assert_each_file_repeats_its_finding(folder, len(found))
