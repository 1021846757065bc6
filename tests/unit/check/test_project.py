"""`check DIR` lists every mistake of a project without code once, and `deploy` lists the same errors."""

import json
import random
import re

import pytest
from tests.support.checking import assert_marked, findings, run, write

from kube32.project.new import new_project

DEVICES = """
nod: shed  # error: unknown field 'nod'
devices:
  fridge:
    driver: switch
    pins:
      pin: GPIO12  # error: not 'GPIO12'; write 12
    intervalMs: 2s  # error: it is in milliseconds, so write 2000
    config:
      max-on-s: 10m  # error: 604800; it is in seconds, so write 600
      activ: low  # error: did you mean 'active'?
      class: heater  # error: class must be switch
  belt: {driver: relay, pins: {pin: 13}}  # error: did you mean 'switch'?
  door: {driver: button, pin: 4}  # error: Write pins: {pin: NUMBER}
  lamp: {driver: light}  # error: needs pins: {pin: NUMBER}
  gate: {driver: cover, pins: {pin: 5}}  # error: needs config: {opener: ...}
  air:
    driver: bme280
    interval: 5  # error: did you mean 'intervalMs'?
    i2c:
      adress: 0x76  # error: did you mean 'address'?
      bus: 2  # error: between 0 and 1
  wort: {driver: ds18b20, pins: {pin: 10}}
  fan: {driver: switch, pins: {pin: 10}}  # error: GPIO 10 is also used by wort
  horn: {driver: switch, pins: {pin: 45}}  # warning: strapping pin
  oled:
    driver: ssd1306
    config:
      line1: "{wort.temperature}"  # warning: did you mean 'temperature_c'?
      line2: "{wrt.temperature_c:.1f}"  # warning: did you mean 'wort'?
      line3: "{{a.b}} {target.value} {belt.on:yes|no}"
"""
RULES = """
timezone: Europe/Berln  # error: did you mean 'Europe/Berlin'?
numbers:
  target: {min: 30, max: 0}  # error: must be less than max
interlocks: [[fridge, blt]]  # error: did you mean 'belt'?
rules:
- when: wort.temp > target  # error: did you mean 'temperature_c'?
  for: 10  # error: is not a duration
  then:
  - frige on  # error: did you mean 'fridge'?
  - fan onn  # error: did you mean 'on'?
- when: wort.temperature_c < 2
  then: belt on
  else: belt off  # error: write 'while' instead of 'when'
- when: at 07:00 and door.pressed
  thn: lamp toggle  # error: did you mean 'then'?
"""
TEST = """
steps:
  - slep: 1s  # error: unknown step 'slep'
  - sleep: 1  # error: such as 500ms
  - device: fann on  # error: unknown Device
  - device: belt on
  - click: door
  - wait: {nothing: 1}  # error: unknown field 'nothing'
"""
FAULTY = {"devices.yaml": DEVICES, "rules.yaml": RULES, "test.yaml": TEST}
HEATER = "devices: {water: {driver: aht20}, heater: {driver: switch, pins: {pin: 4}}}"


def test_every_mistake_is_listed_once_at_its_line(tmp_path):
    assert_marked(tmp_path, FAULTY)


def test_deploy_lists_the_same_errors(tmp_path):
    write(tmp_path, {"devices.yaml": DEVICES, "rules.yaml": RULES})
    errors = [each for each in findings(tmp_path) if each["severity"] == "error"]
    done = run("deploy", tmp_path, "--dry-run")
    assert done.exit_code == 2
    assert done.stderr.splitlines() == [
        "kube32-cli: {file}:{line}: {message}".format(**each) for each in errors
    ]


def test_a_mistake_in_the_rules_is_listed_once_beside_a_layout(tmp_path):
    devices = "devices: {fan: {driver: switch, pins: {pin: 4}}}\nlayout: {fan: {label: Fan}}"
    rules = "rules:\n- {while: fan.speed > 3, then: fan on}  # error: no reading"
    assert_marked(tmp_path, {"devices.yaml": devices, "rules.yaml": rules})


