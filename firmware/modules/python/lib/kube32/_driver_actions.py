"""Checks the actions of a driver, and calls their functions."""

import json
import sys

import _k32
import _k32driver
from micropython import const

if False:  # for editors
    from collections.abc import Callable
    from types import ModuleType

# How long an action waits for the reading before it, and for that after it. Rules give up after 2 s.
_BEFORE_MS = const(250)
_AFTER_MS = const(1000)
_AFTER_OUTPUT_MS = const(250)
# A part is taken to have finished its reply after a pause of this length.
_QUIET_MS = const(50)
_USES_ASYNC = const(1)  # as in _driver_switch.py
_USES_ENTITY = const(1)
_USES_UART = const(1)


def declare(driver: ModuleType, name: str, function: Callable, members: dict) -> Callable:
    driver.actions[name] = (function, members)
    find_switch(driver)
    return function


def find_switch(driver: ModuleType) -> None:
    """A driver with the reading `on`, and with `on` in its action `set`, is an output. So are some entities."""
    if "on" in driver.units and members_of(driver, "set").get("on") is bool:  # only if `set` takes levels
        from kube32._driver_switch import Output

        Output.get(driver, "on")
    if _USES_ENTITY and (entities := sys.modules.get("kube32._driver_entities")):
        entities.find_outputs(driver, members_of(driver, "set"))


def members_of(driver: ModuleType, name: str) -> dict:
    return driver.actions.get(name, (None, {}))[1]


def check(driver: ModuleType, name: str, members: dict) -> None:
    """Converts the numbers in place. Raises ValueError."""
    kinds = members_of(driver, name)
    if _USES_ENTITY and name == "set" and (entities := sys.modules.get("kube32._driver_entities")):
        entities.check(driver, members, kinds)
    for key, value in members.items():
        if key not in kinds:
            raise ValueError(f"{name} has no member {key}")
        if type(value) in (int, float) and kinds[key] in (int, float) and not value - value:
            members[key] = kinds[key](value)
        if type(members[key]) is not kinds[key] or members[key] != value:
            raise ValueError(f"{key} must be of type {kinds[key].__name__}")


def call(function: Callable, *arguments: object, **members: object) -> None:
    result = function(*arguments, **members)
    if _USES_ASYNC and hasattr(result, "send"):
        raise RuntimeError("only a reading can be async")


def has_bus() -> bool:
    return any(map(_k32.getenv, ("UART1_BAUD", "UART2_BAUD", "I2C_ADDR")))


def free_bus(driver: ModuleType) -> None:
    """Lets a reading that is in progress end, or else cancels it, and discards the reply that it waited for."""
    if driver.is_async or _k32.join(_BEFORE_MS):
        return
    _k32.cancel()
    driver.due_ms = 0
    if _USES_UART:
        start = heard = _k32.uptime_ms()
        while driver.serial_port and (now := _k32.uptime_ms()) < min(heard + _QUIET_MS, start + _BEFORE_MS):
            if count := driver.serial_port.any():
                driver.serial_port.read(count)
                heard = now
            _k32.sleep(5, False)


def act(driver: ModuleType, body: bytes) -> tuple[int, str]:
    """Returns the status, or 0 if it depends on the readings, and why the action has failed."""
    try:
        members = json.loads(body)
        name = members.pop("action", None) if isinstance(members, dict) else None
        if name and driver.any_output and (result := driver.any_output.command(name, members)):
            driver.tick(0 if result[1] else _k32driver.wait_ms(_AFTER_OUTPUT_MS))
            return result
        if name not in driver.actions:
            names = set(driver.actions) | set(("set", "toggle") if driver.any_output else ())
            raise ValueError("the actions are: " + ", ".join(sorted(names)))
        check(driver, name, members)
        free_bus(driver)
        call(driver.actions[name][0], **members)
    except (ValueError, TypeError, OSError) as error:
        return 503 if isinstance(error, OSError) else 400, driver.message_of(error)
    driver.due_ms = 0
    driver.tick(_k32driver.wait_ms(_AFTER_MS))
    return 200 if name == "set" else 0, ""
