"""The same Device in each language: a relay on GPIO 1 or on a serial port, and a thermometer on I2C.

The thermometer's register can also tell the driver that there is nothing new, or to take 5 s.
"""

import json
import tempfile
import textwrap
from functools import cache
from pathlib import Path

from kube32.contract.mqtt import ENTITIES, OUTPUT_TYPES
from kube32.project.new import new_project
from kube32.sdk.compilers import c_compiler

PIN, ADDRESS = 1, 0x48
THERMOMETER = {"warm": b"00:1500", "silent": b"00:8000", "slow": b"00:1501", "absent": b""}

_C_LEVELS = {
    "c-pin": "esp32_gpio_write(1, percent > 0) < 0 || esp32_gpio_set_mode(1, K32_GPIO_OUTPUT) < 0",
    "c-bus": 'esp32_uart_write(1, percent ? "ON;" : "OFF;", percent ? 3 : 4) < 0',
    "c-light": "k32_pwm_set(1, 1000, percent * 65535 / 100) < 0",
}
_C_REGISTER = """
    static int has_waited;
    if (bytes[0] == 0x80)
        return nothing_new;
    has_waited = bytes[1] && !has_waited;
    if (has_waited)
        return resume_in(5000);
"""
_PYTHON_THERMOMETER = """
    import time
    from kube32 import driver
    i2c, address = driver.i2c()

    def measure():
        celsius, is_slow = i2c.readfrom_mem(address, 0, 2)
        if is_slow:
            time.sleep(5)
        return None if celsius == 0x80 else {"temperature_c": celsius}
"""
_PYTHON_PIN = """
    from machine import Pin
    switch = Pin(driver.pin(), Pin.OUT, value=0).value
"""
_PYTHON_BUS = """
    uart = driver.uart()
    switch = lambda on: uart.write("ON;" if on else "OFF;")
"""
_PYTHON_LIGHT = """
    from machine import PWM
    pwm = PWM(driver.pin(), duty_u16=0)
    driver.output(dimmable=True)(lambda percent: pwm.duty_u16(percent * 65535 // 100))
    driver.readings(temperature_c="C")(measure)
"""
_WITH_OUTPUT = """
    driver.output(switch)
    driver.readings(temperature_c="C")(measure)
"""
_AS_RELEASED = """
    is_on = False

    @driver.readings(on="bool", temperature_c="C")
    def read():
        was_on, values = is_on, measure()
        return values and dict(values, on=was_on)

    @driver.action("set", on=bool)
    def change(on):
        global is_on
        switch(on)
        is_on = on
"""
SAVING_RELAY = """
    from kube32 import driver, state
    from machine import Pin

    pin = Pin(driver.pin(), Pin.OUT)
    held = state.load({"on": False, "changes": 0})

    @driver.readings(on="bool", changes="count")
    def read():
        return held

    @driver.action("set", on=bool)
    def change(on):
        if on != held["on"]:
            held.update(on=on, changes=held["changes"] + 1)
            state.save(held)
        pin.value(on)
"""
PYTHON = {
    kind: textwrap.dedent(_PYTHON_THERMOMETER + source)
    for kind, source in {
        "python-pin": _PYTHON_PIN + _WITH_OUTPUT,
        "python-bus": _PYTHON_BUS + _WITH_OUTPUT,
        "python-light": _PYTHON_LIGHT,
        "python-0.4.0-pin": _PYTHON_PIN + _AS_RELEASED,
        "python-0.4.0-bus": _PYTHON_BUS + _AS_RELEASED,
    }.items()
}
OWN = (*_C_LEVELS, *PYTHON)
OUTPUTS = ("switch", "light", *OWN)

