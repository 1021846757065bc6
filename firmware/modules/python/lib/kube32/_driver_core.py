"""The Device behind kube32.driver: its state, its readings and its responses.

The other modules _driver_*.py receive this one as `driver`, and use only its public members. It is a module, because
an instance of a class would take about 600 bytes more of the heap. No member has the name of a function of
kube32.driver, which the packer would then take as used.
"""

import json
import sys

import _k32
import _k32driver
from _k32 import getenv as _getenv
from micropython import const

_ATTEMPTS = const(3)  # before a failure is reported, as in the built-in drivers
_RETRY_MS = const(1000)
_EVENT_RETRY_MS = const(50)
_EVENT_BYTES = const(1024)  # a board refuses more as if it were busy
_USES_ASYNC = const(1)  # as in _driver_switch.py
_USES_SCALED = const(1)
device_name = _getenv("DEVICE_NAME")
if not device_name:  # not in a compact library
    raise RuntimeError("kube32.driver works only in a Device: name this file as a driver in devices.yaml")
reader, is_async = dict, False  # a Device with only actions is healthy
units, actions, last_readings, entities, own_settings = {}, {}, {}, {}, set()
any_output = serial_port = None  # the first is the main output, or a group
outputs_by_name = {}
earlier = {}  # the latest value of each member that an output has given the action `set`
excused = ()  # the exceptions of a part that is only simulated
last_error, failures, read_at, has_news = "no reading yet", 0, 0, False
due_ms = read_ms = _k32.uptime_ms()


def variable(prefix: str, key: str) -> str | None:
    return _getenv(prefix + key.upper().replace("-", "_").replace(".", "_"))


def config_value(key: str, default: object = "") -> object:
    """As kube32.driver.setting."""
    own_settings.add(key)
    if (value := variable("CONFIG_", key)) is None:
        return default
    try:
        if isinstance(default, bool):
            return ("false", "true", "off", "on", "0", "1").index(value) % 2 == 1
        return (
            value if default is None else int(value, 0) if isinstance(default, int) else type(default)(value)
        )
    except ValueError:
        raise ValueError(f"the setting {key} must be of type {type(default).__name__}, not '{value}'")


def tick(wait_ms: int = 0) -> None:
    """Starts the reading if it is due, waits for it, and publishes what has changed."""
    global due_ms, last_error, failures, has_news
    if any_output:
        any_output.start()
    now, interval_ms = _k32.uptime_ms(), int(_getenv("DEVICE_INTERVAL_MS"))
    if now >= due_ms and _k32.spawn(_measure, not is_async):
        due_ms = (due_ms if due_ms and now - due_ms < interval_ms else now) + interval_ms
        _k32.join(0 if is_async else wait_ms)
    next_ms = due_ms if _k32.join(-1) else now + _RETRY_MS
    if failures < _ATTEMPTS and (age_ms := _max_age_ms(interval_ms)):
        next_ms = min(next_ms, read_ms + age_ms)
        if now >= read_ms + age_ms:
            last_error = "no new reading has arrived: check the part, or raise max-age-s"
            failures, has_news = _ATTEMPTS, True
            print(last_error)
    publish()
    _k32driver.set_timer(tick, _EVENT_RETRY_MS if has_news else max(0, next_ms - _k32.uptime_ms()))


def publish() -> None:
    """Publishes the report if it is new. `has_news` stays set if the node refuses the event."""
    global has_news
    if has_news:
        topic, report = _getenv("DEVICE_TOPIC"), report_now()
        try:
            has_news = _k32.publish(topic, to_json(report)) is None
            if has_news and len(to_json(report).encode()) > _EVENT_BYTES:
                raise OSError
        except OSError:  # too large, so subscribers are told to read the report
            has_news = _k32.publish(topic, to_json({"ok": report["ok"], "more": True})) is None


def _max_age_ms(interval_ms: int) -> int:
    """0 if the readings do not expire. One that `set` changes is not a measurement."""
    if _getenv("CONFIG_MAX_AGE_S"):
        return int(1000 * config_value("max-age-s", 0.0))
    for name, unit in units.items():
        is_measured = (
            type(last_readings.get(name)) not in (str, bool) and name not in actions.get("set", (0, ()))[1]
        )
        if is_measured and (ms := _k32driver.max_age(str(unit), interval_ms)):
            return ms
    return 0


def message_of(error: Exception) -> str:
    if isinstance(error, OSError) and error.args in ((19,), (5,), (110,)):
        return "the part does not answer"
    if isinstance(error, MemoryError):
        return "MemoryError: raise the Device's memory"
    return (isinstance(error, (OSError, ValueError)) and str(error)) or f"{type(error).__name__}: {error}"


def to_json(value: object) -> str:
    return json.dumps(value, separators=(",", ":"))


def report_now(refusal: str = "") -> dict:
    error = refusal or (any_output and any_output.failure()) or last_error
    report = {"device": device_name, "ok": not error}
    if error:
        report["error"] = error
    else:
        report["at"], report["readings"] = read_at, last_readings
    if any_output and not refusal:  # so the level shows that a command has succeeded
        any_output.add_level(report)
    return report


