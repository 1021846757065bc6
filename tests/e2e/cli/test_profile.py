"""kube32-cli test estimates what calls cost on the chip."""

import os
import re
import subprocess

from tests.conftest import BIN
from tests.support.checking import write

IN_C = """
#include "runtime/kube32.h"
static char request[512];
static volatile double sum = 1;
K32_EXPORT("k32_alloc") char *k32_alloc(uint32_t size) { return size <= sizeof request ? request : 0; }
__attribute__((noinline)) static void step(void) { sum = sum / 1.001 + 1; }
__attribute__((noinline)) static void smooth(int count) { while (count--) step(); }
K32_EXPORT("k32_handle") int32_t k32_handle(const char *text, uint32_t length) {
    (void)length;
    smooth(kube32_path_is(text, "/slow") ? 1000000 : 1000);
    return kube32_respond(200, "text/plain", "done");
}
"""
IN_PYTHON = """\
from kube32 import every, route
def compute():
    return sum(i % 7 for i in range(150000))
@route("/slow")
def slow(request):
    return str(compute())
jobs = []
@route("/later")
def later(request):
    jobs.append(compute)
    return "ok"
@every(0.1)
def timer():
    if jobs:
        print("computed", jobs.pop()())
"""
# On a board, the runtime interrupts this after each time slice.
BUSY_MAIN = """\
for i in range(1000000):
    pass
print("counted")
"""


def run(folder, files, *options):
    write(folder, files)
    environment = os.environ | {"KUBECONFIG": str(folder / "kubeconfig")}
    command = [BIN / "kube32-cli", "test", *options]
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "emulator" in done.stdout or "built-in drivers" in done.stdout
    return done.stdout


def test_a_profile_names_the_slow_function_also_after_a_migration(tmp_path):
    steps = "hardware: devkit\nsteps:\n- request: /\n- migrate\n- request: /slow?key=1\n"
    printed = run(tmp_path / "app", {"main.c": IN_C, "test.yaml": steps}, "--profile")
    assert re.search(
        r"warn +test.yaml:5 .*\n +warning: app: GET /slow would take [\d.]+ to [\d.]+ s", printed
    )
    assert printed.count("app on devkit, as native code") == 1
    assert re.search(r"GET / \(test.yaml:3\) +[\d.]+ to [\d.]+ ms\n", printed)
    slow = printed.partition("GET /slow (test.yaml:5)")[2]
    assert re.search(r"\n +smooth +100% +\d%\n +step +9\d% +9\d%\n", slow), printed
    assert printed.endswith("4 passed, 0 failed, 0 skipped, 1 warning\n")


def test_slow_python_handlers_are_named_without_a_profile(tmp_path):
    steps = (
        "hardware: cardputer\nsteps: [request: /slow, request: /slow, request: /later, wait: {log: computed}]"
    )
    printed = run(tmp_path / "app", {"main.py": IN_PYTHON, "test.yaml": steps})
    warnings = re.findall(r"warning: app: (.*) would take .* on cardputer, as bytecode.*--profile", printed)
    assert warnings == ["GET /slow", "tick"] and "LONGEST" not in printed


def test_a_main_program_has_its_total_and_is_never_slow(tmp_path):
    steps = "steps:\n- wait: {log: counted}\n"
    printed = run(tmp_path / "app", {"main.py": BUSY_MAIN, "test.yaml": steps}, "--profile")
    assert re.search(r"\n  start +[\d.]+ to [\d.]+ s", printed), printed
    assert "warning" not in printed and "SHARE" not in printed


def test_built_in_pods_are_not_counted(tmp_path):
    files = {
        "devices.yaml": "page: true\ndevices:\n  away: {driver: flag}\n  alarm: {driver: flag}\n",
        "rules.yaml": "rules:\n- {while: away.on, then: alarm on}\n",
        "test.yaml": "steps:\n- device: away on\n- wait: {reading: alarm.on == true}\n",
    }
    assert "No call to profile" in run(tmp_path / "home", files, "--profile")
