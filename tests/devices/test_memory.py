"""Drivers with an output on a bus run in the smallest default limit."""

import json
import struct
import textwrap

import pytest

from kube32.deploy.fit import python_memory, sizing
from kube32.hardware.peers import Peer
from kube32.project import folder
from kube32.project.manifests import PodFlags
from tests.devices import drivers
from tests.devices.rig import Driver

RELAY = """
    from kube32 import driver
    {}
    is_on = False

    @driver.readings(on="bool")
    def read():
        return dict(on=is_on)

    @driver.action("set", on=bool)
    def change(on):
        global is_on
        is_on = on
        {}
"""
SEND = 'uart.write("ON;" if on else "OFF;")'
PIN_AND_UART = "from machine import Pin; uart, pin = driver.uart(), Pin(driver.pin(), Pin.OUT)"
DEHUMIDIFIER = r"""
    import struct
    import time
    from kube32 import driver, every

    uart = driver.uart(timeout=0)
    FLAGS = {1: "on", 10: "ionizer", 16: "child_lock", 20: "filter_reset"}
    NUMBERS = {2: "target_pct", 6: "humidity_pct", 7: "temperature_c", 23: "filter_pct", 102: "client", 104: "model"}
    CHOICES = {4: ("fan", ("low", "high")), 5: ("mode", ("auto", "dry", "night")), 24: ("scale", ("C", "F"))}
    FAULTS = ("tank_full", "needs_cleaning", "e1", "too_cold", "too_hot", "too_dry", "coil_error", "motor_error")
    values, pending, heard = {}, b"", time.ticks_ms()

    def send(command, data=b""):
        frame = struct.pack(">HBBH", 0x55AA, 0, command, len(data)) + data
        uart.write(frame + bytes((sum(frame) & 255,)))

    def write(point, kind, value):
        send(6, struct.pack(">BBHI" if kind == 2 else ">BBHB", point, kind, 4 if kind == 2 else 1, value))

    def take(command, data):
        if command == 0 and not values:
            for query in (1, 2, 8):
                send(query)
        while command == 7 and len(data) > 4:
            point, size = data[0], data[2] << 8 | data[3]
            value, data = int.from_bytes(data[4 : 4 + size], "big"), data[4 + size :]
            if point in FLAGS:
                values[FLAGS[point]] = bool(value)
            elif point in NUMBERS:
                values[NUMBERS[point]] = value
            elif point in CHOICES:
                values[CHOICES[point][0]] = CHOICES[point][1][value]
            elif point == 17:
                values["timer_h"] = value
            elif point == 19:
                values.update({name: bool(value >> bit & 1) for bit, name in enumerate(FAULTS)})

    @every(15, at_start=True)
    def heartbeat():
        send(0)

    @driver.readings(
        target_pct="%", humidity_pct="%RH", temperature_c="C", filter_pct="%", client="", model="", timer_h="h",
        fan="text", mode="text", scale="text", **{name: "bool" for name in FAULTS + tuple(FLAGS.values())})
    def read():
        global pending, heard
        pending += uart.read() or b""
        while len(pending) >= 7:
            end = 6 + (pending[4] << 8 | pending[5])
            if pending[:2] == b"\x55\xaa" and end < 300 and len(pending) <= end:
                break
            if pending[:2] == b"\x55\xaa" and end < 300 and sum(pending[:end]) & 255 == pending[end]:
                take(pending[3], pending[6:end])
                pending, heard = pending[end + 1 :], time.ticks_ms()
            else:
                pending = pending[1:]
        if time.ticks_diff(time.ticks_ms(), heard) > 40000:
            raise OSError("the appliance is silent")
        return values or None

    @driver.action("set", on=bool, ionizer=bool, child_lock=bool, filter_reset=bool,
        target_pct=int, timer_h=int, fan=str, mode=str, scale=str)
    def change(**members):
        for point, name in FLAGS.items():
            if name in members:
                write(point, 1, members[name])
        for point, (name, options) in CHOICES.items():
            if name in members:
                write(point, 4, options.index(members[name]))
        for point, kind, name in ((2, 2, "target_pct"), (17, 4, "timer_h")):
            if name in members:
                write(point, kind, members[name])
"""
SOURCES = {
    "serial": RELAY.format("uart = driver.uart()", SEND),
    "i2c": RELAY.format("i2c, address = driver.i2c()", "i2c.writeto(address, bytes([0, on]))"),
    "pin-and-uart": RELAY.format(PIN_AND_UART, f"pin(on); {SEND}"),
    "pin-and-state": drivers.SAVING_RELAY,
    "two-buses": drivers.PYTHON["python-0.4.0-bus"],
    "dehumidifier": DEHUMIDIFIER,
}


