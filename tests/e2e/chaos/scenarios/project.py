"""A generated project: outputs, flags, a button and rules, and the files that describe them."""

from dataclasses import dataclass, field
from pathlib import Path

import yaml

# A step waits for the end of a short time. A long time outlasts the scenario.
SHORT_S, LONG_S = 0.4, 3600
LIMIT_S = 3
ZONE_S = 3

_IMPORTS = "from kube32 import driver\nfrom machine import Pin\n"
_MAIN = 'main = Pin(driver.pin("on"), Pin.OUT)\ndriver.output(lambda on: main.value(on))\n'
_NAMED = """pins = [Pin(driver.pin(name), Pin.OUT) for name in {names}]
driver.outputs(*{names})(lambda index, on: pins[index].value(on))
"""
# The node cannot turn off a part on a bus, so that driver must do it. Its pin shows what it would send.
PYTHON_DRIVERS = {
    "python": _IMPORTS + _MAIN,
    "bus": _IMPORTS + "i2c, address = driver.i2c()\n" + _MAIN,
    "pair": _IMPORTS + _NAMED.format(names=("left", "right")),
    "stove": _IMPORTS + _MAIN + _NAMED.format(names=("fan",)),
}
ENTITIES = {"pair": ("left", "right"), "stove": ("on", "fan")}


@dataclass(frozen=True)
class Command:
    verb: str
    for_s: float = 0
    over_s: float = 0

    def __str__(self):
        times = {"over": self.over_s, "for": self.for_s}
        return " ".join([self.verb, *(f"{word} {_duration(s)}" for word, s in times.items() if s)])

    @property
    def request(self):
        action = {"action": "toggle"} if self.verb == "toggle" else {"action": "set", "on": self.verb == "on"}
        times = {"over_s": self.over_s, "for_s": self.for_s}
        return action | {name: seconds for name, seconds in times.items() if seconds}


ON, OFF, TOGGLE = Command("on"), Command("off"), Command("toggle")


@dataclass(frozen=True)
class Output:
    """`is_limited`: its Device has a bare `max-on-s`."""

    device: str
    entity: str
    driver: str
    node: str
    pin: int
    restore: bool
    initial: bool
    is_limited: bool

    def __str__(self):
        return f"{self.device}.{self.entity}" if self.driver in ENTITIES else self.device

    @property
    def path(self):
        return "" if self.entity == "on" else f"outputs/{self.entity}"


@dataclass(frozen=True)
class Rule:
    """The kinds, with what `source` is:

    - `hold`, `block`, `held-off`: active while that flag is on. The last two mean the same.
    - `state`: gives its command when that flag turns on.
    - `press`, `release`: give their command at each click of that button.
    - `zones`, `zones-with-off`: sequences that run their first output for ZONE_S, and then command the second.
    - `dusk`: a sequence that ends with a long fade.
    """

    name: str
    kind: str
    source: str
    outputs: tuple[Output, ...]
    command: Command = ON
    has_override: bool = False

    @property
    def is_block(self):
        return self.kind in ("block", "held-off")

    def fields(self, *, is_explicit):
        first, last = self.outputs[0], self.outputs[-1]
        zone, second = (
            _duration(ZONE_S),
            f"{last} {self.command}{' unless held' * (self.command.verb != 'on')}",
        )
        blocked = first if first == last else first.device + ".all" * is_explicit
        block = {"while": self.source, "then": f"block {blocked}"}
        fields = {
            "hold": {"while": self.source, "then": f"{first} on{' without limit' * first.is_limited}"},
            "block": block,
            "held-off": block if is_explicit else {"while": self.source, "then": f"{first} off"},
            "state": {"when": self.source, "then": second},
            "press": {"when": f"{self.source}.pressed", "then": second},
            "release": {"when": f"not {self.source}.pressed", "then": second},
            "zones": {"then": f"{first} on for {zone}, wait {zone}, {second}"},
            "zones-with-off": {"then": f"{first} on, wait {zone}, {first} off, {second}"},
            "dusk": {"then": f"{first} 100%, wait {_duration(SHORT_S)}, {first} off over 1h"},
        }[self.kind]
        return {"name": self.name, **fields} | ({"override": "1h"} if self.has_override else {})