# An output of each type in the contract, as LANGUAGE-TYPE-FORM-WIRING. It is the `first`, a `later` one with the
# name zone, or only `declared` as an entity.
_SWITCHED_FORMS = {
    "first": _WITH_OUTPUT + '    driver.entity("on", "TYPE")',
    "later": """
    driver.outputs("other", "zone", type="TYPE")(lambda index, on: index and switch(on))
    driver.readings(temperature_c="C")(measure)
    """,
    "declared": """
    values = {"zone": False}
    driver.entity("zone", "TYPE")
    driver.readings(zone="bool", temperature_c="C")(lambda: values | measure())
    driver.action("set", zone=bool)(lambda zone: (switch(zone), values.update(zone=zone)))
    """,
}
_WHOLE_DEVICES = {
    "climate": """
    values = {"mode": "off", "target_c": 20}
    driver.entity("mode", "climate", options=["off", "heat", "cool"])
    driver.entity("target_c", "number", min=16, max=30, step=1)
    driver.readings(mode="text", target_c="C", temperature_c="C")(lambda: values | measure())
    driver.action("set", mode=str, target_c=int)(lambda **new: (values.update(new), switch(values["mode"] != "off")))
    """,
    "cover": """
    values = {"state": "stopped"}
    driver.entity("state", "cover", "awning")
    driver.readings(state="text", temperature_c="C")(lambda: values | measure())
    for name, state in (("open", "opening"), ("close", "closing"), ("stop", "stopped")):
        driver.action(name)(lambda state=state: (switch(state != "stopped"), values.update(state=state)))
    """,
}
_TYPED_PYTHON = {
    f"python-{kind}-{form}-{wiring}": textwrap.dedent(
        _PYTHON_THERMOMETER + part + source.replace("TYPE", kind)
    )
    for kind in OUTPUT_TYPES
    for form, source in (
        _SWITCHED_FORMS if ENTITIES["types"][kind].get("is_bool") else {"declared": _WHOLE_DEVICES[kind]}
    ).items()
    for wiring, part in (("pin", _PYTHON_PIN), ("bus", _PYTHON_BUS))
}
PYTHON |= _TYPED_PYTHON
TYPED = (*_TYPED_PYTHON, *(kind.replace("python", "c") for kind in _TYPED_PYTHON))
# Its `act` stores each member of `set` as a reading, and then calls APPLY.
_C_ENTITIES = r"""
    #define HAS_ACTIONS
    #include "runtime/i2c_sensor.h"
    static const char *const keys[] = {"\"action\"", KEYS, 0};
    static char values[][16] = {"", VALUES};
    #define IS(key, text) text_is((Text){values[key], text_length(values[key])}, text)

    static const char *drive(uint32_t percent) { return FAILS ? "failed" : 0; }
    K32_EXPORT("k32_init") int32_t k32_init(void) { return read_i2c_settings(0x48); }
    static const char *measure(void) { uint8_t byte = 0; return transfer(&byte, 1, &byte, 1); }
    static void put_readings(void) {
        put("\"temperature_c\":21");
        for (int i = 1; keys[i]; i++)
            put(","), put(keys[i]), put(":"), put(values[i]);
    }
    static const char *act(Text body) {
        Text given[3] = {0};
        if (!read_members(body, keys, given) || text_is(given[1], "\"wrong\""))
            return "refused";
        if (text_is(given[0], "\"stop\""))
            given[1] = (Text){"\"stopped\"", 9};
        else if (!text_is(given[0], "\"set\"") || (IS(1, "\"stopped\"") && given[2].at))
            given[1] = (Text){"\"opening\"", 9};
        for (int i = 1; keys[i]; i++)
            for (uint32_t at = 0; at < given[i].length; at++)
                values[i][at] = given[i].at[at], values[i][at + 1] = 0;
        if (text_is(given[0], "\"button\""))
            return 0;
        TRY(APPLY);
        publish();
        return 0;
    }
"""
PINS = """
    from kube32 import driver
    from machine import Pin
    pins = [Pin(number, Pin.OUT, value=0) for number in (1, 4, 5)]
"""
GARDEN = {
    "python": PINS
    + """
    driver.output(pins[0])
    driver.outputs("lawn", "beds", type="valve")(lambda index, on: pins[1 + index](on))
    """,
    "declared": PINS
    + """
    by_name = dict(zip(("on", "lawn", "beds"), pins))
    driver.entity("lawn", "valve")
    driver.readings(on="bool", lawn="bool", beds="bool")(lambda: {k: bool(pin()) for k, pin in by_name.items()})

    @driver.action("set", on=bool, lawn=bool, beds=bool)
    def change(**members):
        print(*sorted(members))
        for name, on in members.items():
            by_name[name](on)

    driver.entity("beds", "valve")
    """,
    "c": """
    #define HAS_OUTPUT
    #define OUTPUT_NAMES "lawn", "beds"
    #include "runtime/sensor.h"
    static const char *drive(int pin, int on) {
        return esp32_gpio_write(pin, on) < 0 || esp32_gpio_set_mode(pin, K32_GPIO_OUTPUT) < 0 ? "failed" : 0;
    }
    static const char *set_level(uint32_t percent) { return drive(1, percent > 0); }
    static const char *set_output(uint32_t index, int on) { return drive(4 + index, on); }
    """,
}
DIMMERS = {
    "python": """
    from kube32 import driver
    uart = driver.uart()
    driver.outputs("lawn", "beds", type="light", dimmable=True)(lambda *sent: uart.write(bytes(sent)))
    """,
    "c": """
    #define OUTPUT_NAMES "lawn", "beds"
    #define OUTPUTS_ARE_DIMMABLE 1
    #include "runtime/sensor.h"
    static const char *set_output(uint32_t index, int level) {
        return esp32_uart_write(1, (char[]){index, level}, 2) < 0 ? "failed" : 0;
    }
    """,
}
# Two fans with speeds: the main output, and `lawn`. They send their levels as DIMMERS do.
FANS = {
    "python": """
    from kube32 import driver
    uart, speeds = driver.uart(), {"speed_pct": 100, "lawn_speed_pct": 100}
    driver.entity("on", "fan")
    driver.readings(speed_pct="%", lawn_speed_pct="%")(lambda: speeds)
    driver.output(lambda on: uart.write(bytes((0, on * speeds["speed_pct"]))))
    driver.outputs("lawn", type="fan")(lambda _, on: uart.write(bytes((1, on * speeds["lawn_speed_pct"]))))
    driver.action("set", speed_pct=int, lawn_speed_pct=int)(speeds.update)
    """,
    "c": r"""
    #define HAS_OUTPUT
    #define HAS_ACTIONS
    #define OUTPUT_NAMES "lawn"
    #define OUTPUT_TYPE "fan"
    #define OUTPUT_FEATURES "lawn_speed_pct"
    #define SPEEDS "\"speed_pct\":\"number\",\"lawn_speed_pct\":\"number\""
    #define DESCRIPTION "\"readings\":{" SPEEDS "},\"actions\":[{\"action\":\"set\"," SPEEDS "}]"
    #include "runtime/sensor.h"
    static char speeds[] = {100, 100};
    static const char *measure(void) { return 0; }
    static void put_readings(void) {
        put_number("\"speed_pct\":", speeds[0]);
        put_number(",\"lawn_speed_pct\":", speeds[1]);
    }
    static const char *drive(char fan, int on) {
        return esp32_uart_write(1, (char[]){fan, on ? speeds[(int)fan] : 0}, 2) < 0 ? "failed" : 0;
    }
    static const char *set_level(uint32_t on) { return drive(0, on); }
    static const char *set_output(uint32_t index, int on) { return drive(1 + index, on); }
    static const char *act(Text body) {
        for (int fan = 0; fan < 2; fan++) {
            const Text value = member_named(body, fan ? "lawn_speed_pct" : "speed_pct");
            if (value.at && !(real_of(value) <= 100))
                return "refused";
            if (value.at)
                speeds[fan] = real_of(value);
        }
        return 0;
    }
    """,
}


