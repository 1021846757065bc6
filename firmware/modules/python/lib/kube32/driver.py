"""Makes the program the driver of a Device: it serves, publishes and describes the readings, and takes actions."""

import json
import sys

import _k32
from _k32 import getenv as _getenv

from kube32 import after, every

if False:  # for editors
    from collections.abc import Callable

    from machine import I2C, UART

_NO_READING = "no reading yet"
_ATTEMPTS = 3  # before a failure is reported, as in the built-in drivers
_TYPES = {bool: "bool", int: "number", float: "number", str: "string"}
_name = _getenv("DEVICE_NAME")
if not _name:
    raise RuntimeError("kube32.driver works only in a Device: name this file as a driver in devices.yaml")
_read = _retry = None
_units, _actions, _readings = {}, {}, {}
_error, _failures, _read_at = _NO_READING, 0, 0


def _variable(prefix: str, key: str) -> str | None:
    return _getenv(prefix + key.upper().replace("-", "_").replace(".", "_"))


def setting(key: str, default: object = "") -> object:
    """An entry of the Device's `config`, converted to the type of the default."""
    if (value := _variable("CONFIG_", key)) is None:
        return default
    try:
        if isinstance(default, bool):
            return ("false", "true").index(value) == 1
        return (
            value if default is None else int(value, 0) if isinstance(default, int) else type(default)(value)
        )
    except ValueError:
        raise ValueError(f"the setting {key} must be of type {type(default).__name__}, not '{value}'")


def pin(name: str = "pin") -> int:
    """The GPIO number of an entry of the Device's `pins` or `adc`."""
    if (number := _variable("PIN_", name)) is None:
        raise ValueError(f"the Device needs '{name}' in its pins or adc")
    return int(number)


def i2c() -> tuple[I2C, int]:
    """The bus and the address of the Device's `i2c`."""
    from machine import I2C

    if not _getenv("I2C_ADDR"):
        raise ValueError("the Device needs i2c: {address: ...}")
    return I2C(int(_getenv("I2C_BUS", "0"))), int(_getenv("I2C_ADDR"), 0)


def uart(timeout: int = 1000) -> UART:
    """The port of the Device's `uart`. Its reads wait for up to `timeout` ms."""
    from machine import UART

    return UART(2 if _getenv("UART2_BAUD") else 1, timeout=timeout)


def readings(**units: str) -> Callable:
    """Decorates the function that returns the readings as a dict. It is called every intervalMs.

    The arguments name the readings and their units; "bool" is that of a true or false one. The function returns
    None if it has nothing new, and raises an exception if the part fails.
    """

    def register(function: Callable[[], dict | None]) -> Callable[[], dict | None]:
        global _read
        _read = function
        _units.update(units)
        _calibrate(_units, True)
        every(int(_getenv("DEVICE_INTERVAL_MS")) / 1000, at_start=True)(update)
        return function

    return register


def action(name: str, **members: type) -> Callable:
    """Decorates the function for an action. It gets the members, each a bool, int, float or str, as arguments.

    It raises ValueError to refuse them.
    """

    def register(function: Callable) -> Callable:
        _actions[name] = (function, members)
        return function

    return register


def _calibrate(values: dict, are_units: bool) -> None:
    for name in list(values):
        if _variable("CALIBRATION_", name):
            from kube32._calibration import calibrate

            calibrate(values, name, are_units)


def _measure() -> dict | None:
    if (values := _read() if _read else {}) is not None:
        if not isinstance(values, dict):
            raise TypeError("the readings must be a dict")
        values = values.copy()
        for name, value in values.items():
            if name not in _units:
                raise ValueError(f"the reading {name} is not declared in @readings")
            if not (value is None or type(value) in _TYPES) or (isinstance(value, float) and value - value):
                raise ValueError(f"the reading {name} is {value}")
        _calibrate(values, False)
    return values


def update() -> None:
    """Takes and publishes the readings now."""
    global _readings, _error, _failures, _read_at, _retry
    if _retry:
        _retry.cancel()
    try:
        if (values := _measure()) is None:
            return
        if _failures >= _ATTEMPTS:
            print("the driver has a reading again")
        _readings, _error, _failures, _read_at = values, "", 0, _k32.unix_time_ms()
    except Exception as error:
        _failures += 1
        if _failures < _ATTEMPTS:
            _retry = after(1, update)
            return
        if _error != (message := _message(error)):
            sys.print_exception(error)
        _error = message
    _k32.publish(_getenv("DEVICE_TOPIC"), _json(_report(_error)))


def _message(error: Exception) -> str:
    if isinstance(error, OSError) and error.args in ((19,), (5,), (110,)):
        return "the part does not answer"
    return str(error) if isinstance(error, (OSError, ValueError)) else f"{type(error).__name__}: {error}"


def _json(value: object) -> str:
    return json.dumps(value, separators=(",", ":"))


def _report(error: str) -> dict:
    report = {"device": _name, "ok": not error}
    if error:
        report["error"] = error
    else:
        report["at"], report["readings"] = _read_at, _readings
    return report


def _handle(head: bytes, body: bytes) -> None:
    method, target = head.split(None, 2)[:2]
    path, own = target.partition(b"?")[0].strip(b"/"), _name.encode()
    if path == own or path.startswith(own + b"/"):  # an Ingress does not remove its prefix
        path = path[len(own) + 1 :]
    status, kind, error = 200, "application/json", None
    if path == b"describe":
        actions = [
            dict({key: _TYPES[value] for key, value in members.items()}, action=name)
            for name, (_, members) in _actions.items()
        ]
        text = _json({"driver": _getenv("DEVICE_DRIVER"), "readings": _units, "actions": actions})
    elif path == b"metrics":
        from kube32._driver_requests import metrics

        kind, text = "text/plain; version=0.0.4", metrics(_name, None if _error else _readings)
    else:
        if path:
            status, error = 404, "no such path"
        elif method != b"GET":
            from kube32._driver_requests import act

            try:
                act(_actions, method, body)
                update()
            except (ValueError, TypeError, OSError) as refusal:
                status, error = 503 if isinstance(refusal, OSError) else 400, _message(refusal) or "refused"
        report = _report(error or _error)
        if _error and not error:
            status, report["wiring"] = 503, _getenv("DEVICE_WIRING", "")
        report["driver"], report["node"] = _getenv("DEVICE_DRIVER"), _getenv("NODE_NAME")
        text = _json(report)
    _k32.resp_begin(status, kind)
    _k32.resp_write(text)


_k32.hook(0, _handle)
after(0, lambda: None if _read else update())  # a Device with only actions is healthy
