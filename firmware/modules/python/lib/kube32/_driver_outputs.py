"""The outputs that have a name of their own, and the commands that name them."""

import json

import _k32
import _k32driver
from micropython import const

from kube32._driver_actions import act, check, members_of
from kube32._driver_group import FEATURES, Group
from kube32._driver_switch import Output

if False:  # for editors
    from collections.abc import Callable
    from types import ModuleType

_MOST = const(16)
# The results of a write, as in output_part.h.
_SHARED = const(3)
_FOLLOWED = const(4)
_USES_DIMMABLE = const(1)  # as in _driver_switch.py
_RESERVED = ("action", "all", "for_s", "on", "rule")


class Named(Output):
    """A switch, valve, light or fan."""

    _published = None

    @classmethod
    def add(cls, driver: ModuleType, name: str) -> "Named | None":
        """As `get`, or None if the Device cannot have it."""
        if not _is_free(driver, name):
            return None
        Group.of(driver).set_named = _set
        _k32.hook(0, lambda head, body: _handle(driver, head, body))
        return cls.get(driver, name)

    def key(self, key: str) -> str:
        own = f"{self.name}.{key}"
        return own if self.driver._variable("CONFIG_", own) else "all." + key

    def start(self, keeps_level: bool = False) -> None:
        """A Device whose main output is restored expects the rest of its part to stay as it is."""
        if not self._has_started:
            super().start(keeps_level or self.driver._variable("CONFIG_", "restore") in ("true", "on", "1"))

    def find_features(self) -> None:
        """Call it when the driver has declared everything."""
        settable = members_of(self.driver, "set")
        if any(f"{self.name}_{key}" in settable for key in FEATURES):  # not in a basic library
            from kube32._driver_features import enable

            enable(self.driver)

    def value(self, is_on: bool) -> object:
        """A level as its reading, and as its member of `set`."""
        return is_on

    def is_on(self) -> bool:
        return _k32driver.state(self)[0] if self._seen is None else self._seen

    def publish(self) -> None:
        """Only a change, because the rules read each output after an event."""
        control = _control_of(self)
        news = self.is_on(), control["manual_at"], "blocked_by" in control, self.failure()
        if _USES_DIMMABLE and self.dimmable:
            news += (_k32driver.state(self)[1],)
        if news != self._published:
            self._published = news
            super().publish()

    def observe(self, values: dict) -> None:
        super().observe(values)
        # Another output's "off" may repeat these members.
        if self._seen is False and self.name in self.driver._earlier:
            self.driver._earlier[self.name] = self.value(False)

    def add_level(self, report: dict) -> None:
        if not self._has_failed:
            level = report["readings"] if report["ok"] else report.setdefault("output", {})
            level[self.name] = self.value(self.is_on())
            if _USES_DIMMABLE and self.dimmable:
                level[self.name + "_brightness_pct"] = _k32driver.state(self)[1]

    def describe(self, units: dict, actions: dict) -> None:
        if units.setdefault(self.name, "bool") == "bool":
            actions.setdefault("set", {}).update({self.name: "bool"}, action="set", for_s="s")

    def level_in(self, members: dict) -> object:
        """What the members of a `set` ask of it; None for nothing."""
        return members.get(self.name)

    def command(self, name: str, members: dict) -> tuple[int, str] | None:
        return None

    def serve(self, method: bytes, body: bytes) -> tuple[int, dict]:
        """Under /outputs/NAME, it responds like a Device that has nothing else."""
        status, error = (503, self._error) if self._has_failed else (200, "")
        if method == b"POST":
            status, error = self._post(body)
        elif method != b"GET":
            status, error = 400, "use GET or POST"
        report = {"ok": False, "error": error} if error else {"ok": True, "readings": {"on": self.is_on()}}
        if _USES_DIMMABLE and self.dimmable and not error:
            report["readings"]["brightness_pct"] = _k32driver.state(self)[1]
        return status, report | _control_of(self)

    def _post(self, body: bytes) -> tuple[int, str]:
        try:
            members = dict(json.loads(body))
        except (ValueError, TypeError):
            return 400, "send a JSON object"
        name = str(members.pop("action", ""))
        if name == "set" and any(key in members for key in FEATURES):
            return act(self.driver, json.dumps(self._for_device(members)))
        known = ("on", "for_s", "rule")
        if _USES_DIMMABLE and self.dimmable:
            known += ("brightness_pct",)
        if surplus := [key for key in members if key not in known]:
            if members.get("on") is False:
                self.send(name, {"on": False})
            return 400, f"{name} has no member {surplus[0]}"
        _k32driver.set_timer(self.driver._tick, 0)
        return self.send(name, members)

    def _for_device(self, members: dict) -> dict:
        """The same `set`, with the names that its members have on the whole Device."""
        names = {"on": self.name, "for_s": "for_s", "rule": "rule"}
        renamed = {names.get(key, f"{self.name}_{key}"): value for key, value in members.items()}
        return renamed | {"action": "set"}


