"""Runs a built-in driver against the simulated board, on a fake clock."""

import json
import struct
from dataclasses import replace
from functools import cache

import wasmtime

from kube32.boards import catalog
from kube32.contract import ABI
from kube32.contract.devices import BUILT_IN_MEMORY, DRIVERS, driver_module
from kube32.formats import quantity
from kube32.hardware.board import Board
from kube32.hardware.calls import Calls
from kube32.hardware.parts import Parts
from kube32.hardware.pulses import PulseTrain
from kube32.model.hardware.parts import from_option
from kube32.model.hardware.requests import request_of

ENGINE = wasmtime.Engine()
CLIMATE = {"temperature_c": -9.5, "humidity_pct": 81.5}
SENSORS = {
    "aht20": CLIMATE,
    "bh1750": {"illuminance_lx": 2500},
    "bme280": {**CLIMATE, "pressure_hpa": 950.25},
    "bmp280": {"temperature_c": -9.5, "pressure_hpa": 950.25},
    "dht22": CLIMATE,
    "ds18b20": {"temperature_c": -9.5},
    "scd4x": {**CLIMATE, "co2_ppm": 1234},
    "sht3x": CLIMATE,
    "sht4x": CLIMATE,
}


@cache
def compiled(driver):
    return wasmtime.Module(ENGINE, driver_module(driver))


