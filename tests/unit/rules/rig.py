"""Runs the rules module on a fake clock, with fake Devices. Their outputs, like those of 0.3.0, know no blocks."""

import base64
import json
import struct
from dataclasses import dataclass, field
from datetime import datetime
from functools import cache
from pathlib import Path

import wasmtime

from kube32.console.errors import UserError
from kube32.contract import ABI
from kube32.formats import quantity
from kube32.rules import compile_text, objects

ENGINE = wasmtime.Engine()
MEMORY_BYTES = int(quantity.parse(objects.MEMORY))
FROZEN, STARTING = b'{"error":"unavailable"}', b'{"ok":false,"error":"no reading yet"}'
SWITCHES = ("relay", "fan", "valve", "heater")


def device(name, driver, node="home", **config):
    spec = {"driver": driver, "nodeName": node, "config": config}
    return {"apiVersion": "kube32.io/v1", "kind": "Device", "metadata": {"name": name}, "spec": spec}


DEVICES = [
    *(device(name, "switch") for name in SWITCHES),
    device("pump", "switch", **{"max-on-s": 30}),
    device("gate", "switch", **{"max-on-s": 0.5}),
    device("lamp", "light"),
    device("button", "button"),
    device("back-bell", "button"),
    device("door", "button", **{"class": "door"}),
    device("pir", "button", **{"class": "motion"}),
    device("air", "sht4x"),
    device("attic", "sht4x", "roof"),
    device("reader", "rfid"),
    device("scale", "miniscale"),
]
EXAMPLE = """\
timezone: Europe/Berlin
rules:
- when: button.pressed
  then: relay toggle
- when: air.temperature_c > 28
  until: air.temperature_c < 27     # then the action is undone
  then: fan on
- when: at 06:00
  then: valve on for 5m
"""
EVERYTHING = """\
timezone: Europe/Berlin
numbers:
  setpoint: {min: 5, max: 30, step: 0.5, initial: 21, unit: C}
interlocks:
- [valve, pump]
rules:
- {name: light, when: button.pressed or back-bell.pressed, then: relay toggle}
- when: air.temperature_c < setpoint - 0.5
  until: air.temperature_c > setpoint + 0.5
  if: not door.open
  then: heater on
- {while: between 22:00 and 06:00 on weekdays, then: [lamp 20%, fan off], failsafe: keep}
- when: at 02:00 on sun,wed
  then: valve on for 10s, wait 5s, pump on
- {when: reader.tag == "04a1b2", then: [setpoint add 0.5, scale tare]}
- {when: not air.healthy, for: 1s, then: setpoint set 18}
- {when: every 2s, if: air.humidity_pct >= 70, then: fan toggle for 1s, override: 1h}
"""


def compiled(text, devices=DEVICES, descriptions=None):
    return compile_text(text, Path("rules.yaml"), devices, descriptions)


def can_act(text):
    """Whether the compiler accepts the conditions of a file that has no other mistake."""
    try:
        compiled(text)
    except UserError as error:
        assert " never " in str(error), error
        return False
    return True


@cache
def _module():
    return wasmtime.Module(ENGINE, objects.module())


@dataclass
class Fake:
    """`fault` is an error of the call, 503 for an unhealthy Device, or the bytes of a report."""

    readings: dict
    fault: int | bytes = 0
    off_at: int = 0
    started: int = 0
    received: list = field(default_factory=list)


