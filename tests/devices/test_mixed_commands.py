"""Random commands for covers, climates and dimmers have the same effect in C and in Python.

test_whole_commands.py does this for switches and valves. Each Device here has three outputs, on GPIO 1, 4 and 5.
"""

import json
import random
from functools import cache

import pytest

from tests.devices import drivers
from tests.devices.rig import Board

SET, BLOCK = {"action": "set"}, {"action": "block", "rule": "leak"}
# Each step takes a second, so no time limit ends near a command.
SECONDS = (0.5, 1.5, 2.5, 99.5)
PINS = (1, 4, 5)
OUTPUTS = {
    "cover": ("on", "lawn", "state"),
    "climate": ("beds", "lawn", "mode"),
    "dimmer": ("on", "lawn", "beds"),
}
SEQUENCES_PER_SEED, STEPS = 25, 5


def description(**members):
    return f"#define DESCRIPTION {json.dumps(json.dumps(members, separators=(',', ':'))[1:-1])}\n"


C_PINS = r"""
    #include "runtime/sensor.h"
    static const char *drive(int pin, int on) {
        return esp32_gpio_write(pin, on) < 0 || esp32_gpio_set_mode(pin, K32_GPIO_OUTPUT) < 0 ? "failed" : 0;
    }
    static const char *measure(void) { return 0; }
"""
C = {
    "cover": description(
        readings={"state": "text"},
        actions=[{"action": name} for name in ("open", "close", "stop")],
        entities={"state": {"type": "cover", "class": "awning"}},
    )
    + """
    #define HAS_OUTPUT
    #define HAS_ACTIONS
    #define OUTPUT_NAMES "lawn"
    #define OUTPUT_ENTITIES "state"
    """
    + C_PINS
    + r"""
    static const char *state = "stopped";
    static void put_readings(void) { put("\"state\":\""), put(state), put("\""); }
    static const char *set_level(uint32_t percent) { return drive(1, percent > 0); }
    static const char *set_output(uint32_t index, int on) { return drive(4 + index, on); }
    static const char *act(Text body) {
        static const char *const keys[] = {"\"action\"", 0};
        Text action = {0};
        const int is_plain = read_members(body, keys, &action), stops = text_is(action, "\"stop\"");
        if (!is_plain || !(stops || text_is(action, "\"open\"") || text_is(action, "\"close\"")))
            return "refused";
        state = stops ? "stopped" : text_is(action, "\"open\"") ? "opening" : "closing";
        return drive(5, !stops);
    }
    """,
    "climate": description(
        readings={"mode": "text", "target_c": "C"},
        actions=[{"action": "set", "mode": "string", "target_c": "number"}],
        entities={"mode": {"type": "climate", "options": ["off", "heat", "cool"]}},
    )
    + """
    #define HAS_ACTIONS
    #define OUTPUT_NAMES "beds", "lawn"
    #define OUTPUT_ENTITIES "mode"
    """
    + C_PINS
    + r"""
    static const char *const modes[] = {"\"off\"", "\"heat\"", "\"cool\""};
    static int mode, target_c = 20;
    static void put_readings(void) { put("\"mode\":"), put(modes[mode]), put_number(",\"target_c\":", target_c); }
    static const char *set_output(uint32_t index, int on) { return drive(index ? 4 : 1, on); }
    static int is_level(Text value) { return !value.at || text_is(value, "true") || text_is(value, "false"); }
    static const char *act(Text body) {
        const Text beds = member_named(body, "beds"), lawn = member_named(body, "lawn");
        const int is_for_outputs = member_named(body, "for_s").at || member_named(body, "rule").at;
        if (!is_level(beds) || !is_level(lawn) || (is_for_outputs && !beds.at && !lawn.at))
            return "refused";
        const Text wanted = member_named(body, "mode"), target = member_named(body, "target_c");
        int found = wanted.at ? 0 : mode;
        while (wanted.at && found < 3 && !text_is(wanted, modes[found]))
            found++;
        const int is_known = text_is(member_named(body, "action"), "\"set\"") && !member_named(body, "other").at;
        if (!is_known || found == 3 || (target.at && !(real_of(target) >= 16 && real_of(target) <= 30)))
            return "refused";
        mode = found;
        target_c = target.at ? real_of(target) : target_c;
        return drive(5, mode > 0);
    }
    """,
    "dimmer": """
    #define HAS_OUTPUT
    #define IS_DIMMABLE 1
    #define OUTPUT_NAMES "lawn", "beds"
    #define OUTPUTS_ARE_DIMMABLE 1
    #include "runtime/sensor.h"
    static const char *dim(int pin, int percent) { return k32_pwm_set(pin, 1000, percent * 655) < 0 ? "failed" : 0; }
    static const char *set_level(uint32_t percent) { return dim(1, percent); }
    static const char *set_output(uint32_t index, int percent) { return dim(4 + index, percent); }
    """,
}
PYTHON = {
    "cover": drivers.PINS
    + """
    values = {"state": "stopped"}
    driver.output(pins[0])
    driver.outputs("lawn")(lambda index, on: pins[1](on))
    driver.entity("state", "cover", "awning")
    driver.readings(state="text")(lambda: values)
    for name, state in (("open", "opening"), ("close", "closing"), ("stop", "stopped")):
        driver.action(name)(lambda state=state: (pins[2](state != "stopped"), values.update(state=state)))
    """,
    "climate": drivers.PINS
    + """
    values = {"mode": "off", "target_c": 20}
    driver.outputs("beds", "lawn")(lambda index, on: pins[index](on))
    driver.entity("mode", "climate", options=["off", "heat", "cool"])
    driver.entity("target_c", "number", min=16, max=30, step=1)
    driver.readings(mode="text", target_c="C")(lambda: values)
    driver.action("set", mode=str, target_c=int)(lambda **new: (values.update(new), pins[2](values["mode"] != "off")))
    """,
    "dimmer": """
    from kube32 import driver
    from machine import PWM
    pins = [PWM(number, freq=1000, duty_u16=0) for number in (1, 4, 5)]
    driver.output(dimmable=True)(lambda percent: pins[0].duty_u16(percent * 655))
    driver.outputs("lawn", "beds", dimmable=True)(lambda index, percent: pins[1 + index].duty_u16(percent * 655))
    """,
}


