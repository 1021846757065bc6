"""Checks the spec.config of a built-in driver without a cluster. The driver's own k32_init judges the values."""

import atexit
import gc
import re
from collections.abc import Iterator
from contextlib import closing, suppress
from functools import cache
from typing import TYPE_CHECKING

import orjson

from kube32.contract import LIMITS
from kube32.contract.devices import DESCRIPTIONS, DRIVERS, driver_module, setting_key
from kube32.formats.duration import duration_ms
from kube32.formats.spelling import nearest, quoted, unknown
from kube32.model.devices import built_in_of, variable_name
from kube32.model.objects import Obj

if TYPE_CHECKING:
    from kube32 import wasm

_PREFIX = "CONFIG_"
_TIME_UNITS = {("-ms", "Ms"): ("milliseconds", 1), ("-s", "Seconds"): ("seconds", 1000)}
_OTHER_NAMES = {
    "switch": "relay output gpio valve pump fan heater buzzer",
    "button": "input contact reed pir motion binary_sensor",
    "light": "led pwm dimmer",
    "strip": "neopixel ws2812 ws2812b sk6812",
    "ssd1306": "oled display",
    "analog": "adc",
    "ds18b20": "dallas",
}


def problem_of(spec: Obj) -> tuple[str, str] | None:
    """The key of the first invalid setting, and what is wrong with it. The API server checks the spec's structure."""
    return next(_problems_of(spec), None)


def _problems_of(spec: Obj) -> Iterator[tuple[str, str]]:
    driver, config = str(spec.get("driver")), spec.get("config")
    if spec.get("image") or driver not in DESCRIPTIONS or not isinstance(config, dict) or not config:
        return
    settings = DESCRIPTIONS[driver]["config"]
    keys = {variable_name(_PREFIX, key): key for key in settings}
    env = {"DEVICE_DRIVER": driver}
    for key, value in config.items():
        if setting_key(str(key)) not in settings:
            yield str(key), str(unknown("setting", str(key), settings, f"the driver {driver}"))
        elif (name := variable_name(_PREFIX, str(key))) in env:
            yield str(key), f"{key} is the same setting as {keys[name]}: keep one"
        else:
            keys[name] = str(key)
            env[name] = orjson.dumps(value).decode() if isinstance(value, bool | float) else str(value)
    env.setdefault("CONFIG_UTC_OFFSETS", "00")  # a display gets it from its project
    for line in _start_log(driver, env):
        # A driver's complaint about a setting starts with its variable. Other lines are about the missing hardware.
        name, _, rule = line.partition(" ")
        if key := keys.pop(name, ""):
            is_number = settings[setting_key(key)]["type"] in ("int", "number")
            advice = number_advice(setting_key(key), env.get(name, "")) if is_number else ""
            yield key, f"{key} {rule.partition(', with ')[0]}{advice}" if advice else f"{key} {rule}"


def number_advice(key: str, written: str) -> str:
    """The end of a message about a number that has a unit or a prefix, as in 30s or GPIO12; or ""."""
    for suffixes, (unit, unit_ms) in _TIME_UNITS.items():
        if key.endswith(suffixes) and re.search("[a-z]", written):
            milliseconds = duration_ms(written.replace(" ", ""))
            number = f"{milliseconds / unit_ms:.12g}" if milliseconds else "only the number"
            return f"; it is in {unit}, so write {number}"
    found = re.fullmatch(r"(?:GPIO|GP|IO|G)[ _]?([0-9]{1,2})|([0-9]{1,3}) ?%", written, re.IGNORECASE)
    return f"; write {int(found[1] or found[2])}" if found else ""


def driver_problems(spec: Obj) -> dict[str, str]:
    """What is wrong with the name of the driver or the names of its pins, by the path of that field."""
    driver = str(spec.get("driver"))
    if built_in_of(spec | {"driver": driver}):
        wanted, pins = DRIVERS[driver].get("pins", []), spec.get("pins") or {}
        if isinstance(pins, dict) and pins.keys() == {*wanted}:
            return {}
        listed = ", ".join(f"{pin}: NUMBER" for pin in wanted)
        needs = f"needs pins: {{{listed}}}" if wanted else "has no pins"
        return {"spec.pins": f"the driver {driver} {needs}"}
    if spec.get("image"):
        return {}
    for meant, names in _OTHER_NAMES.items():
        if driver.lower() in names.split():
            return {"spec.driver": f"Kube32 has no driver {quoted(driver)}; did you mean {meant!r}?"}
    problem = str(unknown("driver", driver, DRIVERS, "Kube32"))
    if nearest(driver, DRIVERS) is None:
        problem += f"; name a Python file, set image, or choose from {', '.join(DRIVERS)}"
    return {"spec.driver": problem}


@cache
def _engine() -> "wasm.Engine":
    from kube32 import wasm  # slow to import

    engine = wasm.Engine(LIMITS)
    atexit.register(_release, engine)
    return engine


def _release(engine: "wasm.Engine") -> None:
    """Frees the modules at the exit, because wasmtime cannot do that once its own names are gone."""
    atexit.unregister(_release)
    engine.close()
    _module.cache_clear()
    _engine.cache_clear()
    gc.collect()


@cache
def _module(driver: str) -> "wasm.LoadedModule":
    """Compiled once for all Devices with this driver."""
    return _engine().load(driver_module(driver))


def _start_log(driver: str, env: dict[str, str]) -> list[str]:
    """What the driver logs when it starts without any hardware."""
    from kube32 import wasm  # slow to import

    lines: list[str] = []
    services = wasm.HostServices(
        log=lines.append,
        clock=wasm.PodClock(),
        unix_ms=lambda: 0,
        env=env,
        channels=wasm.ChannelHub(LIMITS).attach(""),
        files=wasm.FileTable(LIMITS),
        publish=lambda topic, payload: 0,
    )
    # OSError: a limit on virtual memory keeps this computer from running modules. The node still checks.
    with suppress(wasm.NotStarted, wasm.Trap, OSError):
        instance = wasm.Instance.start(_module(driver), limits=LIMITS, memory_limit=None, services=services)
        with closing(instance):
            instance.begin()
    return lines


def has_setting(device: Obj, key: str) -> bool:
    """Whether its config has the key, in any spelling."""
    config = device["spec"].get("config")
    return isinstance(config, dict) and setting_key(key) in {setting_key(str(each)) for each in config}
