"""kube32-cli deploy --dry-run: the objects that a module and the options make, without a cluster."""

import re
from pathlib import Path
from typing import Any

import pytest
import wasmtime
import yaml
from click.testing import CliRunner

from kube32.cli.command import app

ASKER = """(module
  (import "env" "k32_http_call" (func (param i32 i32 i32 i32 i32 i32 i32 i32 i32 i32 i32 i32) (result i32)))
  (import "env" "k32_publish" (func (param i32 i32 i32 i32) (result i32)))
  (import "env" "k32_fs_size" (func (param i32) (result i32)))
  (memory 1) (func (export "k32_tick") (param i32) (result i32) (i32.const 0)))"""
PREBUILT = "build: {module: build/asker.wasm}"
POD_YAML = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: asker}
spec:
  selector: {matchLabels: {app: asker}}
  template:
    metadata: {labels: {app: asker}}
    spec:
      containers:
        - name: main
          image: wasm://inline/asker
          env: [{name: A, value: "1"}, {name: B, value: "2"}]
          resources: {limits: {memory: 64Ki, hardware.kube32.io/ipc: "1"}}
      volumes: [{name: mine, persistentVolumeClaim: {claimName: mine}}]
"""


@pytest.fixture
def file(tmp_path: Path) -> Path:
    found = tmp_path / "build" / "asker.wasm"
    found.parent.mkdir()
    found.write_bytes(wasmtime.wat2wasm(ASKER))
    return found


def planned(*arguments: str) -> list[dict[str, Any]]:
    done = CliRunner().invoke(app, ["deploy", "--dry-run", *arguments])
    assert done.exit_code == 0, done.output
    return list(yaml.safe_load_all(done.stdout))


def refused(*arguments: str) -> str:
    done = CliRunner().invoke(app, ["deploy", "--dry-run", *arguments])
    assert done.exit_code == 2
    return done.output


def test_a_module_becomes_a_pod_that_requests_what_its_imports_need(file: Path) -> None:
    (pod,) = planned(str(file), "--hardware", "led=2,gpio-5")
    (container,) = pod["spec"]["containers"]
    assert container["resources"]["requests"] == {
        "hardware.kube32.io/ipc": "1",
        "hardware.kube32.io/led": "2",
        "esp32.io/gpio-5": "1",
    }
    assert container["securityContext"] == {"capabilities": {"add": ["SERVICE_CALL"]}}
    assert pod["spec"]["volumes"][-1]["persistentVolumeClaim"] == {"claimName": "asker"}


def test_a_port_makes_a_service_that_finds_the_pod(file: Path) -> None:
    pod, inside = planned(str(file), "--port", "8080")
    assert inside["spec"]["selector"] == pod["metadata"]["labels"]
    assert inside["spec"]["ports"] == [{"port": 8080, "targetPort": 7000}]
    outside = planned(str(file), "--port", "30080")[-1]
    assert outside["spec"]["ports"] == [{"port": 80, "targetPort": 7000, "nodePort": 30080}]


def test_a_folders_manifest_stays_but_for_what_is_missing(file: Path) -> None:
    folder = file.parents[1]
    (folder / "pod.yaml").write_text(POD_YAML)
    (folder / "devices.yaml").write_text(PREBUILT)
    (deployment,) = planned(str(folder), "--env", "B=3")
    (container,) = deployment["spec"]["template"]["spec"]["containers"]
    assert container["env"] == [{"name": "A", "value": "1"}, {"name": "B", "value": "3"}]
    assert "requests" not in container["resources"], "it asks for ipc among its limits"
    assert container["securityContext"] == {"capabilities": {"add": ["SERVICE_CALL"]}}
    assert len(deployment["spec"]["template"]["spec"]["volumes"]) == 1
    (folder / "pod.yaml").write_text(
        POD_YAML.replace("persistentVolumeClaim: {claimName", "kube32.io/sd: {claim")
    )
    assert len(planned(str(folder))[0]["spec"]["template"]["spec"]["volumes"]) == 1, "it has a claim already"


def test_what_is_wrong_is_named(file: Path) -> None:
    folder = file.parents[1]
    assert "--port 70000" in refused(str(file), "--port", "70000")
    assert '"x" is not a whole number' in refused(str(file), "--hardware", "led=x")
    (folder / "devices.yaml").write_text(PREBUILT)
    (folder / "pod.yaml").write_text("{apiVersion: v1, kind: ConfigMap, metadata: {name: asker}}")
    assert "no object is a Pod" in refused(str(folder))
    (folder / "pod.yaml").write_text(POD_YAML.replace("containers:", "container:"))
    assert "spec.template.spec.containers" in refused(str(folder))
    (folder / "pod.yaml").write_text(POD_YAML)
    file.unlink()
    assert "asker.wasm does not exist" in refused(str(folder))
    (folder / "devices.yaml").unlink()
    assert "nothing to build" in refused(str(folder))


def test_an_amount_of_memory_that_is_none_is_told_as_the_option(file: Path) -> None:
    assert refused(str(file), "--memory", "lots") == (
        'kube32-cli: --memory "lots": give a quantity such as 32Ki\n'
    )


def test_a_port_is_a_number_or_nothing(file: Path) -> None:
    assert [obj["kind"] for obj in planned(str(file), "--port", "80")] == ["Pod", "Service"]
    assert [obj["kind"] for obj in planned(str(file), "--port", "")] == ["Pod"]
    assert "is not a valid integer" in refused(str(file), "--port", "http")


def test_a_new_pod_names_its_port_http(file):
    (pod,) = planned(str(file))
    assert pod["spec"]["containers"][0]["ports"] == [{"name": "http", "containerPort": 7000}]


def test_a_named_pin_replaces_the_counted_one():
    (pod,) = planned("examples/blink/blink.wasm", "--hardware", "gpio-input-0")
    assert set(pod["spec"]["containers"][0]["resources"]["requests"]) == {
        "hardware.kube32.io/led",
        "esp32.io/gpio-input-0",
    }


@pytest.mark.parametrize("requests", ["", "requests: {memory: 8Ki}, "])
def test_a_deployment_with_a_pin_is_recreated(file, requests):
    manifest = POD_YAML.replace("hardware.kube32.io/ipc", "esp32.io/gpio-2").replace(
        "limits:", f"{requests}limits:"
    )
    (file.parents[1] / "pod.yaml").write_text(manifest)
    (file.parents[1] / "devices.yaml").write_text(PREBUILT)
    (deployment,) = planned(str(file.parents[1]))
    assert deployment["spec"]["strategy"] == {"type": "Recreate"}


@pytest.mark.parametrize(
    ("hardware", "strategy"), [("keyboard", "Recreate"), ("tft-display", "Recreate"), ("", None)]
)
def test_a_deployment_with_a_device_is_recreated(file, hardware, strategy):
    (file.parents[1] / "pod.yaml").write_text(POD_YAML)
    (file.parents[1] / "devices.yaml").write_text(PREBUILT)
    (deployment,) = planned(str(file.parents[1]), "--hardware", hardware)
    assert deployment["spec"].get("strategy", {}).get("type") == strategy


@pytest.mark.parametrize(
    "text",
    ["name: Lab bench", "name: bench\nnode: Rack 1", "storage: 4 MB", "files: a.bin", "connect: {usb: 1}"],
)
def test_another_tools_devices_yaml_is_refused_with_its_line(file, text):
    folder = file.parents[1]
    (folder / "pod.yaml").write_text(POD_YAML)
    (folder / "devices.yaml").write_text(f"{text}\n{PREBUILT}")
    done = CliRunner().invoke(app, ["deploy", "--dry-run", str(folder)])
    assert done.exit_code == 2 and re.search(r"devices.yaml:\d: ", done.stderr)
    (folder / "devices.yaml").write_text(f"name: bench\n{PREBUILT}")
    assert planned(str(folder))[0]["metadata"]["labels"]["kube32.io/project"] == "bench"