def frame(command, data=b""):
    start = struct.pack(">HBBH", 0x55AA, 0, command, len(data)) + data
    return (start + bytes([sum(start) & 255])).hex()


def dehumidifier():
    points = (1, 2, 4, 5, 6, 7, 10, 16, 17, 19, 20, 23, 24, 102, 104)
    status = "".join(frame(7, struct.pack(">BBHI", point, 2, 4, 0)) for point in points)
    return Peer("", f"{frame(0)}:{status}".encode())


@pytest.fixture
def deploy(tmp_path):
    def planned(source, **fields):
        device = {"driver": "own.py", "i2c": {"address": 72}, "uart": {}, "pins": {"pin": 1}, **fields}
        (tmp_path / "devices.yaml").write_text(json.dumps({"name": "a", "devices": {"a": device}}))
        (tmp_path / "own.py").write_text(textwrap.dedent(source))
        (pod,) = sizing.pods_of(folder.read(tmp_path, "", PodFlags()))
        spec = pod.obj["spec"]
        return spec["python"].encode(), int(spec["memory"].removesuffix("Ki"))

    return planned


def evaluate(device, source):
    device.files["/python/repl"] = f"12345678\n{source}\n".encode()
    device.run(0.2)
    return device.log[1:-1]


def exercise(device, rounds=3):
    device.board.uart_peers[1] = dehumidifier()
    device.until(lambda: device.request("GET /")["ok"], 20)
    for _ in range(rounds):
        device.board.uarts[1].sent = device.board.uarts[1].sent[:0]
        assert device.send({"action": "set", "on": True, "for_s": 0.5})["ok"]
        assert "uart" not in device.kind or device.board.uarts[1].sent
        assert "on" in device.request("GET /describe")["readings"]
        assert 'up{device="relay"} 1' in device.metrics()
        assert "no member" in device.send({"action": "set", "color": 1})["error"]
        device.run(1)
        assert device.request("GET /")["readings"]["on"] is False
    assert device.log == []


@pytest.mark.parametrize(
    ("name", "spare_bytes"),
    [
        ("serial", 2048),
        ("pin-and-state", 2048),
        ("i2c", 1024),
        ("pin-and-uart", 2048),
        ("two-buses", 1024),
        ("dehumidifier", 512),
    ],
)
def test_an_output_on_a_bus_runs_in_one_page(deploy, name, spare_bytes):
    code, kib = deploy(SOURCES[name])
    assert kib <= 38
    exercise(Driver(SOURCES[name], code=code, memory=(kib << 10) - spare_bytes))


def test_declared_outputs_run_in_the_default_limit_and_are_named(deploy, tmp_path):
    code, kib = deploy(source := drivers.PYTHON["python-valve-declared-bus"])
    device = Driver(source, code=code, memory=kib << 10)
    assert device.send({"action": "set", "zone": True})["ok"] and device.is_on
    assert device.request("GET /describe")["outputs"] == ["zone"]
    (warning,) = python_memory.warnings(folder.read(tmp_path, "", PodFlags()))
    assert "driver turns off zone" in warning.message


def test_a_temperature_from_fahrenheit_is_rounded(deploy):
    code, kib = deploy(source := drivers.PYTHON["python-climate-declared-bus"])
    device = Driver(source, code=code, memory=kib << 10)
    assert device.send({"action": "set", "target_c": 23.888889})["ok"]


def test_a_limit_of_one_page_is_kept_and_the_part_can_be_simulated(deploy):
    code, kib = deploy(source := SOURCES["two-buses"], memory="64Ki")
    assert kib == 64
    device = Driver(source, code=code, memory=kib << 10)
    assert evaluate(device, """driver._simulate('{"temperature_c": "5"}')""") == ["the part is simulated"]
    assert device.request("GET /")["readings"]["temperature_c"] == 5


@pytest.mark.parametrize(
    ("line", "fields", "is_packed"),
    [
        ("", {}, False),
        ("", {"memory": "128Ki"}, True),
        ("uart.txdone()", {}, True),
        ("hasattr(uart, 'txdone')", {}, True),
        ("getattr(uart, 'TXDONE'.lower())", {}, True),
    ],
)
def test_a_function_is_omitted_only_if_it_is_unused_and_memory_is_short(deploy, line, fields, is_packed):
    code, kib = deploy(source := f"{SOURCES['serial']}    {line}", **fields)
    device = Driver(source, code=code, memory=kib << 10)
    assert evaluate(device, "hasattr(uart, 'txdone')") == [str(is_packed)]
