"""Makes the program the driver of a Device: it serves, publishes and describes the readings, and takes actions."""

import sys

import _k32driver
from _k32 import getenv as _getenv

import kube32._driver_core as _driver

if False:  # for editors
    from collections.abc import Callable

    from machine import I2C, UART

    from kube32._frames import Frames


def setting(key: str, default: object = "") -> object:
    """An entry of the Device's `config`, converted to the type of the default."""
    return _driver.config_value(key, default)


def pin(name: str = "pin") -> int:
    """The GPIO number of an entry of the Device's `pins` or `adc`."""
    if (number := _driver.variable("PIN_", name) or _driver.variable("CONFIG_RMT_PIN_", name)) is None:
        raise ValueError(f"the Device needs '{name}' in its pins or adc")
    return int(number)


def i2c() -> tuple[I2C, int]:
    """The bus and the address of the Device's `i2c`."""
    from machine import I2C

    if not _getenv("I2C_ADDR"):
        raise ValueError("the Device needs i2c: {address: ...}")
    return I2C(int(_getenv("I2C_BUS", "0"))), int(_getenv("I2C_ADDR"), 0)


def uart(timeout: int = 1000, **settings: object) -> UART:
    """The port of the Device's `uart`. Its reads wait for up to `timeout` ms. The settings are those of UART."""
    from machine import UART

    _driver.serial_port = UART(2 if _getenv("UART2_BAUD") else 1, timeout=timeout, **settings)
    return _driver.serial_port


def frames(
    port: UART,
    start: bytes = b"",
    length: int | Callable[[bytes], int] = 0,
    end: bytes = b"\n",
    check: Callable[[bytes], object] | None = None,
) -> Frames:
    """Keeps reading a part that sends by itself. `newest()` of the result returns its latest frame, or None.

    A frame begins with `start`. It has `length` bytes, or else it ends with `end`. `length` can be a function of
    the bytes so far, which may raise IndexError. `check` tells whether a frame is intact.
    """
    from kube32._frames import Frames

    return Frames(port, start, length, end, check)


def readings(**units: str) -> Callable:
    """Decorates the function that returns the readings as a dict. It is called every intervalMs.

    The arguments name the readings and their units; "bool" is that of a true or false one. The function returns
    None if it has nothing new, and raises an exception if the part fails. It may sleep, and may be async.
    """

    def register(function: Callable) -> Callable:
        for name in units:
            if "\\" in _driver.to_json(name):
                raise ValueError(f"{_driver.to_json(name)} is not a valid name")
        _driver.reader, _driver.due_ms = function, 0
        _driver.is_async = type(function).__name__ == "generator"
        _driver.units.update(units)
        _k32driver.set_timer(_driver.tick, 0)
        if _driver.actions:
            sys.modules["kube32._driver_actions"].find_switch(_driver)
        return function

    return register


def action(name: str, **members: type) -> Callable:
    """Decorates the function for an action. It gets the members, each a bool, int, float or str, as arguments.

    It raises ValueError to refuse them.
    """
    from kube32._driver_actions import declare

    return lambda function: declare(_driver, name, function, members)


def output(function: Callable | None = None, *, dimmable: bool = False) -> Callable:
    """Decorates the function that sets the level: True or False, or 0 to 100 if the output is `dimmable`.

    The Device then has the reading `on`, and the actions and settings of a built-in switch or light.
    """
    from kube32._driver_switch import Output

    def register(function: Callable) -> Callable:
        return Output.get(_driver, "on").attach(function, dimmable)

    return register(function) if function else register


def outputs(*names: str, type: str = "", dimmable: bool = False) -> Callable:
    """Decorates the function that sets several outputs. It gets the index of a name, and a level as for `output`.

    Each is a `type` of entity: switch, valve, light or fan. The default is a switch, or a light if it is `dimmable`.
    Rules and commands call it DEVICE.NAME.
    """
    from kube32._driver_outputs import declare

    return lambda function: declare(_driver, names, type, function, dimmable)


def entity(name: str, type: str = "sensor", device_class: str | None = None, **members: object) -> None:
    """Declares what a reading or an action is for Home Assistant and the web UI, such as a number with a range."""
    from kube32._driver_entities import declare

    declare(_driver, name, type, device_class, members)


def update() -> None:
    """Takes and publishes the readings now."""
    _driver.due_ms = 0
    _driver.tick(60000)


def _simulate(change: str) -> None:
    from kube32._driver_simulation import apply

    apply(_driver, change)