class Rig:
    """`changes` lists each change of an output as (seconds, name, is_on)."""

    name, checkpoint = b"rules", b""

    def __init__(self, text, clock="2026-06-01T12:00+02:00", *, tick_ms=1000, start=True, **readings):
        self.now, self.tick_ms, self.has_events = 0, tick_ms, True
        self.log, self.changes, self.pending = [], [], []
        self.serials, self.idle_until_ms = {}, 0
        initial = {name: {"on": False} for name in (*SWITCHES, "pump", "gate", "lamp")}
        initial |= {name: {"pressed": False, "presses": 0} for name in ("button", "back-bell")}
        initial |= {name: {"temperature_c": 22.0, "humidity_pct": 45.0} for name in ("air", "attic")}
        initial |= {
            "door": {"open": False},
            "pir": {"detected": False},
            "reader": {"tag": None, "present": False},
        }
        initial |= {"scale": {"weight_g": 0}, "setpoint": {"value": 21}}
        self.fakes = {name: Fake(values | readings.get(name, {})) for name, values in initial.items()}
        self.set_clock(clock)
        self.mount(text)
        if start:
            self.start()

    def mount(self, text):
        self.file = base64.b64encode(compiled(text).program)

    def set_clock(self, clock):
        self.epoch = clock and int(datetime.fromisoformat(clock).timestamp() * 1000) - self.now

    def _instantiate(self):
        self.store = wasmtime.Store(ENGINE)
        imports = [wasmtime.Func(self.store, i.type, getattr(self, f"_{i.name}")) for i in _module().imports]
        self.exports = wasmtime.Instance(self.store, _module(), imports).exports(self.store)
        self.memory = memoryview(self.exports["memory"].get_buffer_ptr(self.store)).cast("B")

    def start(self):
        """Starts the pod without state."""
        self._instantiate()
        self.boot = self.now - 1
        assert self.exports["k32_init"](self.store) == 0, self.log
        self.tick()

    def snapshot(self):
        return bytes(self.memory[:MEMORY_BYTES]), self.now - self.boot

    def restore(self, snapshot, checkpoint=b"rules-drain-x7k2p"):
        self.checkpoint = checkpoint
        self._instantiate()
        self.memory[:MEMORY_BYTES], self.boot = snapshot[0], self.now - snapshot[1]
        assert self.exports["k32_restored"](self.store) == 0
        self.tick()

    def power_cut(self, seconds=5):
        """Outputs come back off, and counters at 0."""
        for name, fake in self.fakes.items():
            if "on" in fake.readings:
                self._switch(name, False)
            if "presses" in fake.readings:
                fake.readings["presses"] = 0
        self.pause(seconds)
        for fake in self.fakes.values():
            fake.started = self.now
        self.start()

    def _deliver(self, data):
        pointer = self.exports["k32_alloc"](self.store, len(data) + 1)
        assert 0 < pointer < MEMORY_BYTES - len(data)
        self.memory[pointer : pointer + len(data)] = data
        return pointer

    def request(self, line, body=b""):
        data, self.reply = f"{line}\n\n".encode() + body, b""
        self.exports["k32_handle"](self.store, self._deliver(data), len(data))
        self.flush()
        return json.loads(self.reply) if self.status == 200 else self.status

    def apply(self, text):
        return self.request("POST /uid", compiled(text).program)

    def states(self):
        return [rule["state"] for rule in self.request("GET /")["rules"]]

    def flush(self):
        while self.pending:
            topic = f"device.{self.pending.pop(0)}".encode()
            if self.has_events:
                self.exports["k32_event"](self.store, self._deliver(topic), len(topic), 0, 0)

    def tick(self):
        self.exports["k32_tick"](self.store, 0)
        self.flush()

    def pause(self, seconds):
        """Time passes for the Devices only."""
        self.now += round(seconds * 1000)
        for name, fake in self.fakes.items():
            if 0 < fake.off_at <= self.now:
                self._switch(name, False)

    def run(self, seconds):
        end = self.now + round(seconds * 1000)
        while self.now < end:
            self.pause(min(self.tick_ms, end - self.now) / 1000)
            self.tick()

    def set(self, name, fault=0, **readings):
        if "on" in readings:
            self._switch(name, readings["on"])
        self.fakes[name].fault = fault
        self.fakes[name].readings |= readings
        self.pending += [name] * (not isinstance(fault, int) or fault >= 0)
        self.flush()

    def click(self, name="button"):
        """The press is over before the rules read the button."""
        self.set(name, self.fakes[name].fault, presses=self.fakes[name].readings["presses"] + 1)

    def is_on(self, name):
        return self.fakes[name].readings["on"]

    def _switch(self, name, is_on, limit_s=0):
        fake = self.fakes[name]
        if fake.readings["on"] != is_on:
            self.changes.append((self.now / 1000, name, is_on))
        fake.readings["on"], fake.off_at = is_on, is_on and limit_s and self.now + round(limit_s * 1000)
        self.pending.append(name)

    def _read(self, pointer, length):
        assert pointer + length <= MEMORY_BYTES
        return bytes(self.memory[pointer : pointer + length])

    def _write(self, pointer, capacity, data):
        assert pointer + capacity <= MEMORY_BYTES
        data = data[:capacity]
        self.memory[pointer : pointer + len(data)] = data
        return len(data)

    def _k32_http_call(self, *a):
        name = self._read(*a[2:4]).decode().removeprefix("http://").partition("/")[0]
        fake = self.fakes[name]
        if isinstance(fake.fault, int) and fake.fault < 0:
            return fake.fault
        if self._read(*a[0:2]) == b"POST":
            action = json.loads(self._read(*a[6:8]))
            fake.received.append(action)
            if "on" in action:
                self._switch(name, action["on"], action.get("for_s", 0))
            elif "value" in action:
                fake.readings["value"] = action["value"] + fake.readings["value"] * (
                    action["action"] == "add"
                )
                self.pending.append(name)
        report = {"ok": True, "uptime_ms": self.now - fake.started, "readings": fake.readings}
        report = {"ok": False, "error": "silent"} if fake.fault else report
        body = fake.fault if isinstance(fake.fault, bytes) else json.dumps(report).encode() + b"\n"
        self.http_status = 503 if fake.fault in (503, FROZEN, STARTING) else 200
        self._write(a[10], 4, struct.pack("<I", self._write(a[8], a[9], body)))
        return ABI.errors["K32_ERR_TOOBIG"] if len(body) > a[9] else self.http_status

    def _k32_http_status(self):
        return self.http_status

    def _k32_time_ms(self):
        return self.now - self.boot

    def _k32_unix_time_ms(self):
        return self.epoch + self.now if self.epoch else 0

    def _k32_log(self, *text):
        self.log.append(self._read(*text).decode())

    def _k32_env_get(self, key, length, pointer, capacity):
        variables = {b"POD_UID": b"uid", b"RULES_FILE": self.name, b"K32_IDLE_TICKS": b"1"}
        variables[b"RESTORED_FROM"] = self.checkpoint
        value = variables[self._read(key, length)]
        self._write(pointer, capacity, value)
        return len(value)

    def _k32_idle_until(self, time_ms):
        self.idle_until_ms = time_ms

    def _k32_pod_serial(self, pointer, length):
        return self.serials.get(self._read(pointer, length).decode(), 0)

    def _k32_resp_begin(self, status, *_):
        self.status = status

    def _k32_resp_write(self, *text):
        self.reply += self._read(*text)
        return text[1]

    def _k32_fs_open(self, *_):
        self.unread = self.file
        return 0

    def _k32_fs_read(self, _file, pointer, capacity):
        count = self._write(pointer, capacity, self.unread)
        self.unread = self.unread[count:]
        return count

    def _k32_fs_close(self, _file):
        return 0
