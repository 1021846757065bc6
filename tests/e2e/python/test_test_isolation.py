"""A project's test has its own secrets, calls real hosts only knowingly, and can run other projects beside it."""

import os
import shutil
import subprocess

import pytest

from kube32.console.errors import UserError
from kube32.operations.source_lines import SourceLines
from kube32.testing import plan
from kube32.testing.subject import read as read_projects
from kube32.testing.subject import subject_of
from tests.conftest import BIN, ROOT, node_program
from tests.e2e.support.egress_mock import GUARDED, OPEN, serving
from tests.patience import PATIENCE_S
from tests.support.checking import findings, write

CALLER = """\
import requests
from kube32 import env, route
@route("/")
def call(request):
    try:
        return "status %d" % requests.post(env("URL"), data=env("TOKEN")).status_code
    except OSError as error:
        return "error %d: %s" % (error.errno, error.args[-1])
"""
REAL = "URL: '%s/real-topic'\nTOKEN: 'real-token'\n"
HEATING = {
    "heating/devices.yaml": "devices: {air: {driver: sht4x}, heater: {driver: switch, pins: {pin: 15}},\n"
    "  boost: {driver: button, pins: {pin: 4}}}",
    "heating/rules.yaml": "numbers: {setpoint: {min: 5, max: 30, initial: 23}}\n"
    "rules: [{while: air.temperature_c < setpoint, then: heater on}]",
}
REMOTE = """\
from kube32 import Device, route
@route("/up")
def up(request):
    Device("setpoint").act("add", value=1)
    return "air %d" % round(Device("air").read()["temperature_c"])
"""


def run(folder, *options):
    command = [BIN / "kube32-cli", "test", f"--timeout={PATIENCE_S}", *options]
    environment = os.environ | ({"KUBE32_K32NODE": str(node_program())} if options else {})
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)
    print(done.stdout, done.stderr)
    return done


@pytest.fixture
def server():
    """It stands for a real host. Pods may not call its address."""
    with serving(GUARDED) as started:
        yield started


def subject(folder, files):
    steps = plan.read(write(folder, files) / "test.yaml")
    return steps, subject_of(read_projects(folder, steps), "board", SourceLines())


def test_the_secrets_of_a_test_replace_the_real_ones_and_an_unmocked_call_fails_it(tmp_path, server):
    test = """\
secrets: {URL: "SERVER/a", TOKEN: made-up}
steps:
- request: {path: /, contains: "error 1: the call is refused: see the pod's log"}
- wait: {log: the test has no mock for this host}
- mock: {url: "SERVER/a"}
- request: {path: /, contains: status 200}
- wait: {mock: {url: "SERVER/a", contains: made-up}}
"""
    files = {
        "main.py": CALLER,
        "secrets.yaml": REAL % server.url,
        "test.yaml": test.replace("SERVER", server.url),
    }
    done = run(write(tmp_path / "app", files))
    assert done.returncode == 1 and done.stdout.endswith(" 1 failed, 0 skipped\n")
    assert (
        f"FAILED test.yaml:3 request GET /\n    a pod tried to call {GUARDED}, which has no mock"
        in done.stdout
    )
    assert "secrets.yaml" not in done.stderr


def test_by_default_a_test_reads_no_secret_and_calls_no_real_host(tmp_path, server):
    main = (
        CALLER.replace('env("URL"), data=env("TOKEN")', f'"{server.url}/a"') + 'print("token", env("TOKEN"))'
    )
    files = {
        "main.py": main,
        "secrets.yaml": REAL % server.url,
        "test.yaml": "steps:\n- wait: {log: token None}\n- request: /",
    }
    done = run(write(tmp_path / "app", files))
    assert done.returncode == 1 and "ok     test.yaml:2" in done.stdout
    assert f"a pod tried to call {GUARDED}, which has no mock" in done.stdout
    assert 'add "unmocked: call" to test.yaml' in done.stdout


def test_a_test_may_ask_for_the_real_secrets_and_hosts(tmp_path, server):
    files = {
        "main.py": CALLER + 'print("token", env("TOKEN"))',
        "secrets.yaml": REAL % server.url,
        "test.yaml": "secrets: secrets.yaml\nunmocked: call\nsteps: [wait: {log: token real-token}, request: /]",
    }
    done = run(write(tmp_path / "app", files))
    assert done.returncode == 0 and done.stdout.endswith(" 0 failed, 0 skipped\n")


