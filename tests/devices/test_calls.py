"""A Python driver that reads another Device keeps working in its default memory."""

import json
import random
import struct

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
        usual = super().host(name, signature)
        if name == "k32_env_get":
            return lambda *a: 1 if self.announces(self.text(*a[:2])) else usual(*a)
        return getattr(self, name) if hasattr(OpenCalls, name) else usual


class CallerOnOldNode(Caller):
    answer = None

    def host(self, name, signature):
        return self._http_call if name == "k32_http_call" else super().host(name, signature)

    def _http_call(self, *arguments):
        out, capacity, length = arguments[8:11]
        assert len(self.peer_report) <= capacity
        self.write(out, self.peer_report)
        self.write(length, struct.pack("<I", len(self.peer_report)))
        return 200


@pytest.mark.parametrize(("seed", "kind"), [(0, Caller), (1, Caller), (7, Caller), (1, CallerOnOldNode)])
def test_the_dew_point_example_keeps_reading(seed, kind):
    chance = random.Random(seed)
    spec = folder.read(EXAMPLE, "", PodFlags()).devices[1]["spec"]
    memory = int(spec["memory"].removesuffix("Ki")) << 10
    device = kind("dew", code=spec["python"].encode(), memory=memory)
    device.run(seed % 3)
    device.peer_report = json.dumps(REPORT).encode()
    for _ in range(200):
        device.run(chance.choice((0.1, 1)))
        device.request(chance.choice(("GET /", "GET /", "GET /describe")))
        if seed % 2 and chance.random() < 0.1:
            device.metrics()
    assert [line for line in device.log if "MemoryError" in line] == []
    assert device.request("GET /")["readings"]["dew_point_c"] == 9.3
