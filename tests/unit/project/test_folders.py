"""Each file of a project is deployed or refused, other files are named, and no output has a secret's value."""

import json
import shutil
import subprocess
from pathlib import Path

import pytest
from click.testing import CliRunner

from kube32.cli.command import app
from kube32.project import secrets
from kube32.project.new import new_project
from kube32.project.source import Project

DEVICES = "node: shed\ndevices: {fan: {driver: switch, pins: {pin: 4}}}\n"


def dry_run(folder, files):
    for name, text in files.items():
        (folder / name).write_text(text)
    return CliRunner().invoke(app, ["deploy", str(folder), "--dry-run", "-o", "json"], catch_exceptions=False)


@pytest.fixture
def compiled(tmp_path, monkeypatch):
    monkeypatch.setattr("kube32.project.build.build", lambda _: None)  # the fast tier has no time to compile
    new_project(folder := tmp_path / "attic", "c")
    (folder / "build").mkdir()
    shutil.copy(Path(__file__).parents[3] / "examples/counter/counter.wasm", folder / "build/attic.wasm")
    return folder


@pytest.mark.parametrize(
    ("main", "setting", "is_program"),
    [
        (b"import time, kube32", "", True),
        (b"from kube32 import (\n every)\ndef f(:", "", True),
        (b"import requests", "program: main.py", True),
        (b"import requests", "", True),
        (b"import kube32", "program: none", False),
    ],
)
def test_main_py_is_the_program_unless_the_project_has_none(tmp_path, main, setting, is_program):
    (tmp_path / "main.py").write_bytes(main)
    (tmp_path / "devices.yaml").write_text(DEVICES + setting)
    assert Project(tmp_path).is_python == is_program


@pytest.mark.parametrize(
    ("name", "text", "cause"),
    [
        ("tool.py", "", "no program or driver imports"),
        ("night.yaml", "rules: []", "rules apply"),
    ],
)
def test_a_file_that_is_not_deployed_is_named(tmp_path, name, text, cause):
    done = dry_run(tmp_path, {"devices.yaml": DEVICES, name: text})
    assert done.exit_code == 0 and f"{name}: it is left out" in done.stderr and cause in done.stderr


@pytest.mark.parametrize("line", ["program: app.py", "program: main.py", "programNode: desk"])
def test_a_setting_for_a_missing_program_is_refused(tmp_path, line):
    done = dry_run(tmp_path, {"devices.yaml": DEVICES + line})
    assert done.exit_code == 2 and "devices.yaml:3: " in done.stderr


@pytest.mark.parametrize(("line", "node"), [("", "shed"), ("programNode: desk", "desk")])
def test_compiled_code_has_devices_and_secrets_too(compiled, line, node):
    done = dry_run(
        compiled, {"devices.yaml": DEVICES + line, "secrets.yaml": "TOKEN: hunter2", "main.py": ""}
    )
    objects = {obj["kind"]: obj for obj in json.loads(done.stdout)["items"]}
    assert list(objects) == ["Device", "Deployment", "Service"]
    assert all(obj["metadata"]["labels"] == {"kube32.io/project": "attic"} for obj in objects.values())
    pod = objects["Deployment"]["spec"]["template"]["spec"]
    assert pod["nodeName"] == node and pod["containers"][0]["envFrom"] == [
        {"secretRef": {"name": "attic-secrets"}}
    ]
    assert "hunter2" not in done.output and "main.py" not in done.stderr


@pytest.mark.parametrize("name", ["secrets.yaml", "devices.yaml"])
def test_a_manifest_for_kubectl_in_the_place_of_a_projects_file_is_refused(compiled, name):
    done = dry_run(compiled, {name: "apiVersion: v1\nkind: Secret\nmetadata: {name: a}"})
    assert done.exit_code == 2 and f"{compiled / name}:" in done.stderr


@pytest.mark.parametrize("stem", ["devices", "rules", "pod", "secrets"])
def test_a_misnamed_file_or_a_broken_link_is_refused(compiled, stem):
    done = dry_run(compiled, {f"{stem}.yml": "A: b"})
    assert done.exit_code == 2 and f"{stem}.yml: rename it to {stem}.yaml" in done.stderr
    (compiled / f"{stem}.yml").unlink()
    (compiled / f"{stem}.yaml").unlink(missing_ok=True)
    (compiled / f"{stem}.yaml").symlink_to("gone.yaml")
    done = dry_run(compiled, {})
    assert done.exit_code == 2 and "it is a link to gone.yaml, which does not exist" in done.stderr