@pytest.mark.tier("nightly")
def test_a_boards_control_plane_calls_no_unmocked_host(tmp_path):
    """The project allows the server's address, which a board's control plane then calls unless the test forbids it."""
    manifest = """\
{apiVersion: v1, kind: Pod, metadata: {name: app}, spec: {containers: [{name: app}]}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: kube32-egress, namespace: kube-system}, data: {allow: %s/32}}
"""
    with serving(OPEN) as server:
        for choice, verdict, seen in (("fail", "FAILED", []), ("call", "ok    ", ["/a"])):
            test = f"secrets: {{URL: '{server.url}/a', TOKEN: t}}\nunmocked: {choice}\nsteps: [request: /]"
            files = {"main.py": CALLER, "pod.yaml": manifest % OPEN, "test.yaml": test}
            done = run(write(tmp_path / choice, files), "--control-plane=devkit")
            assert f"firmware   {verdict} test.yaml:3" in done.stdout and server.seen == seen


@pytest.mark.tier("nightly")
def test_mocks_work_on_a_boards_control_plane(tmp_path):
    """The example's test changes a mock, and checks the headers and the body that it has received."""
    shutil.copytree(ROOT / "examples/python/notifier", folder := tmp_path / "notifier")
    with (folder / "test.yaml").open("a") as test:
        test.write("  - power-cut\n  - pin: {4: low}\n  - wait: {log: 'sent: Water'}\n")
    done = run(folder, "--control-plane=devkit")
    assert done.returncode == 0 and "firmware   ok     test.yaml:10 wait mock" in done.stdout


@pytest.mark.parametrize(
    "options", [[], pytest.param(["--control-plane=devkit"], marks=pytest.mark.tier("nightly"))]
)
def test_a_mock_gives_its_reason_and_headers_and_can_redirect(tmp_path, options):
    main = """\
import requests
from kube32 import route
@route("/")
def call(request):
    response = requests.get("https://a.example/old")
    return "%s %s %s" % (response.reason.decode(), sorted(response.headers.items()), response.text)
"""
    test = """\
setup:
- mock: {url: https://a.example/old, status: 302, headers: {Location: /new}}
- mock: {url: https://a.example/new, status: 429, reason: Slow Down, headers: {Retry-After: 30}, body: later}
steps:
- request: {path: /, contains: "Slow Down [('Content-Length', '5'), ('Retry-After', '30')] later"}
"""
    assert run(write(tmp_path / "app", {"main.py": main, "test.yaml": test}), *options).returncode == 0


@pytest.mark.parametrize(
    "options",
    [
        [],
        *(
            pytest.param([each], marks=pytest.mark.tier("nightly"))
            for each in ("--board=cardputer", "--control-plane=devkit")
        ),
    ],
    ids=["simulator", "firmware-worker", "firmware-control-plane"],
)
def test_another_project_runs_on_a_second_board(tmp_path, options):
    test = """\
projects: [../heating]
setup:
- set: {air: {temperature_c: 23.3}}
steps:
- wait: {reading: heater.on == false}
- request: {path: /up, contains: air 23}
- wait: {reading: heater.on == true}
- click: boost
- power-cut
- wait: {reading: air.temperature_c == 23.3}
- device: setpoint 20
- wait: {reading: heater.on == false}
"""
    write(tmp_path, HEATING | {"remote/main.py": REMOTE, "remote/test.yaml": test})
    assert run(tmp_path / "remote", *options).returncode == 0


