"""deploy names each topic, host, Device and file that a program computes, also beside those that it names."""

import pytest
from tests.support.checking import assert_marked, findings, run, write

from kube32.console.findings import FIRST_ERROR
from kube32.project import folder as project_folder
from kube32.project.manifests import PodFlags

PROGRAM = """\
from kube32 import mqtt, on
mqtt.publish("a/known", 1)
on("known")(print)
for n in input():
    mqtt.publish("a/{}".format(n), 1)  # note: the pod gets a/#
    mqtt.publish("%s/b" % n, 1)  # note: annotation kube32.io/mqtt-publish
    on(n)(print)  # note: list it in the pod's annotation
"""
DRIVER = """\
from kube32 import Device, driver
Device("air").on_reading(print)
Device(input()).on_reading(print)
driver.readings(value="")(dict)
"""


def test_each_computed_topic_is_named_beside_a_literal_one(tmp_path):
    assert_marked(tmp_path / "app", {"main.py": PROGRAM}, "--strict")


def test_a_computed_topic_without_any_grant_is_an_error_if_its_line_always_runs(tmp_path):
    code = "from kube32 import mqtt\nmqtt.publish(input(), 1)  # error: mqtt-publish"
    assert_marked(tmp_path / "app", {"main.py": code})


def test_a_computed_topic_without_any_grant_fails_a_strict_check(tmp_path):
    code = "from kube32 import mqtt\nif input():\n    mqtt.publish(input(), 1)  # warning: mqtt-publish"
    assert_marked(tmp_path / "app", {"main.py": code})
    assert run("check", tmp_path / "app", "--strict").exit_code == 1


def test_topics_that_the_user_lists_end_the_warning(tmp_path):
    metadata = "{name: app, annotations: {kube32.io/mqtt-publish: 'a/#'}}"
    manifest = f"{{apiVersion: v1, kind: Pod, metadata: {metadata}, spec: {{containers: [{{name: app}}]}}}}"
    folder = write(tmp_path, {"main.py": PROGRAM, "pod.yaml": manifest})
    assert [each["line"] for each in findings(folder)] == [7]
    program = project_folder.read(folder, "", PodFlags(topics="x")).program
    assert not program.script.warnings(program, FIRST_ERROR)


@pytest.mark.parametrize(("inputs", "lines"), [("", [3]), (", inputs: [air]", [])])
def test_a_drivers_computed_input_is_named_beside_a_literal_one(tmp_path, inputs, lines):
    devices = f"devices: {{air: {{driver: sht4x}}, own: {{driver: own.py{inputs}}}}}"
    found = findings(write(tmp_path, {"devices.yaml": devices, "own.py": DRIVER}))
    assert [each["line"] for each in found if "inputs: [NAME]" in each["message"]] == lines
    assert run("check", tmp_path, "--strict").exit_code == 0


def test_computed_hosts_devices_and_files_get_a_note(tmp_path):
    code = """\
import requests
from kube32 import Device, env
BASE = "https://b.example/v1/"
n = input()
requests.get("https://a.example/")
requests.get(BASE + n)
requests.request("GET", url=f"https://c.example/{n}")
requests.post(env("URL", "") + n)
open("known.txt", "w")
requests.get("https://%s/" % n)
Device(n).read()
open(n, "w")
"""
    folder = write(tmp_path / "app", {"main.py": code})
    done = run("deploy", folder, "--dry-run")
    notes = [line.partition("main.py:")[2].split(" of ")[0] for line in done.stderr.splitlines()]
    assert notes == [
        "10: cannot resolve the host",
        "11: cannot resolve the Device",
        "12: cannot resolve the file",
    ]
    assert done.exit_code == 0 and done.stderr.count("kube32-cli: note: ") == 3
    assert [(each["line"], each["severity"]) for each in findings(folder)] == [
        (n, "note") for n in (10, 11, 12)
    ]
    write(folder, {"devices.yaml": "storage: true"})
    assert [each["line"] for each in findings(folder)] == [10, 11]


def test_a_pin_that_no_chip_has_is_not_requested(tmp_path):
    code = """\
from machine import Pin
def motor(step, enable=255):
    Pin(step, Pin.OUT)
    if enable != 255:
        Pin(enable, Pin.OUT).on()  # note: no chip has GPIO 255
motor(4)
"""
    assert_marked(tmp_path / "app", {"main.py": code}, "--board", "devkit", "--strict")
    printed = run("deploy", tmp_path / "app", "--dry-run").stdout
    assert "esp32.io/gpio-4" in printed and "gpio-255" not in printed


def test_code_that_always_fails_is_named(tmp_path):
    code = """\
import asyncio, machine, sensor
from machine import Timer, WDT
try:
    import ubluetooth as bluetooth
except ImportError:
    import bluetooth  # error: there is no module bluetooth; a pod has no radio
try:
    import ulab
except ImportError:
    import sensor
try:
    import ujson as json
except ImportError:
    import simplejson as json
def unused():
    machine.lightsleep(1)
Timer(0).init(period=0, callback=print)  # warning: a periodic Timer needs a period of at least 1 ms
Timer(1, mode=Timer.PERIODIC, period=0, callback=print)  # error: always fails
Timer(2, mode=Timer.ONE_SHOT, period=0, callback=print)
Timer(3, period=1, callback=print)
Timer(4, period=5, tick_hz=1, callback=print)
asyncio.run(asyncio.start_server(print, "0.0.0.0", 80))
WDT(timeout=5000)  # error: a pod has no machine.WDT: use a liveness probe
machine.deepsleep(1000)  # error: a pod has no machine.deepsleep: use time.sleep
"""
    files = {"main.py": code, "lib/sensor.py": "import machine\nif input(): machine.deepsleep()"}
    assert_marked(tmp_path / "app", files, "--strict")


SENDER = """
import esp32
from kube32 import driver
from machine import Pin
sender = esp32.RMT(0, pin=Pin(driver.pin("led")), tx_carrier=(36000, 25, 1))
driver.action("send")(lambda: sender.write_pulses([500, 500]))
"""


def test_the_wiring_of_an_infrared_driver_gets_the_carrier_of_its_code(tmp_path):
    def project(wiring):
        device = f"{{driver: ir.py, pins: {{led: 6}}, hardware: {{rmt-tx: '{wiring}'}}}}"
        return write(tmp_path / "app", {"ir.py": SENDER, "devices.yaml": f"devices: {{ir: {device}}}"})

    assert "rmt-tx: pin=6,carrier=36000,duty=25" in run("deploy", project("pin=6"), "--dry-run").stdout
    assert not findings(project("pin=6"))
    (finding,) = findings(project("pin=6,carrier=38000"))
    assert "it has carrier=36000, and hardware.rmt-tx of device/ir has carrier=38000" in finding["message"]