def dimmer_levels(device):
    """The latest level that each channel of one of DIMMERS has received."""
    sent = device.board.uarts[1].sent
    levels = dict(zip(sent[::2], sent[1::2], strict=True))
    return levels[0], levels[1]


def compile_c(edit):
    """The module of the C template, after `edit` has changed the text of its main.c."""
    with tempfile.TemporaryDirectory() as scratch:
        new_project(folder := Path(scratch, "relay"), "c", "driver")
        source = folder / "main.c"
        source.write_text(edit(source.read_text()))
        link = ["--initial-memory=65536", "-z", "stack-size=2048"]
        c_compiler().build([source], folder / "relay.wasm", [folder], ["-Werror"], link)
        return (folder / "relay.wasm").read_bytes()


def c_entity_source(kind):
    """The source for one of TYPED whose form is `first` or `declared`."""
    _, entity_type, form, wiring = kind.split("-")
    values, declared, buttons = {"zone": False}, {}, ()
    if form == "first":
        values = {"color": "#ffffff", "speed_pct": 100}
    elif entity_type == "climate":
        values, declared = {"mode": "off", "target_c": 20}, {"options": ["off", "heat", "cool"]}
    elif entity_type == "cover":
        values, declared = {"state": "stopped", "position_pct": 0}, {"class": "awning"}
        buttons = ("open", "close", "stop")
    name = "on" if form == "first" else next(iter(values))
    types = {key: {bool: "bool", int: "number", str: "string"}[type(each)] for key, each in values.items()}
    settable = {key: each for key, each in types.items() if key != "state"}
    description = {
        "readings": types | {"temperature_c": "C"},
        "actions": [{"action": "set", **settable}, *({"action": each} for each in buttons)],
        "entities": {name: {"type": entity_type, **declared}},
    }

    def literals(items):
        return ",".join(json.dumps(json.dumps(each)) for each in items)

    macros = {
        "DESCRIPTION": json.dumps(json.dumps(description, separators=(",", ":"))[1:-1]),
        "KEYS": literals(values),
        "VALUES": literals(values.values()),
        "FAILS": _C_LEVELS[f"c-{wiring}"],
    }
    if form == "first":
        macros |= {"HAS_OUTPUT": "", "APPLY": "0", "drive": "set_level"}
    else:
        macros |= {"OUTPUT_ENTITIES": f'"{name}"', "APPLY": f"drive(!IS(1, {literals([values[name]])}))"}
    return "".join(f"#define {key} {text}\n" for key, text in macros.items()) + _C_ENTITIES


@cache
def c_module(kind):
    if kind in TYPED and "-later-" not in kind:
        return compile_c(lambda _: c_entity_source(kind))

    def name_outputs(text):
        _, entity_type, _, wiring = kind.split("-")
        head = f'#define OUTPUT_NAMES "other", "zone"\n#define OUTPUT_TYPE "{entity_type}"\n'
        body = f'return index && ({_C_LEVELS[f"c-{wiring}"]}) ? "failed" : 0;'
        return f"{head}{text}static const char *set_output(uint32_t index, int percent) {{ {body} }}"

    def edit(text):
        head = f"#define HAS_OUTPUT\n#define IS_DIMMABLE {int(kind == 'c-light')}\n"
        level = (
            f'static const char *set_level(uint32_t percent) {{ return {_C_LEVELS[kind]} ? "failed" : 0; }}'
        )
        return head + text.replace("    celsius = ", _C_REGISTER + "    celsius = ") + level

    return compile_c(name_outputs if kind in TYPED else edit)


def serial_level(sent):
    """Whether the last command that the serial relay has received is "on". None if it has received none."""
    return sent.rfind(b"ON;") > sent.rfind(b"OFF;") if b";" in sent else None
