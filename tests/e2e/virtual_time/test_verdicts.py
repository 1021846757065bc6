"""Wrong projects fail and their corrected forms pass, with the same output on the simulator and the firmware."""

import os
import re
import subprocess
from xml.etree import ElementTree

from tests.conftest import BIN, node_program
from tests.e2e.virtual_time.running import changes_in
from tests.support.checking import write

SWITCH = "{driver: switch, pins: {pin: 15}}"
DOSER = """
import time
from kube32 import Device, state

if not state.load(False) or AT_EVERY_START:
    Device("doser").set(on=True, for_s=0.5)
    state.save(True)
while True:
    time.sleep(3600)
"""
RESTARTER = """
import machine, time
from kube32 import state

state.save(starts := state.load(0) + 1)
print("start", starts)
time.sleep(5)
if starts == 1 and CRASHES:
    raise ValueError("first start")
if starts == 2 - (not CRASHES):
    machine.reset()
while True:
    time.sleep(60)
"""
CHATTER = """
from kube32 import every
from machine import Pin

relay, count = Pin(4, Pin.OUT, value=1), 0


@every(2)
def step():
    global count
    count += 1
    print("sample", count, "x" * 200)
    if count == 5:
        print("self-test passed")
    [0][count // 600]
"""
CALLER = """
import time
import requests

while True:
    begun = time.ticks_ms()
    try:
        result = requests.get("https://weather.example/now", timeout=10).text
    except OSError as error:
        result = f"error {error.errno}"
    print(result, "after", round(time.ticks_diff(time.ticks_ms(), begun) / 1000), "s")
    time.sleep(30)
"""
ASSERTING = """
#include <assert.h>
#include <stdio.h>
#include "runtime/kube32.h"
K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t uptime_ms) {
    printf("up for %u s\\n", (unsigned)uptime_ms / 1000);
    assert(uptime_ms < 20000);
    return 0;
}
"""
DOOR = """
from kube32 import driver
from machine import Pin

pin = Pin(driver.pin("pin"), Pin.OUT)
driver.output(pin.value)
"""


def run(folder, *options):
    command = [BIN / "kube32-cli", "test", folder, "--control-plane", "devkit", *options]
    environment = os.environ | {"KUBE32_K32NODE": str(node_program())}
    done = subprocess.run(command, capture_output=True, text=True, env=environment)
    print(done.stdout, done.stderr)
    return done


def failures(folder, files, **tests):
    """Runs the tests, and returns the text of each one's failure, after checking that both nodes agree on it."""
    write(folder, files | {f"tests/{name}.yaml": text for name, text in tests.items()})
    done = run(folder, "--junit", folder / "build/report.xml")
    found = {"simulator": {}, "firmware": {}, "comparison": {}}
    cases = list(ElementTree.parse(folder / "build/report.xml").iter("testcase"))
    for case in cases:
        side, name = re.match(r"(\w+)/tests/(\w+)\.yaml ", case.get("name")).groups()
        if (failure := case.find("failure")) is not None:
            found[side][name] = failure.text
    assert done.returncode == bool(found["simulator"])
    assert len(re.findall(r"(?m)^\w+ +\w+ +\S+ deploy$", done.stdout)) == 2 * len(tests)
    assert found["simulator"] == found["firmware"] and not found["comparison"]
    return found["simulator"]


def test_a_dose_at_each_start_fails_the_test_of_a_power_cut(tmp_path):
    devices = f"devices: {{air: {{driver: sht4x}}, doser: {SWITCH}}}"
    steps = "steps: [advance: 1m, power-cut, stays: {pin: 15=low, for: 10m}]"
    wrong = {"devices.yaml": devices, "main.py": DOSER.replace("AT_EVERY_START", "True")}
    assert "doser (GPIO 15) is high" in failures(tmp_path, wrong, cut=steps)["cut"]
    assert not failures(tmp_path, {"main.py": DOSER.replace("AT_EVERY_START", "False")}, cut=steps)


def test_a_pulse_during_a_click_and_the_level_of_an_input(tmp_path):
    door = "{driver: button, pins: {pin: 4}, config: {class: door}}"
    files = {
        "devices.yaml": f"devices: {{door: {door}, bell: {{driver: button, pins: {{pin: 5}}}}, chime: {SWITCH}}}",
        "rules.yaml": "rules: [{when: bell.pressed, then: chime on for 50ms}]",
    }
    found = failures(
        tmp_path,
        files,
        pin="steps: [click: 5, stays: {pin: 15=low, for: 5s}]",
        reading="steps: [click: bell, stays: {reading: chime.on == false, for: 5s}]",
        unused="never: [pin: [15=high, 6=high]]\nsteps: [advance: 1s]",
        mistyped="never: [reading: bell.presses == many]\nsteps: [advance: 1s]",
        never="never: [pin: 15=high]\nsteps: [click: bell, advance: 1s]",
        right="""
            never: [{pin: 15=high, for: 50ms}]
            steps:
            - click: bell
            - wait: {pin: 15=high}
            - stays: {pin: 15=low, for: 5s}
            - stays: {pin: 4=high, for: 5s}
            """,
    )
    assert found.keys() == {"pin", "reading", "never", "unused", "mistyped"}
    assert "nothing in the project uses GPIO 6" in found["unused"]
    assert "no presses that compares with many" in found["mistyped"]
    assert re.match(r"just before this step, at .*: chime \(GPIO 15\) is high", found["pin"])
    assert re.match(r"just before this step, at .*: device chime has on=true", found["reading"])
    assert re.match(r"never.yaml:1 never pin 15=high: at .*: chime \(GPIO 15\) is high", found["never"])


