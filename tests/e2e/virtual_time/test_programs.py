"""Python and compiled pods in virtual time, with mocks, migrations and loops that hold up the clock."""

import re

import pytest

from tests.e2e.virtual_time.running import BOTH, history, passes, pulses, run_test, write

BLINKER = """
import random
import time
from machine import Pin, Timer

lamp, beat, strobe = (Pin(number, Pin.OUT) for number in (15, 16, 17))
Timer(-1, period=7000, callback=lambda _: beat(not beat()))
while True:
    lamp(1)
    time.sleep_ms(1000 + 100 * random.randrange(20))
    lamp(0)
    strobe(1)
    begun = time.ticks_ms()
    while time.ticks_diff(time.ticks_ms(), begun) < 20:
        pass
    strobe(0)
    time.sleep(25)
"""
POLLER = """
import time
import requests
from kube32 import every, route

seen = []


@every(60)
def poll():
    seen.append(requests.get("https://weather.example/now").text)


@route("/")
def index(request):
    time.sleep(3)
    return " ".join(seen) + "."
"""
C_TICKER = """
#include "runtime/kube32.h"
static uint32_t ticks;
K32_EXPORT("k32_init") int32_t k32_init(void) { return kube32_pin_open(15, K32_GPIO_OUTPUT); }
K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t ms) {
    (void)ms;
    ticks++;
    BODY
    return 0;
}
"""
C_POD = """
apiVersion: v1
kind: Pod
metadata: {name: app, annotations: {kube32.io/tick-interval: 1s}}
spec: {containers: [{name: app, image: app, resources: {limits: {esp32.io/gpio-15: "1"}}}]}
"""


def c_project(folder, body, steps):
    source = C_TICKER.replace("BODY", body)
    return write(folder, main_c=source, pod_yaml=C_POD, test_yaml=f"hardware: devkit\nsteps: {steps}\n")


def test_timers_sleeps_short_busy_waits_and_random_numbers_of_python(tmp_path):
    passes(write(tmp_path, main_py=BLINKER, test_yaml="steps: [advance: 2m]\n"), *BOTH)
    simulator = history(tmp_path)
    assert simulator == history(tmp_path, "firmware")
    assert {length for _, length in pulses(simulator["GPIO_16"])} == {7000}
    assert {length for _, length in pulses(simulator["GPIO_17"])} == {20}
    lengths = [length for _, length in pulses(simulator["GPIO_15"])]
    assert len(lengths) == 5 and len(set(lengths)) > 1


@pytest.mark.parametrize("option", ["--board", "--control-plane"])
def test_a_program_calls_a_mock_and_migrates(tmp_path, option):
    steps = """
secrets: {}
setup:
- mock: {url: https://weather.example/now, body: sun}
steps:
- advance: 90s
- mock: {url: https://weather.example/now, body: rain}
- migrate
- advance: 1m
- request: {path: /, contains: sun rain.}
- migrate
- restart
- advance: 1m
- request: {path: /, contains: sun rain rain.}
- power-cut
- request: {path: /, contains: .}
"""
    passes(write(tmp_path, main_py=POLLER, test_yaml=steps), option, "devkit")


def test_an_exception_is_found_although_later_lines_push_it_out_of_the_log(tmp_path):
    program = """
from kube32 import every

count = 0


@every(1)
def chatter():
    global count
    count += 1
    print("x" * 200)
    if count == 20:
        raise ValueError("once")
"""
    done = run_test(write(tmp_path, main_py=program, test_yaml="steps: [advance: 2m]\n"), *BOTH)
    assert (done.returncode, done.stdout.count("FAILED test.yaml:1 advance 2m")) == (1, 2), done.stdout
    assert done.stdout.count("ValueError: once") == 2, done.stdout


def test_the_first_difference_between_the_nodes_is_named(tmp_path):
    """The board of the firmware's run has another name."""
    body = """
    char name[32];
    const int32_t length = k32_env_get("NODE_NAME", 9, name, sizeof name);
    kube32_pin_write(15, ticks >= (length == sizeof "test-board" - 1 ? 20u : 23u));
    """
    folder = c_project(tmp_path, body, "[advance: 1m]")
    env = "env: [{name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}], image: app"
    write(folder, pod_yaml=C_POD.replace("image: app", env))
    done = run_test(folder, "--board", "devkit")
    expected = """comparison FAILED pin history
    GPIO 15 first differs at 2027-01-01 12:00:20.000
    simulator: high at 2027-01-01 12:00:20.000
    firmware:  high at 2027-01-01 12:00:23.000
"""
    assert done.returncode == 1 and expected in done.stdout, done.stdout + done.stderr


@pytest.mark.parametrize(
    ("loop", "cause"),
    [
        ("while (k32_time_ms()) {}", "pod app is in a busy wait"),
        pytest.param("for (;;) {}", "pod app computes without end", marks=pytest.mark.tier("nightly")),
    ],
)
def test_a_pod_that_holds_up_the_clock_is_named(tmp_path, loop, cause):
    done = run_test(c_project(tmp_path, f"if (ticks == 10) {loop}", "[advance: 1h, advance: 1s]"), *BOTH)
    assert done.returncode == 1, done.stdout + done.stderr
    assert len(re.findall(rf"at 2027-01-01 12:00:1[02]\.00\d, .*{cause}", done.stdout)) == 2, done.stdout