def _control_of(output: Output) -> dict:
    _k32driver.add_control(output, control := {})
    return control


def _handle(driver: ModuleType, head: bytes, body: bytes) -> None:
    method, target = head.split(None, 2)[:2]
    for name, output in driver._outputs.items():
        if name != "on" and target == b"/outputs/" + name:
            driver._output.start()
            status, report = output.serve(method, body)
            _k32.resp_begin(status, "application/json")
            _k32.resp_write(driver._json(report))
            return
    driver._handle(head, body)


def declare(
    driver: ModuleType, names: tuple[str, ...], type: str, function: Callable, dimmable: bool
) -> Callable:
    type = type or ("light" if dimmable else "switch")
    if type not in ("switch", "valve", "light", "fan"):
        raise ValueError("the type of an output is switch, valve, light or fan")
    for index, name in enumerate(names):
        if not (output := Named.add(driver, name)):
            raise ValueError(f"an output cannot be named {name!r}, or the Device has {_MOST} already")
        output.attach(lambda on, index=index: function(index, on), dimmable)
        driver._entities.setdefault(name, {"type": type})
    return function


def _is_free(driver: ModuleType, name: str) -> bool:
    """Whether the Device can have one more output, with this name."""
    is_word = type(name) is str and all(each.isalpha() or each in "0123456789_-" for each in name)
    return is_word and 0 < len(name) <= 24 and name not in _RESERVED and len(driver._outputs) < _MOST


def _brightness_key(output: Output) -> str:
    return "brightness_pct" if output.name == "on" else output.name + "_brightness_pct"


def _set(driver: ModuleType, members: dict) -> tuple[int, str] | None:
    """Takes a `set` that names outputs. Those that it turns off are off even if the rest is refused."""
    levels = {}
    for name, output in driver._outputs.items():
        if (level := members.get(name) if name == "on" else output.level_in(members)) is not None:
            levels[output] = level
        elif _USES_DIMMABLE and output.dimmable and _brightness_key(output) in members:
            levels[output] = None
    if all(output.name == "on" for output in levels):
        if "on" not in driver._outputs and "set" not in driver._actions:
            raise ValueError("the outputs are: " + ", ".join(sorted(driver._outputs)))
        return None
    try:
        result = _set_levels(driver, levels, members.copy())
    except ValueError as error:
        result = 400, str(error)
    for output, level in levels.items():
        if result[1] and level is False:
            output.send("set", {"on": False})
    return result


def _set_levels(driver: ModuleType, levels: dict[Output, object], members: dict) -> tuple[int, str]:
    """`for_s` is the main output's if the command has `on`, and otherwise that of each output.

    An output whose level is None only gets a brightness.
    """
    common = {key: members.pop(key) for key in ("for_s", "rule") if key in members}
    commands, main = {}, driver._outputs.get("on")
    for output, level in levels.items():
        commands[output] = {}
        if _USES_DIMMABLE and output.dimmable and _brightness_key(output) in members:
            commands[output]["brightness_pct"] = members.pop(_brightness_key(output))
        if level is None:
            continue
        if type(level) is not bool:
            raise ValueError(f"{output.name} must be of type bool")
        if level and (rule := _control_of(output).get("blocked_by")):
            raise ValueError(f"blocked by {rule}")
        commands[output].update(common, on=level)
        if levels.get(main) is not None and output is not main:
            commands[output].pop("for_s", None)
        if output.function:
            del members[output.name]
    if "for_s" in common and all(level is None for level in levels.values()):
        raise ValueError("for_s needs an output that is turned on")
    check(driver, "set", members)

    # The driver's own action gets all its members in one call. An output that is turned on makes that call,
    # because only such a command can be refused.
    order = sorted(commands, key=lambda output: (levels[output] is not False, output is main))
    shared = [output for output in order if not output.function]
    leader = shared[-1] if shared else order[0]
    for output in order:
        if output is leader and len(shared) > 1:
            result = _set_together(shared, commands, members)
        elif output is leader:
            result = output.send("set", members | commands[output])
        elif output.function:
            result = output.send("set", commands[output])
        else:
            continue
        if result[1]:
            break
    return result


def _set_together(shared: list[Output], commands: dict[Output, dict], members: dict) -> tuple[int, str]:
    leader = shared.pop()

    def write() -> int:
        leader.set(100, members)
        return _SHARED

    result = leader.send("set", commands[leader], write)
    for output in () if result[1] else shared:
        if (own := output.send("set", commands[output], lambda: _FOLLOWED))[1]:  # its max-on-s is shorter
            output.send("set", {"on": False})
            result = own
    return result