def test_a_schedule_after_the_clock_is_set_back_a_deadline_and_an_outage(tmp_path):
    files = {
        "devices.yaml": f"devices: {{valve: {SWITCH}}}",
        "rules.yaml": "timezone: UTC\nrules: [{when: at 06:00, then: valve on for 1m}]",
    }
    twice = """
        steps:
        - clock: 2027-06-02 05:59
        - advance: 150s
        - clock: 2027-06-0N 05:59
        - stays: {pin: 15=low, for: 10m}
        """
    found = failures(
        tmp_path,
        files,
        back=twice.replace("N", "2"),
        next_day=twice.replace("N", "3"),
        late="steps: [clock: '05:40', wait: {pin: 15=high, within: 19m}]",
        right="""
            steps:
            - clock: 2027-06-02 03:00
            - power-cut: 2h40m
            - wait: {pin: 15=high, within: 20m}
            - stays: {pin: 15=high, for: 59999ms}
            """,
    )
    assert found.keys() == {"back", "next_day", "late"}
    assert found["back"].startswith("this sets the clock back by 2 min")
    assert "at 2027-06-03 06:00:00.000: valve (GPIO 15) is high" in found["next_day"]
    assert found["late"].startswith("timed out after 1140 s: expected pin '15=high', but it is low")
    changes = changes_in(tmp_path / "build/report-tests-right.yaml-firmware-pins.vcd")["valve_GPIO_15"]
    (cut_ms, is_open), (back_ms, _) = changes[1:3]
    assert is_open is None and 0 < back_ms - cut_ms - 9_600_000 <= 2000


def test_a_pulse_of_a_python_driver(tmp_path):
    files = {
        "devices.yaml": "devices: {door: {driver: door.py, pins: {pin: 4}}}",
        "door.py": DOOR,
        "rules.yaml": "rules: [{when: every 20s, then: door on for 5ms}]",
    }
    found = failures(tmp_path, files, pulse="steps: [stays: {reading: door.on == false, for: 50s}]")
    assert "device door has on=true" in found["pulse"]


def test_an_expected_restart_does_not_hide_a_crash(tmp_path):
    steps = "steps: [advance: 2m, wait: {exit: 1}, wait: {log: start 2}]"
    found = failures(tmp_path, {"main.py": RESTARTER.replace("CRASHES", "True")}, restart=steps)
    assert re.match(r"at 2027-01-01 12:00:0\d.\d+, pod \S+ exited with code 1, during", found["restart"])
    assert "log: start 1\nTraceback" in found["restart"] and "ValueError: first start" in found["restart"]
    assert not failures(tmp_path, {"main.py": RESTARTER.replace("CRASHES", "False")}, restart=steps)


def test_an_early_line_is_found_and_a_late_exception_ends_advance(tmp_path):
    found = failures(
        tmp_path,
        {"main.py": CHATTER},
        early="steps: [advance: 19m, wait: {log: self-test passed}, wait: {pin: 4=high}]",
        late="steps: [advance: 7d]",
    )
    assert found.keys() == {"late"}
    assert re.match(r"at 2027-01-01 12:20:0\d.\d+, pod \S+ raised an exception", found["late"])
    assert "log: sample 600 " in found["late"] and "IndexError" in found["late"]
    log = (tmp_path / "build/report-tests-late.yaml-firmware-log.txt").read_text()
    assert re.findall(r"sample (\d+)", log) == [str(number) for number in range(1, 601)]


def test_a_failed_assertion_shows_its_message_once(tmp_path):
    (text,) = failures(tmp_path / "app", {"main.c": ASSERTING}, long="steps: [advance: 2m]").values()
    assert text.count("Assertion failed: uptime_ms < 20000") == 1 and "log: up for 19 s" in text
    assert text.count("exit code 134") == 1


def test_a_mock_is_slow_unreachable_and_then_back(tmp_path):
    steps = """
        setup:
        - mock: {url: https://weather.example/now, body: sun, delay: 8s}
        steps:
        - wait: {log: sun after 8 s, within: 1m}
        - mock: {url: https://weather.example/now, body: sun, delay: 20s}
        - wait: {log: error 110 after 10 s, within: 1m}
        - mock: {url: https://weather.example, unreachable: true}
        - wait: {log: error 113 after 0 s, within: 1m}
        - mock: {url: https://weather.example/now, body: rain}
        - wait: {log: rain after 0 s, within: 1m}
        """
    assert not failures(tmp_path, {"main.py": CALLER}, calls=steps)


def test_in_real_time_a_restart_shows_no_false_input_and_wait_sees_a_pulse(tmp_path):
    source = "{driver: button, pins: {pin: 4}, config: {class: moisture}}"
    files = {
        "devices.yaml": f"devices: {{float: {source}, bell: {{driver: button, pins: {{pin: 5}}}}, chime: {SWITCH}}}",
        "rules.yaml": """
            rules:
            - {name: ring, when: bell.pressed, then: chime on for 20ms}
            - {name: dry, when: not float.detected, then: chime off}
            """,
    }
    steps = """
        timeout: 120
        setup: [set: {float: {detected: true}}]
        steps: [restart, click: 5, click: bell, wait: {pin: 15=high}]
        """
    assert not failures(tmp_path, files, real=steps)
    for side in ("simulator", "firmware"):
        log = (tmp_path / f"build/report-tests-real.yaml-{side}-log.txt").read_text()
        assert "ring: " in log and "dry: " not in log
