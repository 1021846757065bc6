"""Runs a driver in any language against the simulator's board, on a fake clock."""

import json
import struct
from functools import cache

import wasmtime

from kube32.client import turning_off
from kube32.client.devices import RemoteDevice
from kube32.hardware.peers import Peer
from tests.devices import drivers
from tests.unit.hardware.rig import ENGINE, Running
from tests.unit.hardware.stored import Stored
from tests.unit.python import rig as python

_VARIABLES = {
    "DEVICE_NAME": "relay",
    "DEVICE_DRIVER": "own",
    "DEVICE_TOPIC": "device.relay",
    "DEVICE_INTERVAL_MS": "1000",
}
_BUSES = {"I2C_ADDR": hex(drivers.ADDRESS), "UART1_BAUD": "9600", "DEVICE_TICK_MS": ""}
_packed = cache(python.packed)


@cache
def _compiled(wasm):
    return ENGINE, wasmtime.Module(ENGINE, wasm)


class Driver(Stored, Running):
    """`kind` is a built-in driver, one of drivers.OWN, Python source, or a module.

    The other arguments are settings, or those of Stored. `may_take` is the size of the largest event.
    `code` is the packed program, if it is not that with the whole library.
    """

    limits = ("esp32.io/uart-1",)
    too_large = -7

    def __init__(self, kind, *, env=(), memory=96 << 10, code=None, **config):
        self._code = code
        self.kind, self.open, self.may_take, self._memory = kind, {}, 1024, memory
        self._is_own = kind not in ("switch", "light", "flag", "sht4x")
        self._env = _VARIABLES | (_BUSES if self._is_own else {}) | dict(env)
        self._saved = config.get("saved")
        super().__init__("switch" if self._is_own else kind, env=self._env, **config)

    def load(self, driver):
        if not self._is_own:
            self.tick_s = 1 if driver == "sht4x" else 0
            return super().load(driver)
        self.memory_bytes = self._memory
        self.sense("warm")
        if isinstance(self.kind, bytes) or self.kind.startswith("c-"):
            self.tick_s = int(self.variables["DEVICE_INTERVAL_MS"]) / 1000
            return _compiled(self.kind if isinstance(self.kind, bytes) else drivers.c_module(self.kind))
        code = self._code or _packed(drivers.PYTHON.get(self.kind, self.kind))
        self.files = {"/python/code": code, "/python/repl": b""}
        self.tick_s = 0.1
        return python._loaded()

    def host(self, name, signature):
        usual = super().host(name, signature)
        if name.startswith("k32_fs_") and hasattr(python.Pod, name):
            return lambda *arguments: getattr(python.Pod, name)(self, *arguments)
        return {
            "k32_env_get": lambda *a: usual(*a) or -1,
            "k32_mem_stats": self._report_memory,
            "k32_publish": lambda *a: usual(*a) if a[3] <= self.may_take else self.too_large,
            "k32_exit": self._exit,
            "esp32_get_time_us": lambda: int(1e6 * self.now),
        }.get(name, usual)

    def _report_memory(self, used, limit):
        self.write(used, struct.pack("<I", min(self.memory_bytes, 65536)))
        self.write(limit, struct.pack("<I", self.memory_bytes))
        return 0

    def _exit(self, _code):
        raise python.Exit(*self.log)

    def text(self, address, length):
        return self.read(address, length).decode()

    def metrics(self):
        try:
            return self.request("GET /metrics")
        except json.JSONDecodeError:
            return self.reply.decode()

    # --- what nodes.Driver also has

    @property
    def is_on(self):
        """At the pin or at the serial relay."""
        if (level := drivers.serial_level(self.board.uarts[1].sent)) is not None or self.kind[-4:] == "-bus":
            return level
        self.board.pins[drivers.PIN].advance(self.board.now_us)
        return self.is_high

    def sense(self, state):
        if not self._is_own:
            self.set(state="absent" if state == "absent" else "ok")
        elif script := drivers.THERMOMETER[state]:
            self.board.parts.peers[drivers.ADDRESS] = Peer("", script)
        else:
            del self.board.parts.peers[drivers.ADDRESS]

    def until(self, holds, most_s=5):
        end = self.now + most_s
        while not holds():
            assert self.now < end, (self.request("GET /"), self.log)
            self.run(0.1)

    def expect_pulse(self, action, seconds):
        self.send(action)
        assert self.status == 200, self.reply
        self.run(seconds - 0.05)
        assert self.is_on
        self.run(0.1)
        assert self.is_on is False, self.log

    def restarted(self, **config):
        return type(self)(self.kind, env=self._env, state=self.state, saved=self._saved, **config)


class Board(Driver):
    limits = (*Driver.limits, "esp32.io/strip", *(f"esp32.io/gpio-{pin}" for pin in (4, 5, 6)))

    @property
    def levels(self):
        for number in (1, 4, 5, 6):
            self.board.pins[number].advance(self.board.now_us)
        return "".join(str(int(self.board.pins[number].level)) for number in (1, 4, 5))

    def unheld(self, names):
        """Those of these outputs that no rule holds."""
        paths = {name: "/" if name == "on" else f"/outputs/{name}" for name in names}
        return [name for name, path in paths.items() if "held_by" not in self.request(f"GET {path}")]


def remote_for(device, monkeypatch):
    async def send(_, method, path, body=None):
        device.request(f"{method} /{path}", body and json.loads(body))
        return device.status, device.reply

    monkeypatch.setattr(RemoteDevice, "_send", send)
    return RemoteDevice(None, {})


async def turn_off(device, monkeypatch):
    return (await turning_off.turn_off(remote_for(device, monkeypatch))).problems
