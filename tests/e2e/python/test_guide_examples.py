"""Each Python example of the guide, with both of its branches."""

import json
import subprocess

import pytest

from tests.conftest import BIN
from tests.patience import PATIENCE_S
from tests.support.checking import findings, write
from tests.unit.python.manual import python_blocks
from tests.unit.python.rig import Pod, http_server

BLOCKS = python_blocks("docs/guide/*.md")
ROOM = "devices: {air: {driver: sht4x, intervalMs: 200}, fan: {driver: switch, pins: {pin: 15}}}"
# By a text that only that example has: its file, its devices.yaml and its steps.
PROJECTS = {
    "count += 1": (
        "main.py",
        "",
        """
        - request: {path: /, contains: count}
        - migrate
        - request: {path: /, contains: "5", eventually: true}
        """,
    ),
    "server.accept()": (
        "main.py",
        "",
        """
        - request: {path: /, contains: Hello}
        - migrate
        - request: {path: /, contains: Hello}
        """,
    ),
    "home/fan/limit": (
        "main.py",
        ROOM,
        """
        - set: {air: {temperature_c: 26}}
        - wait: {pin: 15=high}
        - set: {air: {temperature_c: 24}}
        - wait: {pin: 15=low}
        """,
    ),
    "new record": (
        "main.py",
        ROOM,
        """
        - set: {air: {temperature_c: 30.5}}
        - wait: {log: "new record: 30"}
        """,
    ),
    "All is well": (
        "main.py",
        ROOM,
        """
        - sleep: 6s
        """,
    ),
    "mhz19.py": (
        "mhz19.py",
        "devices: {air: {driver: mhz19.py, uart: {tx: 17, rx: 18, baud: 9600}, intervalMs: 2000}}",
        """
        - uart: {replies: {"ff 01 86 00 00 00 00 00 79": "ff 86 02 60 47 00 00 00 d1"}}
        - wait: {reading: air.co2_ppm == 608}
        - uart: {replies: {}}
        - wait: {log: the sensor does not answer}
        """,
    ),
}


def example(mark):
    (found,) = [block for block in BLOCKS if mark in block]
    return found


def project(folder, mark):
    file, devices, steps = PROJECTS[mark]
    files = {file: example(mark), "devices.yaml": devices, "test.yaml": f"steps:{steps}"}
    return write(folder / "app", {name: text for name, text in files.items() if text})


def test_every_example_has_a_test():
    assert sorted(map(example, PROJECTS)) == sorted(BLOCKS)


@pytest.mark.parametrize("mark", PROJECTS)
def test_an_example_has_no_warning(tmp_path, mark):
    assert findings(project(tmp_path, mark)) == []


# The manual of the latest release, which test_released_examples.py passes in, has fewer examples.
@pytest.mark.tier("nightly")
@pytest.mark.parametrize("mark", [mark for mark in PROJECTS if mark in "".join(BLOCKS)])
def test_an_example_passes_a_strict_test(tmp_path, mark):
    command = [BIN / "kube32-cli", "test", project(tmp_path, mark), "--timeout", str(PATIENCE_S)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def report(temperature):
    return json.dumps({"ok": True, "readings": {"temperature_c": temperature}}).encode()


def test_the_fan_follows_a_limit_from_mqtt():
    calls = []
    pod = Pod(example("home/fan/limit"), answer=http_server(calls, lambda call: (200, report(26))))
    pod.run(11_000).event("mqtt.home/fan/limit", b"27.5")
    pod.run(10_000)
    assert [json.loads(body)["on"] for method, _, _, body in calls if method == "POST"] == [True, False]
    assert (pod.log, json.loads(pod.state)) == ([], 27.5)


def test_the_live_view_publishes_its_summary():
    pod = Pod(example("All is well")).run(11_000)
    sent = [(topic, json.loads(payload)) for topic, payload in pod.published]
    assert (pod.log, sent) == ([], [("summary", {"type": "summary", "text": "All is well"})] * 2)


def test_only_a_higher_temperature_is_a_record():
    pod = Pod(example("new record")).run(100)
    for temperature in (12, 11, 13):
        pod.event("device.air", report(temperature))
    assert pod.log == ["new record: 12", "new record: 13"]
