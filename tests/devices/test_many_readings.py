"""A driver's memory grows with its readings, and a limit that cannot hold them is reported."""

import json

import pytest

from kube32.deploy.fit import board, sizing
from kube32.project import folder as project_folder
from kube32.project.manifests import PodFlags
from tests.devices.rig import Driver
from tests.support.checking import texts
from tests.support.entities import APPLIANCE

METER = """\
from kube32 import driver
uart = driver.uart()
REGISTERS = {rows}

@driver.readings(**{{name: unit for name, _, unit in REGISTERS}})
def read():
    return {{name: 230.25 + address for name, address, _ in REGISTERS}}

for name, _, _ in REGISTERS:
    driver.entity(name, "sensor", "voltage")
"""


def meter(count):
    return METER.format(rows=[(f"circuit_{number}_voltage_v", 2 * number, "V") for number in range(count)])


def appliance(registers):
    return APPLIANCE.replace("range(45)", f"range({registers})")


def project(folder, source, count=1, **fields):
    devices = {f"part{number}": {"driver": "own.py", **fields} for number in range(count)}
    (folder / "devices.yaml").write_text(json.dumps({"name": "a", "devices": devices}))
    (folder / "own.py").write_text(source)
    return project_folder.read(folder, "", PodFlags())


@pytest.mark.parametrize(
    ("source", "fields", "most_kib"),
    [
        pytest.param(meter(16), {}, 38, id="few readings"),
        pytest.param(meter(50), {}, 52, id="50 readings"),
        pytest.param(meter(64), {}, 60, id="64 readings"),
        pytest.param(appliance(20), {"memory": "64Ki"}, 64, id="too little for the whole library"),
    ],
)
def test_a_driver_serves_all_its_readings(tmp_path, source, fields, most_kib):
    (pod,) = sizing.pods_of(project(tmp_path, source, uart={}, **fields))
    assert pod.limit <= most_kib << 10
    device = Driver(source, code=pod.obj["spec"]["python"].encode(), memory=pod.limit)
    for _ in range(12):
        device.run(1)
        assert (
            device.request("GET /")["readings"].keys() == device.request("GET /describe")["readings"].keys()
        )
        assert 'up{device="relay"} 1' in device.metrics()
    assert not [line for line in device.log if "MemoryError" in line]


def test_check_reports_a_lowered_limit_that_cannot_hold_the_readings(tmp_path):
    problems = texts(board.check(project(tmp_path, APPLIANCE, 9), "devkit").problems)
    assert len(problems) == 9
    assert problems[0].startswith("device/part0 gets 64Ki of memory, but its readings need about 128Ki")


@pytest.mark.parametrize(
    ("registers", "count", "fields"), [(45, 1, {}), (1, 9, {}), (45, 9, {"memory": "64Ki"})]
)
def test_check_accepts_a_sufficient_limit_and_one_that_the_user_chose(tmp_path, registers, count, fields):
    assert board.check(project(tmp_path, appliance(registers), count, **fields), "devkit").problems == []