def test_two_members_of_an_interlock_that_start_on_get_a_warning(tmp_path):
    devices = """
devices:
  up: {driver: switch, pins: {pin: 4}, config: {initial: true}}
  down: {driver: switch, pins: {pin: 5}, config: {initial: true}}
  fan: {driver: switch, pins: {pin: 6}}
"""
    rules = "interlocks:\n- [up, fan]\n- [up, down]  # error: up and down have 'initial: true'"
    assert_marked(tmp_path, {"devices.yaml": devices, "rules.yaml": rules})


def test_a_step_sets_only_what_its_device_can_read(tmp_path):
    devices = """
devices:
  air: {driver: aht20}
  door: {driver: button, pins: {pin: 4}, config: {class: door}}
  soil: {driver: analog, pins: {pin: 5}, calibration: {voltage_v: {name: wet, unit: "%", from: [3, 1], to: [0, 9]}}}
"""
    test = """
setup:
  - set: {air: {humidty_pct: 30}}  # error: did you mean 'humidity_pct'?
steps:
  - set: {air: {temperature_c: 30, state: absent}, soil: {wet: 5}, door: {open: true}, adc: {0: 1}}
  - set: {door: {opn: true}}  # error: did you mean 'open'?
"""
    assert_marked(tmp_path, {"devices.yaml": devices, "test.yaml": test})


def test_a_syntax_error_does_not_hide_the_other_files(tmp_path):
    devices = "devices:\n  fan: {driver: switch}\n\tair: {driver: aht20}  # error: found a tab"
    rules = "rules:\n- while: air.temperature_c > 3\n  for: x  # error: not a duration\n  then: fan on"
    assert_marked(tmp_path, {"devices.yaml": devices, "rules.yaml": rules})


@pytest.mark.parametrize(
    ("rest", "is_named"),
    [
        ("then: heater on}]", True),
        ("then: heater on for 5m}]", False),
        ("until: water.temperature_c > 4, then: heater on}]", False),
        ("then: heater on}, {when: water.temperature_c > 4, then: heater off}]", False),
        ("then: frost on}]\nflags: [frost]", False),
    ],
)
def test_a_threshold_that_never_turns_its_output_off_gets_a_warning(tmp_path, rest, is_named):
    write(tmp_path, {"devices.yaml": HEATER, "rules.yaml": "rules: [{when: water.temperature_c < 2, " + rest})
    done = run("check", tmp_path)
    assert done.exit_code == 0
    assert ("rules.yaml:1: warning: no rule turns heater off again" in done.stdout) == is_named
    assert run("check", tmp_path, "--strict").exit_code == is_named


def test_rules_may_use_the_devices_of_another_project(tmp_path, monkeypatch):
    write(tmp_path / "a", {"devices.yaml": HEATER})
    write(tmp_path / "b", {"rules.yaml": "rules: [{while: water.temperature_c < 2, then: heater on}]"})
    monkeypatch.chdir(tmp_path / "b")
    assert run("check").stdout.startswith("rules.yaml:1: error: unknown Device")
    assert findings(".", "--devices", "../a/devices.yaml", "--board", "devkit") == []


@pytest.mark.parametrize(
    ("test", "options", "mark"),
    [
        ("", (), ""),
        ("", ("--board", "devkit"), "# error: GPIO 19 is reserved"),
        ("steps: [restart]", (), "# error: GPIO 19 is reserved"),
    ],
)
def test_the_board_is_that_of_the_option_or_of_the_test(tmp_path, test, options, mark):
    files = {"devices.yaml": "devices: {fan: {driver: switch, pins: {pin: 19}}} " + mark}
    assert_marked(tmp_path, files | ({"test.yaml": test} if test else {}), *options)


def test_an_empty_field_of_a_manifest_counts_as_absent(tmp_path):
    device = "{apiVersion: kube32.io/v1, kind: Device, metadata: {name: a}, spec: {driver: flag, config: }}"
    assert_marked(tmp_path, {"devices.yaml": device}, "--board", "devkit")


