"""Projects without code: devices.yaml, the templates, and what deploy prints without a cluster."""

import json
import re

import pytest
from click.testing import CliRunner

from kube32.cli.command import app
from kube32.console.errors import UserError
from kube32.project import device_file
from kube32.project.source import DEVICE_TEMPLATES
from kube32.testing import plan
from kube32.testing.steps.power_cut import PowerCut

MANIFEST = "{apiVersion: kube32.io/v1, kind: Device, metadata: {name: fan%s}, spec: {driver: switch}}\n"


def run(*words):
    return CliRunner().invoke(app, [str(word) for word in words])


def read(folder, text):
    (folder / "devices.yaml").write_text(text)
    return [entry.device for entry in device_file.read(folder / "devices.yaml")]


@pytest.mark.parametrize("variable", ["America/Denver", ":/usr/share/zoneinfo/America/Denver"])
@pytest.mark.parametrize("template", ["sprinkler", "garage-door"])
def test_a_template_gets_the_time_zone_of_the_computer(tmp_path, monkeypatch, template, variable):
    monkeypatch.setenv("TZ", variable)
    run("new", tmp_path, "--template", template)
    assert "\ntimezone: America/Denver\n" in (tmp_path / "rules.yaml").read_text()


def test_a_template_asks_for_a_time_zone_if_that_of_the_computer_has_no_name(tmp_path, monkeypatch):
    monkeypatch.setenv("TZ", "CET-1CEST")
    run("new", tmp_path, "--template", "sprinkler")
    done = run("check", tmp_path)
    assert done.exit_code == 1 and "need a time zone" in done.output


@pytest.mark.parametrize("template", DEVICE_TEMPLATES)
def test_a_template_is_short_documented_and_has_a_power_cut(tmp_path, template):
    assert run("new", tmp_path, "--template", template).exit_code == 0
    others = ("README.md", "test.yaml", ".gitignore", ".vscode", "pyrightconfig.json", "typings")
    sources = [file for file in tmp_path.iterdir() if file.name not in others]
    assert {file.name for file in sources} <= {"devices.yaml", "rules.yaml"}
    assert sum(len(file.read_text().splitlines()) for file in sources) <= 40
    assert plan.read(tmp_path / "test.yaml").first(lambda action: action == PowerCut())
    table = [line for line in (tmp_path / "README.md").read_text().splitlines() if line.startswith("|")]
    for entry in device_file.read(tmp_path / "devices.yaml"):
        (row,) = [line for line in table if f"`{entry.device['metadata']['name']}`" in line]
        assert all(re.search(rf"\b{pin}\b", row) for pin in entry.device["spec"].get("pins", {}).values())
    shown = json.loads(run("deploy", tmp_path, "--dry-run", "--node", "shed", "-o", "json").output)["items"]
    assert {obj["spec"]["nodeName"] for obj in shown if obj["kind"] != "ConfigMap"} == {"shed"}
    assert any(obj["kind"] == "Pod" for obj in shown) == (tmp_path / "rules.yaml").exists()


def test_both_forms_give_the_same_device(tmp_path):
    assert read(tmp_path, "devices: {fan: {driver: switch}}") == read(tmp_path, MANIFEST % "")


@pytest.mark.parametrize(
    ("written", "expected"),
    [
        ("switch, pins: {pin: 010}", {"pins": {"pin": 10}}),
        ("switch, config: {max-on-s: 0600, restore: yes}", {"config": {"max-on-s": 600, "restore": True}}),
        ("bme280, i2c: {address: 0x76}", {"i2c": {"address": 0x76}}),
        ("number, config: {unit: N}", {"config": {"unit": "N"}}),
        ("ssd1306, config: {line1: Off, line2: 1.50}", {"config": {"line1": "Off", "line2": "1.50"}}),
        ("sh1106, config: {line8: Ku\u0308che}", {"config": {"line8": "K\u00fcche"}}),
    ],
)
def test_values_of_the_short_form_mean_what_was_typed(tmp_path, written, expected):
    (device,) = read(tmp_path, f"devices: {{a: {{driver: {written}}}}}")
    assert device["spec"] == {"driver": written.partition(",")[0], **expected}


