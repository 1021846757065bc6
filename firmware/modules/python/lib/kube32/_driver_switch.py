"""Connects a driver's function to the output logic, which is that of the drivers in C (port/driver.c)."""

import json
import sys

import _k32
import _k32driver
from micropython import const

from kube32 import driver
from kube32._driver_actions import call, check, free_bus, has_bus, members_of

if False:  # for editors
    from collections.abc import Callable

# The results of a write, as in output_part.h.
_DONE = const(0)
_FAILED = const(1)
_REFUSED = const(2)
_AFTER_MS = const(250)  # how long a command waits for the next reading

is_dimmable = _has_started = _has_failed = _is_renewal = False
writes = 0
excused = ()  # the exceptions of a part that is only simulated
_set_level = None  # without one, the driver's action `set` takes `on`
_others = None  # during a command, its members that are for the action `set`
_earlier = {}  # the latest value of each of those
_seen = None  # the reading `on` since the last change
_level, _error = 0, ""


def declare(function: Callable | None, dimmable: bool) -> Callable | None:
    global _set_level, is_dimmable
    if _set_level:
        raise ValueError("a Device has one output: make the others members of set")
    _set_level, is_dimmable = function, dimmable
    driver._output = sys.modules[__name__]
    _k32driver.set_timer(driver._tick, 0)
    return function


def _flag(key: str) -> bool:
    """A driver without @output may give this setting a meaning of its own."""
    return (_set_level or key not in driver._own_settings) and driver.setting(key, False)


def start() -> None:
    global _has_started
    if _has_started:
        return
    try:
        initial, restore = _flag("initial"), _flag("restore")
        brightness = driver.setting("brightness-pct", 100) if is_dimmable else None
        if not 0 <= (brightness or 0) <= 100:
            raise ValueError("brightness-pct must be from 0 to 100")
        # Without @output, a driver gives its pins their first level itself.
        keeps_level = not (_set_level or initial or restore or has_bus())
        limit = _k32.getenv("CONFIG_MAX_ON_S")
        if not _k32driver.start(_write, _claim, _publish, brightness, initial, restore, limit, keeps_level):
            raise ValueError("max-on-s must be from 0.001 to 604800, with initial false")
    except ValueError as error:
        _write(0)
        raise SystemExit(str(error))
    _has_started = True


def _claim(is_repetition: bool, is_on_pins: bool) -> bool:
    """A rule's renewal does not cancel a reading, or a slow one might never end."""
    if is_repetition and _is_renewal and not (_others or driver._failures):
        return _k32.join(-1)
    if _others or not is_on_pins:
        free_bus()
    return True


def _call_set(is_on: bool, members: dict) -> None:
    function, kinds = driver._actions["set"]
    members["on"] = is_on
    if "for_s" in kinds and (ms := _k32driver.state()[2]):
        members["for_s"] = -(-ms // 1000) if kinds["for_s"] is int else ms / 1000
    try:
        call(function, **members)
    except TypeError as error:  # it may require members that only a user knows
        if is_on or "argument" not in str(error):
            raise
        if _earlier:
            function(**(_earlier | members))
        elif writes > 1 or driver._readings.get("on"):  # the start goes ahead without its "off"
            raise
        return
    _earlier.update(members)
    if "for_s" in _earlier:
        _earlier["for_s"] = 0


def _write(percent: int) -> int:
    global writes, _others, _seen, _level, _error, _has_failed
    if _others is not None or percent != _level:
        _seen = None
        driver._due_ms = 0
    members, _others = _others or {}, None
    writes += 1
    _level = percent
    try:
        if not _set_level:
            _call_set(percent > 0, members)
        else:
            if members:
                call(driver._actions["set"][0], **members)
            call(_set_level, percent if is_dimmable else percent > 0)
    except excused:
        pass
    except Exception as error:
        _error = driver._message(error)
        is_refused = isinstance(error, (ValueError, TypeError))
        if not (_has_failed or (is_refused and percent)):
            _has_failed = True
            sys.print_exception(error)
        return _REFUSED if is_refused else _FAILED
    _has_failed = False
    return _DONE


def _publish() -> None:
    driver._has_news = True
    _k32driver.set_timer(driver._tick, 0)


def observe(is_on: object) -> None:
    global _seen, _level
    if is_on is not None:
        _seen = bool(is_on)
        _k32driver.observe(_seen)
        if _seen and _k32driver.state()[0]:
            _level = _level or 100


def wait_ms(most: int) -> int:
    """How long a request may block without delaying the end of a time limit, which needs a tick."""
    left = _k32driver.state()[2]
    return max(0, min(most, left - 150)) if left else most


def command(name: str, members: dict) -> tuple[int, str] | None:
    """As `act`, or None for an action that is the driver's own."""
    global _others, _is_renewal
    kinds = members_of(name)
    if name == "set":
        is_ours = "on" in members or not kinds or (is_dimmable and "brightness_pct" in members)
    elif name == "toggle":
        is_ours = not kinds
    else:
        is_ours = "rule" in members and "rule" not in kinds
    if not is_ours:
        return None
    control, rule = _k32driver.state()[4:6]
    _is_renewal = control and members.get("rule") == rule
    texts = [json.dumps(name)]
    for key in ("on", "for_s", "rule", "brightness_pct" if is_dimmable else None):
        is_own = key == "for_s" and key in kinds and not (texts[1] == "true" and members.get(key))
        texts.append(json.dumps(members.pop(key)) if key in members and not is_own else None)
    check("set", members)
    if texts[2] and not _set_level and "for_s" in members_of("set"):
        members["for_s"] = 0  # the driver's own timer needs each renewal
    _others = members
    try:
        result = _k32driver.send(*texts)
    finally:
        _others = None
    if type(result) is str:
        return 400, result
    driver._tick(0 if result else wait_ms(_AFTER_MS))
    return ((200, ""), (503, _error), (400, _error))[result]


def failure() -> str:
    return _error if _has_failed else "the state cannot be saved" if _k32driver.state()[6] else ""


def add_level(report: dict) -> None:
    """It is reported also while the readings fail, unless it is unknown."""
    if not _has_failed:
        is_on, brightness = _k32driver.state()[:2]
        level = report["readings"] if report["ok"] else report.setdefault("output", {})
        level["on"] = is_on if _seen is None else _seen
        if is_dimmable or "brightness_pct" in driver._readings:
            level["brightness_pct"] = brightness or driver._readings["brightness_pct"]


def add_control(report: dict) -> None:
    report["manual_at"], control, rule = _k32driver.state()[3:6]
    report["uptime_ms"] = _k32.uptime_ms()
    if control:
        report[("set_by", "held_by", "blocked_by")[control - 1]] = rule
