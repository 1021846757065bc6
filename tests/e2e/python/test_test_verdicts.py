"""What kube32-cli test makes of a Python program's exceptions, crashes, log lines and calls."""

import os
import subprocess
from xml.etree import ElementTree

import pytest

from tests.conftest import BIN, node_program
from tests.patience import PATIENCE_S
from tests.support.checking import write

PROGRAM = """\
import machine, requests, time
from kube32 import every, route
jobs = []
@route("/do", methods=["POST"])
def do(request):
    jobs.append(request.body.decode())
    return "ok"
@route("/broken")
def broken(request):
    raise KeyError("in a route")
@every(0.05)
def timer():
    if "raise" in jobs:
        jobs[:] = ["ding"]
        raise ValueError("in a timer")
from kube32 import state
state.save(starts := state.load(0) + 1)
print("started", starts)
while True:
    time.sleep(0.05)
    job = jobs.pop() if jobs and "raise" not in jobs else ""
    if job == "ding":
        print("ding")
    if job == "call":
        requests.post("https://notify.example/a?b", data="wet floor", headers={"Title": "Leak"})
    if job == "reset":
        machine.reset()
    if job == "crash":
        raise TypeError("in the main program")
"""


def do(job):
    return f"request: {{method: POST, path: /do, body: {job}}}"


def run(folder, steps, *options, head=""):
    (folder / "main.py").write_text(PROGRAM)
    (folder / "test.yaml").write_text(
        f"{head}hardware: devkit\nsteps:\n" + "".join(f"- {step}\n" for step in steps)
    )
    command = [BIN / "kube32-cli", "test", "--junit=report.xml", f"--timeout={PATIENCE_S}", *options]
    environment = os.environ | {"KUBE32_K32NODE": str(node_program())}
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True)
    print(done.stdout, done.stderr)
    return done, ElementTree.parse(folder / "report.xml")


@pytest.mark.parametrize(
    ("head", "code", "element"), [("", 1, "failure"), ("strict: false\n", 0, "system-err")]
)
def test_an_exception_fails_a_test_unless_its_file_allows_it(tmp_path, head, code, element):
    done, report = run(tmp_path, [do("raise"), "wait: {log: ding}"], head=head)
    assert done.returncode == code
    (raised,) = (each.text for each in report.iter(element))
    for text in (raised, done.stdout):
        assert 'File "main.py", line 15' in text and "ValueError: in a timer" in text


def test_a_failed_step_shows_a_traceback_once(tmp_path):
    done, _ = run(tmp_path, [do("raise"), "wait: {log: ding}", "request: {path: /missing}"])
    assert done.returncode == 1 and "log: ding" in done.stdout
    assert done.stdout.count('File "main.py", line 15') == 1


def test_a_log_line_satisfies_only_one_wait(tmp_path):
    done, _ = run(tmp_path, ["wait: {log: started}", "wait: {log: started}"], "--timeout=5")
    assert done.returncode == 1 and "'started' only in lines that earlier steps have matched" in done.stdout


@pytest.mark.tier("nightly")
def test_a_crash_fails_also_without_the_control_plane(tmp_path):
    steps = ["stop-control-plane", do("crash"), "wait: {log: started}", "wait: {log: started}"]
    done, report = run(tmp_path, steps, "--board=devkit")
    failures = [element.text for element in report.iter("failure")]
    assert done.returncode == 1 and len(failures) == 2
    assert all(" exited, " in text and "TypeError: in the main program" in text for text in failures)


def test_a_test_reports_only_what_no_step_expects(tmp_path):
    steps = [
        "mock: {url: https://notify.example/a}",
        do("call"),
        "wait: {mock: {url: https://notify.example/a, method: POST, contains: wet, headers: {title: Leak}}}",
        "request: {path: /broken, status: 500}",
        do("raise"),
        "wait: {log: ding}",
        "wait: {log: started}",
        do("crash"),
        "wait: {log: started}",
    ]
    done, report = run(tmp_path, steps, "--board=devkit")
    failures = [element.text for element in report.iter("failure")]
    assert done.returncode == 1 and len(failures) == 2
    for text in failures:
        assert "exited with code 1" in text and text.count("TypeError: in the main program") == 1
        assert text.count("ValueError: in a timer") == 1 and "KeyError" not in text


@pytest.mark.tier("nightly")
def test_expected_failures_and_disruptions_pass(tmp_path):
    steps = [do("raise"), "wait: {exception: ValueError}", "migrate", "migrate", "restart", do("reset")]
    done, _ = run(tmp_path, [*steps, "wait: {exit: 1}", "power-cut"], "--board=devkit")
    assert done.returncode == 0 and done.stdout.endswith(" 0 failed, 0 skipped\n")


def test_a_deliberate_restart_is_a_warning_if_the_test_is_not_strict(tmp_path):
    done, _ = run(tmp_path, [do("reset"), "wait: {log: started 2}"], head="strict: false\n")
    assert done.returncode == 0 and "warning: pod " in done.stdout and "exited with code 1" in done.stdout


def test_a_device_may_have_the_name_of_the_program(tmp_path):
    files = {
        "devices.yaml": "devices: {pump: {driver: pump.py}}",
        "pump.py": "from kube32 import driver\ndriver.output(lambda on: print('pump is', on))",
        "rules.yaml": "flags: [dry]\nrules: [{while: dry, then: pump on}]",
    }
    steps = [do("ding"), "wait: {log: ding}", "device: dry on", "wait: {log: pump is True}"]
    done, _ = run(write(tmp_path / "pump", files), steps)
    assert done.returncode == 0