def test_the_devices_of_one_project_run_on_the_boards_that_they_name(tmp_path):
    """Both boards use GPIO 15, which a single one would refuse."""
    devices = """\
node: bed
devices:
  pump: {driver: switch, pins: {pin: 15}}
  lamp: {driver: switch, pins: {pin: 16}}
  valve: {driver: switch, pins: {pin: 17}}
  bell: {driver: switch, pins: {pin: 15}, nodeName: porch}
  air: {driver: sht4x, intervalMs: 200, nodeName: porch}
"""
    rules = """\
numbers: {hot: {min: 0, max: 50, initial: 30, node: porch}}
rules: [{while: air.temperature_c > hot, then: pump on}]
"""
    test = """\
steps:
- device: bell on
- wait: {reading: bell.on == true}
- wait: {pin: 15=low}
- set: {air: {temperature_c: 31}}
- wait: {pin: 15=high}
- stop-control-plane
- device: lamp on
- wait: {pin: 16=high}
"""
    folder = write(tmp_path / "app", {"devices.yaml": devices, "rules.yaml": rules, "test.yaml": test})
    assert run(folder).returncode == 0


def test_rules_may_use_the_devices_of_another_project_in_either_direction(tmp_path):
    lamp = {
        "lamp/devices.yaml": "devices: {lamp: {driver: switch, pins: {pin: 15}}}",
        "lamp/rules.yaml": "name: lamp\nrules: [{while: setpoint > 25, then: lamp on}]",
    }
    write(tmp_path, HEATING | lamp)
    for own, other in (("lamp", "heating"), ("heating", "lamp")):
        _, tested = subject(tmp_path / own, {"test.yaml": f"projects: [../{other}]\nsteps: [restart]"})
        assert tested.devices.keys() == {"air", "heater", "boost", "setpoint", "lamp"}
        assert ("lamp" in tested._homes) == (other == "lamp")
    assert "dark" in subject(tmp_path / "heating", {"../lamp/rules.yaml": "flags: [dark]"})[1].devices
    with pytest.raises(UserError, match="rules have the same name"):
        subject(tmp_path / "heating", {"../lamp/rules.yaml": "name: rules\nflags: [dark]"})


def test_check_knows_the_devices_and_numbers_of_another_project(tmp_path):
    remote = write(tmp_path, HEATING | {"remote/main.py": REMOTE}) / "remote"
    assert len(findings(remote)) == 2
    assert not findings(remote, "--devices", tmp_path / "heating")
    assert not findings(remote, "--devices", tmp_path / "heating/devices.yaml")
    write(remote, {"test.yaml": "projects: [../heating]\nsteps: [device: setpoint 20]"})
    assert not findings(remote)
    write(tmp_path, {"heating/devices.yaml": "devices: ["})
    assert any("run kube32-cli check in it" in each["message"] for each in findings(remote))


def test_a_failed_step_shows_the_log_of_the_rules_beside_a_program(tmp_path):
    files = {
        "main.py": "import kube32\nprint('from the program')",
        "devices.yaml": "devices: {pump: {driver: switch, pins: {pin: 15}}}",
        "rules.yaml": "flags: [dry]\nrules: [{name: watering, while: dry, then: pump on}]",
        "test.yaml": "steps: [device: dry on, wait: {pin: 15=high}, device: pump explode]",
    }
    done = run(write(tmp_path / "app", files))
    lines = [line for line in done.stdout.splitlines() if line.startswith("    log")]
    assert done.returncode == 1 and "from the program" in str(lines) and "watering" in str(lines)


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("secrets: [a]", "secrets must be a mapping"),
        ("secrets: other.yaml", "or secrets.yaml for the real ones"),
        ("secrets: {1a: b}", "a name has letters"),
        ("secrets: {A: [b]}", "the value must be text"),
        ("unmocked: no", "unmocked must be fail or call"),
        ("projects: ../a", "projects must be a list"),
        ("projects: [../absent]", "is not a folder"),
        ("projects: [.]", "already has this project"),
        ("projects: [{hardware: devkit}]", '"folder" is missing'),
    ],
)
def test_a_mistake_in_these_fields_has_its_line(tmp_path, text, problem):
    with pytest.raises(UserError, match=f"test.yaml:2: .*{problem}"):
        plan.read(write(tmp_path, {"test.yaml": f"steps: [restart]\n{text}"}) / "test.yaml")


def test_a_program_can_publish_although_a_test_has_no_broker(tmp_path):
    main = "from kube32 import mqtt, route\nroute('/')(lambda request: 'sent: %s' % mqtt.publish('a', 1))"
    steps = "steps: [{request: {path: /, contains: 'sent: True'}}]"
    assert run(write(tmp_path / "app", {"main.py": main, "test.yaml": steps})).returncode == 0
