"""`deploy` reads pod.yaml as kubectl does, and names the field of a structural mistake."""

import copy
import json
import shutil
from pathlib import Path

import pytest
import wasmtime
from click.testing import CliRunner

from kube32.cli.command import app
from kube32.formats import yaml_io

COUNTER = Path(__file__).parents[3] / "examples/counter/counter.wasm"
MANIFEST = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: hello}
spec:
  template:
    metadata:
      labels: {app: hello}
      annotations:
    spec:
      volumes:
      containers:
        - name: hello
          resources:
          securityContext: {capabilities: {add: [A]}}
          env:
            - name: GREETING
              value: VALUE
---
{apiVersion: v1, kind: Service, metadata: {name: hello}, spec: {ports: [{port: 80}]}}
"""


@pytest.fixture
def deploy(tmp_path):
    shutil.copy(COUNTER, tmp_path / "hello.wasm")
    (tmp_path / "devices.yaml").write_text("build: {module: hello.wasm}")

    def run(text, encoding="utf-8", options=()):
        (tmp_path / "pod.yaml").write_text(text, encoding, newline="\r\n")
        flags = ["--dry-run", "-o", "json", "--memory", "1Mi", "--port", "81", "--env", "A=b"]
        return CliRunner().invoke(app, ["deploy", str(tmp_path), *flags, *options], catch_exceptions=False)

    return run


@pytest.mark.parametrize("value", ["2026-03-04 10:00:00", "2026-03-04T10:00:00Z", "12:30", "=", "2026-13-45"])
def test_values_stay_as_typed_and_empty_keys_are_accepted(deploy, value):
    done = deploy(MANIFEST.replace("VALUE", value), "utf-16")
    (container,) = json.loads(done.stdout)["items"][0]["spec"]["template"]["spec"]["containers"]
    assert container["env"][0]["value"] == value
    assert container["resources"]["limits"] == {"memory": "1Mi"}


def test_a_list_is_read_as_its_items(deploy):
    listed = deploy(MANIFEST).stdout
    assert json.loads(deploy(listed).stdout) == json.loads(listed)


def test_a_missing_dash_is_named(deploy):
    done = deploy(MANIFEST.replace("- name: hello", "  name: hello"))
    assert done.exit_code == 2
    assert 'object 1: spec.template.spec.containers must be a list: start each item with "- "' in done.stderr


def fields(value):
    for key in list(value) if isinstance(value, dict) else range(len(value)):
        yield value, key
        if isinstance(value[key], dict | list):
            yield from fields(value[key])


@pytest.mark.parametrize("wrong", [None, 1, "a", [], [None], {"a": []}], ids=str)
def test_no_wrong_type_ends_in_a_traceback(deploy, wrong):
    objects = yaml_io.load_all(MANIFEST)
    for parent, key in fields(objects):
        right, parent[key] = parent[key], copy.deepcopy(wrong)
        done = deploy(yaml_io.dump(*objects))
        assert (done.exit_code, done.stderr.count("\n")) in ((0, 0), (2, 1)), done.stderr
        parent[key] = right


@pytest.mark.parametrize("text", ["", "# nothing yet\n", "---\n"])
def test_an_empty_manifest_is_not_ignored_silently(deploy, text):
    done = deploy(text, options=["--name", "hello"])
    assert (
        done.exit_code == 0 and "pod.yaml defines no objects, so only the module is deployed" in done.stderr
    )


@pytest.mark.parametrize(("module", "strategy"), [("saver", {"type": "Recreate"}), ("counter", None)])
def test_a_program_that_saves_at_its_stop_is_not_updated_by_rolling(deploy, tmp_path, module, strategy):
    if module == "saver":
        source = COUNTER.parents[2] / "host/kube32/conformance/data/saver.wat"
        (tmp_path / "hello.wasm").write_bytes(wasmtime.wat2wasm(source.read_text()))
    objects = json.loads(deploy(MANIFEST).stdout)["items"]
    assert next(obj for obj in objects if obj["kind"] == "Deployment")["spec"].get("strategy") == strategy
