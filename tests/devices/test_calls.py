"""A Python driver that reads another Device keeps working in its default memory."""

import json
import random

import pytest

from kube32.project import folder
from kube32.project.manifests import PodFlags
from tests.conftest import ROOT
from tests.devices.rig import Driver
from tests.unit.python.http_rig import OpenCalls

EXAMPLE = ROOT / "examples/python/dew-point"
REPORT = {
    "device": "air",
    "driver": "sht4x",
    "ok": True,
    "readings": {"temperature_c": 20, "humidity_pct": 50},
}


class Caller(Driver, OpenCalls):
    """Its calls return `peer_report`."""

    peer_report = b'{"ok": false, "error": "no reading yet"}'

    def answer(self, _exchange):
        return [b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\n\r\n" + self.peer_report, b""]

    def host(self, name, signature):
        return getattr(self, name) if hasattr(OpenCalls, name) else super().host(name, signature)


@pytest.mark.parametrize("seed", [0, 1, 7])
def test_the_dew_point_example_keeps_reading(seed):
    chance = random.Random(seed)
    spec = folder.read(EXAMPLE, "", PodFlags()).devices[1]["spec"]
    memory = int(spec["memory"].removesuffix("Ki")) << 10
    device = Caller("dew", code=spec["python"].encode(), memory=memory)
    device.run(seed % 3)
    device.peer_report = json.dumps(REPORT).encode()
    for _ in range(200):
        device.run(chance.choice((0.1, 1)))
        device.request(chance.choice(("GET /", "GET /", "GET /describe")))
        if seed % 2 and chance.random() < 0.1:
            device.metrics()
    assert [line for line in device.log if "MemoryError" in line] == []
    assert device.request("GET /")["readings"]["dew_point_c"] == 9.3
