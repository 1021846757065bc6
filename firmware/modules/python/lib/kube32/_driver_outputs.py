"""The outputs that have a name of their own, and the commands that name them."""

import json

import _k32
import _k32driver
from micropython import const

from kube32._driver_actions import act, members_of
from kube32._driver_group import FEATURES, Group
from kube32._driver_switch import Output, carry_out, taken

if False:  # for editors
    from collections.abc import Callable
    from types import ModuleType

_MOST = const(16)
# The results of a write, as in output_part.h.
_SHARED = const(3)
_FOLLOWED = const(4)
# When an entry of a command is written, as in output_command.h.
_TURN_REFUSABLE = const(1)
_TURN_FOLLOWING = const(2)
_TURN_LAST = const(3)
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
        return own if self.driver.variable("CONFIG_", own) else "all." + key

    def start(self, keeps_level: bool = False) -> None:
        """A Device whose main output is restored expects the rest of its part to stay as it is."""
        if not self.has_started:
            super().start(keeps_level or self.driver.variable("CONFIG_", "restore") in ("true", "on", "1"))

    def find_features(self) -> None:
        """Call it when the driver has declared everything."""
        settable = members_of(self.driver, "set")
        if any(f"{self.name}_{key}" in settable for key in FEATURES):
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
        news = self.is_on(), control["serial"], control["reason"], control.get("by"), self.failure()
        if _USES_DIMMABLE and self.dimmable:
            news += (_k32driver.state(self)[1],)
        if news != self._published:
            self._published = news
            super().publish()

    def observe(self, values: dict) -> None:
        super().observe(values)
        # Another output's "off" may repeat these members.
        if self._seen is False and self.name in self.driver.earlier:
            self.driver.earlier[self.name] = self.value(False)

    def add_level(self, report: dict) -> None:
        if not self._has_failed:
            level = report["readings"] if report["ok"] else report.setdefault("output", {})
            level[self.name] = self.value(self.is_on())
            if _USES_DIMMABLE and self.dimmable:
                level[self.name + "_brightness_pct"] = _k32driver.state(self)[1]

    def describe(self, units: dict, actions: dict) -> None:
        if units.setdefault(self.name, "bool") == "bool":
            actions.setdefault("set", {}).update({self.name: "bool"}, action="set", for_s="s")

    def take_level(self, members: dict) -> dict:
        """Takes what a `set` asks of it out of the members, and returns that as the member `on`."""
        return {"on": members.pop(self.name)} if self.name in members else {}

    def command(self, name: str, members: dict) -> tuple[int, str] | None:
        return None

    def serve(self, method: bytes, body: bytes) -> tuple[int, dict]:
        """Under /outputs/NAME, it responds like a Device that has nothing else."""
        status, error = (503, self.error) if self._has_failed else (200, "")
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
        settable = members_of(self.driver, "set")
        if name == "set" and any(key in members and f"{self.name}_{key}" in settable for key in FEATURES):
            return act(self.driver, json.dumps(self._for_device(members)))
        own = taken(members, "on", _USES_DIMMABLE and self.dimmable and "brightness_pct")
        common = taken(members, "for_s", "rule", "file", "seen")
        refusal = f"{name} has no member {min(members)}" if members else None
        _k32driver.set_timer(self.driver.tick, 0)
        return carry_out(name, [(self, own, _TURN_LAST)], common, refusal)

    def _for_device(self, members: dict) -> dict:
        """The same `set`, with the names that its members have on the whole Device."""
        names = {key: key for key in ("for_s", "rule", "file", "seen")} | {"on": self.name}
        renamed = {names.get(key, f"{self.name}_{key}"): value for key, value in members.items()}
        return renamed | {"action": "set"}


def _control_of(output: Output) -> dict:
    _k32driver.add_control(output, control := {})
    return control


def _handle(driver: ModuleType, head: bytes, body: bytes) -> bool | None:
    """As the driver's `handle`."""
    method, target = head.split(None, 2)[:2]
    for name, output in driver.outputs_by_name.items():
        if name != "on" and target.partition(b"?")[0] == b"/outputs/" + name:
            driver.any_output.start()
            status, report = output.serve(method, body)
            _k32.resp_begin(status, "application/json")
            _k32.resp_write(driver.to_json(report))
            return method == b"GET"
    return driver.handle(head, body)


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
        driver.entities.setdefault(name, {"type": type})
    return function


def _is_free(driver: ModuleType, name: str) -> bool:
    """Whether the Device can have one more output, with this name."""
    is_word = type(name) is str and all(each.isalpha() or each in "0123456789_-" for each in name)
    return is_word and 0 < len(name) <= 24 and name not in _RESERVED and len(driver.outputs_by_name) < _MOST


def _set(driver: ModuleType, members: dict, repeated: list[Output]) -> tuple[int, str] | None:
    """Takes a `set` that concerns a named output. The `repeated` outputs get their present levels again."""
    members, listed = members.copy(), {}
    for name, output in driver.outputs_by_name.items():
        own = taken(members, "on") if name == "on" else output.take_level(members)
        if _USES_DIMMABLE and output.dimmable:
            key = "brightness_pct" if name == "on" else name + "_brightness_pct"
            if key in members:
                own["brightness_pct"] = members.pop(key)
        if own:
            listed[output] = own
    # The valves open before the main output, which may be their pump.
    order = sorted(listed, key=lambda output: (listed[output].get("on") is not False, output.name == "on"))
    shared = [output for output in order if not output.function]
    order += [output for output in repeated if output not in listed]
    if all(output.name == "on" for output in order):
        if "on" not in driver.outputs_by_name and "set" not in driver.actions:
            raise ValueError("the outputs are: " + ", ".join(sorted(driver.outputs_by_name)))
        return None
    entries = _set_together(shared, listed, members)
    entries += [(output, listed.get(output, {}), _TURN_LAST) for output in order if output.function]
    invalid = [output.name for output, own in listed.items() if type(own.get("on", False)) is not bool]
    return carry_out("set", entries, members, f"{invalid[0]} must be of type bool" if invalid else None)


def _set_together(shared: list[Output], listed: dict[Output, dict], members: dict) -> list[tuple]:
    """The entries of the outputs that the driver's own action sets. It gets all their levels in one call.

    The last output makes that call, because it is one that is turned on, if there is any.
    """
    if not shared:
        return []
    leader, followers = shared[-1], shared[:-1]

    def write() -> int:
        for output in shared:
            if output.is_switch:
                members[output.name] = listed[output]["on"]
        leader.set(100, members)
        return _SHARED

    for output in followers:
        leader.others, output.others = write, lambda: _FOLLOWED
    entries = [(leader, listed[leader], _TURN_REFUSABLE)]
    return entries + [(output, listed[output], _TURN_FOLLOWING) for output in followers]
