"""Makes the program the driver of a Device: it serves, publishes and describes the readings, and takes actions."""

import json
import sys

import _k32
import _k32driver
from _k32 import getenv as _getenv
from micropython import const

if False:  # for editors
    from collections.abc import Callable

    from machine import I2C, UART

    from kube32._frames import Frames

_ATTEMPTS = const(3)  # before a failure is reported, as in the built-in drivers
_RETRY_MS = const(1000)
_EVENT_RETRY_MS = const(50)
_EVENT_BYTES = const(1024)  # a board refuses more as if it were busy
_USES_SCALED = const(1)  # as in _driver_switch.py
_name = _getenv("DEVICE_NAME")
if not _name:
    raise RuntimeError("kube32.driver works only in a Device: name this file as a driver in devices.yaml")
_read = dict  # a Device with only actions is healthy
_units, _actions, _readings, _entities, _own_settings = {}, {}, {}, {}, set()
_output = _uart = None  # the first is the main output, or a group
_outputs = {}  # by name
_earlier = {}  # the latest value of each member that an output has given the action `set`
_excused = ()  # the exceptions of a part that is only simulated
_self = sys.modules[__name__]  # the parts receive it, because an object of its own would take more heap
_error, _failures, _read_at, _has_news = "no reading yet", 0, 0, False
_due_ms = _read_ms = _k32.uptime_ms()


def _variable(prefix: str, key: str) -> str | None:
    return _getenv(prefix + key.upper().replace("-", "_").replace(".", "_"))


def setting(key: str, default: object = "") -> object:
    """An entry of the Device's `config`, converted to the type of the default."""
    _own_settings.add(key)
    if (value := _variable("CONFIG_", key)) is None:
        return default
    try:
        if isinstance(default, bool):
            return ("false", "true", "off", "on", "0", "1").index(value) % 2 == 1
        return (
            value if default is None else int(value, 0) if isinstance(default, int) else type(default)(value)
        )
    except ValueError:
        raise ValueError(f"the setting {key} must be of type {type(default).__name__}, not '{value}'")


def pin(name: str = "pin") -> int:
    """The GPIO number of an entry of the Device's `pins` or `adc`."""
    if (number := _variable("PIN_", name) or _variable("CONFIG_RMT_PIN_", name)) is None:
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
    global _uart
    from machine import UART

    _uart = UART(2 if _getenv("UART2_BAUD") else 1, timeout=timeout, **settings)
    return _uart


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
        global _read, _due_ms
        for name in units:
            if "\\" in _json(name):
                raise ValueError(f"{_json(name)} is not a valid name")
        _read, _due_ms = function, 0
        _units.update(units)
        _k32driver.set_timer(_tick, 0)
        if _actions:
            sys.modules["kube32._driver_actions"].find_switch(_self)
        return function

    return register


def action(name: str, **members: type) -> Callable:
    """Decorates the function for an action. It gets the members, each a bool, int, float or str, as arguments.

    It raises ValueError to refuse them.
    """
    from kube32._driver_actions import declare

    return lambda function: declare(_self, name, function, members)


def output(function: Callable | None = None, *, dimmable: bool = False) -> Callable:
    """Decorates the function that sets the level: True or False, or 0 to 100 if the output is `dimmable`.

    The Device then has the reading `on`, and the actions and settings of a built-in switch or light.
    """
    from kube32._driver_switch import Output

    def register(function: Callable) -> Callable:
        return Output.get(_self, "on").attach(function, dimmable)

    return register(function) if function else register


def outputs(*names: str, type: str = "", dimmable: bool = False) -> Callable:
    """Decorates the function that sets several outputs. It gets the index of a name, and a level as for `output`.

    Each is a `type` of entity: switch, valve, light or fan. The default is a switch, or a light if it is `dimmable`.
    Rules and commands call it DEVICE.NAME.
    """
    from kube32._driver_outputs import declare

    return lambda function: declare(_self, names, type, function, dimmable)


def entity(name: str, type: str = "sensor", device_class: str | None = None, **members: object) -> None:
    """Declares what a reading or an action is for Home Assistant and the web UI, such as a number with a range."""
    from kube32._driver_entities import declare

    declare(_self, name, type, device_class, members)


def update() -> None:
    """Takes and publishes the readings now."""
    global _due_ms
    _due_ms = 0
    _tick(60000)


def _is_async() -> bool:
    return type(_read).__name__ == "generator"


def _checked(values: dict) -> dict:
    if not isinstance(values, dict):
        raise TypeError("the readings must be a dict")
    result = values.copy()
    for name, value in values.items():
        if name not in _units:
            raise ValueError(f"the reading {name} is not declared in @readings")
        if (
            value is not None
            and type(value) not in (bool, int, str)
            and (type(value) is not float or value - value)
        ):
            raise ValueError(f"the reading {name} is {value}")
        if _variable("CALIBRATION_", name) or (_USES_SCALED and "scaled" in _entities.get(name, ())):
            from kube32._calibration import calibrate

            calibrate(_self, result, name)
    return result


