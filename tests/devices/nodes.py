"""Runs a driver in any language as a Device on a node, with the interface of rig.Driver."""

import time

from kube32.model.objects import is_true, uid_of
from kube32.python import runtime
from tests.devices import drivers
from tests.e2e.support.desk import CORE, DEVICES, Desk
from tests.unit.python.rig import packed

_POD = f"{CORE}/pods/relay-driver"


class Driver:
    def __init__(self, cluster, node, kind, **config):
        self.kind, self.status, self._desk = kind, None, Desk(cluster)
        self._hardware = f"/api/v1/nodes/{node}/proxy/hardware"
        self.sense("warm")
        spec = {"nodeName": node, "intervalMs": 500, "config": config, **self._spec()}
        assert self._desk.send("POST", DEVICES, {"metadata": {"name": "relay"}, "spec": spec})[0] == 201
        self._await_pod("")

    def _spec(self):
        if self.kind == "sht4x":
            return {"driver": self.kind}
        wiring = (
            {"uart": {"tx": 17, "rx": 18}} if self.kind.endswith("-bus") else {"pins": {"pin": drivers.PIN}}
        )
        if self.kind not in (*drivers.OWN, *drivers.TYPED):
            return {"driver": self.kind, **wiring}
        spec = {"driver": "own", "i2c": {"address": drivers.ADDRESS}, **wiring}
        if self.kind not in drivers.PYTHON:
            return spec | {"image": self._pushed(self.kind, drivers.c_module(self.kind)), "memory": "12Ki"}
        image = self._pushed("python", runtime.runtime().data)
        return spec | {
            "image": image,
            "python": packed(drivers.PYTHON[self.kind]).decode(),
            "memory": "128Ki",
        }

    def _pushed(self, name, wasm):
        if not (file := self._desk.cluster.folder / f"{name}.wasm").exists():
            file.write_bytes(wasm)
            self._desk.cluster.cli("push", str(file))
        return f"wasm://{name}"

    def _await_pod(self, old_uid):
        pod = self._desk.wait(_POD, lambda p: "spec" in p and uid_of(p) != old_uid and is_true(p, "Ready"))
        self._uid = uid_of(pod)
        self.until(lambda: self.request("GET /").get("ok"))

    def request(self, line, body=None):
        method, path = line.split()
        self.status, report = self._desk.send(method, f"{_POD}/proxy{path}", body)
        return report

    def send(self, action, **members):
        return self.request("POST /", action | members)

    def run(self, seconds):
        time.sleep(seconds)

    @property
    def is_on(self):
        board = self._desk.send("GET", self._hardware)[1]
        if self.kind.endswith("-bus"):
            return drivers.serial_level(bytes.fromhex(board["uart"]["1"]))
        return next(bool(pin["level"]) for pin in board["pins"] if pin["pin"] == drivers.PIN)

    def sense(self, state):
        path, body = f"i2c-peers/{drivers.ADDRESS}", drivers.THERMOMETER[state]
        if self.kind == "sht4x":
            path, body = "parts/sht4x", {"state": "absent" if state == "absent" else "ok"}
        assert self._desk.send("PUT", f"{self._hardware}/{path}", body)[0] == 200

    def until(self, holds):
        self._desk.cluster.until("the Device has the expected state", holds)

    def expect_pulse(self, action, seconds):
        """A busy machine can only make the end seem later."""
        began = time.monotonic()
        assert self.send(action)["ok"]
        self.until(lambda: self.is_on is False)
        assert time.monotonic() - began > 0.9 * seconds

    def restarted(self, **_same_config):
        self._desk.send("DELETE", _POD)
        self._await_pod(self._uid)
        return self
