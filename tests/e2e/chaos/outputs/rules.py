"""Two rules files that run during every round. Each holds a pump on, and blocks it and a door while its flag is on.

`near` has its Devices on the control plane. `far` has them on two workers, so its pod is fenced and fails over.
Its pump is the second output of a serial relay board in Python.
A door only takes pulses, and that of `near` is in Python.
"""

from dataclasses import dataclass

from tests.e2e.chaos.outputs import drivers
from tests.e2e.chaos.outputs.house import BOARD, CONTROL, LAPTOP, SERIAL_RELAY
from tests.e2e.support.desk import CORE, DEVICES

PIN, DOOR_PIN = 15, 16
# The flag starts on, so that losing its value cannot start the pump.
_TEXT = """
name: {name}
flags: {{{name}-dry: {{initial: on, node: {flag_node}}}}}
rules:
- {{while: {negation} {name}-pump.healthy, then: {output} on}}
- {{name: dry run, while: {name}-dry, then: [block {output}, block {name}-door]}}
"""


@dataclass
class Pump:
    """`must_be_off`: its block or the end of its hold has been seen at the pin, and still applies."""

    name: str
    node: str
    flag_node: str
    output: str
    is_dry: bool = True
    must_be_off: bool = False
    door_may_be_on: bool = False


class Rules:
    def __init__(self, house, model):
        self.house, self.model = house, model
        self.pumps = self.near, self.far = (
            Pump("near", CONTROL, CONTROL, "near-pump"),
            Pump("far", LAPTOP, BOARD, "far-pump.main"),
        )
        self._levels = {}
        model.on_levels = self._check

    def deploy(self):
        door = {"pins": {"pin": DOOR_PIN}, "config": {"max-on-s": 0.3}}
        specs = {
            "near-pump": {"driver": "switch", "pins": {"pin": PIN}},
            "near-door": drivers.spec_for(drivers.ON_PIN) | door,
            "far-pump": drivers.spec_for(drivers.ON_BUS) | {"uart": {"tx": 17, "rx": 18}},
            "far-door": {"driver": "switch", **door},
        }
        for pump in self.pumps:
            for name in (f"{pump.name}-pump", f"{pump.name}-door"):
                spec = specs[name] | {"nodeName": pump.node}
                self.house.must("POST", DEVICES, {"metadata": {"name": name}, "spec": spec})
                self._await_health(name)  # the rules are compiled from its description
            self.apply(pump)
        self.await_agreement()

    def _await_health(self, name):
        def is_healthy(_):
            return self.house.must("GET", f"{DEVICES}/{name}").get("status", {}).get("health") == "Healthy"

        self.model.watch_pins(f"{name} is Healthy", is_healthy)

    def apply(self, pump, *, holds=True):
        file = self.house.folder / f"{pump.name}.yaml"
        file.write_text(_TEXT.format(**vars(pump), negation="not" * (not holds)))
        self.house.cli("rules", "apply", file)

    def _check(self, node, levels):
        for pump in [pump for pump in self.pumps if pump.node == node]:
            pump.door_may_be_on &= bool(levels.get(DOOR_PIN))
            assert pump.door_may_be_on or not levels.get(DOOR_PIN), f"wrong pin: {pump.name}-door is on"
            level = self._levels[pump.name] = levels.get(SERIAL_RELAY if pump is self.far else PIN)
            assert not (pump.must_be_off and level), f"wrong pin: {pump.name}-pump is on against its rules"

    def await_level(self, pump, level):
        self._levels[pump.name] = None
        self.model.watch_pins(
            f"{pump.name}-pump is at level {level}", lambda _: self._levels[pump.name] == level
        )

    def _request(self, name, action=None):
        """The driver's report, once it responds."""
        found = {}

        def has_responded(_):
            device, _, output = name.partition(".")
            path = f"{CORE}/services/{device}/proxy/" + (output and f"outputs/{output}")
            found.update(self.house.api("POST" if action else "GET", path, action)[1])
            return "uptime_ms" in found or "blocked" in found.get("error", "")

        self.model.watch_pins(f"{name} responds", has_responded)
        return found

    def set_flag(self, pump, is_dry):
        pump.must_be_off &= is_dry
        self._request(f"{pump.name}-dry", {"action": "set", "on": is_dry})
        pump.is_dry = is_dry
        self._settle(pump)

    def await_agreement(self):
        """A flag may have lost an "off", when its node was erased or restored, but never an "on"."""
        for pump in self.pumps:
            is_dry = self._request(f"{pump.name}-dry")["readings"]["on"]
            assert is_dry or not pump.is_dry, f"{pump.name}-dry has lost its value"
            pump.is_dry = is_dry
            self._settle(pump)

    def _settle(self, pump):
        name, member = pump.output, "blocked_by" if pump.is_dry else "held_by"
        self.model.watch_pins(f"the report of {name} has {member}", lambda _: member in self._request(name))
        self.await_level(pump, int(not pump.is_dry))
        pump.must_be_off = pump.is_dry
        if pump.is_dry:
            assert self._request(name, {"action": "set", "on": True}).get("error") == "blocked by dry run"
        self._pulse(pump)

    def _pulse(self, pump):
        name = f"{pump.name}-door"
        if pump.is_dry:
            self.model.watch_pins(f"{name} is blocked", lambda _: "blocked_by" in self._request(name))
        self.house.api("POST", f"{CORE}/services/{name}/proxy/", {"action": "toggle"})
        pump.door_may_be_on = not pump.is_dry
        self.model.watch_pins(f"the pulse of {name} ends", lambda _: not pump.door_may_be_on)
