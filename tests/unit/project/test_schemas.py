"""The JSON Schemas accept what the manual and the examples write, and have the fields that the readers have."""

import json
import re

import pytest
from jsonschema import Draft7Validator
from tests.conftest import ROOT
from tests.support.checking import run, write

from kube32.console.errors import UserError
from kube32.formats import yaml_io
from kube32.project import schemas
from kube32.project.source import TEMPLATES
from kube32.rules import reader
from kube32.sdk.rendering import project_file
from kube32.testing import plan
from kube32.testing.step import MAY_FAIL, SIMULATOR_ONLY
from kube32.testing.steps import kinds

SCHEMAS = schemas.schemas()
EVERY_FIELD = """
name: shed
node: shed
program: main.py
programNode: desk
defaults: 0.8.0
timezone: Europe/Berlin
storage: true
callbacks: wait
broker: cluster
files: [settings.json, www]
connect: [db.example:5432, "*:123/udp"]
listen: [21, 53/udp]
httpPort: 80
build: {sources: src/*.c, exclude: [a], include: b, defines: {A: 1, B: }, flags: -O2, linkFlags: [-lm], stack: 4Ki}
sockets: 4
tlsSessions: 1
hosts: [shed.fritz.box]
origins: "*"
page: {public: true, port: 30080, history: [garden.lawn]}
layout: {gate: {label: Gate, group: Yard, hidden: false, confirm: true}}
devices:
  garden: {driver: relays.py, config: {all.max-on-s: 600}}
  gate: {driver: cover, pins: {pin: 4}, config: {opener: garden.gate}}
  oled: {driver: ssd1306, config: {line1: "{time}", size1: 2}}
"""
KEYS = {"devices": "devices", "rules": "rules", "interlocks": "rules", "steps": "test", "apiVersion": "pod"}


def errors(name, text):
    validator = Draft7Validator(SCHEMAS[name])
    return [error.message for each in yaml_io.load_all(text) for error in validator.iter_errors(each)]


@pytest.mark.parametrize("name", SCHEMAS)
def test_a_schema_is_valid_and_accepts_the_examples(name):
    Draft7Validator.check_schema(SCHEMAS[name])
    for file in (ROOT / "examples").rglob(f"{name}.yaml"):
        assert not errors(name, file.read_text()), file


@pytest.mark.parametrize("template", TEMPLATES)
def test_the_templates_are_accepted(template):
    folder = "" if template == "http" else f"{template}/"
    for name in ("pod", "test"):
        assert not errors(
            name, project_file(f"{folder}{name}.yaml.j2", name="a", language="C", has_framework=True)
        )


def test_the_manual_is_accepted():
    seen = set()
    for page in (ROOT / "README.md", *(ROOT / "docs").glob("[gr]*/*.md")):
        for block in re.findall(r"^```yaml\n(.*?)^```", page.read_text(), re.DOTALL | re.MULTILINE):
            named = re.findall(rf"\A# (?:\S+/)?({'|'.join(SCHEMAS)})\.yaml", block)
            guessed = [KEYS[key] for key in re.findall(r"(?m)^(\w+):", block) if key in KEYS]
            for name in (named + guessed)[:1]:
                assert not errors(name, block), f"{page}\n{block}"
                seen.add(name)
    assert seen >= set(KEYS.values())


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("devices", "device: {}"),
        ("devices", "page: {port: 80}"),
        ("devices", "devices: {a: {driver: relay}}"),
        ("devices", "devices: {a: {driver: switch}}"),
        ("devices", "devices: {a: {driver: switch, pins: {pin: GPIO12}}}"),
        ("devices", "devices: {a: {driver: analog, pins: {pin: 11}}}"),
        ("devices", "devices: {a: {driver: switch, pins: {pin: 4}, config: {max-on-s: 30s}}}"),
        ("devices", "devices: {a: {driver: switch, pins: {pin: 4}, config: {activ: low}}}"),
        ("devices", "devices: {a: {driver: a.py, i2c: {adress: 4}}}"),
        ("devices", "{apiVersion: kube32.io/v1, kind: Device, spec: {driver: relay}}"),
        ("rules", "rules: [{when: a.on, then: b on, else: b off}]"),
        ("rules", "rules: [{when: a.on, for: 10, then: b on}]"),
        ("test", "steps: [powercut]"),
        ("test", "steps: [request: {staus: 404}]"),
        ("pod", "{apiVersion: v1, kind: Pod, spec: {containers: [{enviroment: []}]}}"),
        ("secrets", "wifi: {password: a}"),
    ],
)
def test_a_mistake_is_rejected(name, text):
    assert errors(name, text)