@cache
def module(kind):
    return drivers.compile_c(lambda _: C[kind])


def levels(device):
    """The percentage at each pin."""
    pins = [device.board.pins[number] for number in PINS]
    for pin in pins:
        pin.advance(device.board.now_us)
    return tuple(round(pin.pwm[1] / 655) if pin.pwm else 100 * pin.level for pin in pins)


def random_percent(chance):
    return chance.choice((1, 40, 40, 70.5, 100, 0, 0, 101, "dim"))


def members_for(chance, kind, name):
    """What a `set` for the whole Device has for one output."""
    if name == "mode":
        mode = {"mode": chance.choice(("heat", "heat", "cool", "off", "off", "wrong", True))}
        target = {"target_c": chance.choice((18, 25, 25, 99))}
        return chance.choice((mode, mode, target, mode | target))
    level = {name: chance.choice((True,) * 12 + (False,) * 6 + (1, None))}
    if kind != "dimmer":
        return level
    percent = {"brightness_pct" if name == "on" else f"{name}_brightness_pct": random_percent(chance)}
    return chance.choice((level, percent, level | percent))


def random_command(chance, kind):
    """The request line, the body, and the outputs that it asks to turn off."""
    names, roll = OUTPUTS[kind], chance.random()
    if kind == "cover" and roll < 0.3:
        path, body = "/", {"action": chance.choice(("open", "close", "stop"))}
        offs = ["state"] * (body["action"] == "stop")
    elif roll < 0.6:
        path, body = "/", dict(SET)
        settable = [name for name in names if name != "state"]
        for name in chance.sample(settable, chance.randint(1, len(settable))):
            body |= members_for(chance, kind, name)
        offs = [name for name in names if body.get(name) == ("off" if name == "mode" else False)]
    else:
        name, hold = chance.choice(names), {"action": "hold", "on": True, "rule": "frost"}
        timed = {"action": "set_manually", "on": True, "rule": "feed", "for_s": 1.5}
        release = BLOCK | {"action": "release"}
        body = chance.choice(
            (SET | {"on": True}, SET | {"on": False}, {"action": "toggle"}, hold, timed, BLOCK, release)
        )
        if kind == "dimmer" and chance.random() < 0.4:
            body = body | {"brightness_pct": random_percent(chance)}
        path, offs = "/" if name == "on" else f"/outputs/{name}", [name] * (body.get("on") is False)
    for key, values, share in (
        ("for_s", (*SECONDS, *SECONDS, 0, "soon"), 0.3),
        ("rule", ("boost", "boost", 1), 0.1),
        ("other", (1,), 0.08),
    ):
        if chance.random() < share:
            body = body | {key: chance.choice(values)}
    return f"POST {path}", dict(chance.sample(list(body.items()), len(body))), offs