def _measure() -> None:
    """Runs as a thread, so that requests are served while it sleeps."""
    global _readings, _error, _failures, _read_at, _read_ms, _due_ms, _has_news
    try:
        writes = _k32driver.writes()
        if hasattr(values := _read(), "send"):
            from kube32._driver_async import result_of

            values = result_of(values)
        if values is not None:
            _readings = _checked(values)
            if _failures >= _ATTEMPTS:
                print("the driver has a reading again")
            _error, _failures, _has_news = "", 0, True
            _read_at, _read_ms = _k32.unix_time_ms(), _k32.uptime_ms()
            if _output and _k32driver.writes() == writes:
                _output.observe(values)
    except Exception as error:
        _failures += 1
        if _failures < _ATTEMPTS:
            _due_ms = min(_due_ms, _k32.uptime_ms() + _RETRY_MS)
        else:
            if _error != (message := _message(error)):
                sys.print_exception(error)
            _error, _has_news = message, True
    _k32driver.set_timer(_tick, 0)


def _max_age_ms(interval_ms: int) -> int:
    """0 if the readings do not expire. One that `set` changes is not a measurement."""
    if _getenv("CONFIG_MAX_AGE_S"):
        return int(1000 * setting("max-age-s", 0.0))
    for name, unit in _units.items():
        is_measured = (
            type(_readings.get(name)) not in (str, bool) and name not in _actions.get("set", (0, ()))[1]
        )
        if is_measured and (ms := _k32driver.max_age(str(unit), interval_ms)):
            return ms
    return 0


def _tick(wait_ms: int = 0) -> None:
    """Starts the reading if it is due, waits for it, and publishes what has changed."""
    global _due_ms, _error, _failures, _has_news
    if _output:
        _output.start()
    now, interval_ms = _k32.uptime_ms(), int(_getenv("DEVICE_INTERVAL_MS"))
    if now >= _due_ms and _k32.spawn(_measure, not _is_async()):
        _due_ms = (_due_ms if _due_ms and now - _due_ms < interval_ms else now) + interval_ms
        _k32.join(0 if _is_async() else wait_ms)
    next_ms = _due_ms if _k32.join(-1) else now + _RETRY_MS
    if _failures < _ATTEMPTS and (age_ms := _max_age_ms(interval_ms)):
        next_ms = min(next_ms, _read_ms + age_ms)
        if now >= _read_ms + age_ms:
            _error = "no new reading has arrived: check the part, or raise max-age-s"
            _failures, _has_news = _ATTEMPTS, True
            print(_error)
    if _has_news:
        topic, report = _getenv("DEVICE_TOPIC"), _report()
        try:
            _has_news = _k32.publish(topic, _json(report)) is None
            if _has_news and len(_json(report).encode()) > _EVENT_BYTES:
                raise OSError
        except OSError:  # too large, so subscribers are told to read the report
            _has_news = _k32.publish(topic, _json({"ok": report["ok"], "more": True})) is None
    _k32driver.set_timer(_tick, _EVENT_RETRY_MS if _has_news else max(0, next_ms - _k32.uptime_ms()))


def _message(error: Exception) -> str:
    if isinstance(error, OSError) and error.args in ((19,), (5,), (110,)):
        return "the part does not answer"
    if isinstance(error, MemoryError):
        return "MemoryError: raise the Device's memory"
    return (isinstance(error, (OSError, ValueError)) and str(error)) or f"{type(error).__name__}: {error}"


def _json(value: object) -> str:
    return json.dumps(value, separators=(",", ":"))


def _report(refusal: str = "") -> dict:
    error = refusal or (_output and _output.failure()) or _error
    report = {"device": _name, "ok": not error}
    if error:
        report["error"] = error
    else:
        report["at"], report["readings"] = _read_at, _readings
    if _output and not refusal:  # so the level shows that a command has succeeded
        _output.add_level(report)
    return report


def _handle(head: bytes, body: bytes) -> None:
    method, target = head.split(None, 2)[:2]
    path, own = target.partition(b"?")[0].strip(b"/"), _name.encode()
    if path == own or path.startswith(own + b"/"):  # an Ingress does not remove its prefix
        path = path[len(own) + 1 :]
    if _output:
        _output.start()
    if path == b"describe":
        _describe(_self)
        return
    if path == b"metrics":
        from kube32._driver_metrics import serve

        serve(_self)
        return
    status, refusal = 0, ""
    if path:
        status, refusal = 404, "no such path"
    elif method == b"POST" and (_actions or _output):
        status, refusal = sys.modules["kube32._driver_actions"].act(_self, body)
    elif method != b"GET":
        status, refusal = 400, "the actions are: none" if method == b"POST" else "use GET or POST"
    report = _report(refusal)
    if not (report["ok"] or refusal):
        if status:  # it has carried a command out
            report.setdefault("output", {})
        status, report["wiring"] = status or 503, _getenv("DEVICE_WIRING", "")
    report["driver"], report["node"] = _getenv("DEVICE_DRIVER"), _getenv("NODE_NAME")
    if _output:
        _k32driver.add_control(None, report)
    if (names := target.partition(b"?only=")[2]) and report["ok"]:  # for the rules, whose buffer is small
        report["readings"] = {
            name: _readings[name] for name in names.decode().split(",") if name in _readings
        }
    text = _json(report)
    _k32.resp_begin(status or 200, "application/json")
    _k32.resp_write(text)


def _simulate(change: str) -> None:
    from kube32._driver_simulation import apply

    apply(_self, change)


if not 0 <= setting("max-age-s", 0.0) <= 604800:
    raise ValueError("max-age-s must be from 0 to 604800")
# Loaded now, because later the heap may have no free block of its size.
from kube32._driver_description import describe as _describe  # noqa: E402

# For the same reason, an empty job allocates the stack of the readings now.
_k32.spawn(dict, False)
_k32.join(0)
_k32.hook(0, _handle)
_k32driver.set_timer(_tick, 0)
