"""kube32-cli test: its steps, failures, the comparison with the firmware, and what it leaves behind."""

import os
import subprocess
import time
from pathlib import Path
from xml.etree import ElementTree

import pytest

from kube32.model.hardware.screen import Screen
from kube32.project.new import new_project
from tests.conftest import BIN, node_program
from tests.patience import PATIENCE_S
from tests.support import frames

# Mirrors GPIO 0 on GPIO 1 and the LED. The screen and the response show the node's name, which differs.
SOURCE = """
#include "runtime/k32_app_abi.h"
static char request[512], node[32];
static volatile int zero;
K32_EXPORT("k32_alloc") char *k32_alloc(uint32_t size) { return size <= sizeof request ? request : 0; }
K32_EXPORT("k32_init") int32_t k32_init(void) {
    k32_log("started", 7);
    k32_env_get("NODE", 4, node, sizeof node);
    esp32_gpio_set_mode(0, K32_GPIO_INPUT_PULLUP);
    return esp32_gpio_set_mode(1, K32_GPIO_OUTPUT);
}
K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t ms) {
    (void)ms;
    esp32_gpio_write(1, esp32_gpio_read(0));
    k32_led_set(0, esp32_gpio_read(0) ? 0x00ff00 : 0xff0000);
    if (k32_key_read() == 'n') k32_display_text(0, 0, node, sizeof node, 0xFFFF, 0);
    return 0;
}
K32_EXPORT("k32_handle") int32_t k32_handle(const char *text, uint32_t len) {
    if (text[0] == 'D') return (int)len / zero;
    k32_resp_begin(200, "text/plain", 10);
    return text[0] == 'P' ? k32_resp_write(text, len) : k32_resp_write(node, 6);
}
"""
MANIFEST = """
apiVersion: v1
kind: Pod
metadata: {name: app, namespace: mine, annotations: {kube32.io/tick-interval: 20ms}}
spec:
  nodeSelector: {room: kitchen}
  containers:
    - name: app
      image: app
      env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
      resources: {limits: {esp32.io/gpio-input-0: "1", esp32.io/gpio-1: "1"}}
"""
STEPS = """\
steps:
  - wait: {log: started}
  - wait: {pin: 1=high}
  - pin: {0: low}
  - power-cut
  - wait: {led: ff0000}
  - screenshot: {name: empty.png, matches: black.png}
  - request: {method: POST, path: "/a b?c", headers: {X-Request-Id: e7}, body: hi, contains: ["/a%20b?c", e7, hi]}
  - request: /
  - type: n
  - wait: {text: test}
  - screenshot: name.png
  - request: {method: DELETE}
  - restart
"""


@pytest.fixture
def environment(tmp_path):
    """The user's kubeconfig and cluster directory are traps, and temporary files are where the test sees them."""
    (tmp_path / "tmp").mkdir()
    (tmp_path / "config").write_text("not a kubeconfig")
    yield os.environ | {
        "KUBECONFIG": str(tmp_path / "config"),
        "KUBE32_HOME": str(tmp_path / "clusters"),
        "TMPDIR": str(tmp_path / "tmp"),
        "KUBE32_K32NODE": str(node_program()),
    }
    assert (tmp_path / "config").read_text() == "not a kubeconfig"
    assert not (tmp_path / "clusters").exists()


def test_sanitize_finds_an_overrun_that_passes_without_it(tmp_path, environment):
    steps = "steps:\n- request: {path: /24, contains: mean 3}\n- request: {path: /123456}"
    folder = frames.project(tmp_path / "frames", **{"test.yaml": steps})

    def tested(*options):
        command = [BIN / "kube32-cli", "test", "--timeout", str(PATIENCE_S), *options]
        return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True)

    assert tested().returncode == 0
    done = tested("--sanitize", "--board", "cardputer")
    assert done.returncode == 1, done.stdout + done.stderr
    _, *reports = done.stdout.split(" FAILED test.yaml:3 ")
    assert len(reports) == 2, done.stdout
    for report in reports:
        assert f"in k32_handle, at {frames.OVERRUN}" in report
        assert "at abort: array index out of bounds" in report


def test_failures_and_differences_are_reported(tmp_path, environment):
    for name, text in (("main.c", SOURCE), ("pod.yaml", MANIFEST), ("test.yaml", STEPS)):
        (tmp_path / name).write_text(text)
    (tmp_path / "black.png").write_bytes(Screen(240, 135).png())
    command = [
        BIN / "kube32-cli",
        "test",
        "--board",
        "cardputer",
        "--junit",
        "r.xml",
        "--timeout",
        str(PATIENCE_S),
    ]
    done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True)
    assert done.stdout.endswith("26 passed, 4 failed, 2 skipped\n"), done.stdout + done.stderr
    assert done.returncode == 1
    cases = ElementTree.parse(tmp_path / "r.xml").findall(".//testcase[failure]")
    failures = {case.get("name"): case.find("failure").text for case in cases}
    line = SOURCE.partition("/ zero")[0].count("\n") + 1
    for side in ("simulator", "firmware"):
        failure = failures[f"{side}/test.yaml request DELETE /"]
        assert failure.startswith("expected status 200, got 500") and f"at main.c:{line}" in failure
        assert (tmp_path / "build/test" / side / "name.png").exists()
    assert "firmware:  200 (text/plain) 'test-c'" in failures["comparison/test.yaml request GET /"]
    assert "pixels differ" in failures["comparison/test.yaml screenshot name.png"]
    assert not list((tmp_path / "tmp").glob("kube32-test-*"))


def test_a_killed_run_leaves_no_cluster(tmp_path, environment):
    new_project(tmp_path / "app", "c")
    (tmp_path / "app/test.yaml").write_text("steps: [{wait: {text: never}}]\ntimeout: 3600")
    with subprocess.Popen(
        [BIN / "kube32-cli", "test", "app"], cwd=tmp_path, env=environment, stdout=subprocess.PIPE, text=True
    ) as run:
        try:
            assert run.stdout.readline().split() == ["simulator", "ok", "deploy"]
            (lock,) = tmp_path.glob("tmp/kube32-test-*/test/lock")
            command_line = Path(f"/proc/{int(lock.read_text())}/cmdline")
        finally:
            run.kill()
    deadline = time.monotonic() + PATIENCE_S
    while list(tmp_path.glob("tmp/kube32-test-*")):
        assert time.monotonic() < deadline
        time.sleep(0.1)
    assert not command_line.exists() or not command_line.read_bytes()
