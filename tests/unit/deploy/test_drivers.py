"""deploy with a project whose pod.yaml is a Device."""

import json

import pytest
import wasmtime
from click.testing import CliRunner

from kube32.cli.command import app
from kube32.project.new import new_project

DRIVER = """(module (memory 1) (global (export "__heap_base") i32 (i32.const 9000))
  (func (export "k32_tick") (param i32)))"""


@pytest.fixture
def deploy(tmp_path):
    new_project(tmp_path / "air", "c", "driver")
    (tmp_path / "air/build").mkdir()
    (tmp_path / "air/build/air.wasm").write_bytes(wasmtime.wat2wasm(DRIVER))
    (tmp_path / "air/devices.yaml").write_text("build: {module: build/air.wasm}")
    return lambda *options: CliRunner().invoke(
        app, ["deploy", str(tmp_path / "air"), "--dry-run", "-o", "json", *options]
    )


def test_the_device_gets_the_module_its_memory_and_the_options(deploy):
    (device,) = json.loads(deploy("--node", "desk", "--tick", "2s").stdout)["items"]
    spec = device["spec"]
    assert (spec["memory"], spec["nodeName"], spec["intervalMs"]) == ("9Ki", "desk", 2000)
    assert spec["image"].startswith("wasm://air:") and "nodeSelector" not in spec


@pytest.mark.parametrize(
    ("options", "cause"),
    [
        (("--memory", "6Ki"), "use --memory 9Ki"),
        (("--memory", "lots"), '"lots" is not a quantity'),
        (("--env", "A=b"), "--env does not apply to a Device"),
        (("--tick", "soon"), '--tick "soon"'),
    ],
)
def test_an_option_that_cannot_work_is_refused(deploy, options, cause):
    done = deploy(*options)
    assert done.exit_code == 2 and cause in done.stderr