def test_the_node_of_the_file_is_only_a_default(tmp_path):
    text = "node: a\ndevices:\n  x: {driver: d}\n  y: {driver: d, nodeName: b}\n  z: {driver: d, nodeSelector: {k: v}}"
    assert [device["spec"].get("nodeName") for device in read(tmp_path, text)] == ["a", "b", None]


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        ("", ":1: the file is empty"),
        ("fan: {driver: switch}", ":1: unknown field 'fan' in devices.yaml"),
        ("devices:\n  Fan: {driver: switch}", ":2: 'Fan' is not a name"),
        ("devices:\n  a: {driver: x}\n  a: {driver: y}", ":3: duplicate field 'a'"),
        ("devices:\n  a: {pins: {pin: 1}}", ":2: the Device a needs a driver"),
        ("devices:\n  a: {driver: x, pins: 4}", ":2: pins must be a mapping"),
        ("devices:\n  a: {driver: x, calibration: {t: {offset: 1,5}}}", ":2: unexpected '5'; inside braces"),
        ("devices:\n  a: {driver: x, calibration: {t: {to: [1], to: [2]}}}", ":2: duplicate field 'to'"),
        ("devices: {a: {driver: x}}\n---\ndevices: {}", ":3: expected one document"),
        (f"{MANIFEST % ''}---\n{MANIFEST % ''}", "two Devices are named fan"),
        (MANIFEST % ", namespace: b", "fan sets a namespace"),
        ("#" * 300_000, "262144|256 KiB"),
    ],
    ids=lambda value: value[:30],
)
def test_a_mistake_names_its_line(tmp_path, text, cause):
    with pytest.raises(UserError, match=cause):
        read(tmp_path, text)


@pytest.mark.parametrize(
    ("words", "cause"),
    [
        ("deploy DIR --env A=1 --dry-run", "--env does not apply to a project with only Devices and rules"),
        ("build DIR", "need no build: run kube32-cli deploy"),
        ("new DIR/a --template sprinkler --lang c", "has no source code: omit --lang"),
        ("new DIR/a", "or a template without code: --template garage-door|"),
        ("new DIR/a --lang js", "The nearest is assemblyscript"),
    ],
)
def test_a_command_for_the_other_kind_of_project_says_what_to_do(tmp_path, words, cause):
    run("new", tmp_path, "--template", "sprinkler")
    done = run(*words.replace("DIR", str(tmp_path)).split())
    assert done.exit_code == 2 and cause in done.output


@pytest.mark.parametrize(
    "words", ["deploy DIR --dry-run", "test DIR", "rules check DIR/rules.yaml --devices DIR/devices.yaml"]
)
def test_a_misspelled_setting_is_refused(tmp_path, words):
    run("new", tmp_path, "--template", "sprinkler")
    file = tmp_path / "devices.yaml"
    file.write_text(file.read_text().replace("max-on-s", "max-on", 1))
    done = run(*words.replace("DIR", str(tmp_path)).split())
    assert done.exit_code == 2
    assert re.search(r"devices.yaml:\d+: .* no setting 'max-on'; did you mean 'max-on-s'\?", done.output)


@pytest.mark.parametrize(
    ("spec", "cause"),
    [
        ("driver: switch\nconfig:\n  active: low\n  max-on-s: 10m", ":6: fan: max-on-s must be from 0.001"),
        ("driver: pulse-meter\nconfig: {unit: kwh}", ":4: fan: unit must be kWh|L|m3|count"),
        ("driver: number\nconfig: {max: -1}", ":3: fan: min must be below max"),
        ("driver: aht20\nconfig: {a: 1}", ":4: fan: the driver aht20 has no setting 'a'; there are none"),
        ("driver: switch\npin: 1", ":4: fan has no field 'pin'; did you mean 'pins'?"),
    ],
)
def test_a_bad_setting_names_its_line(tmp_path, spec, cause):
    with pytest.raises(UserError, match=re.escape(cause)):
        read(tmp_path, "devices:\n  fan:\n    " + spec.replace("\n", "\n    "))