def test_every_field_of_a_project_is_accepted():
    assert yaml_io.load(EVERY_FIELD).keys() == SCHEMAS["devices"]["else"]["properties"].keys()
    assert not errors("devices", EVERY_FIELD)


def test_the_fields_of_rules_are_those_of_their_reader():
    top = SCHEMAS["rules"]["properties"]
    assert top.keys() == {*reader._FILE_FIELDS}
    assert top["rules"]["items"]["properties"].keys() == {*reader._RULE_FIELDS}
    assert top["numbers"]["additionalProperties"]["properties"].keys() == {*reader._NUMBER_FIELDS}
    assert top["flags"]["additionalProperties"]["properties"].keys() == {*reader._FLAG_FIELDS}


def test_the_fields_of_a_test_are_those_of_its_reader(tmp_path):
    def listed(text):
        with pytest.raises(UserError) as refusal:
            plan.read(write(tmp_path, {"test.yaml": text}) / "test.yaml")
        return set(re.findall(r"[\w-]+", str(refusal.value).partition("the fields are")[2]))

    words, mappings, marked = SCHEMAS["test"]["definitions"]["step"]["anyOf"]
    steps = mappings["properties"]
    assert ({*words["enum"]}, steps.keys()) == ({*kinds.WORDS}, {*kinds.READERS})
    assert marked["properties"].keys() == {*words["enum"], *steps, SIMULATOR_ONLY, MAY_FAIL}
    assert listed("x: 1") == SCHEMAS["test"]["properties"].keys()
    for name, step in steps.items():
        assert listed(f"steps: [{name}: {{x: 1}}]") == step.get("properties", {}).keys(), name
    for name, condition in steps["wait"]["properties"].items():
        assert listed(f"steps: [wait: {{{name}: {{x: 1}}}}]") == condition.get("properties", {}).keys(), name


def test_stubs_updates_its_own_files_and_keeps_the_users(tmp_path):
    own = {".vscode/settings.json": "{} // mine", "pyrightconfig.json": "{}", "typings/time.pyi": "mine"}
    said = run("stubs", write(tmp_path, own)).stderr
    assert {name: (tmp_path / name).read_text() for name in own} == own
    assert '"yaml.schemas": {' in said and "time.pyi); to replace them, add --force" in said

    stub = tmp_path / "typings/gc.pyi"
    stub.write_text(stub.read_text().replace("mem_free", "outdated"))
    run("stubs", tmp_path)
    assert "mem_free" in stub.read_text()
    run("stubs", tmp_path, "--force")
    assert [name for name in own if (tmp_path / name).read_text() != own[name]] == ["typings/time.pyi"]


@pytest.mark.parametrize("options", ["--template empty", "--lang python", "--lang c"])
def test_a_new_project_has_the_files_for_editors(tmp_path, options):
    run("new", tmp_path / "a", *options.split())
    associations = json.loads((tmp_path / "a/.vscode/settings.json").read_text())["yaml.schemas"]
    assert [*associations.values()] == [f"/{name}.yaml" for name in SCHEMAS]
    assert all("$schema" in json.loads((tmp_path / "a" / path).read_text()) for path in associations)
    assert (tmp_path / "a/typings/kube32").exists() == (options != "--lang c")
