"""Checks the spec.config of a built-in driver without a cluster. The driver's own k32_init judges the values."""

import atexit
from contextlib import closing, suppress
from functools import cache
from typing import TYPE_CHECKING

import orjson

from kube32.contract import LIMITS
from kube32.contract.devices import DESCRIPTIONS, driver_module, setting_key
from kube32.formats.devices import variable_name
from kube32.formats.objects import Obj
from kube32.rules.model import unknown

if TYPE_CHECKING:
    from kube32 import wasm

_PREFIX = "CONFIG_"


def problem_of(spec: Obj) -> tuple[str, str] | None:
    """The key of the first invalid setting, and what is wrong with it. The API server checks the spec's structure."""
    driver, config = str(spec.get("driver")), spec.get("config")
    if spec.get("image") or driver not in DESCRIPTIONS or not isinstance(config, dict) or not config:
        return None
    settings = DESCRIPTIONS[driver]["config"]
    keys = {variable_name(_PREFIX, key): key for key in settings}
    env = {"DEVICE_DRIVER": driver}
    for key, value in config.items():
        if setting_key(str(key)) not in settings:
            return str(key), str(unknown("setting", str(key), settings, f"the driver {driver}"))
        if (name := variable_name(_PREFIX, str(key))) in env:
            return str(key), f"{key} is the same setting as {keys[name]}: keep one"
        keys[name] = str(key)
        env[name] = orjson.dumps(value).decode() if isinstance(value, bool | float) else str(value)
    env.setdefault("CONFIG_UTC_OFFSETS", "00")  # a display gets it from its project
    for line in _start_log(driver, env):
        # A driver's complaint about a setting starts with its variable. Other lines are about the missing hardware.
        name, _, rule = line.partition(" ")
        if name in keys:
            return keys[name], f"{keys[name]} {rule}"
    return None


@cache
def _engine() -> "wasm.Engine":
    from kube32 import wasm  # slow to import

    engine = wasm.Engine(LIMITS)
    atexit.register(engine.close)
    return engine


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