def test_a_file_that_is_left_out_is_the_place_of_its_warning(tmp_path):
    (found,) = findings(write(tmp_path, {"devices.yaml": HEATER, "tool.py": ""}))
    assert found["file"] == str(tmp_path / "tool.py") and found["message"].startswith("it is left out: ")


def test_a_folder_without_a_project_is_an_error(tmp_path):
    done = run("check", tmp_path)
    assert done.exit_code == 1 and "kube32-cli new" in done.stdout


@pytest.mark.tier("slow")
def test_damaged_files_give_findings_and_an_error_whenever_deploy_refuses(tmp_path):
    chance = random.Random(1)
    new_project(tmp_path, "", "garage-door")
    valid = {name: (tmp_path / name).read_text() for name in FAULTY}
    for _ in range(30):
        files = dict(chance.choice([valid, valid, FAULTY]))
        for name in chance.choices(list(files), k=2):
            word = chance.choice(
                list(re.finditer(r"\{[^{}]*\}|[\w.-]+" if chance.random() < 0.5 else r"[\w.-]+", files[name]))
            )
            other = chance.choice(["[]", "{}", "[1]", "{a: [b]}", "null", "x", "-1", "1.5", "true", '""'])
            files[name] = files[name][: word.start()] + other + files[name][word.end() :]
        write(tmp_path, files)
        done = run("check", tmp_path, "-o", "json")
        assert done.exit_code == any(each["severity"] == "error" for each in json.loads(done.stdout)["items"])
        assert done.exit_code or not run("deploy", tmp_path, "--dry-run").exit_code, files


@pytest.mark.parametrize("place", ["devices.yaml", "rules.yaml"])
def test_an_invalid_setting_causes_no_error_where_it_is_used(tmp_path, place):
    files = {
        "devices.yaml": """
devices:
  leak: {driver: button, pins: {pin: 15}, config: {class: leak}}  # error: class must be
  bell: {driver: button, pins: {pin: 16}, config: {class: none}}
  lamp: {driver: switch, pins: {pin: 4}}
  oled: {driver: ssd1306, config: {line1: "{time} {leak.detected}"}}
""",
        "rules.yaml": """
rules:
- {while: leak.detected, then: block lamp}
- {while: leak.detectd, then: block lamp}  # error: did you mean 'detected'?
- {while: bell.detected, then: block lamp}  # error: has no reading
- {while: between sunset and sunrise, then: lamp on}  # error: location
""",
    }
    files[place] += "timezone: America/Denvr  # error: unknown time zone"
    assert_marked(tmp_path, files, "--board", "devkit")


def test_an_invalid_time_zone_does_not_conflict_with_a_valid_one(tmp_path):
    files = {
        "devices.yaml": f"{HEATER}\ntimezone: Asia/Tokio  # error: unknown time zone",
        "rules.yaml": "timezone: Asia/Tokyo\nrules: []",
    }
    assert_marked(tmp_path, files)


def test_a_missing_time_zone_does_not_hide_the_missing_location(tmp_path):
    write(tmp_path, {"devices.yaml": HEATER, "rules.yaml": "rules: [{when: at sunset, then: heater off}]"})
    location, zone = (each["message"] for each in findings(tmp_path))
    assert "location" in location and "need a time zone" in zone


def test_only_the_first_unknown_layout_keys_get_a_suggestion(tmp_path):
    keys = "".join(f"  lamp{number}: {{label: x}}\n" for number in range(50))
    files = {"devices.yaml": f"devices:\n  lamp: {{driver: switch, pins: {{pin: 4}}}}\nlayout:\n{keys}"}
    messages = [each["message"] for each in findings(write(tmp_path, files))]
    assert sum("has no Device 'lamp" in each for each in messages) == 50
    assert sum("did you mean 'lamp'?" in each for each in messages) == 20


def test_a_secrets_file_without_the_pages_password_is_an_error(tmp_path):
    devices = "page: true  # %s: the page needs a password\ndevices: {dark: {driver: flag}}"
    assert_marked(tmp_path, {"devices.yaml": devices % "warning"})
    assert_marked(tmp_path, {"devices.yaml": devices % "error", "secrets.yaml": "PAGE_PASWORD: long enough"})