class Rig:
    """A driver on a devkit. `replace` edits what it receives, and `on_call` runs before each hardware call.

    `saved` is the node's storage for outputs, and `env` overrides the variables.
    """

    limits = ()

    def __init__(self, driver, part=None, *, saved=None, env=(), **config):
        self.memory_bytes = int(quantity.parse(DRIVERS[driver].get("built_in_memory", BUILT_IN_MEMORY)))
        self.may_publish, self.status = True, None
        self.now, self.events, self.log, self.reply = 100.0, [], [], b""
        self.replace, self.on_call = lambda data: data, lambda: None
        self.board = Board(catalog.board("devkit").hardware[0])
        self.board.clock = lambda: self.now
        self.board.parts = Parts(self.board.layout.free, lambda: self.now)
        self.part = part or driver
        for name, definition in from_option(
            self.part if self.part in (*SENSORS, "dht11", "hx711", "rfid", "sh1106", "ssd1306") else ""
        ).items():
            self.board.parts.define(name, definition)
        self.now += 2
        self.variables = {f"CONFIG_{key.upper()}": str(value) for key, value in config.items()}
        self.variables |= {"PIN_PIN": "1", "I2C_ADDR": DRIVERS[driver].get("address", "")}
        self.variables |= {
            "DEVICE_INTERVAL_MS": "5000",
            "DEVICE_TICK_MS": str(DRIVERS[driver].get("tick_ms", "")),
        }
        self.variables |= {"DEVICE_WIRING": "GPIO 1" if saved else "", **dict(env)}
        limits = {
            **dict.fromkeys((*self.limits, "esp32.io/i2c-bus-0"), "1"),
            f"esp32.io/{'adc1-channel-0' if driver == 'analog' else 'gpio-1'}": "1",
        }
        if driver == "hx711":
            self.variables = {"PIN_DATA": "1", "PIN_CLOCK": "2"} | self.variables
            limits["esp32.io/gpio-2"] = "1"
        claim = self.board.claim(request_of({"spec": {"containers": [{"resources": {"limits": limits}}]}}))
        self.calls = Calls(self.board, replace(claim, saved=saved), self, self.sleep)
        engine, module = self.load(driver)
        self.store = wasmtime.Store(engine)
        imports = [
            wasmtime.Func(self.store, each.type, self.host(each.name, each.type)) for each in module.imports
        ]
        self.exports = wasmtime.Instance(self.store, module, imports).exports(self.store)
        self.has_started = "k32_init" not in self.exports or self.exports["k32_init"](self.store) == 0

    def load(self, driver):
        return ENGINE, compiled(driver)

    def sleep(self, seconds):
        self.now += seconds

    def holds(self, pointer, length):
        return pointer + length <= self.memory_bytes

    def read(self, pointer, length):
        return bytes(self.exports["memory"].read(self.store, pointer, pointer + length))

    def write(self, pointer, data, *, as_is=False):
        if data:
            self.exports["memory"].write(self.store, data if as_is else self.replace(data), pointer)

    def host(self, name, signature):
        def call(*a):
            match name:
                case "k32_time_ms" | "k32_unix_time_ms":
                    return int(1000 * self.now)
                case "esp32_delay_ms":
                    self.sleep((a[0] - 0.9) / 1000)  # a node's timer counts whole milliseconds
                case "k32_env_get":
                    value = self.variables.get(self.read(*a[:2]).decode(), "").encode()
                    self.write(a[2], value[: a[3]], as_is=True)
                    return len(value)
                case "k32_mem_stats":
                    self.write(a[0], struct.pack("<I", self.memory_bytes), as_is=True)
                case "k32_resp_begin":
                    self.status = a[0]
                case "k32_publish" if not self.may_publish:
                    return ABI.errors["K32_ERR_AGAIN"]
                case "k32_publish":
                    self.events.append(json.loads(self.read(*a[2:])))
                case "k32_log":
                    self.log.append(self.read(*a).decode())
                case "k32_resp_write":
                    self.reply += self.read(*a)
                case _ if ABI.functions[name].group == "device":
                    self.on_call()
                    return self.calls.call(name, *a)
            return 0 if signature.results else None

        return call

    def set(self, **values):
        self.board.parts.change(self.part, values)

    def apply(self, level, count=0, width_ms=0, period_ms=0):
        """Holds the pin at a level, or sends pulses of that level."""
        now_us = self.board.now_us
        train = PulseTrain(level, count, int(1000 * width_ms), int(1000 * period_ms), now_us)
        self.board.pins[1].drive(None if count else level, train, now_us)

    def tick(self):
        """The readings or the error of the next measurement."""
        self.events.clear()
        self.now += 10
        while self.exports["k32_tick"](self.store, 0):
            self.now += 0.01
        (event,) = self.events
        return event.get("readings") or event["error"]

    def request(self, line, body=None):
        encoded = body if isinstance(body, bytes) else b"" if body is None else json.dumps(body).encode()
        data, self.reply = f"{line}\n\n".encode() + encoded, b""
        pointer = self.exports["k32_alloc"](self.store, len(data) + 1)
        if pointer:
            assert self.holds(pointer, len(data) + 1)
            self.write(pointer, data + b"\0", as_is=True)
            self.exports["k32_handle"](self.store, pointer, len(data))
        return json.loads(self.reply)


class Running(Rig):
    """Ticks as a node does."""

    tick_s = 0

    def __init__(self, driver, **options):
        super().__init__(driver, **options)
        assert self.has_started, self.log
        self.tick_s = (
            self.tick_s or int(self.variables["DEVICE_TICK_MS"] or DRIVERS[driver]["interval_ms"]) / 1000
        )
        self.next_tick = self.now
        self.run(0.001)

    def run(self, seconds):
        end = self.now + seconds
        while self.next_tick <= end:
            self.now = max(self.now, self.next_tick)
            is_soon = self.exports["k32_tick"](self.store, 0)
            self.next_tick = self.now + (0.01 if is_soon else self.tick_s)
        self.now = end

    def send(self, action, **members):
        return self.request("POST /", action | members)

    @property
    def is_high(self):
        pin = self.board.pins[1]
        if pin.strip:
            return any(pin.strip.data)
        return bool(pin.pwm[1] if pin.pwm else pin.level)

    def stays_on_for(self, seconds):
        self.run(seconds - 0.005)
        assert self.is_high
        self.run(0.02)
        assert not self.is_high
        assert self.events[-1]["readings"]["on"] is False
