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
_TURN_LAST = const(3)  # as in output_command.h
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
    is_switch = True  # whether `set` has its level as a bool with its name
    is_momentary = False  # whether its "on" is a movement, which does not return after a block
    dimmable = has_started = _has_failed = is_renewal = False
    others = None  # for the next write: further members of `set`, or a function that replaces the write
    _seen = None  # its reading since the last change
    error = ""

    @classmethod
    def get(cls, driver: ModuleType, name: str) -> "Output":
        """The output with this name. It is created if there is none."""
        if name not in driver.outputs_by_name:
            driver.outputs_by_name[name] = output = cls()
            output.driver, output.name = driver, name
            driver.any_output = driver.any_output or output
            _k32driver.set_timer(driver.tick, 0)
        return driver.outputs_by_name[name]

    def attach(self, function: Callable, dimmable: bool = False) -> Callable:
        if self.function:
            raise ValueError(f"{self.name} is declared twice: use @outputs")
        self.function, self.dimmable = function, dimmable
        return function

    def key(self, key: str) -> str:
        """The setting that applies. A driver without @output may give `initial` and `restore` its own meaning."""
        is_own = not self.function and key != "max-on-s" and key in self.driver.own_settings
        for found in ("on." + key, "" if is_own else key, "all." + key):
            if self.driver.variable("CONFIG_", found):
                break
        return found

    def start(self, keeps_level: bool = False) -> None:
        """An invalid setting turns all outputs off, and ends the driver."""
        if self.has_started:
            return
        self.has_started = True
        driver = self.driver
        try:
            initial = driver.config_value(self.key("initial"), False)
            restore = driver.config_value(self.key("restore"), False)
            brightness = None
            if _USES_DIMMABLE and self.dimmable:
                brightness = driver.config_value("brightness-pct", 100)
            # Without a function, a driver sets the first level itself: that of its pins, or one that it has saved.
            has_loaded = _USES_STATE and hasattr(sys.modules.get("kube32.state"), "_was_loaded")
            keeps_level = keeps_level or has_loaded or not (restore or has_bus())
            if self.function or initial:
                keeps_level = False
            # A bare limit leaves no output out.
            limit = driver.variable("CONFIG_", self.key("max-on-s")) or driver.variable("CONFIG_", "max-on-s")
            _k32driver.start(
                self, self.name, keeps_level, brightness, initial, restore, limit, self.is_momentary
            )
        except ValueError as error:
            for output in driver.outputs_by_name.values():
                output.write(0)
            raise SystemExit(str(error))

    def claim(self, is_repetition: bool, is_on_pins: bool) -> bool:
        """A rule's renewal does not cancel a reading, or a slow one might never end."""
        if is_repetition and self.is_renewal and not (self.others or self.driver.failures):
            return _k32.join(-1)
        if self.others or not is_on_pins:
            free_bus(self.driver)
        return True

    def set(self, percent: int, members: dict) -> None:
        if _USES_OUTPUT and self.function:
            if members:
                call(self.driver.actions["set"][0], **members)
            call(self.function, percent if self.dimmable else percent > 0)
        if not self.function:  # only if `set` takes levels
            self.put(percent, members)

    def put(self, percent: int, members: dict) -> None:
        """Gives the level to the driver's action `set`."""
        driver = self.driver
        function, kinds = driver.actions["set"]
        members.setdefault(self.name, percent > 0)
        if _USES_FOR_S and "for_s" in kinds and (ms := _k32driver.state(self)[2]):
            members["for_s"] = -(-ms // 1000) if kinds["for_s"] is int else ms / 1000
        try:
            call(function, **members)
        except TypeError as error:  # it may require members that only a user knows
            if percent or "argument" not in str(error):
                raise
            if not driver.earlier:
                if (
                    _k32driver.writes() > len(driver.outputs_by_name)
                    or driver.last_readings.get(self.name) is True
                ):
                    raise
                return  # the start goes ahead without its "off"
            function(**(driver.earlier | members))
        driver.earlier.update(members)
        if _USES_FOR_S and "for_s" in driver.earlier:
            driver.earlier["for_s"] = 0

    def write(self, percent: int, is_repetition: bool = False) -> int:
        driver = self.driver
        others, self.others = self.others, None
        if not is_repetition or (others is not None and not self.is_renewal):
            self._seen = None
            driver.due_ms = 0
        result = None
        try:
            result = others() if callable(others) else self.set(percent, others or {})
        except driver.excused:
            pass
        except Exception as error:
            self.error = driver.message_of(error)
            is_refused = isinstance(error, (ValueError, TypeError))
            if not (self._has_failed or (is_refused and percent)):
                self._has_failed = True
                sys.print_exception(error)
            return _REFUSED if is_refused else _FAILED
        self._has_failed = False
        return result or _DONE

    def publish(self) -> None:
        """Marks the report as new. port/driver.c has it published once the levels are written."""
        self.driver.has_news = True
        _k32driver.set_timer(self.driver.tick, 0)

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
            if _USES_TOGGLE and is_ours and name in driver.actions and not self.function:
                return self.send(name, members, lambda: call(driver.actions[name][0]))
        else:
            is_ours = "rule" in members and "rule" not in kinds
        return self.send(name, members) if is_ours else None

    def send(self, name: str, members: dict, function: Callable | None = None) -> tuple[int, str]:
        """As `carry_out`, for a command that has only this output. `function` replaces its write."""
        members = members.copy()
        own = taken(members, "on", _USES_DIMMABLE and self.dimmable and "brightness_pct")
        self.others = function
        return carry_out(name, [(self, own, _TURN_LAST)], members)

    def failure(self) -> str:
        return self.error if self._has_failed else "the state cannot be saved" * _k32driver.state(self)[4]

    def add_level(self, report: dict) -> None:
        """It is reported also while the readings fail, unless it is unknown."""
        if not self._has_failed:
            is_on, brightness = _k32driver.state(self)[:2]
            level = report["readings"] if report["ok"] else report.setdefault("output", {})
            level[self.name] = is_on if self._seen is None else self._seen
            if (_USES_DIMMABLE and self.dimmable) or (
                _USES_BRIGHTNESS_PCT and "brightness_pct" in self.driver.last_readings
            ):
                level["brightness_pct"] = brightness or self.driver.last_readings["brightness_pct"]

    def describe(self, units: dict, actions: dict) -> str:
        """Adds its readings and actions. Returns further members of the description."""
        actions.setdefault("toggle", {"action": "toggle"})
        actions.setdefault("set", {}).update(action="set", on="bool", for_s="s")
        units["on"] = "bool"
        if _USES_DIMMABLE and self.dimmable:
            units["brightness_pct"] = "%"
            actions["set"]["brightness_pct"] = "0-100"
        return ""


def taken(members: dict, *keys: object) -> dict:
    """Moves these members into a new dict."""
    return {key: members.pop(key) for key in keys if key in members}


def carry_out(name: str, entries: list[tuple], members: dict, refusal: str | None = None) -> tuple[int, str]:
    """Carries out a command, whole or not at all, as output_command.h describes. Returns the status and the error.

    Each entry has an output, its own members and its turn. The first output's write carries the other `members`.
    """
    first = entries[0][0]
    driver = first.driver
    keeps_time = False
    if _USES_FOR_S and "for_s" in members_of(driver, name):
        keeps_time = not (members.get("for_s") and any(entry[1].get("on") is True for entry in entries))
    common = taken(members, not keeps_time and "for_s")
    if "rule" in members:
        common |= taken(members, "rule", "file", "seen")
    common["action"] = name
    try:
        check(driver, "set", members)
    except (ValueError, TypeError) as error:
        refusal = str(error)
    if _USES_FOR_S and "for_s" in common and not first.function and "for_s" in members_of(driver, "set"):
        members["for_s"] = 0  # the driver's own timer needs each renewal
    for output, own, _ in entries:
        own.update(common)
        output.is_renewal = common.get("rule", 0) == _k32driver.state(output)[3]
        output.others = output.others or (members if output is first else {})
    try:
        status, cause = _k32driver.send(entries, refusal)
    finally:
        for output, _, _ in entries:
            output.others = None
    return status, cause.error if isinstance(cause, Output) else cause or ""


def _publish_now(output: Output) -> None:
    """An exception such as MemoryError must not interrupt a command. The driver's tick then tries again."""
    try:
        output.driver.publish()
    except Exception:
        return


_k32driver.bind(Output.write, Output.claim, lambda output: output.publish(), _publish_now)
