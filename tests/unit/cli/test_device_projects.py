"""Projects without code: devices.yaml, the templates, and what deploy prints without a cluster."""

import json
import re

import pytest
from click.testing import CliRunner

from kube32.cli import device_file
from kube32.cli.command import app
from kube32.cli.errors import CliError
from kube32.cli.testing import plan
from kube32.sdk.projects import DEVICE_TEMPLATES

MANIFEST = "{apiVersion: kube32.io/v1, kind: Device, metadata: {name: fan%s}, spec: {driver: switch}}\n"


def run(*words):
    return CliRunner().invoke(app, [str(word) for word in words])


def read(folder, text):
    (folder / "devices.yaml").write_text(text)
    return [entry.device for entry in device_file.read(folder / "devices.yaml")]


@pytest.mark.parametrize("template", DEVICE_TEMPLATES)
def test_a_template_is_short_documented_and_has_a_power_cut(tmp_path, template):
    assert run("new", tmp_path, "--template", template).exit_code == 0
    sources = [
        file for file in tmp_path.iterdir() if file.name not in ("README.md", "test.yaml", ".gitignore")
    ]
    assert {file.name for file in sources} <= {"devices.yaml", "rules.yaml"}
    assert sum(len(file.read_text().splitlines()) for file in sources) <= 40
    assert plan.read(tmp_path / "test.yaml").first(lambda action: action == plan.Disruption("power-cut"))
    table = [line for line in (tmp_path / "README.md").read_text().splitlines() if line.startswith("|")]
    for entry in device_file.read(tmp_path / "devices.yaml"):
        (row,) = [line for line in table if f"`{entry.device['metadata']['name']}`" in line]
        assert all(re.search(rf"\b{pin}\b", row) for pin in entry.device["spec"].get("pins", {}).values())
    shown = json.loads(run("deploy", tmp_path, "--dry-run", "--node", "shed", "-o", "json").output)["items"]
    assert {obj["spec"]["nodeName"] for obj in shown if obj["kind"] != "ConfigMap"} == {"shed"}
    assert any(obj["kind"] == "Pod" for obj in shown) == (tmp_path / "rules.yaml").exists()


def test_both_forms_give_the_same_device(tmp_path):
    assert read(tmp_path, "devices: {fan: {driver: switch}}") == read(tmp_path, MANIFEST % "")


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
        ("devices:\n  a: {driver: x, pins: 4}", ":2: pins must be a non-empty mapping"),
        ("devices: {a: {driver: x}}\n---\ndevices: {}", ":3: expected one document"),
        (f"{MANIFEST % ''}---\n{MANIFEST % ''}", "two Devices are named fan"),
        (MANIFEST % ", namespace: b", "fan sets a namespace"),
        ("#" * 300_000, "262144|256 KiB"),
    ],
    ids=lambda value: value[:30],
)
def test_a_mistake_names_its_line(tmp_path, text, cause):
    with pytest.raises(CliError, match=cause):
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
