"""A command takes effect whole or not at all, and alike in C and in Python. Only its "off" members always arrive,
unless a rule holds the output.
"""

import random
from functools import cache

import pytest

from kube32.console.errors import UserError
from kube32.operations.device_actions import send_action
from tests.devices import drivers
from tests.devices.drivers import GARDEN
from tests.devices.rig import Board, remote_for

SET, BLOCK = {"action": "set"}, {"action": "block", "rule": "leak"}
NAMES = ("on", "lawn", "beds")
# Each step takes a second, so no time limit ends near a command.
SECONDS = (0.5, 1.5, 2.5, 99.5)
SEQUENCES_PER_SEED, STEPS = 50, 5


@cache
def garden(kind, old="", new=""):
    source = GARDEN[kind].replace(old, new)
    return drivers.compile_c(lambda _: source) if kind == "c" else source


def random_command(chance):
    """The request line, the body, and the outputs that it asks to turn off."""
    name = chance.choice(NAMES)
    if chance.random() < 0.6:
        named = chance.sample(NAMES, chance.choice((0, 1, 2, 2, 2, 3, 3)))
        body = SET | {each: chance.choice((True,) * 12 + (False,) * 6 + (1, None)) for each in named}
        path, offs = "/", [each for each in named if body[each] is False]
    else:
        hold, release = {"action": "hold", "on": True, "rule": "frost"}, BLOCK | {"action": "release"}
        body = chance.choice(
            (SET | {"on": True}, SET | {"on": False}, {"action": "toggle"}, hold, BLOCK, release)
        )
        path = "/" if name == "on" else f"/outputs/{name}" + chance.choice(("", "?x=1"))
        offs = [name] * (body.get("on") is False)
    for key, values, share in (
        ("for_s", (*SECONDS, *SECONDS, 0, "soon"), 0.4),
        ("rule", ("boost", "boost", 1), 0.1),
        ("other", (1,), 0.08),
    ):
        if chance.random() < share:
            body = body | {key: chance.choice(values)}
    return f"POST {path}", dict(chance.sample(list(body.items()), len(body))), offs


def take_step(device, at, line, body, offs):
    """The status, and the pins after the command and 0.6 s later."""
    device.now = at
    device.exports["k32_tick"](device.store, 0)
    offs = device.unheld(offs)
    before, meanwhile = device.levels, []
    device.on_call = lambda: meanwhile.append(device.levels)
    device.request(line, body)
    device.on_call = lambda: None
    after = device.levels
    for index, name in enumerate(NAMES):
        if device.status != 200 and before[index] == "0":
            assert {levels[index] for levels in (*meanwhile, after)} == {"0"}, (name, line, body)
        assert name not in offs or after[index] == "0", (name, line, body)
    device.now = at + 0.6
    device.exports["k32_tick"](device.store, 0)
    return device.status, after, device.levels


def check_sequences(seed):
    chance = random.Random(seed)
    limits = {f"{name}_max_on_s": chance.choice(SECONDS[1:3]) for name in NAMES if chance.random() < 0.6}
    devices = [Board(garden(kind), **limits) for kind in GARDEN]
    at, statuses = 200, set()
    for _ in range(SEQUENCES_PER_SEED):
        commands = [random_command(chance) for _ in range(STEPS)]
        for command in [*commands, ("POST /", SET | dict.fromkeys(NAMES, False), NAMES)]:
            at += 1
            results = [take_step(device, at, *command) for device in devices]
            assert len(set(results)) == 1, (limits, commands, command, results)
            statuses.add(results[0][0])
        at += 60  # the holds and blocks lapse
    assert statuses == {200, 400}


@pytest.mark.parametrize("seed", range(4))
def test_random_commands_give_equal_statuses_and_pins(seed):
    check_sequences(seed)


@pytest.mark.tier("nightly")
@pytest.mark.parametrize("first_seed", range(4, 200, 49))
def test_ten_thousand_sequences(first_seed):
    for seed in range(first_seed, first_seed + 49):
        check_sequences(seed)