def take_step(device, names, at, line, body, offs):
    """The status, and the pins after the command and 0.6 s later."""
    device.now = at
    device.exports["k32_tick"](device.store, 0)
    offs = device.unheld(offs)
    before, meanwhile = levels(device), []
    device.on_call = lambda: meanwhile.append(levels(device))
    device.request(line, body)
    device.on_call = lambda: None
    after = levels(device)
    for index, name in enumerate(names):
        if device.status != 200:
            assert after[index] in (0, before[index]), (name, line, body)
        if device.status != 200 and not before[index]:
            assert not any(each[index] for each in meanwhile), (name, line, body)
        assert name not in offs or not after[index], (name, line, body)
    device.now = at + 0.6
    device.exports["k32_tick"](device.store, 0)
    return device.status, after, levels(device)


def check_sequences(kind, seed):
    chance, names = random.Random(seed), OUTPUTS[kind]
    limits = {f"{name}_max_on_s": chance.choice(SECONDS[1:3]) for name in names if chance.random() < 0.5}
    devices = [Board(source, **limits) for source in (module(kind), PYTHON[kind])]
    endings = [
        ("POST /" if name == "on" else f"POST /outputs/{name}", SET | {"on": False}, [name]) for name in names
    ]
    at, statuses, seen = 200, set(), set()
    for _ in range(SEQUENCES_PER_SEED):
        commands = [random_command(chance, kind) for _ in range(STEPS)]
        for command in (*commands, *endings):
            at += 1
            in_c, in_python = (take_step(device, names, at, *command) for device in devices)
            assert in_c == in_python, (limits, commands, command, [device.reply for device in devices])
            statuses.add(in_c[0])
            seen.update(name for name, level in zip(names, in_c[1], strict=True) if level)
        at += 60  # the holds and blocks lapse
    assert (statuses, seen) == ({200, 400}, {*names})


@pytest.mark.tier("slow")
@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("kind", OUTPUTS)
def test_random_commands_give_equal_statuses_and_pins(kind, seed):
    check_sequences(kind, seed)


@pytest.mark.tier("nightly")
@pytest.mark.parametrize("kind", OUTPUTS)
def test_five_hundred_sequences(kind):
    for seed in range(3, 23):
        check_sequences(kind, seed)


@pytest.mark.tier("slow")
@pytest.mark.parametrize("language", ["c", "python"])
def test_a_refused_block_or_release_changes_nothing_and_a_refused_stop_arrives(language):
    device = Board(module("cover") if language == "c" else PYTHON["cover"])
    assert not device.send(BLOCK, other=1)["ok"]
    assert "blocked_by" not in device.request("GET /")
    device.send(BLOCK)
    assert not device.send(BLOCK | {"action": "release"}, other=1)["ok"]
    assert device.request("GET /")["blocked_by"] == "leak"
    device.send({"action": "open"})
    assert levels(device) == (0, 0, 100)
    assert not device.send({"action": "stop"}, rule=1)["ok"]
    assert levels(device) == (0, 0, 0)