@dataclass(frozen=True)
class Flag:
    name: str
    node: str
    initial: bool


@dataclass(frozen=True)
class Button:
    name: str
    node: str
    pin: int


@dataclass
class Project:
    name: str
    outputs: list[Output] = field(default_factory=list)
    flags: list[Flag] = field(default_factory=list)
    button: Button | None = None
    rules: list[Rule] = field(default_factory=list)
    interlock: tuple[Output, ...] = ()

    def __deepcopy__(self, _memo):
        return self

    @property
    def nodes(self):
        return {part.node for part in (*self.outputs, *self.flags, self.button) if part}

    def rules_of(self, output, *kinds):
        return [rule for rule in self.rules if output in rule.outputs and rule.kind in kinds]

    def blocks_of(self, output):
        return self.rules_of(output, "block", "held-off")

    def partners_of(self, output):
        return [each for each in self.interlock if each != output] if output in self.interlock else []

    def needs_arbiter(self, output):
        return any(partner.node != output.node for partner in self.partners_of(output))

    def has_only_held_off(self, output):
        """Whether a rule holds it off, and none turns it on."""
        others = [rule for rule in self.rules if output in rule.outputs and not rule.is_block]
        is_never_on = all(rule.command.verb == "off" for rule in others)
        return bool(self.rules_of(output, "held-off")) and is_never_on

    @property
    def may_be_refused(self):
        """Whether its short forms are ambiguous. If they are accepted, they must mean what the explicit ones do."""
        is_bare = any(len(rule.outputs) > 1 and rule.is_block for rule in self.rules)
        is_bare |= any(each.is_limited and each.driver in ENTITIES for each in self.outputs)
        return is_bare or any(map(self.has_only_held_off, self.outputs))

    def write(self, folder: Path, *, is_explicit):
        folder.mkdir(parents=True, exist_ok=True)
        files = {
            "devices.yaml": {"name": self.name, "devices": self._devices(is_explicit)},
            "rules.yaml": self._rules(is_explicit),
        }
        for name, content in files.items():
            text = yaml.safe_dump(content, sort_keys=False, default_flow_style=None, width=200)
            (folder / name).write_text(text)
        for driver in PYTHON_DRIVERS.keys() & {output.driver for output in self.outputs}:
            (folder / f"{driver}_driver.py").write_text(PYTHON_DRIVERS[driver])

    def _devices(self, is_explicit):
        devices = {}
        for output in self.outputs:
            is_python, has_several = output.driver in PYTHON_DRIVERS, output.driver in ENTITIES
            driver = f"{output.driver}_driver.py" if is_python else output.driver
            spec = devices.setdefault(output.device, {"driver": driver, "nodeName": output.node, "pins": {}})
            spec["pins"][output.entity if is_python else "pin"] = output.pin
            if output.driver == "bus":
                spec["i2c"] = {"address": 0x20 + output.pin}
            prefix = "" if output.entity == "on" else f"{output.entity}."
            config = {
                prefix + "restore": output.restore,
                prefix + "initial": output.initial,
                "all." * (has_several and is_explicit) + "max-on-s": output.is_limited * LIMIT_S,
            }
            spec.setdefault("config", {}).update({name: value for name, value in config.items() if value})
        if button := self.button:
            devices[button.name] = {"driver": "button", "nodeName": button.node, "pins": {"pin": button.pin}}
        return devices

    def _rules(self, is_explicit):
        # These never fire. Their states show which value of each flag the rules have read.
        witnesses = [
            {"name": f.name, "when": f.name, "for": "168h", "then": f"{f.name} on"} for f in self.flags
        ]
        content = {
            "name": self.name,
            "flags": {flag.name: {"initial": flag.initial, "node": flag.node} for flag in self.flags},
            "interlocks": [list(map(str, self.interlock))] if self.interlock else [],
            "rules": [rule.fields(is_explicit=is_explicit) for rule in self.rules] + witnesses,
        }
        return {name: value for name, value in content.items() if value}


def _duration(seconds):
    return f"{seconds}s" if seconds >= 1 else f"{round(1000 * seconds)}ms"