def test_a_bad_setting_of_a_manifest_names_its_line(tmp_path):
    with pytest.raises(UserError, match=":2: fan: the driver switch has no setting 'activ'"):
        read(tmp_path, (MANIFEST % "").replace("switch", "switch,\n  config: {activ: low}"))


def test_other_spellings_and_the_settings_of_an_own_driver_pass(tmp_path):
    text = "devices:\n  a: {driver: switch, config: {MAX_ON_S: 0.5, restore: true}}\n"
    assert len(read(tmp_path, text + "  b: {driver: switch, image: mine, config: {x: 1}}")) == 2


@pytest.mark.parametrize("verb", ["check", "render"])
def test_rules_take_the_devices_of_a_project(tmp_path, verb):
    run("new", tmp_path, "--template", "sprinkler")
    done = run("rules", verb, tmp_path / "rules.yaml", "--devices", tmp_path / "devices.yaml")
    assert done.exit_code == 0, done.output


@pytest.mark.parametrize("stems", [["rules"], ["devices"], ["devices", "rules"]])
def test_a_yml_file_is_not_ignored(tmp_path, stems):
    run("new", tmp_path, "--template", "sprinkler")
    for stem in stems:
        (tmp_path / f"{stem}.yaml").rename(tmp_path / f"{stem}.yml")
    done = run("deploy", tmp_path, "--dry-run")
    assert done.exit_code == 2 and f"{stems[0]}.yml: rename it to {stems[0]}.yaml" in done.output


@pytest.mark.parametrize(
    ("spec", "cause"),
    [("{driver: bme680}", "did you mean 'bme688'"), ("{driver: switch}", "needs pins: {pin: NUMBER}")],
)
def test_a_dry_run_checks_drivers_and_pins(tmp_path, spec, cause):
    (tmp_path / "devices.yaml").write_text(f"devices:\n  a: {spec}")
    done = run("deploy", tmp_path, "--dry-run")
    assert done.exit_code == 2 and "devices.yaml:2: a: " in done.output and cause in done.output


@pytest.mark.parametrize(
    ("folder", "text", "name"),
    [
        ("Gew\u00e4chs_haus 2", "", "gewachs-haus-2"),
        ("\u6e29\u5ba4", "", "project-[0-9a-f]{8}"),
        ("a" * 70, "", "a{54}-[0-9a-f]{8}"),
        ("a", "name: garden\ndevices: {fan: {driver: switch}}", "garden"),
        ("a", MANIFEST % ", labels: {kube32.io/project: garden}", "garden"),
    ],
)
def test_a_project_is_named_by_its_file_or_its_folder(tmp_path, folder, text, name):
    (tmp_path / folder).mkdir()
    if text:
        assert len(read(tmp_path / folder, text)) == 1
    assert re.fullmatch(name, device_file.project_name(tmp_path / folder))


def test_an_invalid_project_name_is_refused(tmp_path):
    read(tmp_path, "devices: {a: {driver: aht20, config: {}}}\nname: My Garden")
    with pytest.raises(UserError, match=":2: 'My Garden' is not a name"):
        device_file.project_name(tmp_path)


def test_a_file_with_too_many_devices_is_refused_before_they_are_checked(tmp_path):
    entries = "".join(f"  d{number}: {{driver: unknown, pin: 4}}\n" for number in range(3400))
    (tmp_path / "devices.yaml").write_text(f"devices:\n{entries}")
    with pytest.raises(UserError, match="has 3400 Devices, and the limit is 1000"):
        device_file.read(tmp_path / "devices.yaml")
