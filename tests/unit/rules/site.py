"""The rig of the rules module, with real drivers for its outputs."""

import struct

from tests.unit.hardware.rig import Running
from tests.unit.rules.rig import SWITCHES, Fake, Rig, compiled

from kube32.contract import ABI
from kube32.model.rule_reasons import explained


class Driver(Running):
    """It is alone on its board, so only the rules can tell it that the other members of an interlock are off."""

    claim = 0

    def host(self, name, signature):
        return self._interlock if name == "k32_interlock" else super().host(name, signature)

    def _interlock(self, pointer, length, operation):
        if self.read(pointer, length).decode() != f"{self.variables['DEVICE_NAME']}.on":
            return ABI.errors["K32_ERR_NOENT"]
        self.claim = (self.claim, 0, 1)[operation]
        return self.claim


class Site(Rig):
    """A fake's `fault` also applies to a driver. The flag `holiday` is a switch here."""

    def __init__(self, text, clock="2026-06-01T12:00+02:00", *, start=True, **readings):
        super().__init__(text, clock, tick_ms=500, start=False, **readings)
        self.fakes["holiday"], self.drivers = Fake({"on": False}), {}
        self.names, self.used = [], []
        self._describe(text)
        for name in {*SWITCHES, "pump", "gate", "lamp", "holiday"} & {*self.used}:
            self.start_driver(name)
        if start:
            self.start()

    def _describe(self, text):
        found = compiled(text)
        rule_set = found.rule_set
        self.guards = " ".join(f"rules:{word}" for word in found.summary["data"]["guards"].split())
        for driver in self.drivers.values():
            driver.variables["DEVICE_GUARDS"] = self.guards
        self.names = [rule.name or f"rule {number}" for number, rule in enumerate(rule_set.rules, 1)]
        self.used = rule_set.devices

    def start_driver(self, name, **settings):
        config = {"lamp": {"curve": "linear"}, "pump": {"max_on_s": 30}, "gate": {"max_on_s": 0.5}}.get(
            name, {}
        )
        env = {"DEVICE_NAME": name, "DEVICE_GUARDS": self.guards}
        kind = "light" if name == "lamp" else "switch"
        self.drivers[name] = driver = Driver(kind, env=env, **config, **settings)
        driver.next_tick = driver.now = 0.0  # its uptime
        driver.run(0.001)
        self._collect()

    def apply(self, text):
        self._describe(text)
        return super().apply(text)

    def pause(self, seconds):
        super().pause(seconds)
        for driver in self.drivers.values():  # one tick is enough, because nobody looks in between
            driver.next_tick = driver.now = driver.now + seconds
            driver.run(1e-6)
        self._collect()

    def freeze(self, seconds):
        """The pod's clock stops, and events are lost."""
        self.pause(seconds)
        self.boot += round(1000 * seconds)
        self.pending.clear()

    def command(self, name, **members):
        """A manual command. Returns the driver's response."""
        report = self.drivers[name].send({"action": "set"} | members)
        self._collect()
        self.flush()
        return report

    def level(self, name):
        """The brightness at the pin."""
        pin = self.drivers[name].board.pins[1]
        return round(pin.pwm[1] / 655.35) if pin.pwm else 100 * pin.level

    def levels(self, name, *waits):
        """The level after each of these further seconds."""
        return [self.run(seconds) or self.level(name) for seconds in waits]

    def reasons(self):
        found = [explained(rule, self.names, self.used) for rule in self.request("GET /why")["rules"]]
        return [f"{rule['state']}: {rule['reason']}" for rule in found]

    def _collect(self):
        for name, driver in self.drivers.items():
            if driver.events:
                self._switch(name, bool(self.level(name)))
            driver.events.clear()

    def _k32_http_call(self, *a):
        name = self._read(*a[2:4]).decode().removeprefix("http://").partition("/")[0]
        if name not in self.drivers or self.fakes[name].fault:
            return super()._k32_http_call(*a)
        driver, body = self.drivers[name], self._read(*a[6:8])
        driver.request("POST /" if body else "GET /", body)
        self._collect()
        self.http_status = driver.status
        self._write(a[10], 4, struct.pack("<I", self._write(a[8], a[9], driver.reply)))
        return ABI.errors["K32_ERR_TOOBIG"] if len(driver.reply) > a[9] else driver.status
