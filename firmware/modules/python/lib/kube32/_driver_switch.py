"""An output. It connects a driver's function to the output logic, which is that of the drivers in C (port/driver.c)."""

import sys

import _k32
import _k32driver
from micropython import const

from kube32._driver_actions import call, check, free_bus, has_bus, members_of

if False:  # for editors
    from collections.abc import Callable
    from types import ModuleType

# The results of a write, as in output_part.h.
_DONE = const(0)
_FAILED = const(1)
_REFUSED = const(2)
# A compact library has 0 for each word that the driver's code lacks, so the compiler omits what depends on it.
_USES_BRIGHTNESS_PCT = const(1)
_USES_DIMMABLE = const(1)
_USES_FOR_S = const(1)
_USES_OUTPUT = const(1)
_USES_STATE = const(1)
_USES_TOGGLE = const(1)


class Output:
    """The main output has the name `on`. Without a function, the driver's action `set` takes the name."""

    function = None
    dimmable = _has_started = _has_failed = _is_renewal = False
    _others = None  # for the next write: further members of `set`, or a function that replaces the write
    _seen = None  # its reading since the last change
    _error = ""

    @classmethod
    def get(cls, driver: ModuleType, name: str) -> "Output":
        """The output with this name. It is created if there is none."""
        if name not in driver._outputs:
            driver._outputs[name] = output = cls()
            output.driver, output.name = driver, name
            driver._output = driver._output or output
            _k32driver.set_timer(driver._tick, 0)
        return driver._outputs[name]

    def attach(self, function: Callable, dimmable: bool = False) -> Callable:
        if self.function:
            raise ValueError(f"{self.name} is declared twice: use @outputs")
        self.function, self.dimmable = function, dimmable
        return function

    def key(self, key: str) -> str:
        """The setting that applies. A driver without @output may give `initial` and `restore` its own meaning."""
        is_own = not self.function and key != "max-on-s" and key in self.driver._own_settings
        for found in ("on." + key, "" if is_own else key, "all." + key):
            if self.driver._variable("CONFIG_", found):
                break
        return found

    def start(self, keeps_level: bool = False) -> None:
        """An invalid setting turns all outputs off, and ends the driver."""
        if self._has_started:
            return
        self._has_started = True
        driver = self.driver
        try:
            initial = driver.setting(self.key("initial"), False)
            restore = driver.setting(self.key("restore"), False)
            brightness = None
            if _USES_DIMMABLE and self.dimmable:
                brightness = driver.setting("brightness-pct", 100)
            # Without a function, a driver sets the first level itself: that of its pins, or one that it has saved.
            has_loaded = _USES_STATE and hasattr(sys.modules.get("kube32.state"), "_was_loaded")
            keeps_level = keeps_level or has_loaded or not (restore or has_bus())
            if self.function or initial:
                keeps_level = False
            limit = driver._variable("CONFIG_", self.key("max-on-s"))
            _k32driver.start(self, self.name, keeps_level, brightness, initial, restore, limit)
        except ValueError as error:
            for output in driver._outputs.values():
                output.write(0)
            raise SystemExit(str(error))

    def claim(self, is_repetition: bool, is_on_pins: bool) -> bool:
        """A rule's renewal does not cancel a reading, or a slow one might never end."""
        if is_repetition and self._is_renewal and not (self._others or self.driver._failures):
            return _k32.join(-1)
        if self._others or not is_on_pins:
            free_bus(self.driver)
        return True

    def set(self, percent: int, members: dict) -> None:
        if _USES_OUTPUT and self.function:
            if members:
                call(self.driver._actions["set"][0], **members)
            call(self.function, percent if self.dimmable else percent > 0)
        if not self.function:  # only if `set` takes levels
            self.put(percent, members)

    def put(self, percent: int, members: dict) -> None:
        """Gives the level to the driver's action `set`."""
        driver = self.driver
        function, kinds = driver._actions["set"]
        members.setdefault(self.name, percent > 0)
        if _USES_FOR_S and "for_s" in kinds and (ms := _k32driver.state(self)[2]):
            members["for_s"] = -(-ms // 1000) if kinds["for_s"] is int else ms / 1000
        try:
            call(function, **members)
        except TypeError as error:  # it may require members that only a user knows
            if percent or "argument" not in str(error):
                raise
            if not driver._earlier:
                if _k32driver.writes() > len(driver._outputs) or driver._readings.get(self.name) is True:
                    raise
                return  # the start goes ahead without its "off"
            function(**(driver._earlier | members))
        driver._earlier.update(members)
        if _USES_FOR_S and "for_s" in driver._earlier:
            driver._earlier["for_s"] = 0

    def write(self, percent: int, is_repetition: bool = False) -> int:
        driver = self.driver
        others, self._others = self._others, None
        if not is_repetition or (others is not None and not self._is_renewal):
            self._seen = None
            driver._due_ms = 0
        result = None
        try:
            result = others() if callable(others) else self.set(percent, others or {})
        except driver._excused:
            pass
        except Exception as error:
            self._error = driver._message(error)
            is_refused = isinstance(error, (ValueError, TypeError))
            if not (self._has_failed or (is_refused and percent)):
                self._has_failed = True
                sys.print_exception(error)
            return _REFUSED if is_refused else _FAILED
        self._has_failed = False
        return result or _DONE

    def publish(self) -> None:
        self.driver._has_news = True
        _k32driver.set_timer(self.driver._tick, 0)

    def observe(self, values: dict) -> None:
        if (value := values.get(self.name)) is not None:
            self._seen = bool(value)
            _k32driver.observe(self, self._seen)

    def command(self, name: str, members: dict) -> tuple[int, str] | None:
        """Takes an action of the Device. As `send`, or None if it is not for this output."""
        driver = self.driver
        kinds = members_of(driver, name)
        if name == "set":
            is_ours = (
                "on" in members
                or not kinds
                or (_USES_DIMMABLE and self.dimmable and "brightness_pct" in members)
            )
        elif name == "toggle":
            is_ours = not kinds
            if _USES_TOGGLE and is_ours and name in driver._actions and not self.function:
                return self.send(name, members, lambda: call(driver._actions[name][0]))
        else:
            is_ours = "rule" in members and "rule" not in kinds
        return self.send(name, members) if is_ours else None

    def send(self, name: str, members: dict, function: Callable | None = None) -> tuple[int, str]:
        """Returns the status, and why it has failed. A refused command still turns the output off, if it asks to."""
        driver = self.driver
        members, is_off = members.copy(), name == "set" and members.get("on") is False and len(members) > 1
        self._is_renewal = members.get("rule", 0) == _k32driver.state(self)[3]
        keeps_time = False
        if _USES_FOR_S and "for_s" in members_of(driver, name):
            keeps_time = not (members.get("on") is True and members.get("for_s"))
        texts = _k32driver.split(name, members, keeps_time, self.dimmable)
        try:
            check(driver, "set", members)
            if _USES_FOR_S and texts[2] and not self.function and "for_s" in members_of(driver, "set"):
                members["for_s"] = 0  # the driver's own timer needs each renewal
            self._others = function or members
            result = _k32driver.send(self, *texts)
        except ValueError as error:
            result = str(error)
        finally:
            self._others = None
        if result == _DONE:
            return 200, ""
        if result == _FAILED:
            return 503, self._error
        error = self._error if result == _REFUSED else result
        if is_off:
            self.send(name, {"on": False})
        return 400, error

    def failure(self) -> str:
        return self._error if self._has_failed else "the state cannot be saved" * _k32driver.state(self)[4]

    def add_level(self, report: dict) -> None:
        """It is reported also while the readings fail, unless it is unknown."""
        if not self._has_failed:
            is_on, brightness = _k32driver.state(self)[:2]
            level = report["readings"] if report["ok"] else report.setdefault("output", {})
            level[self.name] = is_on if self._seen is None else self._seen
            if (_USES_DIMMABLE and self.dimmable) or (
                _USES_BRIGHTNESS_PCT and "brightness_pct" in self.driver._readings
            ):
                level["brightness_pct"] = brightness or self.driver._readings["brightness_pct"]

    def describe(self, units: dict, actions: dict) -> str:
        """Adds its readings and actions. Returns further members of the description."""
        actions.setdefault("toggle", {"action": "toggle"})
        actions.setdefault("set", {}).update(action="set", on="bool", for_s="s")
        units["on"] = "bool"
        if _USES_DIMMABLE and self.dimmable:
            units["brightness_pct"] = "%"
            actions["set"]["brightness_pct"] = "0-100"
        return ""


_k32driver.bind(Output.write, Output.claim, lambda output: output.publish())
