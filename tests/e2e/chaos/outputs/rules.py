"""Two rules files that run during every round. Each holds a pump on, and blocks it while its flag is on.

`near` has its Devices on the control plane. `far` has them on two workers, so its pod is fenced and fails over.
"""

from dataclasses import dataclass

from tests.e2e.chaos.outputs.house import BOARD, CONTROL, LAPTOP
from tests.e2e.support.desk import CORE, DEVICES

PIN = 15
# The flag starts on, so that losing its value cannot start the pump.
_TEXT = """
name: {name}
flags: {{{name}-dry: {{initial: on, node: {flag_node}}}}}
rules:
- {{while: {negation} {name}-pump.healthy, then: {name}-pump on}}
- {{name: dry run, while: {name}-dry, then: block {name}-pump}}
"""


@dataclass
class Pump:
    """`must_be_off`: its block or the end of its hold has been seen at the pin, and still applies."""

    name: str
    node: str
    flag_node: str
    is_dry: bool = True
    must_be_off: bool = False


class Rules:
    def __init__(self, house, model):
        self.house, self.model = house, model
        self.pumps = self.near, self.far = Pump("near", CONTROL, CONTROL), Pump("far", LAPTOP, BOARD)
        self._levels = {}
        model.on_levels = self._check

    def deploy(self):
        for pump in self.pumps:
            spec = {"driver": "switch", "nodeName": pump.node, "pins": {"pin": PIN}}
            self.house.must("POST", DEVICES, {"metadata": {"name": f"{pump.name}-pump"}, "spec": spec})
            self.apply(pump)
        self.await_agreement()

    def apply(self, pump, *, holds=True):
        file = self.house.folder / f"{pump.name}.yaml"
        file.write_text(_TEXT.format(name=pump.name, flag_node=pump.flag_node, negation="not" * (not holds)))
        self.house.cli("rules", "apply", file)

    def _check(self, node, levels):
        for pump in [pump for pump in self.pumps if pump.node == node]:
            self._levels[pump.name] = levels.get(PIN)
            assert not (pump.must_be_off and levels.get(PIN)), (
                f"wrong pin: {pump.name}-pump is on against its rules"
            )

    def await_level(self, pump, level):
        self._levels[pump.name] = None
        self.model.watch_pins(
            f"{pump.name}-pump is at level {level}", lambda _: self._levels[pump.name] == level
        )

    def _request(self, name, action=None):
        """The driver's report, once it responds."""
        found = {}

        def has_responded(_):
            path = f"{CORE}/services/{name}/proxy/"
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
        name, member = f"{pump.name}-pump", "blocked_by" if pump.is_dry else "held_by"
        self.model.watch_pins(f"the report of {name} has {member}", lambda _: member in self._request(name))
        self.await_level(pump, int(not pump.is_dry))
        pump.must_be_off = pump.is_dry
        if pump.is_dry:
            assert self._request(name, {"action": "set", "on": True}).get("error") == "blocked by dry run"
