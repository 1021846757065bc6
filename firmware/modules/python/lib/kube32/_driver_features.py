"""The members of `set` that belong to an output's level: speed, preset, color, effect, mode and target.

With `restore`, they are saved as JSON between the driver's own state and the records of output_part.h.
"""

import json
import sys

import _k32
import _k32driver
from micropython import const

from kube32._driver_actions import call, check, free_bus, members_of
from kube32._driver_group import FEATURES, Group

if False:  # for editors
    from types import ModuleType

_RETRY_MS = const(2000)
_MARK = b"\0out:features"
_OF_CLIMATE = ("mode", "target_c", "fan_mode")


def _keys_of(name: str) -> tuple[str, ...]:
    """The features of the output with this name."""
    if name == "mode":
        return _OF_CLIMATE
    return FEATURES if name == "on" else tuple(f"{name}_{key}" for key in FEATURES)


def enable(driver: ModuleType) -> None:
    group = Group.of(driver)
    group.features = group.features or Features(driver)


class Features:
    """The latest values that the driver has accepted."""

    def __init__(self, driver: ModuleType) -> None:
        self.driver = driver
        self._chosen, self._saved_keys, self._is_unsaved = {}, (), False

    def outputs_to_repeat(self, members: dict) -> list:
        """The running outputs whose features a `set` changes, so that their functions must run again."""
        return [
            output
            for name, output in self.driver.outputs_by_name.items()
            if output.function
            and _k32driver.state(output)[0]
            and any(key in members for key in _keys_of(name))
        ]

    def command(self, members: dict, result: tuple[int, str] | None) -> tuple[int, str] | None:
        """Completes a `set`. `result` is None if no output has taken it."""
        driver = self.driver
        if not result and "set" in driver.actions:
            check(driver, "set", members)
            free_bus(driver)
            call(driver.actions["set"][0], **members)
            driver.due_ms, result = 0, (200, "")
        if result and not result[1]:
            for name in driver.outputs_by_name:
                self._remember(_keys_of(name), members)
        return result

    def _remember(self, keys: tuple[str, ...], members: dict) -> None:
        driver = self.driver
        for key in keys:
            if key in members and (key, members[key]) != ("mode", "off"):
                if key in self._saved_keys and self._chosen.get(key) != members[key]:
                    self._is_unsaved = True
                self._chosen[key] = members[key]
                if driver.last_error and key in driver.units:
                    driver.last_readings[key] = members[key]

    def add_to(self, level: dict) -> None:
        """Completes the `output` of a report whose readings fail."""
        for name in self.driver.outputs_by_name:
            for key in _keys_of(name):
                if name in level and key in self.driver.last_readings:
                    level.setdefault(key, self.driver.last_readings[key])

    def restore(self, output: object) -> None:
        """Gives the driver the saved members, before the output gets its first level."""
        driver = self.driver
        keys = tuple(key for key in _keys_of(output.name) if key in members_of(driver, "set"))
        if not keys or driver.variable("CONFIG_", output.key("restore")) not in ("true", "on", "1"):
            return
        self._saved_keys += keys
        try:
            members = {}
            for key, value in json.loads(_stored()[1]).items():
                if key in keys:
                    members.update(_if_valid(driver, {key: value}))
            self._chosen.update(members)
            if "mode" in members:
                output.mode = members.pop("mode")
            if members:
                call(driver.actions["set"][0], **members)
        except Exception as error:
            print("cannot restore", ", ".join(keys))
            sys.print_exception(error)

    def save(self) -> None:
        """At the flash's write limit, it brings the next reading forward, whose tick calls it again."""
        if not self._write():
            from kube32.state import _retry_at_exit

            _retry_at_exit(self._write)
            self.driver.due_ms = min(self.driver.due_ms, _k32.uptime_ms() + _RETRY_MS)

    def _write(self) -> bool:
        """Returns False if the flash's write limit has refused the members."""
        if self._is_unsaved:
            text = self.driver.to_json(
                {key: value for key, value in self._chosen.items() if key in self._saved_keys}
            )
            try:
                own, _, records = _stored()
                self._is_unsaved = _k32.state_save(own + _MARK + text.encode() + records) is None
            except OSError as error:
                self._is_unsaved = False
                print("cannot save", text, error)
        return not self._is_unsaved


def _stored() -> tuple[bytes, bytes, bytes]:
    """The driver's own state, the JSON, and the records."""
    from kube32.state import _stored

    own, mark, rest = _stored()
    if not (rest := mark + rest).startswith(_MARK):
        return own, b"{}", rest
    text, mark, rest = rest[len(_MARK) :].partition(b"\0")
    return own, text, mark + rest


def _if_valid(driver: ModuleType, members: dict) -> dict:
    """An edit of the driver may have removed a member or an option."""
    try:
        check(driver, "set", members)
    except ValueError as error:
        print("not restored:", error)
        return {}
    return members
