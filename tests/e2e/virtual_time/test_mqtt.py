"""A test sends and expects MQTT messages, on the simulator and on the firmware."""

import os
import subprocess
import sys

import pytest

from tests.e2e.support.devkit import devkit_program
from tests.e2e.virtual_time.running import BOTH, history, passes, pulses, run_test, write

WORKER = ("--board", "devkit")
PROGRAM = """
import time
from kube32 import every, mqtt
from machine import Pin

relay, count = Pin(4, Pin.OUT, value=0), 0


@mqtt.subscribe("shed/+/set")
def command(topic, payload):
    mqtt.publish("shed/echo/" + topic.split("/")[1], payload)
    relay.value(1)
    time.sleep(0.1)
    relay.value(0)


@every(10)
def report():
    global count
    count += 1
    mqtt.publish("shed/count", "number %d of many" % count)
"""
EXCHANGE = """
setup:
  - mqtt: {topic: shed/mode/set, payload: eco, retain: true}
steps:
  - wait: {mqtt: {topic: shed/echo/mode, payload: eco}}
  - mqtt: {topic: shed/raw/set, payload: ff 00, format: hex}
  - wait: {mqtt: {topic: "shed/#", payload: ff 00, format: hex}}
  - power-cut
  - wait: {mqtt: {topic: shed/echo/mode, payload: eco}}
"""
LONG = """
  - advance: 1s
  - mqtt: {topic: shed/mode/set, payload: "007", retain: true}
  - advance: 1s
  - restart
  - wait: {mqtt: {topic: shed/echo/mode, payload: "007"}}
  - advance: 2m
  - wait: {mqtt: {topic: shed/count, contains: [number 1, " 1 of"]}}
  - wait: {mqtt: {topic: shed/count, contains: "number 20 "}, within: 2m}
"""
LAMP = "devices:\n  lamp: {driver: switch, pins: {pin: 15}}\n"
DEVICE_TOPICS = """
steps:
  - wait: {mqtt: {topic: kube32/test/default/lamp/availability, payload: online}}
  - wait: {mqtt: {topic: homeassistant/switch/#, contains: kube32/test/default/lamp/set}}
  - mqtt: {topic: kube32/test/default/lamp/set, payload: "on"}
  - stays: {pin: 15=high, for: 5s}
  - wait: {mqtt: {topic: kube32/test/default/lamp/state, contains: '"on":true'}}
  - power-cut
  - wait: {mqtt: {topic: kube32/test/status, payload: offline}}
"""
CASES = """
import pytest
from kube32.pytest import MqttMessage, StepFailed


def test_messages(project):
    project.publish("shed/mode/set", "eco", retain=True)
    project.advance("31s")
    counts = project.messages("shed/count")
    assert [message.text for message in counts] == [f"number {n} of many" for n in (1, 2, 3)]
    assert counts[2].time - counts[1].time == 10
    sent_at = project.now
    project.publish("shed/raw/set", b"\\xff")
    project.wait(mqtt={"topic": "shed/echo/+", "payload": "eco"})
    project.wait(mqtt="shed/echo/+")
    assert project.messages()[-1] == MqttMessage(sent_at, "shed/echo/raw", b"\\xff")
    with pytest.raises(StepFailed, match="nothing subscribes to barn"):
        project.publish("barn")
    with pytest.raises(ValueError, match="no topic filter"):
        project.messages("#/x")

    state = "kube32/test/default/lamp/state"
    assert '"on":false' in project.messages(state)[-1].text
    project.publish("kube32/test/default/lamp/set", "on")
    project.wait(lambda: '"on":true' in project.messages(state)[-1].text)
    assert project.pin(15) == 1
"""


def messages(folder, side):
    lines = (folder / "build/test" / side / "log.txt").read_text().splitlines()
    return [line for line in lines if "== MQTT" in line]


@pytest.mark.parametrize("options", [BOTH, WORKER], ids=["control-plane", "worker"])
def test_both_engines_exchange_the_same_messages_at_the_same_times(tmp_path, options):
    folder = write(tmp_path / "shed", main_py=PROGRAM, test_yaml=EXCHANGE + LONG)
    assert "comparison ok     pin history" in passes(folder, *options)
    starts = [start_ms for start_ms, _ in pulses(history(folder)["GPIO_4"])]
    assert len(starts) == 5  # two messages that were sent, and a retained one at each of three starts
    logged = messages(folder, "simulator")
    assert logged == messages(folder, "firmware")
    assert logged[0].endswith("MQTT from the test: shed/mode/set 'eco'")
    assert logged[-1].endswith("MQTT from the project: shed/count 'number 20 of many'")


def test_messages_pass_in_real_time(tmp_path):
    passes(write(tmp_path / "shed", main_py=PROGRAM, test_yaml=EXCHANGE), *BOTH)


def test_devices_have_their_topics(tmp_path):
    passes(write(tmp_path / "lamp", devices_yaml=LAMP, test_yaml=DEVICE_TOPICS), *BOTH)


def test_a_pytest_case_publishes_and_reads_messages(tmp_path):
    devkit_program()
    folder = write(tmp_path / "shed", main_py=PROGRAM, devices_yaml=LAMP)
    write(folder / "tests", cases_py=CASES)
    environment = {name: value for name, value in os.environ.items() if name != "KUBE32_K32NODE"}
    environment["PYTEST_DISABLE_PLUGIN_AUTOLOAD"] = "1"
    command = [
        sys.executable,
        "-m",
        "pytest",
        "-p",
        "kube32.pytest_plugin",
        "tests/cases.py",
        "--kube32=both",
    ]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, env=environment)
    assert done.returncode == 0 and "2 passed" in done.stdout, done.stdout + done.stderr


def test_a_retained_message_waits_for_a_stopped_control_plane(tmp_path):
    steps = """
    steps:
      - stop-control-plane
      - mqtt: {topic: shed/mode/set, payload: away, retain: true}
      - advance: 5s
      - start-control-plane
      - wait: {mqtt: {topic: shed/echo/mode, payload: away}}
    """
    passes(write(tmp_path / "shed", main_py=PROGRAM, test_yaml=steps))


def test_each_failure_names_its_cause(tmp_path):
    folder = write(tmp_path / "shed", main_py=PROGRAM)
    write(
        folder / "tests",
        typo_yaml="timeout: 1\nsteps: [mqtt: shed/mode, advance: 1s]",
        setup_yaml="timeout: 1\nsetup: [mqtt: {topic: barn, payload: x, retain: true}]\nsteps: [advance: 1s]",
        long_yaml=f"steps: [mqtt: shed/{'x' * 60}/set, advance: 1s]",
        command_yaml="steps: [mqtt: {topic: kube32/test/default/fan/set, payload: 'on'}, advance: 1s]",
        twice_yaml="steps: [mqtt: shed/a/set, wait: {mqtt: '#'}, wait: {mqtt: '#', within: 1s}]",
    )
    done = run_test(folder)
    assert done.returncode == 1 and " 5 failed" in done.stdout, done.stdout + done.stderr
    for cause in (
        "nothing subscribes to shed/mode; pods subscribe to shed/+/set",
        "nothing subscribes to barn",
        "a pod's topic is limited to 59 bytes",
        "ignored a command for Device default/fan",
        "shed/echo/a '' (an earlier step has consumed it)",
    ):
        assert cause in done.stdout
