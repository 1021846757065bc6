"""docs/reference/drivers.md, from the contract's devices.yaml."""

import re

from tests.unit.reference.markdown import table

from kube32.contract.devices import DESCRIPTIONS, DRIVERS


def names(items):
    return ", ".join(f"`{item}`" for item in items)


def readings(units):
    return ", ".join(f"`{name}` ({unit})" if unit else f"`{name}`" for name, unit in units.items())


def wiring(driver):
    if "address" in driver:
        return f"`i2c`, at {driver['address']} by default"
    usable = ", GPIO {} to {}".format(*driver["pin_range"]) if "pin_range" in driver else ""
    pins = ", ".join(f"{name}: N" for name in driver.get("pins", ()))
    return f"`pins: {{{pins}}}`{usable}" if "pins" in driver else "None"


def driver_row(name):
    description, interval_ms = DESCRIPTIONS[name], DRIVERS[name]["interval_ms"]
    found = [readings(description["readings"])]
    for key, cases in description["readings_by"].items():
        found += [f"With `{key}` {names(case['values'])}: {readings(case['readings'])}" for case in cases]
    interval = f"{interval_ms // 1000} s" if interval_ms >= 1000 else f"{interval_ms} ms"
    return f"`{name}`", description["about"], wiring(DRIVERS[name]), ". ".join(found), interval


def values(setting):
    if setting["type"] == "choice":
        return names(setting["of"])
    if "max" in setting:
        kind = "An integer" if setting["type"] == "int" else "A number"
        return f"{kind} from {setting.get('min', 0):,} to {setting['max']:,}"
    return names(("true", "false")) if setting["type"] == "bool" else "Text"


def default(setting):
    value = setting["of"][0] if "of" in setting else setting.get("default")
    return "" if value is None else f"`{str(value).lower() if isinstance(value, bool) else value}`"


def setting_rows(config):
    """Numbered settings, such as line1 to line8, share a row."""
    groups = {}
    for key in config:
        groups.setdefault(re.sub(r"\d$", "", key), []).append(key)
    for first, *others in groups.values():
        setting = config[first]
        label = f"`{first}` to `{others[-1]}`" if others else f"`{first}`"
        yield label, values(setting), default(setting), setting["doc"]


def action(name, members):
    return f"`{name}` with {readings(members)}" if members else f"`{name}`"


def blocks():
    yield "# Built-in drivers"
    yield (
        "The drivers of [Devices](../guide/devices.md), with the unit of each reading "
        "and the default of `spec.intervalMs`. "
        "[Wiring notes and the HTTP API](devices.md) have a page of their own."
    )
    yield table(("Driver", "For", "Wiring", "Readings", "Interval"), map(driver_row, DESCRIPTIONS))
    yield (
        "The sections below list the actions and the settings in `spec.config`. "
        "A key may also be written in upper case, or "
        "with `_` or `.` for `-`. Drivers without a section have neither."
    )
    sections = {}
    for name, description in DESCRIPTIONS.items():
        sections.setdefault(repr(description), []).append(name)
    for drivers in sections.values():
        actions, config = (DESCRIPTIONS[drivers[0]][key] for key in ("actions", "config"))
        if actions or config:
            yield f"## {', '.join(drivers)}"
        if actions:
            yield f"Actions: {'; '.join(action(*each) for each in actions.items())}."
        if config:
            yield table(("Setting", "Values", "Default", "Meaning"), setting_rows(config))
