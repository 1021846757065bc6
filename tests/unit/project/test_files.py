"""A project's files are read once, each top-level field works without Devices, and equal YAML means the same."""

import json
import random
import shutil
from collections import Counter
from pathlib import Path

import pytest
import yaml
from tests.conftest import ROOT
from tests.support.checking import assert_marked, findings, printed, run, write

from kube32.contract.data import load
from kube32.formats import yaml_io
from kube32.project.new import new_project

pytestmark = pytest.mark.tier("medium")


DRIVER = "from kube32 import driver\ndriver.output(lambda on: print(on, driver.config('color', '')))"
FULL = {
    "devices.yaml": """\
name: shed
node: shed
timezone: Europe/Berlin
storage: true
files: [settings.json]
devices:
  air: {driver: sht4x}
  lamp: {config: {color: "#ff8000", max-on-s: 60}, driver: lamp.py, pins: {pin: 4, other: 5}}
  second: {config: {color: "#ff8000", max-on-s: 60}, driver: lamp.py, pins: {pin: 6}}
  oled: {driver: ssd1306, config: {line1: "{time}", size1: 2}}
""",
    "rules.yaml": """numbers: {limit: {min: 5, max: 30}}
rules: [{while: air.temperature_c < limit, then: lamp on without limit}]""",
    "main.py": "import helper\nfrom kube32 import Device, env\nDevice('typo'), env('A'), open('settings.json')",
    "boot.py": "import gc",
    "helper.py": "",
    "lamp.py": DRIVER,
    "settings.json": "{}",
    "secrets.yaml": "A: b",
    "test.yaml": "steps: [restart]",
}
# A valid value of each top-level field, and what it adds to the printed manifests.
COUNTER = ROOT / "examples/counter/counter.wasm"
FIELDS = {
    "devices": ("{}", "Deployment"),
    "node": ("shed", '"nodeName": "shed"'),
    "name": ("shed", '"kube32.io/project": "shed"'),
    "program": ("main.py", "Deployment"),
    "programNode": ("desk", '"nodeName": "desk"'),
    "timezone": ("Europe/Berlin", "Europe/Berlin"),
    "storage": ("true", "persistentVolumeClaim"),
    "files": ("[a.txt]", "Deployment"),
    "page": ("public", "app-page"),
    "layout": ("{}", "Deployment"),
    "hosts": ("[shed.fritz.box]", '"kube32.io/allowed-hosts": "shed.fritz.box"'),
    "origins": ("[https://a.example]", '"kube32.io/allowed-origins": "self,https://a.example"'),
    "callbacks": ("wait", "CALLBACKS"),
    "broker": ("cluster", "Deployment"),
    "defaults": ("0.8.0", "Deployment"),
    "build": (f"{{module: {json.dumps(str(COUNTER))}}}", "hardware.kube32.io/ipc"),
    "connect": ("[db.example:5432]", '"kube32.io/connect": "db.example:5432"'),
    "listen": ("[2121]", '"hostPort": 2121'),
    "httpPort": ("81", '"kube32.io/http-socket": "81"'),
    "sockets": ("2", '"kube32.io/sockets": "2"'),
    "tlsSessions": ("1", '"kube32.io/tls-sessions": "1"'),
}


@pytest.mark.parametrize("command", [["deploy", "--dry-run"], ["check", "--board=devkit"], ["build"]])
def test_a_command_opens_each_file_once(tmp_path, monkeypatch, command):
    write(tmp_path, FULL)
    opened, original = Counter(), Path.open

    def counted(path, *arguments, **options):
        opened[path.name] += path.parent == tmp_path
        return original(path, *arguments, **options)

    monkeypatch.setattr(Path, "open", counted)
    assert run(*command, tmp_path).exit_code == 0
    counts = {name: opened[name] for name in FULL}
    assert max(counts.values()) == 1, counts
    assert all(counts[name] for name in ("devices.yaml", "main.py", "lamp.py", "helper.py", "settings.json"))


