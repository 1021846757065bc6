"""Projects without code: the examples' own tests, the steps that they do not use, and deploy. See `make projects`."""

import os
import subprocess

import pytest

from kube32.project.new import new_project
from kube32.project.source import DEVICE_TEMPLATES
from tests.conftest import BIN
from tests.e2e.support.devkit import devkit_program
from tests.patience import PATIENCE_S

# Logs the response of an outside host and the hour whenever the button G0 is pressed.
CALLER = """
#include "runtime/kube32.h"
K32_EXPORT("k32_init") int32_t k32_init(void) { return kube32_pin_open(0, K32_GPIO_INPUT_PULLUP); }
K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t ms) {
    char body[16];
    Kube32Text line = {0};
    if (kube32_pin_read(0) != 0) return (void)ms, 0;
    kube32_add_number(&line, kube32_http_call("GET", "https://weather.example/now", "", "", body, sizeof body), 0);
    kube32_add(&line, body);
    kube32_add(&line, " at ");
    kube32_add_number(&line, k32_unix_time_ms() ? k32_unix_time_ms() / 3600000 % 24 : -1, 0);
    kube32_log(line.bytes);
    return 0;
}
"""
CALLER_POD = """
apiVersion: v1
kind: Pod
metadata: {name: app, annotations: {kube32.io/tick-interval: 20ms}}
spec: {containers: [{name: app, image: app, resources: {limits: {esp32.io/gpio-input-0: "1"}}}]}
"""
CALLER_STEPS = """
setup:
  - mock: {url: https://weather.example/now, body: sun}
  - clock: "06:30"
steps:
  - click: 0
  - wait: {log: 200sun at 6}
  - mock: {url: https://weather.example/now, status: 503}
  - clock: unset
  - click: 0
  - wait: {log: 503 at -1}
"""


def run_test(folder, *options):
    command = [BIN / "kube32-cli", "test", folder, "--timeout", str(PATIENCE_S), *options]
    environment = {name: value for name, value in os.environ.items() if name != "KUBE32_K32NODE"}
    return subprocess.run(command, capture_output=True, text=True, env=environment)


@pytest.mark.parametrize(
    "template",
    [
        name if name == "sprinkler" else pytest.param(name, marks=pytest.mark.tier("nightly"))
        for name in DEVICE_TEMPLATES
    ],
)
def test_an_example_passes_on_the_simulator_and_on_one_devkit(tmp_path, template):
    devkit_program()
    new_project(tmp_path, "", template)
    done = run_test(tmp_path, "--control-plane", "devkit")
    assert done.returncode == 0 and " 0 failed" in done.stdout, done.stdout + done.stderr
    assert "firmware   ok     test.yaml" in done.stdout and "not modeled" not in done.stderr


def test_a_pod_sees_mocks_and_the_clock(tmp_path):
    for name, text in (("main.c", CALLER), ("pod.yaml", CALLER_POD), ("test.yaml", CALLER_STEPS)):
        (tmp_path / name).write_text(text)
    done = run_test(tmp_path, "--board", "devkit")
    assert done.stdout.endswith("18 passed, 0 failed, 0 skipped\n"), done.stdout + done.stderr


def test_deploy_checks_everything_first_and_leaves_unchanged_devices_alone(own_cluster, tmp_path):
    project = tmp_path / "meter"
    new_project(project, "", "energy-meter")
    own_cluster.control_plane("control")

    def refusal():
        command = [BIN / "kube32-cli", "deploy", project]
        done = subprocess.run(command, env=own_cluster.environment, capture_output=True, text=True)
        assert done.returncode and not own_cluster.get("devices,pods")["items"]
        return done.stderr

    assert "no node of this cluster has pins" in refusal()
    own_cluster.worker("card", "--hardware", "devkit")
    for file, old, new, cause in (
        ("devices.yaml", "{driver: switch, pins:", "{driver: switch, pin:", "devices.yaml:7: "),
        ("rules.yaml", "warning on", "warnin on", "did you mean 'warning'"),
    ):
        text = (project / file).read_text()
        (project / file).write_text(text.replace(old, new))
        assert cause in refusal()
        (project / file).write_text(text)

    assert "rules/energy created" in own_cluster.cli("deploy", str(project))
    pods = {pod["metadata"]["uid"]: pod["spec"]["nodeName"] for pod in own_cluster.get("pods")["items"]}
    assert list(pods.values()) == ["card"] * 4
    own_cluster.worker("other", "--hardware", "devkit")
    *lines, _ = own_cluster.cli("deploy", str(project)).splitlines()
    assert len(lines) == 3 and all(" unchanged" in line for line in lines)
    assert {pod["metadata"]["uid"] for pod in own_cluster.get("pods")["items"]} == pods.keys()


def test_deploy_explains_pins_warnings_copies_and_a_full_node(own_cluster, tmp_path):
    own_cluster.control_plane("control")
    own_cluster.worker("card", "--hardware", "devkit", "--pods", "4")
    project, fan = tmp_path / "fan", "fan: {driver: switch, pins: {pin: 15}}"
    project.mkdir()

    def cli(*words):
        command = [BIN / "kube32-cli", *words]
        done = subprocess.run(command, env=own_cluster.environment, capture_output=True, text=True)
        return done.returncode, done.stderr

    def deploy(*devices, rules=""):
        (project / "devices.yaml").write_text("\n  ".join(["devices:", *devices]))
        (project / "rules.yaml").write_text(rules + "rules: [{when: every 1h, then: fan toggle}]")
        return cli("deploy", project)

    for pin, cause in ((15, "is also used by fan"), (19, "is reserved")):
        code, said = deploy(fan, f"x: {{driver: button, pins: {{pin: {pin}}}}}")
        assert code and f"devices.yaml:3: x: GPIO {pin} {cause}" in said
        assert not own_cluster.get("devices")["items"]

    code, said = deploy(fan.replace("}}", "}, idleSeconds: 60}"))
    assert code == 0 and "warning: device/fan: spec.idleSeconds" in said and "rules delete" not in said
    code, said = deploy("x: {driver: button, pins: {pin: 15}}")
    assert code and "no longer lists; deploy --prune" in said
    code, said = deploy(fan, rules="name: attic\n")
    assert code == 0 and "also drives" not in said
    (tmp_path / "copy.yaml").write_text("rules: [{when: every 1h, then: fan toggle}]")
    code, said = cli("rules", "apply", tmp_path / "copy.yaml")
    assert code == 0 and "also drives fan" in said and "kube32-cli rules delete attic" in said

    for _ in range(2):
        code, said = deploy(fan, rules="name: attic\nnumbers: {a: {max: 9}, b: {max: 9}}\n")
        assert code and "node card runs at most 4 pods" in said

    own_cluster.cli("board", "card", "plug", "bme280")
    code, said = cli("board", "card", "set", "air", "temperature_c=30")
    assert code and "its parts are bme280" in said