def handle(head: bytes, body: bytes) -> bool | None:
    """Responds to a request. Returns True for a GET of the report, after which port/pod.c keeps resting."""
    method, target = head.split(None, 2)[:2]
    path, own = target.partition(b"?")[0].strip(b"/"), device_name.encode()
    if path == own or path.startswith(own + b"/"):  # an Ingress does not remove its prefix
        path = path[len(own) + 1 :]
    if any_output:
        any_output.start()
    if path == b"describe":
        _describe()
        return None
    if path == b"metrics":
        from kube32._driver_metrics import serve

        serve(sys.modules[__name__])
        return None
    status, refusal = 0, ""
    if path:
        status, refusal = 404, "no such path"
    elif not any_output and _getenv("CONFIG_MAX_ON_S"):
        status, refusal = 503, _k32driver.NO_OUTPUT
    elif method == b"POST" and (actions or any_output):
        status, refusal = sys.modules["kube32._driver_actions"].act(sys.modules[__name__], body)
    elif method != b"GET":
        status, refusal = 400, "the actions are: none" if method == b"POST" else "use GET or POST"
    report = report_now(refusal)
    if not (report["ok"] or refusal):
        if status:  # it has carried a command out
            report.setdefault("output", {})
        status, report["wiring"] = status or 503, _getenv("DEVICE_WIRING", "")
    report["driver"], report["node"] = _getenv("DEVICE_DRIVER"), _getenv("NODE_NAME")
    if any_output:
        _k32driver.add_control(None, report)
    if (names := target.partition(b"?only=")[2]) and report["ok"]:  # for the rules, whose buffer is small
        report["readings"] = {
            name: last_readings[name] for name in names.decode().split(",") if name in last_readings
        }
    text = to_json(report)
    _k32.resp_begin(status or 200, "application/json")
    _k32.resp_write(text)
    return method == b"GET"


def _checked(values: dict) -> dict:
    if not isinstance(values, dict):
        raise TypeError("the readings must be a dict")
    result = values.copy()
    for name, value in values.items():
        if name not in units:
            raise ValueError(f"the reading {name} is not declared in @readings")
        if (
            value is not None
            and type(value) not in (bool, int, str)
            and (type(value) is not float or value - value)
        ):
            raise ValueError(f"the reading {name} is {value}")
        if variable("CALIBRATION_", name) or (_USES_SCALED and "scaled" in entities.get(name, ())):
            from kube32._calibration import calibrate

            calibrate(sys.modules[__name__], result, name)
    return result


def _measure() -> None:
    """Runs as a thread, so that requests are served while it sleeps."""
    global last_readings, last_error, failures, read_at, read_ms, due_ms, has_news
    try:
        writes = _k32driver.writes()
        values = reader()
        if _USES_ASYNC and hasattr(values, "send"):
            from kube32._driver_async import result_of

            values = result_of(values)
        if values is not None:
            last_readings = _checked(values)
            if failures >= _ATTEMPTS:
                print("the driver has a reading again")
            last_error, failures, has_news = "", 0, True
            read_at, read_ms = _k32.unix_time_ms(), _k32.uptime_ms()
            if any_output and _k32driver.writes() == writes:
                any_output.observe(values)
    except Exception as error:
        failures += 1
        if failures < _ATTEMPTS:
            due_ms = min(due_ms, _k32.uptime_ms() + _RETRY_MS)
        else:
            if last_error != (message := message_of(error)):
                sys.print_exception(error)
            last_error, has_news = message, True
    _k32driver.set_timer(tick, 0)


def _describe() -> None:
    """Responds in pieces, because the description can be long."""
    all_units, levels, all_actions = units.copy(), {}, {}
    for name in all_units:
        fields = (variable("CALIBRATION_", name) or ",,,,,,").split(",", 6)
        if fields[5]:
            levels[fields[5]] = fields[6]
    for name, (_, kinds) in actions.items():
        all_actions[name] = members = {"action": name}
        for key, kind in kinds.items():
            members[key] = "bool" if kind is bool else "string" if kind is str else "number"
    further = any_output.describe(all_units, all_actions) if any_output else ""
    all_units.update(levels)
    write = _k32.resp_write
    _k32.resp_begin(200, "application/json")
    write('{"driver":' + to_json(_getenv("DEVICE_DRIVER")) + ',"actions":')
    write(to_json([all_actions[name] for name in sorted(all_actions)]))
    for key, members in (("readings", all_units), ("levels", levels), ("entities", entities)):
        if members or members is all_units:
            write(',"%s":{' % key)
            for index, name in enumerate(sorted(members)):
                value = members[name]
                if _USES_SCALED and type(value) is dict:
                    value = value.copy()
                    value.pop("scaled", None)
                write(("," if index else "") + to_json({name: value})[1:-1])
            write("}")
    write(further + "}")


if not 0 <= config_value("max-age-s", 0.0) <= 604800:
    raise ValueError("max-age-s must be from 0 to 604800")
# An empty job allocates the stack of the readings now, because later the heap may have no free block of its size.
_k32.spawn(dict, False)
_k32.join(0)
_k32.hook(0, handle)
_k32driver.set_timer(tick, 0)