@pytest.mark.parametrize("field", load("project.yaml")["fields"])
def test_each_field_works_without_devices(tmp_path, field):
    value, effect = FIELDS[field]
    code = "from machine import Timer\nTimer(period=100, callback=print)"
    files = {"devices.yaml": f"{field}: {value}", "main.py": code, "a.txt": ""}
    if field in ("hosts", "origins"):
        files["main.py"] = "from kube32 import route\nroute('/')(print)"
    if field == "build":
        del files["main.py"]
    assert effect in json.dumps(list(printed(tmp_path / "app", files).values()), indent=1)
    assert [each["severity"] for each in findings(tmp_path / "app")] == ["note"] * (field == "defaults")


@pytest.mark.parametrize("field", ["name", "node", "programNode", "timezone"])
def test_a_field_works_without_devices_beside_compiled_code(tmp_path, field):
    new_project(folder := tmp_path / "attic", "c")
    shutil.copy(COUNTER, folder)
    value, effect = FIELDS[field]
    settings = f"{field}: {value}\nbuild: {{module: counter.wasm}}"
    assert effect in json.dumps(list(printed(folder, {"devices.yaml": settings}).values()), indent=1)


def test_numbers_and_their_page_run_on_the_files_node(tmp_path):
    files = {"devices.yaml": "node: shed\npage: public", "rules.yaml": "numbers: {limit: {min: 1, max: 2}}"}
    objects = printed(tmp_path / "app", files)
    assert objects["Device", "limit"]["spec"]["nodeName"] == "shed"
    assert objects["Deployment", "app-page"]["spec"]["template"]["spec"]["nodeName"] == "shed"


def test_without_devices_main_py_is_the_program_whatever_it_imports(tmp_path):
    assert ("Deployment", "shed") in printed(tmp_path, {"devices.yaml": "name: shed", "main.py": "print(1)"})


def test_boot_py_alone_is_the_program(tmp_path):
    objects = printed(tmp_path / "app", {"boot.py": "from machine import Pin\nPin(4, Pin.OUT)"})
    assert "esp32.io/gpio-4" in str(objects["Deployment", "app"]) and not findings(tmp_path / "app")


def shuffled(value, chance):
    if not isinstance(value, dict):
        return value
    return {key: shuffled(value[key], chance) for key in chance.sample(list(value), len(value))}


@pytest.mark.parametrize("driver", ["lamp.py", "main.py"])
def test_order_and_style_change_nothing(tmp_path, driver):
    files = {name: text.replace("lamp.py", driver) for name, text in FULL.items()} | {driver: DRIVER}
    expected, chance = printed(tmp_path, files), random.Random(114)
    value = yaml_io.load(files["devices.yaml"])
    for flow in (True, False, None):
        text = yaml.safe_dump(shuffled(value, chance), default_flow_style=flow, sort_keys=False, width=999)
        assert printed(tmp_path, {"devices.yaml": text}) == expected, text
    escaped = json.dumps(shuffled(value, chance)).replace("ri", "r\\u0069").replace("ti", "t\\u0069")
    assert printed(tmp_path, {"devices.yaml": f"# driver: helper.py\n{escaped}"}) == expected


def test_anchors_and_merge_keys_mean_what_they_stand_for(tmp_path):
    plain = "devices: {a: {driver: main.py, pins: {pin: 4}}, b: {driver: main.py, pins: {pin: 5}}}"
    expected = printed(tmp_path, {"devices.yaml": plain, "main.py": DRIVER})
    for text in (
        "devices: {a: {driver: &file main.py, pins: {pin: 4}}, b: {driver: *file, pins: {pin: 5}}}",
        "devices: {a: &a {driver: main.py, pins: {pin: 4}}, b: {<<: *a, pins: {pin: 5}}}",
        "devices: {a: &a {driver: main.py, pins: {pin: 4}}, b: {pins: {pin: 5}, <<: [*a]}}",
    ):
        assert printed(tmp_path, {"devices.yaml": text}) == expected


def test_a_syntax_error_makes_no_setting_seem_missing(tmp_path):
    files = {
        "devices.yaml": "timezone: Europe/Berlin\nfiles: [a.txt]\nstorage: true\ndevices:\n"
        "  lamp: {driver: switch, pins: {pin: 4}}}  # error: did not find",
        "rules.yaml": "rules: [{when: at 06:00, then: lamp on}]",
        "main.py": "import kube32\nopen('a.txt')\nopen(input(), 'w')",
        "a.txt": "",
    }
    assert_marked(tmp_path / "app", files)