def test_a_device_that_two_files_list_is_refused(compiled):
    device = "{apiVersion: kube32.io/v1, kind: Device, metadata: {name: fan}, spec: {driver: own, image: 'wasm://fan'}}"
    shutil.copy(compiled / "build/attic.wasm", compiled / "build/fan.wasm")
    done = dry_run(compiled, {"devices.yaml": DEVICES, "pod.yaml": device})
    assert done.exit_code == 2 and "devices.yaml:2: pod.yaml also lists the Device fan" in done.stderr


def test_secrets_without_values_or_readers_are_no_mistake(tmp_path):
    done = dry_run(tmp_path, {"devices.yaml": DEVICES, "secrets.yaml": "# none yet"})
    assert done.exit_code == 0 and not done.stderr
    done = dry_run(tmp_path, {"secrets.yaml": "A: b"})
    assert done.exit_code == 0 and "no program, driver or page that reads it" in done.stderr


@pytest.mark.tier("slow")
@pytest.mark.parametrize(
    ("patterns", "is_ignored"),
    [
        ("secrets.py", False),
        ("# secrets.yaml", False),
        ("/secrets.yaml", False),
        ("secrets.yaml/", False),
        ("*.yaml\n!secrets.yaml", False),
        ("*.yaml", True),
        ("attic/", True),
        ("/attic/secrets.*", True),
        ("**/secrets.yaml", True),
    ],
)
def test_only_a_matching_pattern_keeps_the_secrets_out_of_git(compiled, patterns, is_ignored):
    (compiled.parent / ".gitignore").write_text(patterns)
    subprocess.run(["git", "init", "-q"], cwd=compiled.parent, check=True)
    said = dry_run(compiled, {"secrets.yaml": "A: b", ".gitignore": ""}).stderr
    assert ("could be committed" not in said) == is_ignored
    subprocess.run(["git", "add", "-f", "secrets.yaml"], cwd=compiled, check=True)
    assert "git rm --cached" in dry_run(compiled, {}).stderr


@pytest.mark.parametrize(
    ("code", "is_reader"),
    [
        ("import kube32\nenv = 1\nprint(env)", False),
        ("from kube32 import env\nenv('HOSTNAME')", False),
        ("from kube32 import env as get\nget('TOKEN')", True),
        ("import os\nos.getenv('TOKEN')", True),
        ("import kube32\nkube32.env('token'.upper())", True),
        ("from kube32 import env\nlist(map(env, ['TOKEN']))", True),
        ("import kube32\ngetattr(kube32, 'env')('TOKEN')", True),
        ("import kube32\neval('1')", True),
    ],
)
def test_code_gets_the_secret_if_it_may_read_it(tmp_path, code, is_reader):
    done = dry_run(tmp_path, {"main.py": code, "secrets.yaml": "TOKEN: a"})
    assert done.exit_code == 0 and ("secretRef" in done.stdout) == is_reader


@pytest.mark.tier("slow")
def test_secrets_that_git_would_commit_get_a_warning(compiled):
    subprocess.run(["git", "init", "-q"], cwd=compiled, check=True)
    assert ".gitignore" not in dry_run(compiled, {"secrets.yaml": "A: b"}).stderr
    assert "add it to .gitignore" in dry_run(compiled, {".gitignore": ""}).stderr


@pytest.mark.parametrize(
    "text",
    [
        "hunter2",
        "A: *hunter2",
        "A: !hunter2 x",
        "A: {hunter2}",
        "A: #hunter2",
        "A: &hunter2 x",
        "A: 'hunter2",
        "A=hunter2: x",
        "A: x\nA: hunter2",
        "A:\n  B: hunter2",
    ],
)
def test_a_mistake_in_the_secrets_is_named_without_its_value(compiled, text):
    done = dry_run(compiled, {"secrets.yaml": text})
    assert done.exit_code == 2 and f"{compiled}/secrets.yaml:" in done.stderr
    assert "secretRef" not in done.stdout
    assert "hunter2" not in done.output.replace(str(compiled), "")


def test_secrets_stay_as_typed(tmp_path):
    (tmp_path / "secrets.yaml").write_text(
        "PIN: 0070\nB: no\nC: ''\nD: 1.50\nE: null", "utf-16", newline="\r\n"
    )
    assert secrets.read(tmp_path / "secrets.yaml") == {
        "PIN": "0070",
        "B": "no",
        "C": "",
        "D": "1.50",
        "E": "null",
    }