@pytest.mark.parametrize("kind", GARDEN)
def test_a_refused_command_does_not_extend_a_time_limit(kind):
    device = Board(garden(kind), max_on_s=60)
    device.send(SET, lawn=True, for_s=1)
    assert device.send(SET, on=True, lawn=True, for_s=120)["error"] == "for_s exceeds max-on-s"
    device.run(1.2)
    assert device.levels == "000"


@pytest.mark.parametrize("failing", ["lawn", "beds"])
@pytest.mark.parametrize(
    ("kind", "old", "new", "status"),
    [
        ("python", "pins[1 + index](on)", "pins[1 + index](int('x') if on and index == INDEX else on)", 400),
        ("python", "pins[1 + index](on)", "pins[1 + index](1 // 0 if on and index == INDEX else on)", 503),
        ("c", "return drive(4", 'return on && index == INDEX ? "stuck" : drive(4', 503),
    ],
)
def test_an_output_that_cannot_be_turned_on_takes_the_others_back(kind, old, new, status, failing):
    other = {"lawn": "beds", "beds": "lawn"}[failing]
    device = Board(garden(kind, old, new.replace("INDEX", str(int(failing == "beds")))), all_restore="true")
    device.send(SET | {other: True}, for_s=2)
    running = device.levels
    device.send(SET, on=True, lawn=True, beds=True)
    assert (device.status, device.levels) == (status, running)
    assert device.restarted(all_restore="true").levels == "000"
    device.now += 2.2  # the driver hangs
    assert device.levels == "000"


def test_a_mode_that_a_c_driver_refuses_starts_nothing():
    head, _, functions = GARDEN["c"].replace("drive(", "drive_pin(").partition('#include "runtime/sensor.h"')
    source = head + drivers.c_entity_source("c-climate-declared-bus") + functions
    device = Board(drivers.compile_c(lambda _: source))
    device.send(SET, beds=True)
    command = SET | {"on": True, "lawn": True, "beds": False, "mode": "wrong"}
    assert take_step(device, device.now, "POST /", command, ["beds"])[:2] == (400, "000")


@pytest.mark.parametrize("members", [{"speed": 2}, {"for_s": 1}, {"rule": "wind"}, {"note": "long" * 40}])
@pytest.mark.parametrize(
    ("kind", "on", "off"),
    [
        ("cover", {"action": "open"}, {"action": "stop"}),
        ("climate", SET | {"mode": "heat"}, SET | {"mode": "off"}),
    ],
)
@pytest.mark.parametrize("language", ["python", "c"])
def test_a_stop_and_the_mode_off_arrive_with_any_other_member(language, kind, on, off, members):
    device = Board(f"{language}-{kind}-declared-pin")
    is_valid = kind == "climate" and members.keys() <= {"for_s", "rule"}
    own_path = f"POST /outputs/{'state' if kind == 'cover' else 'mode'}"
    for line, body, status in (
        ("POST /", off | members, 200 if is_valid else 400),
        (own_path, SET | {"on": False, "speed_pct": 1}, 400),
    ):
        device.send(on)
        assert device.is_on
        device.request(line, body)
        assert (device.status, device.is_on) == (status, False)
        assert device.request("GET /")["ok"]


@pytest.mark.parametrize(
    ("kind", "on", "words"),
    [
        ("cover", "open", "stop speed=2"),
        ("cover", "open", "stop for ever"),
        ("climate", "mode=heat", "mode=off speed=2"),
        ("climate", "mode=heat", "off speed=2"),
    ],
)
async def test_the_command_line_sends_them_too(kind, on, words, monkeypatch):
    remote = remote_for(device := Board(f"python-{kind}-declared-pin"), monkeypatch)
    await send_action(remote, "a", [on])
    assert device.is_on
    with pytest.raises(UserError, match="was sent"):
        await send_action(remote, "a", words.split())
    assert not device.is_on
