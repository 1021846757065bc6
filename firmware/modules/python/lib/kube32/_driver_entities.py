"""Stores the entities that a driver declares, and checks values against them."""

import sys

if False:  # for editors
    from types import ModuleType


def declare(driver: ModuleType, name: str, type: str, device_class: str | None, members: dict) -> None:
    members["type"] = type
    if device_class:
        members["class"] = device_class
    driver.entities[name] = members
    if driver.actions:
        sys.modules["kube32._driver_actions"].find_switch(driver)


def find_outputs(driver: ModuleType, settable: dict) -> None:
    """Makes an output of each entity that a user can turn on. `settable` has the members of `set`."""
    for name, declared in driver.entities.items():
        kind, options = declared["type"], declared.get("options", ())
        if (name, kind) in (("on", "fan"), ("on", "light"), ("mode", "climate")):
            from kube32._driver_features import enable

            enable(driver)
        if name == "on" or name not in driver.units or "category" in declared:
            continue
        if kind in ("switch", "valve", "light", "fan") and settable.get(name) is bool:
            from kube32._driver_outputs import Named as Kind
        elif (name, kind) == ("mode", "climate") and name in settable and "off" in options and options[1:]:
            from kube32._driver_climate import Climate as Kind
        elif (name, kind) == ("state", "cover") and not driver.actions.get("stop", (0, 1))[1]:
            from kube32._driver_cover import Cover as Kind
        else:
            continue
        Kind.add(driver, name)


def check(driver: ModuleType, members: dict, kinds: dict) -> None:
    """For `set`. Raises ValueError."""
    for key, value in members.items():
        kind, limits = kinds.get(key), driver.entities.get(key, {})
        if kind is int and type(value) is float:
            members[key] = _rounded(driver, key, value, limits)
        if type(value) is kind or {type(value), kind} == {int, float}:  # the caller refuses any other
            _check_limits(key, members[key], limits)


def _rounded(driver: ModuleType, key: str, value: float, limits: dict) -> float:
    """Home Assistant does not round a temperature that it has converted."""
    if driver.units.get(key) in ("C", "F", "°C", "°F") and value % 1 > 0:
        least, step = limits.get("min", 0), max(1, limits.get("step", 1))
        return round(least + round((value - least) / step) * step)
    return value


def _check_limits(key: str, value: object, limits: dict) -> None:
    size = len(value) if type(value) is str else value
    if value not in limits.get("options", (value,)):
        raise ValueError(f"{key} must be one of: {', '.join(limits['options'])}")
    if not limits.get("min", size) <= size <= limits.get("max", size):
        raise ValueError(f"{key} is outside its limits, {limits.get('min')} to {limits.get('max')}")
